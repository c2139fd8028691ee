// Package divergence has the values with which a verdict says how copies of the same data came to disagree.
//
// A copy is what one node answers on one read path. A [Story] says what went wrong, and [Copies] has what each copy
// held meanwhile. Package checker computes both once, and reports only render them. Neither changes a verdict.
package divergence

import "github.com/stalemate-io/stalemate/internal/histories"

// Kind says what went wrong.
type Kind string

// The kinds of stories.
const (
	// Skipped is a copy that had a later change, and lacked an earlier one.
	Skipped Kind = "skipped"
	// WentBack is a copy that returned an older state after a newer one.
	WentBack Kind = "went-back"
	// NeverCaughtUp is a copy that lacked a change after the system had settled.
	NeverCaughtUp Kind = "never-caught-up"
	// OppositeOrders is two copies that applied two changes in opposite orders.
	OppositeOrders Kind = "opposite-orders"
	// TwoValues is two values where there can be only one: in a version, at an offset, in a place of a list, or
	// after the system had settled.
	TwoValues Kind = "two-values"
	// SplitBrain is a node that took a write while it was cut off or replaced, and other nodes that went on without that
	// write. A split brain may also show as TwoValues, OppositeOrders or Lost, whose Story.Blamed is then that node.
	SplitBrain Kind = "split-brain"
	// Lost is an acknowledged write that the system did not keep.
	Lost Kind = "lost"
	// NeverWritten is a read of a value that no write explains.
	NeverWritten Kind = "never-written"
	// ConflictingWrites is a conditional write that succeeded although another write had replaced the value that it expected.
	ConflictingWrites Kind = "conflicting-writes"
	// Other is a contradiction that fits none of these. Only its proof explains it.
	Other Kind = "other"
)

// Outcome says whether a divergence ended.
type Outcome string

// The outcomes.
const (
	// Healed means that a later read was right again.
	Healed Outcome = "healed"
	// Lasted means that it was still there after the system had settled, or cannot be undone.
	Lasted Outcome = "lasted"
	// Unknown means that the history shows neither.
	Unknown Outcome = "unknown"
)

// Story explains one divergence, together with the steps of its episode. A divergence is a set of responses that no
// single order of the writes explains, however much the nodes lagged.
type Story struct {
	Kind Kind `json:"kind"`
	// Summary is the story in one clause, such as "n2 skipped the change of colour to blue".
	Summary string `json:"summary"`
	// Sentences say what happened, and then whether it healed. A story of the kind Other has none.
	Sentences []string `json:"sentences,omitempty"`
	// WhyNotLag says why a copy that is merely behind cannot do this. It depends only on the kind.
	WhyNotLag string `json:"why_not_lag,omitempty"`
	// Before names the faults and the change of leader, and After counts the reads. The steps of the episode have
	// Before and Sentences in the order of time.
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
	// ShowedUndurableWrite is set if a node returned a write that was never acknowledged, then crashed, and
	// no node returned that write again. So the node let clients read a write before it was durable.
	ShowedUndurableWrite bool `json:"showed_undurable_write,omitempty"`
	// LostChange names the lost write in a story of the kind Lost, such as "the change of colour to
	// blue". For a counter, the history may not show which addition it was.
	LostChange string `json:"lost_change,omitempty"`
	// Blamed is the node that was wrong. It is empty if the history does not show which one was. The episode's node may
	// only have served the last read of the proof.
	Blamed  string  `json:"blamed,omitempty"`
	Outcome Outcome `json:"outcome"`
	// Facts are the operations that the story rests on.
	Facts []Fact `json:"facts"`
}

// IsTold reports whether s explains what went wrong. It is false if s is nil or of the kind Other.
func (s *Story) IsTold() bool { return s != nil && s.Kind != Other }

// Role says what an operation shows in a story.
type Role string

// The roles of writes.
const (
	// MissedWrite is the change that a copy lacked, or that was lost.
	MissedWrite Role = "missed-write"
	// OtherWrite is any other change that the story names.
	OtherWrite Role = "other-write"
)

// The roles of reads. A write can be Conflicting too.
const (
	// EarlierRead shows what a copy had before the contradiction.
	EarlierRead Role = "earlier-read"
	// WrongRead is an answer that lag does not explain.
	WrongRead Role = "wrong-read"
	// Conflicting is one of two answers that cannot both be right.
	Conflicting Role = "conflicting"
	// PeerRead shows what another copy had.
	PeerRead Role = "peer-read"
	// HealedRead shows that a copy was right again.
	HealedRead Role = "healed-read"
	// LastRead shows that a copy was still wrong when it was last read.
	LastRead Role = "last-read"
)

// Fact is what one operation did to one key.
type Fact struct {
	Role Role `json:"role"`
	// Index is the position of the operation's invocation in the history.
	Index int             `json:"index"`
	Node  string          `json:"node,omitempty"` // The node that served the operation.
	Key   histories.Value `json:"key"`            // The key that it read or wrote.
	// Value is what was written or returned. It is nil for a read of a set or a list, which may be long.
	Value histories.Value `json:"value"`
	// AtMS is the time that the story gives. It is absent if the history has no times.
	AtMS *float64 `json:"at_ms,omitempty"`
}
