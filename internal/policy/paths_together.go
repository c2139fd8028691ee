package policy

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Two read paths can each keep a level and still contradict each other. Suppose that x and y are
// written at the same time. A read on one path sees only the new x, and a read on another path sees
// only the new y. Each path alone fits an order of the writes, but no order fits both.
//
// So this file judges a group of paths as one history. It reuses the checker's verdict where that has
// the answer, and otherwise checks the history again. A policy can state requirements for all paths as
// one history, in its entry "together". There are four reasons to judge a group:
//
//	judgeTogetherLevel     that entry requires a level
//	judgeTogetherLimits    that entry limits staleness
//	judgeCommonLimit       every path has a limit on staleness
//	judgePassingGroups     that entry has no level, but the policy changes what single paths must keep
//
// judgePathsTogether calls these functions. It passes the parameter alone, which has the readSets that it
// has judged separately, usually one for each path. If the checker's verdict also covers several paths
// as one history, the parameter together is the readSet for those paths. Otherwise it is nil.

// judgePassingGroups checks that paths which keep a level separately also keep it as one history. The
// checker has already done that for the system's own promises. So this is needed only if the policy
// has set a level, or has excused a path. A path is excused if it passes only because the policy
// allows its anomalies.
//
// Suppose that the paths a and b have passed as linearizable, and c has passed with ordered lag. Then
// the group {a, b} must be linearizable, and the group {a, b, c} must keep ordered lag.
//
// If c is excused, the anomalies that the policy allows for c are also allowed in its group. That
// could hide a contradiction between a and b. So each group is judged a second time without its
// excused paths.
func (j *judge) judgePassingGroups(v *verdicts.Verdict, alone []*readSet, together *readSet) {
	isChangedByPolicy := func(set *readSet) bool { return set.excused || set.required.level != "" }
	isTogetherExcused := together != nil && together.excused
	if !slices.ContainsFunc(alone, isChangedByPolicy) && !isTogetherExcused {
		return
	}
	for _, set := range alone {
		passing := slices.DeleteFunc(slices.Clone(alone), func(other *readSet) bool {
			return other.answer != verdicts.Holds || !other.level().Implies(set.level())
		})
		required := readRequirements{level: set.level(), source: set.required.source}
		j.judgeGroup(v, passing, required)
		unexcused := slices.DeleteFunc(passing, func(other *readSet) bool { return other.excused })
		j.judgeGroup(v, unexcused, required)
		if set.answer == verdicts.Undecided {
			j.findViolationOfUndecided(v, alone, required)
		}
	}
}

// findViolationOfUndecided is for a path that is undecided alone, and may still contradict other paths that must keep
// its level. It adds findings only if they show that, since the answer is already undecided.
func (j *judge) findViolationOfUndecided(v *verdicts.Verdict, alone []*readSet, required readRequirements) {
	members := slices.DeleteFunc(slices.Clone(alone), func(set *readSet) bool {
		return set.answer == verdicts.Violated || !set.level().Implies(required.level)
	})
	findingsBefore := len(j.ruling.Findings)
	j.judgeGroup(v, members, required)
	if !slices.ContainsFunc(j.ruling.Findings[findingsBefore:], func(f Finding) bool { return f.Answer == verdicts.Violated }) {
		j.ruling.Findings = j.ruling.Findings[:findingsBefore]
	}
}

// keepsLevel reports whether the level holds in each of the set's verdicts.
func (set *readSet) keepsLevel(level verdicts.Level) bool {
	holdsIn := func(basis Basis) bool { return basis.Reads.Levels[level] == verdicts.Holds }
	return holdsIn(set.seen) && (!set.hasLog() || holdsIn(set.logged))
}

// judgeTogetherLevel checks the level in the policy's entry "together" on the reads of all paths.
// The entry gets a finding even if there is only one path.
func (j *judge) judgeTogetherLevel(v *verdicts.Verdict, alone []*readSet, together *readSet, togetherEntry readRequirements) {
	required := readRequirements{level: togetherEntry.level, source: togetherEntry.source}
	findingsBefore := len(j.ruling.Findings)
	if len(alone) > 1 {
		j.judgeGroup(v, alone, required)
	} else if only := alone[0]; !only.keepsLevel(required.level) {
		j.judgeReadSet(&readSet{
			name: verdicts.Together, paths: only.paths, seen: only.seen, logged: only.logged,
			required: required, allowancePaths: groupAllowancePaths(alone),
		})
	}
	// The code above adds no finding if the verdict already shows that the level holds. The entry still
	// needs one. If together is not nil, judgePathsTogether has added that finding.
	if together == nil && len(j.ruling.Findings) == findingsBefore {
		j.add(Finding{
			Path: verdicts.Together, Asked: string(togetherEntry.level), About: verdicts.AboutLevel, From: togetherEntry.source, Answer: verdicts.Holds,
			Why: "all reads keep it", Basis: WholeOf(v),
		})
	}
}

// judgeTogetherLimits checks the staleness limits in the policy's entry "together". The results of
// the single paths are not enough. A read can be staler among all reads than on its own path,
// because a read on another path may have shown the newer value earlier.
func (j *judge) judgeTogetherLimits(v *verdicts.Verdict, alone []*readSet, limits []requirement) {
	all, err := j.combinedReadSet(pathsIn(alone))
	if err != nil {
		all.seen = WholeOf(v) // it can show a violation, but no pass
	}
	all.name = verdicts.Together
	all.required = readRequirements{limits: limits}
	all.allowancePaths = groupAllowancePaths(alone)
	for _, f := range j.checkWithAndWithoutLog(&all, j.checkLimits) {
		if err != nil && f.Answer != verdicts.Violated {
			f.setAnswer(verdicts.Undecided, notTogetherPrefix+err.Error())
		}
		j.add(f)
	}
}

// judgeCommonLimit checks all reads as one history against the loosest of their limits on staleness, if every path has one.
// A value that was read on one path is then known on the others too. It adds a finding only if that says more than the
// findings on the single paths.
func (j *judge) judgeCommonLimit(v *verdicts.Verdict, alone []*readSet) {
	byLimit := func(a, b requirement) int { return cmp.Compare(a.limit, b.limit) }
	var strictest []requirement // of each set
	for _, set := range alone {
		limits := slices.DeleteFunc(slices.Clone(set.required.limits), func(req requirement) bool { return req.about != verdicts.AboutStaleness })
		if len(limits) == 0 || len(alone) < 2 {
			return
		}
		strictest = append(strictest, slices.MinFunc(limits, byLimit))
	}
	common := slices.MaxFunc(strictest, byLimit)
	answer, _ := v.JudgeStaleness(common.about, common.limit)
	isReported := func(f Finding) bool { return f.About == common.about && !Worse(answer, f.Answer) }
	if answer != verdicts.Holds && !slices.ContainsFunc(j.ruling.Findings, isReported) {
		j.judgeTogetherLimits(v, alone, []requirement{common})
	}
}

// combinedReadSet returns a copy of a set with the reads of all the given paths. It runs the checker
// again if no such set has been judged yet.
func (j *judge) combinedReadSet(readPaths []string) (readSet, error) {
	if i := slices.IndexFunc(j.judged, func(set *readSet) bool { return slices.Equal(set.paths, readPaths) }); i >= 0 {
		return *j.judged[i], nil
	}
	set, err := j.recheckPaths(readPaths, verdicts.None, nil)
	if err != nil {
		return readSet{}, err
	}
	return *set, nil
}

const notTogetherPrefix = "these paths were not checked together: "

// commonRequirement returns the level that a group must keep: the strongest level that is required of
// every member. If one member must be linearizable and another must keep ordered lag, that is ordered
// lag. It returns the zero value if the policy sets no member's level, so that the system's own
// promise applies.
func commonRequirement(members []*readSet) readRequirements {
	i := slices.IndexFunc(members, func(set *readSet) bool { return set.required.level != "" })
	if i < 0 {
		return readRequirements{}
	}
	first := members[i] // the first member whose level the policy sets
	// A level is a candidate if the verdict has an answer for it. Some levels are computed only on
	// request, and these are candidates too if a member must keep exactly that level.
	isCandidate := func(level verdicts.Level) bool {
		isMembersLevel := func(set *readSet) bool { return set.level() == level }
		return first.seen.Reads.Levels[level] != "" || (level.IsOnRequest() && slices.ContainsFunc(members, isMembersLevel))
	}
	isRequiredOfAll := func(level verdicts.Level) bool {
		return !slices.ContainsFunc(members, func(set *readSet) bool { return !set.level().Implies(level) })
	}
	strongest := verdicts.None
	for _, level := range verdicts.Levels() {
		if isCandidate(level) && level.Implies(strongest) && isRequiredOfAll(level) {
			strongest = level
		}
	}
	return readRequirements{level: strongest, source: first.required.source}
}

// groupAllowancePaths returns the names of the policy's entries whose allowed anomalies apply to a
// group. The entry "together" always applies. So does the entry of each excused member, because the
// member's anomaly shows up in the group too.
func groupAllowancePaths(members []*readSet) []string {
	names := []string{verdicts.Together}
	for _, set := range members {
		if set.excused {
			names = append(names, set.allowancePaths...)
		}
	}
	return names
}

// judgeGroup checks the members' reads as one history, and adds the findings. It does nothing if
// that has been done already, or if v shows that the level holds for them.
func (j *judge) judgeGroup(v *verdicts.Verdict, members []*readSet, required readRequirements) {
	readPaths := pathsIn(members)
	level := required.level
	coversGroup := func(set *readSet) bool { return slices.Equal(set.paths, readPaths) && set.level().Implies(level) }
	if len(readPaths) < 2 || level == verdicts.None || slices.ContainsFunc(j.judged, coversGroup) {
		return
	}
	showsLevel := func(v *verdicts.HistoryResult) bool { return showsLevelTogether(v, readPaths, level) }
	if showsLevel(&v.HistoryResult) && (!hasLogVerdict(v) || showsLevel(v.WithLog.Judgement)) {
		return
	}
	set, err := j.recheckPaths(readPaths, level, nil)
	if err != nil {
		undecided := &verdicts.PathResult{Class: verdicts.ClassUndecided, Promise: level, Reason: notTogetherPrefix + err.Error()}
		set = &readSet{seen: Basis{Reads: undecided}}
	}
	set.name = strings.Join(readPaths, "+")
	set.paths = readPaths
	set.required = required
	set.allowancePaths = groupAllowancePaths(members)
	j.judgeReadSet(set)
}

// showsLevelTogether reports whether v already shows that the paths keep a level together.
func showsLevelTogether(v *verdicts.HistoryResult, readPaths []string, level verdicts.Level) bool {
	if len(v.Paths) == 0 { // all reads were checked as one history
		return v.Levels[level] == verdicts.Holds
	}
	if t := v.Paths[verdicts.Together]; t != nil {
		coversPaths := t.ReadPaths == nil || containsAll(t.ReadPaths, readPaths) // nil means all paths
		return t.Levels[level] == verdicts.Holds && coversPaths
	}
	// v has no verdict on combined paths. That can still mean that they passed, because the checker
	// tries some groups on its own, and keeps the verdict only if a group fails. These three groups are
	// among them: the paths that promise linearizability, the paths that promise at least ordered lag,
	// and all paths.
	//
	// So the level holds if readPaths are all in one of these groups, and each path of that group keeps
	// the level alone. This works only for the levels that the checker tests for every group:
	// linearizability, ordered lag, and a level that all paths promise.
	promisesAnother := func(p *verdicts.PathResult) bool { return p.Promise != level }
	if level != verdicts.Linearizable && level != verdicts.OrderedLag && v.HasPath(promisesAnother) {
		return false
	}
	for _, promise := range []verdicts.Level{verdicts.Linearizable, verdicts.OrderedLag, verdicts.None} {
		var group []string
		eachKeepsLevel := true
		for name, pathVerdict := range v.Paths {
			if pathVerdict.Promise.Implies(promise) {
				group = append(group, name)
				eachKeepsLevel = eachKeepsLevel && pathVerdict.Levels[level] == verdicts.Holds
			}
		}
		if eachKeepsLevel && containsAll(group, readPaths) {
			return true
		}
	}
	return false
}
