package policy

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
)

// Two read paths can each keep a level and still contradict each other. This file judges a group of
// paths as one history. It reuses the checker's verdict where that has the answer, and otherwise
// checks the history again. There are three reasons to judge a group:
//
//	judgeTogetherLevel     the policy's entry "together" requires a level of all reads
//	judgeTogetherLimits    that entry limits the staleness of all reads
//	judgePassingGroups     the entry has no level, but the policy changes what single paths must keep
//
// The parameter alone has the sets of reads that judgeAllPaths has judged separately. The parameter
// together is the set of several paths that the checker has already taken as one history, or nil.

// judgePassingGroups checks that paths which keep a level separately also keep it together. The
// checker has already done that for the system's own promises, so this is needed only if the policy
// has set a level or excused a violation. together may be nil.
//
// For each path's level, the group consists of all paths that have passed at least that level. It
// is judged a second time without its excused paths. Otherwise an allowance for one path could also
// excuse a contradiction between two others.
func (j *judge) judgePassingGroups(v *checker.Verdict, alone []*readSet, together *readSet) {
	isChangedByPolicy := func(set *readSet) bool { return set.excused || set.required.level != "" }
	isTogetherExcused := together != nil && together.excused
	if !slices.ContainsFunc(alone, isChangedByPolicy) && !isTogetherExcused {
		return
	}
	for _, set := range alone {
		passing := slices.DeleteFunc(slices.Clone(alone), func(other *readSet) bool {
			return other.answer != checker.Holds || !other.level().Implies(set.level())
		})
		required := readRequirements{level: set.level(), source: set.required.source}
		j.judgeGroup(v, passing, required)
		unexcused := slices.DeleteFunc(passing, func(other *readSet) bool { return other.excused })
		j.judgeGroup(v, unexcused, required)
	}
}

// keepsLevel reports whether the level holds in each of the set's verdicts.
func (set *readSet) keepsLevel(level checker.Level) bool {
	holdsIn := func(v *checker.Verdict) bool { return v.Levels[level] == checker.Holds }
	return holdsIn(set.clientVerdict) && (set.logVerdict == nil || holdsIn(set.logVerdict))
}

// judgeTogetherLevel checks the level in the policy's entry "together" on the reads of all paths.
// The entry gets a finding even if there is only one path.
func (j *judge) judgeTogetherLevel(v *checker.Verdict, alone []*readSet, together *readSet, togetherEntry readRequirements) {
	required := readRequirements{level: togetherEntry.level, source: togetherEntry.source}
	findingsBefore := len(j.ruling.Findings)
	if len(alone) > 1 {
		j.judgeGroup(v, alone, required)
	} else if only := alone[0]; !only.keepsLevel(required.level) {
		j.judgeReadSet(&readSet{
			name: checker.Together, paths: only.paths, clientVerdict: only.clientVerdict, logVerdict: only.logVerdict,
			required: required, allowancePaths: groupAllowancePaths(alone),
		})
	}
	// If nothing had to be judged, the level holds. Say so, unless the caller has judged together.
	if together == nil && len(j.ruling.Findings) == findingsBefore {
		j.add(Finding{
			Path: checker.Together, Asked: string(togetherEntry.level), About: checker.AboutLevel, From: togetherEntry.source, Answer: checker.Holds,
			Why: "all reads keep it", Verdict: v,
		})
	}
}

// judgeTogetherLimits checks the staleness limits in the policy's entry "together". The results of
// the single paths are not enough. A read can be staler among all reads than on its own path,
// because a read on another path may have shown the newer value earlier.
func (j *judge) judgeTogetherLimits(v *checker.Verdict, alone []*readSet, limits []requirement) {
	all, err := j.combinedReadSet(pathsIn(alone))
	if err != nil {
		all.clientVerdict = v // only to obtain the findings, whose answers are replaced below
	}
	all.name = checker.Together
	all.required = readRequirements{limits: limits}
	all.allowancePaths = groupAllowancePaths(alone)
	for _, f := range j.checkWithAndWithoutLog(&all, j.checkLimits) {
		if err != nil {
			f.Kinds = nil
			f.Excused = ""
			f.setAnswer(checker.Undecided, notTogetherPrefix+err.Error())
		}
		j.add(f)
	}
}

// combinedReadSet returns a copy of a set with the reads of all the given paths. It runs the checker
// again if no such set has been judged yet.
func (j *judge) combinedReadSet(readPaths []string) (readSet, error) {
	if i := slices.IndexFunc(j.judged, func(set *readSet) bool { return slices.Equal(set.paths, readPaths) }); i >= 0 {
		return *j.judged[i], nil
	}
	set, err := j.recheckPaths(readPaths, checker.None, nil)
	if err != nil {
		return readSet{}, err
	}
	return *set, nil
}

const notTogetherPrefix = "these paths were not checked together: "

// commonRequirement returns the strongest level that is implied by what each member must keep. It
// returns the zero value if the policy sets no member's level, so that the promise applies.
func commonRequirement(members []*readSet) readRequirements {
	i := slices.IndexFunc(members, func(set *readSet) bool { return set.required.level != "" })
	if i < 0 {
		return readRequirements{}
	}
	first := members[i] // the first member whose level the policy sets
	// A level is a candidate if the verdict has an answer for it. Some levels are computed only on
	// request, and these are candidates too if a member must keep exactly that level.
	isCandidate := func(level checker.Level) bool {
		isMembersLevel := func(set *readSet) bool { return set.level() == level }
		return first.clientVerdict.Levels[level] != "" || (level.IsOnRequest() && slices.ContainsFunc(members, isMembersLevel))
	}
	isRequiredOfAll := func(level checker.Level) bool {
		return !slices.ContainsFunc(members, func(set *readSet) bool { return !set.level().Implies(level) })
	}
	strongest := checker.None
	for _, level := range checker.Levels() {
		if isCandidate(level) && level.Implies(strongest) && isRequiredOfAll(level) {
			strongest = level
		}
	}
	return readRequirements{level: strongest, source: first.required.source}
}

// groupAllowancePaths returns the paths whose allowances apply when the members are judged
// together. That includes each member that was excused alone, because its anomaly shows up in the
// group too.
func groupAllowancePaths(members []*readSet) []string {
	names := []string{checker.Together}
	for _, set := range members {
		if set.excused {
			names = append(names, set.allowancePaths...)
		}
	}
	return names
}

// judgeGroup checks the members' reads as one history, and adds the findings. It does nothing if
// that has been done already, or if v shows that the level holds for them.
func (j *judge) judgeGroup(v *checker.Verdict, members []*readSet, required readRequirements) {
	readPaths := pathsIn(members)
	level := required.level
	coversGroup := func(set *readSet) bool { return slices.Equal(set.paths, readPaths) && set.level().Implies(level) }
	if len(readPaths) < 2 || level == checker.None || slices.ContainsFunc(j.judged, coversGroup) {
		return
	}
	showsLevel := func(v *checker.Verdict) bool { return showsLevelTogether(v, readPaths, level) }
	if showsLevel(v) && (!hasLogVerdict(v) || showsLevel(v.WithLog.Judgement)) {
		return
	}
	set, err := j.recheckPaths(readPaths, level, nil)
	if err != nil {
		set = &readSet{clientVerdict: &checker.Verdict{Verdict: checker.ClassUndecided, Promise: level, Reason: notTogetherPrefix + err.Error()}}
	}
	set.name = strings.Join(readPaths, "+")
	set.paths = readPaths
	set.required = required
	set.allowancePaths = groupAllowancePaths(members)
	j.judgeReadSet(set)
}

// showsLevelTogether reports whether v already shows that the paths keep a level together.
func showsLevelTogether(v *checker.Verdict, readPaths []string, level checker.Level) bool {
	if len(v.Paths) == 0 { // all reads were checked as one history
		return v.Levels[level] == checker.Holds
	}
	if t := v.Paths[checker.Together]; t != nil {
		coversPaths := t.ReadPaths == nil || containsAll(t.ReadPaths, readPaths) // nil means all paths
		return t.Levels[level] == checker.Holds && coversPaths
	}
	// The checker adds a verdict for Together if paths keep linearizability or ordered lag alone,
	// but break it together. So for these two levels, the lack of that verdict is evidence too. It
	// applies only to the groups that the checker has tried: for each of the promises below, all
	// paths that promise at least as much.
	if level != checker.Linearizable && level != checker.OrderedLag {
		return false
	}
	for _, promise := range []checker.Level{checker.Linearizable, checker.OrderedLag, checker.None} {
		var group []string
		eachKeepsLevel := true
		for name, pathVerdict := range v.Paths {
			if pathVerdict.Promise.Implies(promise) {
				group = append(group, name)
				eachKeepsLevel = eachKeepsLevel && pathVerdict.Levels[level] == checker.Holds
			}
		}
		if eachKeepsLevel && containsAll(group, readPaths) {
			return true
		}
	}
	return false
}
