package policy

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A path is a way to read from the system, such as ZooKeeper's "get" or "sync". Its promise is the level that the system
// claims for it. Requirements apply to the reads over one path, or over several paths taken as one history. This file
// finds those sets of reads in a verdict.

// readSet is the reads over one path, or over several paths taken as one history.
type readSet struct {
	// readSetsOf fills these fields from the verdict.

	name  string   // for Finding.Path
	paths []string // nil if the reads have no paths
	// seen is the result for what the clients saw. logged also uses the outcomes in the system's own log, and is empty if
	// there is no such result.
	seen, logged Basis

	// These come from the policy and the flags, and must be filled before judgeReadSet is called.

	required readRequirements
	// allowancePaths lists the paths whose allowances (accepted anomalies) apply to the set.
	allowancePaths []string

	// judgeReadSet fills these.

	// answer is the answer for the required level. excused is true if the level holds only because of an allowance.
	answer  verdicts.Answer
	excused bool
}

// level returns the level that the set must keep: the policy's, or else the system's own promise.
func (set *readSet) level() verdicts.Level {
	return cmp.Or(set.required.level, set.seen.Reads.Promise)
}

// hasLog reports whether the set has a second result, which uses the system's own log.
func (set *readSet) hasLog() bool { return set.logged.Reads != nil }

// covers reports whether the set has the reads of a path. Every set covers the empty path, and a set without paths covers
// every path.
func (set *readSet) covers(path string) bool {
	return path == "" || len(set.paths) == 0 || slices.Contains(set.paths, path)
}

// usesLog reports whether a basis is the set's result that uses the system's own log.
func (set *readSet) usesLog(basis Basis) bool { return basis == set.logged }

// readSetsOf returns the sets of reads that v has results for. v has one of two shapes:
//
//   - The checker judged all reads as one history. Then alone has a single set, which may cover
//     several paths, and together is nil.
//   - The checker judged the paths separately, and v.Paths has, say, "get", "sync" and verdicts.Together.
//     Then alone has a set for "get" and a set for "sync", and together has the reads of both.
//     together is nil if there is no result for several paths.
func readSetsOf(v *verdicts.Verdict) (alone []*readSet, together *readSet) {
	// withLog is the result that also uses the system's own log. It is empty if there is none.
	withLog := &verdicts.HistoryResult{}
	if hasLogVerdict(v) {
		withLog = v.WithLog.Judgement
	}
	isOneHistory := len(v.Paths) < 2
	isOneHistoryWithLog := hasLogVerdict(v) && len(withLog.Paths) == 0
	for _, name := range paths(&v.HistoryResult) {
		set := &readSet{name: name, seen: OfPath(v, name), logged: Basis{Reads: withLog.Paths[name]}}
		switch {
		case isOneHistory:
			set.paths = set.seen.Reads.ReadPaths
			if isOneHistoryWithLog {
				set.logged = Basis{Reads: &withLog.PathResult}
			}
			alone = append(alone, set)
		case name == verdicts.Together:
			set.paths = set.seen.Reads.ReadPaths
			together = set
		default:
			set.paths = []string{name}
			alone = append(alone, set)
		}
	}
	if together == nil {
		together = contradictionInLog(withLog)
	}
	if together != nil && together.paths == nil {
		together.paths = pathsIn(alone)
	}
	return alone, together
}

// contradictionInLog returns the set for several paths if they contradict each other with the system's log, and nil
// otherwise. The clients have no result for these paths together, so the log's result takes its place.
func contradictionInLog(withLog *verdicts.HistoryResult) *readSet {
	result := withLog.Paths[verdicts.Together]
	if result == nil || result.Kept != verdicts.Violated {
		return nil
	}
	return &readSet{name: verdicts.Together, paths: result.ReadPaths, seen: Basis{Reads: result}, logged: Basis{Reads: result}}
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
