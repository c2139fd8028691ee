package policy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file decides which sets of reads are checked, and against which consistency level.
// findings.go then checks each set. The receiver, judge, collects the findings for Policy.Rule.
//
// A path is a way to read from the system, such as ZooKeeper's "get" or "sync", and its promise is
// the level that the system claims for it. Each path is judged alone first. That is not enough,
// because two paths can each be consistent and still contradict each other. So paths are also
// judged together, as one history. paths_together.go has that part.
//
// "together" (verdicts.Together) is also used like the name of a path. Verdict.Paths["together"] is
// the checker's result for several paths as one history. In a policy file, the entry "together" has
// the requirements on all reads as one history, and the entry "*" does not stand in for it. In the code
// below, the variable together is the set of reads for that result, and togetherEntry is that entry.
//
// A policy can also allow a kind of anomaly, for example a known bug. A violation that has only
// allowed causes is called excused, and counts as met.

// Recheck checks a verdict's history again, with these values for Paths, Promise and Allowed in its
// checker.Options. It is needed when a policy asks something that the verdict does not answer:
// whether some paths keep a level together, or whether a level holds apart from allowed anomalies.
type Recheck func(paths []string, level verdicts.Level, allowed []verdicts.Kind) (*verdicts.Verdict, error)

// readSet is the reads over one path, or over several paths taken as one history.
type readSet struct {
	name  string   // for Finding.Path
	paths []string // nil if the reads have no paths
	// seen is the result for what the clients saw. logged also uses the outcomes in the system's own log, and is empty if
	// there is no such result.
	seen, logged Basis
	required     readRequirements
	// allowancePaths lists the paths whose allowances (accepted anomalies) apply to the set.
	allowancePaths []string
	// answer is the answer for the required level, once the set has been judged. excused is true if
	// the level holds only because of an allowance.
	answer  verdicts.Answer
	excused bool
}

// level returns the level that the set must keep: the policy's, or else the system's own promise.
func (set *readSet) level() verdicts.Level {
	return cmp.Or(set.required.level, set.seen.Reads.Promise)
}

// hasLog reports whether the set has a second result, which uses the system's own log.
func (set *readSet) hasLog() bool { return set.logged.Reads != nil }

// covers reports whether the set has the reads of a path.
func (set *readSet) covers(path string) bool {
	return path == "" || len(set.paths) == 0 || slices.Contains(set.paths, path)
}

// readSetsOf returns the sets of reads that v has verdicts for. v has one of two shapes:
//
//   - The checker judged the paths separately, and v.Paths has, say, "get", "sync" and "together".
//     Then alone has a set for "get" and a set for "sync", and together has the reads of both.
//     together is nil if there is no verdict on several paths.
//   - The checker judged all reads as one history. Then alone has a single set, which may cover
//     several paths.
func readSetsOf(v *verdicts.Verdict) (alone []*readSet, together *readSet) {
	// withLog is the verdict that also uses the system's own log. It is empty if there is none.
	withLog := &verdicts.HistoryResult{}
	if hasLogVerdict(v) {
		withLog = v.WithLog.Judgement
	}
	// The field ReadPaths lists the paths that a result covers.
	isOneHistory := len(v.Paths) < 2
	for _, name := range paths(&v.HistoryResult) {
		set := &readSet{name: name, seen: OfPath(v, name), logged: Basis{Reads: withLog.Paths[name]}}
		set.paths = set.seen.Reads.ReadPaths
		switch {
		case isOneHistory:
			if len(withLog.Paths) == 0 && withLog.Levels != nil { // with the log, it is one history too
				set.logged = Basis{Reads: &withLog.PathResult}
			}
		case name == verdicts.Together:
			together = set
			continue
		default:
			set.paths = []string{name}
		}
		alone = append(alone, set)
	}
	// The clients' verdict may have no result for the paths together, while the verdict with the
	// system's log shows that they contradict each other. That violation must be judged too.
	if t := withLog.Paths[verdicts.Together]; together == nil && t != nil && t.Kept == verdicts.Violated {
		together = &readSet{name: verdicts.Together, paths: t.ReadPaths, seen: Basis{Reads: t}, logged: Basis{Reads: t}}
	}
	if together != nil && together.paths == nil {
		together.paths = pathsIn(alone)
	}
	return alone, together
}

// hasLogVerdict reports whether the system's own log has led to a second verdict beside v.
func hasLogVerdict(v *verdicts.Verdict) bool { return v.WithLog != nil && v.WithLog.Judgement != nil }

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
func (j *judge) judgeAllPaths(v *verdicts.Verdict) {
	alone, together := readSetsOf(v)
	// Step 1: the checker may have given one verdict on several paths, of which the policy requires
	// different things. Then split that set into smaller ones. The original set now stands for the
	// paths together.
	if len(alone) == 1 {
		if groups := j.splitByRequirements(alone[0]); len(groups) > 1 {
			alone, together = groups, alone[0]
			together.name = verdicts.Together
		}
	}
	for _, set := range alone {
		// Step 2: judge each set alone. Its requirements come from the policy's entry for its path,
		// and from the entry "*" (Every).
		name := set.name
		if len(set.paths) > 0 {
			name = set.paths[0] // the policy treats all paths of the set alike
		}
		set.required = j.readRequirementsFor(set.seen.Reads.Promise, name, Every)
		if j.Flags.MaxStaleness > 0 {
			set.required.limits = append(set.required.limits, j.Flags.stalenessLimit())
		}
		set.allowancePaths = []string{name}
		j.requireOneOrder(set)
		j.judgeReadSet(set)
	}
	// Step 3: judge the checker's verdict on several paths, if there is one. These paths must keep
	// the level in the policy's entry "together". If that entry has no level, they must keep the
	// strongest level that is required of every one of them.
	togetherEntry := j.readRequirementsFor("", verdicts.Together)
	if together != nil {
		members := slices.DeleteFunc(slices.Clone(alone), func(set *readSet) bool { return !containsAll(together.paths, set.paths) })
		together.required = readRequirements{level: togetherEntry.level, source: togetherEntry.source}
		if togetherEntry.level == "" {
			together.required = commonRequirement(members)
		}
		together.allowancePaths = groupAllowancePaths(members)
		j.requireOneOrder(together)
		j.judgeReadSet(together)
	}
	// Step 4: the checker chose the paths of that verdict without knowing the policy, so other
	// combinations of paths may need a check too. If the entry "together" has a level, all paths as
	// one history must keep it. Otherwise, paths that keep a level separately must also keep it as
	// one history. Last come the limits on staleness.
	if togetherEntry.level != "" {
		j.judgeTogetherLevel(v, alone, together, togetherEntry)
	} else {
		j.judgePassingGroups(v, alone, together)
	}
	if len(togetherEntry.limits) > 0 {
		j.judgeTogetherLimits(v, alone, togetherEntry.limits)
	}
	j.judgeCommonLimit(v, alone)
}

// splitByRequirements divides a set of several paths, if the policy treats these paths differently.
// Paths with the same levels, limits and allowances go into the same smaller set. The result is nil
// if the policy treats all paths alike.
//
// The checker is run again for each smaller set. If that is not possible, the smaller set keeps the
// verdict on the whole history.
func (j *judge) splitByRequirements(whole *readSet) (groups []*readSet) {
	if j.policy == nil && len(j.Flags.Allow) == 0 {
		return nil
	}
	bySignature := map[string]*readSet{}
	for _, path := range whole.paths {
		required := j.readRequirementsFor(whole.seen.Reads.Promise, path, Every)
		signature := fmt.Sprint(cmp.Or(required.level, whole.seen.Reads.Promise), required.extraLevel.level, j.allowedKinds([]string{path}))
		for _, req := range required.limits {
			signature += " " + req.text()
		}
		if bySignature[signature] == nil {
			bySignature[signature] = &readSet{seen: whole.seen, logged: whole.logged}
			groups = append(groups, bySignature[signature])
		}
		bySignature[signature].paths = append(bySignature[signature].paths, path)
	}
	if len(groups) < 2 {
		return nil
	}
	for _, set := range groups {
		set.name = strings.Join(set.paths, "+")
		if found, err := j.recheckPaths(set.paths, whole.seen.Reads.Promise, nil); err == nil {
			set.seen, set.logged = found.seen, found.logged
		}
	}
	return groups
}

// recheckAsPromised checks the whole history as --require would, and returns the part that is about a set.
func (j *judge) recheckAsPromised(set *readSet, level verdicts.Level) (*readSet, error) {
	if j.Recheck != nil && j.asPromised[level] == nil {
		v, err := j.Recheck(nil, level, nil)
		if err != nil {
			return nil, err
		}
		j.asPromised[level], _ = readSetsOf(v)
	}
	for _, found := range j.asPromised[level] {
		if slices.Equal(found.paths, set.paths) {
			return found, nil
		}
	}
	return j.recheckPaths(set.paths, level, nil)
}

// recheckPaths runs the checker again on the reads of the paths as one history, ignoring the
// allowed kinds of anomalies. It fails if the caller has given no Recheck function.
func (j *judge) recheckPaths(readPaths []string, level verdicts.Level, allowed []verdicts.Kind) (*readSet, error) {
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
