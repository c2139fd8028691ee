package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file decides whether the holder of a write (see writers.go) had lost the lead by the time of a read.

// ReplacedAt returns the position from which a holder may have lost the lead, if that may have been
// before a read. Otherwise it returns histories.Open.
func (w *Writers) ReplacedAt(holder Holder, write, read *histories.Operation) int32 {
	if !holder.Blame.IsCleared() { // it may have been deposed already when it took the write
		return write.Invoked
	}
	if rival := w.nextRival(holder, read); rival != nil && !w.ledAfter(holder, write, read, rival) {
		// The takeover may have come before the read, even if it was recorded after it.
		return min(rival.Began.Position, read.Invoked)
	}
	if holder.term != beforeFirstTerm {
		return histories.Open
	}
	return w.stoppedWritingAt(write, read)
}

// nextRival returns the first term of another node after the holder's. It returns nil if there is none, or if the holder
// was elected again between a read and that term.
func (w *Writers) nextRival(holder Holder, read *histories.Operation) *Term {
	for _, next := range w.terms[holder.term+1:] {
		if next.Node != holder.Node {
			return next
		}
		if next.Began.Position > read.Completed {
			return nil
		}
	}
	return nil
}

// ledAfter reports whether something shows that a holder's term lasted beyond a read. next is the term
// that ended it.
func (w *Writers) ledAfter(holder Holder, write, read *histories.Operation, next *Term) bool {
	takeover := next.Began.Position
	if takeover < read.Completed {
		return false
	}
	failedLater := next.previous != nil && next.previous.Fault != nil && next.previous.Fault.Start > read.Completed
	if failedLater || IsTooSoonForFailover(write, read) {
		return true
	}
	// Look for a success between the read and the takeover that the next leader cannot account for: a write, or any
	// operation at the holder.
	isUnderHolder := func(op *histories.Operation) bool {
		mayBeAtNext := w.h.Nodes[op.Node] == next.Node || (op.Node == 0 && op.Return > next.Began.Earliest)
		return op.Outcome == histories.Happened && !mayBeAtNext
	}
	if slices.ContainsFunc(sentBetween(w.acks, read.Invoked, takeover), isUnderHolder) {
		return true
	}
	node := slices.Index(w.h.Nodes, holder.Node)
	return node > 0 && slices.ContainsFunc(sentBetween(w.operations()[node], read.Invoked, takeover), isUnderHolder)
}

// IsTooSoonForFailover reports whether a read followed a write sooner than nodes can react to a fault.
func IsTooSoonForFailover(write, read *histories.Operation) bool {
	return read.Call != histories.UnknownTime && read.Call-write.Return < verdicts.Reaction
}

// KeepsLeadUntil reports whether nobody had taken over from the holder of a write by the time of a read at any node.
func (w *Writers) KeepsLeadUntil(holder Holder, write, read *histories.Operation) bool {
	if !w.NamesLeaders() {
		return w.IsInCharge(write, read)
	}
	return w.ReplacedAt(holder, write, read) == histories.Open
}

// IsInCharge reports whether nobody had taken over from the node of a write when that node answered a read.
func (w *Writers) IsInCharge(write, read *histories.Operation) bool {
	if term := w.termIndexAt(read); term != beforeFirstTerm {
		return w.isTermOf(term, read.Node)
	}
	return w.acknowledgedAllBetween(write.Node, write.Invoked, read.Invoked)
}

// IsReplacedLater reports whether another term follows the holder's.
func (w *Writers) IsReplacedLater(holder Holder) bool {
	return holder.term != beforeFirstTerm && w.terms[holder.term].ReplacedBy != nil
}

// ResignsUnderHolder reports whether the node of a read still had the role of a term before the holder's, and
// gave it up while the holder went on acknowledging writes. It needs recorded leaders.
func (w *Writers) ResignsUnderHolder(holder Holder, read *histories.Operation) bool {
	if holder.term == beforeFirstTerm {
		return false
	}
	own := w.timeline.Terms.LastTerm(w.h.Nodes[read.Node], w.terms[holder.term].Key, read.Invoked)
	hasEarlierTerm := own != nil && w.indexOf(own) < holder.term
	resignsAfterRead := hasEarlierTerm && own.Resigned != nil && own.Resigned.Position >= read.Invoked
	if !resignsAfterRead {
		return false
	}
	end := histories.Open
	if next := holder.term + 1; next < len(w.terms) {
		end = w.terms[next].Began.Position
	}
	return w.servesBetween(holder.Node, own.Resigned.Position, end)
}
