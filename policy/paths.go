package policy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
)

// This file decides which sets of reads are checked, and against which consistency level.
// findings.go then checks each set. The receiver, judge, collects the findings for Policy.Rule.
//
// A path is a way to read from the system, such as ZooKeeper's "get" or "sync", and its promise is
// the level that the system claims for it. Each path is judged alone first. That is not enough,
// because two paths can each be consistent and still contradict each other. So paths are also
// judged together, as one history. A policy can state requirements for all reads under the special
// path name "together" (checker.Together).
//
// A policy can also allow a kind of anomaly, for example a known bug. A violation that has only
// allowed causes is called excused, and counts as met.

// Recheck checks a verdict's history again, with these values for Paths, Promise and Allowed in its
// checker.Options. It is needed when a policy asks something that the verdict does not answer:
// whether some paths keep a level together, or whether a level holds apart from allowed anomalies.
type Recheck func(paths []string, level checker.Level, allowed []checker.Kind) (*checker.Verdict, error)

// readSet is the reads over one path, or over several paths taken as one history.
type readSet struct {
	name  string   // for Finding.Path
	paths []string // nil if the reads have no paths
	// clientVerdict is the verdict on what the clients saw. logVerdict also uses the outcomes in
	// the system's own log, and is nil if there is no such verdict.
	clientVerdict, logVerdict *checker.Verdict
	required                  readRequirements
	// allowancePaths lists the paths whose allowances (accepted anomalies) apply to the set.
	allowancePaths []string
	// answer is the answer for the required level, once the set has been judged. excused is true if
	// the level holds only because of an allowance.
	answer  checker.Answer
	excused bool
}

// level returns the level that the set must keep: the policy's, or else the system's own promise.
func (set *readSet) level() checker.Level {
	return cmp.Or(set.required.level, set.clientVerdict.Promise)
}

// readSetsOf returns the sets that v has verdicts for: one for each path alone, and one for several
// paths together. together is nil if v has no such verdict.
func readSetsOf(v *checker.Verdict) (alone []*readSet, together *readSet) {
	// withLog is the verdict that also uses the system's own log. It is empty if there is none.
	withLog := &checker.Verdict{}
	if hasLogVerdict(v) {
		withLog = v.WithLog.Judgement
	}
	// A verdict has a verdict for each path in Paths, unless the checker took all reads as one
	// history. Then there is only one name, and ReadPaths lists the paths.
	isOneHistory := len(v.Paths) < 2
	for _, name := range paths(v) {
		set := &readSet{name: name, clientVerdict: of(v, name), logVerdict: withLog.Paths[name]}
		set.paths = set.clientVerdict.ReadPaths
		switch {
		case isOneHistory:
			if len(withLog.Paths) == 0 && withLog.Levels != nil { // with the log, it is one history too
				set.logVerdict = withLog
			}
		case name == checker.Together:
			together = set
			continue
		default:
			set.paths = []string{name}
		}
		alone = append(alone, set)
	}
	// The paths may contradict each other only once the system's log is taken into account.
	if t := withLog.Paths[checker.Together]; together == nil && t != nil && t.Kept == checker.Violated {
		together = &readSet{name: checker.Together, paths: t.ReadPaths, clientVerdict: t, logVerdict: t}
	}
	if together != nil && together.paths == nil {
		together.paths = pathsIn(alone)
	}
	return alone, together
}

// hasLogVerdict reports whether the system's own log has led to a second verdict beside v.
func hasLogVerdict(v *checker.Verdict) bool { return v.WithLog != nil && v.WithLog.Judgement != nil }

// pathsIn returns the paths of all the sets, sorted.
func pathsIn(sets []*readSet) (all []string) {
	for _, set := range sets {
		all = append(all, set.paths...)
	}
	slices.Sort(all)
	return all
}

// containsAll reports whether every element of some is in all.
func containsAll(all, some []string) bool {
	if !slices.IsSorted(all) {
		all = slices.Sorted(slices.Values(all))
	}
	return !slices.ContainsFunc(some, func(s string) bool { _, found := slices.BinarySearch(all, s); return !found })
}

// judgeAllPaths adds the findings for each path alone, and then for the paths together.
func (j *judge) judgeAllPaths(v *checker.Verdict) {
	alone, together := readSetsOf(v)
	// A single verdict may cover several paths, of which the policy requires different things.
	if len(alone) == 1 {
		if groups := j.splitByRequirements(alone[0]); len(groups) > 1 {
			alone, together = groups, alone[0]
			together.name = checker.Together
		}
	}
	for _, set := range alone {
		name := set.name
		if len(set.paths) > 0 {
			name = set.paths[0] // the policy treats all paths of the set alike
		}
		set.required = j.readRequirementsFor(set.clientVerdict.Promise, name, Every)
		set.allowancePaths = []string{name}
		j.judgeReadSet(set)
	}
	// Without a level in the entry "together", the paths must jointly keep the strongest level that
	// is required of every one of them.
	togetherEntry := j.readRequirementsFor("", checker.Together)
	if together != nil {
		members := slices.DeleteFunc(slices.Clone(alone), func(set *readSet) bool { return !containsAll(together.paths, set.paths) })
		together.required = readRequirements{level: togetherEntry.level, source: togetherEntry.source}
		if togetherEntry.level == "" {
			together.required = commonRequirement(members)
		}
		together.allowancePaths = groupAllowancePaths(members)
		j.judgeReadSet(together)
	}
	if togetherEntry.level != "" {
		j.judgeTogetherLevel(v, alone, together, togetherEntry)
	} else {
		j.judgePassingGroups(v, alone, together)
	}
	if len(togetherEntry.limits) > 0 {
		j.judgeTogetherLimits(v, alone, togetherEntry.limits)
	}
}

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

// splitByRequirements handles paths that the checker treated as one history, although the policy
// treats them differently. It returns one set for each group of paths with the same levels, limits
// and allowances, or nil if there is only one group. Each group is checked again. If that is not
// possible, it keeps the verdict on the whole history.
func (j *judge) splitByRequirements(whole *readSet) (groups []*readSet) {
	if j.policy == nil {
		return nil
	}
	bySignature := map[string]*readSet{}
	for _, path := range whole.paths {
		required := j.readRequirementsFor(whole.clientVerdict.Promise, path, Every)
		signature := fmt.Sprint(cmp.Or(required.level, whole.clientVerdict.Promise), required.extraLevel.level, j.allowedKinds([]string{path}))
		for _, req := range required.limits {
			signature += " " + req.text()
		}
		if bySignature[signature] == nil {
			bySignature[signature] = &readSet{clientVerdict: whole.clientVerdict, logVerdict: whole.logVerdict}
			groups = append(groups, bySignature[signature])
		}
		bySignature[signature].paths = append(bySignature[signature].paths, path)
	}
	if len(groups) < 2 {
		return nil
	}
	for _, set := range groups {
		set.name = strings.Join(set.paths, "+")
		if found, err := j.recheckPaths(set.paths, whole.clientVerdict.Promise, nil); err == nil {
			set.clientVerdict, set.logVerdict = found.clientVerdict, found.logVerdict
		}
	}
	return groups
}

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

// recheckPaths runs the checker again on the reads of the paths as one history, ignoring the
// allowed kinds of anomalies. It fails if the caller has given no Recheck function.
func (j *judge) recheckPaths(readPaths []string, level checker.Level, allowed []checker.Kind) (*readSet, error) {
	if j.Recheck == nil {
		return nil, errNoHistory
	}
	v, err := j.Recheck(readPaths, level, allowed)
	if err != nil {
		return nil, err
	}
	alone, _ := readSetsOf(v)
	return alone[0], nil
}
