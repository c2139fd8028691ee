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
	// logged is the verdict that also uses the system's own log. It is empty if there is none.
	logged := &checker.Verdict{}
	if v.WithLog != nil && v.WithLog.Judgement != nil {
		logged = v.WithLog.Judgement
	}
	for _, name := range paths(v) {
		set := &readSet{name: name, clientVerdict: of(v, name), logVerdict: logged.Paths[name]}
		set.paths = set.clientVerdict.ReadPaths
		switch {
		case len(v.Paths) < 2 && len(logged.Paths) == 0 && logged.Levels != nil:
			set.logVerdict = logged
		case len(v.Paths) < 2: // a single verdict, whose ReadPaths are already in set.paths
		case name == checker.Together:
			together = set
			continue
		default:
			set.paths = []string{name}
		}
		alone = append(alone, set)
	}
	// The paths may contradict each other only once the system's log is taken into account.
	if t := logged.Paths[checker.Together]; together == nil && t != nil && t.Kept == checker.Violated {
		together = &readSet{name: checker.Together, paths: t.ReadPaths, clientVerdict: t, logVerdict: t}
	}
	if together != nil && together.paths == nil {
		together.paths = pathsIn(alone)
	}
	return alone, together
}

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
		if classes := j.splitByRequirements(alone[0]); len(classes) > 1 {
			alone, together = classes, alone[0]
			together.name = checker.Together
		}
	}
	for _, set := range alone {
		name := set.name
		if len(set.paths) > 0 {
			name = set.paths[0]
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
// has set a level or excused a violation. Each group is judged with and without its excused paths.
// together may be nil.
func (j *judge) judgePassingGroups(v *checker.Verdict, alone []*readSet, together *readSet) {
	changed := slices.ContainsFunc(alone, func(other *readSet) bool { return other.excused || other.required.level != "" })
	if !changed && (together == nil || !together.excused) {
		return
	}
	for _, set := range alone {
		passing := slices.DeleteFunc(slices.Clone(alone), func(other *readSet) bool { return other.answer != checker.Holds || !other.level().Implies(set.level()) })
		required := readRequirements{level: set.level(), source: set.required.source}
		j.judgeGroup(v, passing, required)
		j.judgeGroup(v, slices.DeleteFunc(passing, func(other *readSet) bool { return other.excused }), required)
	}
}

// judgeTogetherLevel checks the level in the policy's entry "together" on the reads of all paths.
// The entry gets a finding even if there is only one path.
func (j *judge) judgeTogetherLevel(v *checker.Verdict, alone []*readSet, together *readSet, togetherEntry readRequirements) {
	required := readRequirements{level: togetherEntry.level, source: togetherEntry.source}
	before := len(j.ruling.Findings)
	if len(alone) > 1 {
		j.judgeGroup(v, alone, required)
	} else if set := alone[0]; set.clientVerdict.Levels[togetherEntry.level] != checker.Holds || (set.logVerdict != nil && set.logVerdict.Levels[togetherEntry.level] != checker.Holds) {
		j.judgeReadSet(&readSet{name: checker.Together, paths: set.paths, clientVerdict: set.clientVerdict, logVerdict: set.logVerdict, required: required, allowancePaths: groupAllowancePaths(alone)})
	}
	if together == nil && len(j.ruling.Findings) == before {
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
	var all readSet
	var err error
	paths := pathsIn(alone)
	if i := slices.IndexFunc(j.judged, func(set *readSet) bool { return slices.Equal(set.paths, paths) }); i >= 0 {
		all = *j.judged[i]
	} else if found, recheckErr := j.recheckPaths(paths, checker.None, nil); recheckErr == nil {
		all = *found
	} else {
		all.clientVerdict = v
		err = recheckErr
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

const notTogetherPrefix = "these paths were not checked together: "

// splitByRequirements handles paths that the checker treated as one history, although the policy
// treats them differently. It returns one set for each group of paths with the same levels, limits
// and allowances, or nil if there is only one group. Each group is checked again. If that is not
// possible, it keeps the verdict on the whole history.
func (j *judge) splitByRequirements(whole *readSet) (classes []*readSet) {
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
			classes = append(classes, bySignature[signature])
		}
		bySignature[signature].paths = append(bySignature[signature].paths, path)
	}
	if len(classes) < 2 {
		return nil
	}
	for _, set := range classes {
		set.name = strings.Join(set.paths, "+")
		if found, err := j.recheckPaths(set.paths, whole.clientVerdict.Promise, nil); err == nil {
			set.clientVerdict, set.logVerdict = found.clientVerdict, found.logVerdict
		}
	}
	return classes
}

// commonRequirement returns the strongest level that is implied by what each member must keep. It
// returns the zero value if the policy sets no member's level, so that the promise applies.
func commonRequirement(members []*readSet) readRequirements {
	n := slices.IndexFunc(members, func(set *readSet) bool { return set.required.level != "" })
	if n < 0 {
		return readRequirements{}
	}
	r := readRequirements{level: checker.None, source: members[n].required.source}
	isRequiredOnRequest := func(l checker.Level) bool {
		return l.IsOnRequest() && slices.ContainsFunc(members, func(set *readSet) bool { return set.level() == l })
	}
	for _, l := range checker.Levels() {
		if (members[n].clientVerdict.Levels[l] != "" || isRequiredOnRequest(l)) && l.Implies(r.level) && !slices.ContainsFunc(members, func(set *readSet) bool { return !set.level().Implies(l) }) {
			r.level = l
		}
	}
	return r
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
	paths, level := pathsIn(members), required.level
	judged := func(set *readSet) bool { return slices.Equal(set.paths, paths) && set.level().Implies(level) }
	if len(paths) < 2 || level == checker.None || slices.ContainsFunc(j.judged, judged) {
		return
	}
	if showsLevelTogether(v, paths, level) && (v.WithLog == nil || v.WithLog.Judgement == nil || showsLevelTogether(v.WithLog.Judgement, paths, level)) {
		return
	}
	set, err := j.recheckPaths(paths, level, nil)
	if err != nil {
		set = &readSet{clientVerdict: &checker.Verdict{Verdict: checker.ClassUndecided, Promise: level, Reason: notTogetherPrefix + err.Error()}}
	}
	set.name, set.paths, set.required, set.allowancePaths = strings.Join(paths, "+"), paths, required, groupAllowancePaths(members)
	j.judgeReadSet(set)
}

// showsLevelTogether reports whether v already shows that the paths keep a level together.
func showsLevelTogether(v *checker.Verdict, paths []string, level checker.Level) bool {
	if len(v.Paths) == 0 {
		return v.Levels[level] == checker.Holds
	}
	if t := v.Paths[checker.Together]; t != nil {
		return t.Levels[level] == checker.Holds && (t.ReadPaths == nil || containsAll(t.ReadPaths, paths))
	}
	// For each of these promises, the checker has checked together all paths that promise at least
	// as much. If each of them keeps linearizability or ordered lag, but together they break it, v
	// would have a verdict for Together. It has none, so they keep the level together.
	for _, promise := range []checker.Level{checker.Linearizable, checker.OrderedLag, checker.None} {
		var group []string
		holds := level == checker.Linearizable || level == checker.OrderedLag
		for name, pathVerdict := range v.Paths {
			if pathVerdict.Promise.Implies(promise) {
				group, holds = append(group, name), holds && pathVerdict.Levels[level] == checker.Holds
			}
		}
		if holds && containsAll(group, paths) {
			return true
		}
	}
	return false
}

// recheckPaths runs the checker again on the reads of the paths as one history, ignoring the
// allowed kinds of anomalies. It fails if the caller has given no Recheck function.
func (j *judge) recheckPaths(paths []string, level checker.Level, allowed []checker.Kind) (*readSet, error) {
	if j.Recheck == nil {
		return nil, errNoHistory
	}
	v, err := j.Recheck(paths, level, allowed)
	if err != nil {
		return nil, err
	}
	alone, _ := readSetsOf(v)
	return alone[0], nil
}
