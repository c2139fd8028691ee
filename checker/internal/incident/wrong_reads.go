package incident

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// WrongRead is a read that is stale, contradictory or both. A stale read missed a write that was
// known before the read began. A contradictory read cannot be explained by lag alone. origin says
// when its node began to be wrong, and which faults may be the cause.
type WrongRead struct {
	// StaleRead has the operation indexes of the read (Op) and of the operation that showed a newer
	// value (Missed). If the read is not stale, Missed is the read itself, and Lag is -1.
	order.StaleRead
	stale, contradictory bool
	origin               *origin
}

// WrongReads merges the stale and the contradictory reads that the checks have found into one list, in
// order of invocation, and finds their origins. contradictory has indexes into History.Operations. A stale
// read also counts as contradictory if it is a final read, made after the system has had time to settle.
func (c *Cluster) WrongReads(stale []order.StaleRead, contradictory []int32) []WrongRead {
	h := c.History
	all := make([]WrongRead, 0, len(stale)+len(contradictory))
	final := recorded.FinalReads(h) // the position at which the final reads begin
	for _, s := range stale {
		all = append(all, WrongRead{StaleRead: s, stale: true, contradictory: h.Operations[s.Op].Invoked > final})
	}
	for _, op := range contradictory {
		all = append(all, WrongRead{StaleRead: order.StaleRead{Op: op, Missed: op, Lag: -1}, contradictory: true})
	}
	// A read may be listed several times. Sort its stalest entry first, and merge the others into it.
	slices.SortFunc(all, func(a, b WrongRead) int {
		return cmp.Or(cmp.Compare(a.Op, b.Op), xslices.TrueFirst(a.stale, b.stale), cmp.Compare(b.Lag, a.Lag))
	})
	merged := all[:0]
	for _, r := range all {
		if n := len(merged) - 1; n >= 0 && merged[n].Op == r.Op {
			merged[n].contradictory = merged[n].contradictory || r.contradictory
		} else {
			merged = append(merged, r)
		}
	}
	c.traceOrigins(merged)
	return merged
}

// LastRead takes the operations that prove a contradiction, and returns the one that counts as the
// contradictory read: the last successful read among them. The result has that one operation index,
// or is empty if the proof has only writes.
func LastRead(h *histories.History, ops []int32) []int32 {
	last := noOp
	for _, i := range ops {
		if op := &h.Operations[i]; op.Outcome == histories.Happened && (op.F == histories.Read || model.ReturnedRead(h, op)) {
			last = max(last, i)
		}
	}
	if last == noOp {
		return nil
	}
	return []int32{last}
}
