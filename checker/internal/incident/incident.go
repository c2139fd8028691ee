// Package incident describes what happened around the wrong reads of a history: which node gave them when, whether it
// was a deposed leader, which faults may be the cause, and how changes of leader went. A mistake here never changes
// whether a promise was kept. But the conditions on stale leaders and overlaps rest on its [Account] of who led.
//
// It works in steps. [Cluster.WrongReads] finds the origin of each wrong read (origins.go). [Cluster.Periods] groups
// the reads, and blames deposed leaders (deposed.go) or writes that a successor never got (stranded.go). [Cluster.Tell]
// adds the causes (cause.go) and the text.
package incident

import (
	"cmp"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// Cluster is a history, and what its model says about the system.
type Cluster struct {
	History *histories.History
	Faults  []recorded.Fault
	Roles   *recorded.Roles
	// Account returns that of the whole history, also if History has only some of its paths.
	Account func() *Account
	// ValuesAreLeaders is set for the model Leadership, and OfRegisters if each read returns the value of one key.
	ValuesAreLeaders, OfRegisters bool
	// HasVersions is set if the system returned any.
	HasVersions bool

	stories func(key int32) *keyStory // set by Periods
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
	Open                           *OpenRead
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
		TrueFirst(a.ContradictoryReads > 0, b.ContradictoryReads > 0), TrueFirst(a.Kind == DeposedLeader, b.Kind == DeposedLeader),
		TrueFirst(a.Kind == RolledBack, b.Kind == RolledBack), TrueFirst(a.Open != nil, b.Open != nil),
		cmp.Compare(*cmp.Or(b.StalenessMS, &none), *cmp.Or(a.StalenessMS, &none)), cmp.Compare(b.StaleReads, a.StaleReads))
}
