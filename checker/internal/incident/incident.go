// Package incident describes what happened around the wrong reads of a history: which node gave them when, and which
// faults may be the cause. A mistake here never changes whether a promise was kept.
//
// A read is wrong if it is stale or contradictory. A stale read missed a write that was known before the read began. A
// contradictory read shows more than lag: no single order explains it, or it is still stale after the system has
// settled. In a setback, a node or a client goes back from a newer value to an older one. An episode is a group of wrong
// reads that are told as one story, and its candidates are the faults that may be its cause.
//
// It works in steps. [Cluster.WrongReads] finds the origin of each wrong read (origins.go). [Cluster.Periods] groups
// the reads. It asks package leaders whether a deposed leader served them, and looks for writes that a successor never
// got (stranded.go). [Cluster.Describe] adds the causes (cause.go) and the text.
package incident

import (
	"cmp"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// Cluster is a history, and what its model says about the system.
type Cluster struct {
	History *histories.History
	Index   *written.Index
	Faults  []recorded.Fault
	Roles   *recorded.Roles
	// Timeline returns the account of the whole history, also if History has only some of its paths.
	Timeline func() *leaders.Timeline
	// ValuesAreLeaders is set for the model Leadership, and OfRegisters if each read returns the value of one key.
	ValuesAreLeaders, OfRegisters bool
	// HasVersions is set if the system returned any.
	HasVersions bool
	// KeyNames has the names that texts use in place of some keys.
	KeyNames map[string]string

	opsOfRegister func(key int32) *registerOps // set by Periods
	cachedTerms   termsByKey                   // see terms
}

// Kind says why the reads of an episode were wrong.
type Kind string

// The kinds are those of checker.EpisodeKind.
const (
	DeposedLeader Kind = "deposed-leader"
	Contradiction Kind = "contradiction"
	RolledBack    Kind = "rolled-back"
	FormerLeader  Kind = "former-leader"
	Lag           Kind = "lag"
)

// Episode has the fields of checker.Episode that say who did what when.
type Episode struct {
	Node, Path, Key                string
	Kind                           Kind
	StaleReads, ContradictoryReads int
	FromMS, ToMS, StalenessMS      *float64
	LowerBounds                    bool
	Open                           *leaders.OpenRead
	FirstEvent, LastEvent          int
}

// episodeGap is for how long a node must not be seen behind for its episode to end.
const episodeGap = int64(time.Second)

// noOp stands for no operation.
const noOp = int32(-1)

// WorseFirst orders episodes: contradictions, then deposed leaders, then writes that were rolled
// back, then nodes that may have been deposed leaders, then the oldest answers.
func WorseFirst(a, b *Episode) int {
	var none float64
	return cmp.Or(
		recorded.TrueFirst(a.ContradictoryReads > 0, b.ContradictoryReads > 0), recorded.TrueFirst(a.Kind == DeposedLeader, b.Kind == DeposedLeader),
		recorded.TrueFirst(a.Kind == RolledBack, b.Kind == RolledBack), recorded.TrueFirst(a.Open != nil, b.Open != nil),
		cmp.Compare(*cmp.Or(b.StalenessMS, &none), *cmp.Or(a.StalenessMS, &none)), cmp.Compare(b.StaleReads, a.StaleReads))
}
