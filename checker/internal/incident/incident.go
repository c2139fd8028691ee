// Package incident describes what happened around the wrong reads of a history: which node returned them
// when, and which faults may be the cause. Package checker calls it to explain a verdict. A mistake here
// never changes whether a promise, the consistency level that a system must meet, was kept.
//
// A read is wrong if it is stale or contradictory. A stale read missed a write that was known
// before the read began. A contradictory read shows more than lag: no single order of the writes
// explains it, or it is still stale after the system has had time to settle.
//
// Reports do not list wrong reads one by one, but in groups called episodes, such as "n2 served 40
// stale reads from 3 s to 5 s". Episodes are built in three steps:
//
//   - [Cluster.WrongReads] finds out when each node began to be wrong (origins.go).
//   - [Cluster.Periods] groups the reads into episodes. It asks package leaders whether a deposed
//     leader served them, and looks for writes that the next leader never received (stranded.go).
//   - [Cluster.Describe] adds the steps of the story, and the candidates: the injected faults that may be the
//     cause (cause.go).
//
// Throughout the package, a position is the index of an event in the history. An operation has two,
// Invoked and Completed. Its Call and Return are the times of these events in nanoseconds.
package incident

import (
	"cmp"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Cluster is the input of this package: a history, and what its model says about the system.
type Cluster struct {
	History *histories.History
	Index   *written.Index
	Faults  []recorded.Fault
	Roles   *recorded.Roles
	// Timeline returns who led when in the whole history, even if History has only some of its paths.
	Timeline func() *leaders.Timeline
	// ValuesAreLeaders is set for the model Leadership, whose reads return who leads a partition.
	// OfRegisters is set if each read returns the value of one key.
	ValuesAreLeaders, OfRegisters bool
	// HasVersions is set if the system returned versions with its values.
	HasVersions bool
	// KeyNames has the names that texts use in place of some keys.
	KeyNames map[string]string

	opsOfRegister func(key int32) *registerOps // set by Periods
	cachedTerms   termsByKey                   // set by the method terms
}

// episodeGap is how many nanoseconds must pass without a sign of lag for a node's episode to end.
const episodeGap = int64(time.Second)

// noOp is the operation index that means "no operation".
const noOp = int32(-1)

// WorseFirst compares episodes for sorting. Contradictions come first, then deposed leaders, then
// writes that were rolled back, then nodes that may have been deposed leaders. Ties are broken by
// the greater staleness, and then by the greater number of stale reads.
func WorseFirst(a, b *verdicts.Episode) int {
	var zero float64 // stands in for an unknown staleness
	return cmp.Or(
		xslices.TrueFirst(a.ContradictoryReads > 0, b.ContradictoryReads > 0),
		xslices.TrueFirst(a.Kind == verdicts.EpisodeDeposedLeader, b.Kind == verdicts.EpisodeDeposedLeader),
		xslices.TrueFirst(a.Kind == verdicts.EpisodeRolledBack, b.Kind == verdicts.EpisodeRolledBack),
		xslices.TrueFirst(a.Open != nil, b.Open != nil),
		cmp.Compare(*cmp.Or(b.StalenessMS, &zero), *cmp.Or(a.StalenessMS, &zero)),
		cmp.Compare(b.StaleReads, a.StaleReads),
	)
}
