package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file decides whether the holder of a write (see writers.go) had lost the lead by the time of a read that lacks it:
//
//	n1 leads; write 2 at n1; read 1 at n2; n2 leads
//
// An election is recorded some time after it happens. So n2 may already have led when it answered, and then the 2 is
// lost. If n1 still led, n2 was only lagging. ReplacedAt gives the answer as a position, and KeepsLeadUntil as a yes or no.

// ReplacedAt returns the earliest position at which a holder may have lost the lead. It returns histories.Open if the
// holder is taken to have led until after a read.
func (w *Writers) ReplacedAt(holder Holder, write, read *histories.Operation) int32 {
	if !holder.Blame.IsCleared() { // it may have been deposed already when it took the write
		return write.Invoked
	}
	if rival := w.nextRival(holder, read); rival != nil && !w.ledAfter(holder, write, read, rival) {
		// The takeover may have come before the read, even if it was recorded after it.
		return min(rival.Began.Position, read.Invoked)
	}
	if holder.term != beforeFirstTerm { // its term is recorded, and no rival can have ended it in time
		return histories.Open
	}
	return w.stoppedWritingAt(write, read)
}

// nextRival returns the first term of another node after the holder's. It returns nil if there is none, or if the holder
// was elected again between a read and that term. The rival then took over from that later term, and so after the read.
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

// ledAfter reports whether something shows that a holder's term lasted beyond a read. next is the term that ended it. Any
// of three signs is enough: the fault came later, there was no time for a failover, or the holder's side still served.
func (w *Writers) ledAfter(holder Holder, write, read *histories.Operation, next *Term) bool {
	takeover := next.Began.Position
	if takeover < read.Completed {
		return false
	}
	// Term.Fault is the fault that cost a leader the lead, so the takeover cannot have come before it.
	replaced := next.previous
	failedLater := replaced != nil && replaced.Fault != nil && replaced.Fault.Start > read.Completed
	if failedLater || IsTooSoonForFailover(write, read) {
		return true
	}
	// Look for a success between the read and the takeover that the next leader cannot account for: a write, or any
	// operation at the holder.
	succeededWithoutNext := func(op *histories.Operation) bool {
		namesNoNode := op.Node == 0
		mayBeAtNext := w.h.Nodes[op.Node] == next.Node || (namesNoNode && op.Return > next.Began.Earliest)
		return op.Outcome == histories.Happened && !mayBeAtNext
	}
	if slices.ContainsFunc(sentBetween(w.acks, read.Invoked, takeover), succeededWithoutNext) {
		return true
	}
	node := slices.Index(w.h.Nodes, holder.Node)
	hasOperations := node > 0 // Nodes[0] is for the operations that name none
	return hasOperations && slices.ContainsFunc(sentBetween(w.operations()[node], read.Invoked, takeover), succeededWithoutNext)
}

// IsTooSoonForFailover reports whether a read followed a write sooner than nodes can react to a fault.
func IsTooSoonForFailover(write, read *histories.Operation) bool {
	return read.Call != histories.UnknownTime && read.Call-write.Return < verdicts.Reaction
}

// KeepsLeadUntil reports whether nobody had taken over from the holder of a write by the time of a read. It
// asks ReplacedAt if the history names leaders. Otherwise it can go only by who acknowledged writes, which IsInCharge does.
func (w *Writers) KeepsLeadUntil(holder Holder, write, read *histories.Operation) bool {
	if !w.NamesLeaders() {
		return w.IsInCharge(write, read)
	}
	return w.ReplacedAt(holder, write, read) == histories.Open
}

// IsInCharge reports whether a read was answered under the leadership that is in force. If the read falls in a recorded
// term, that must be the term of the read's node. Otherwise the write's node must have acknowledged all writes since.
func (w *Writers) IsInCharge(write, read *histories.Operation) bool {
	if term := w.termIndexAt(read); term != beforeFirstTerm {
		return w.isTermOf(term, read.Node)
	}
	return w.acknowledgedAllBetween(write.Node, write.Invoked, read.Invoked)
}

// IsReplacedLater reports whether the next term after the holder's belongs to another node.
func (w *Writers) IsReplacedLater(holder Holder) bool {
	return holder.term != beforeFirstTerm && w.terms[holder.term].ReplacedBy != nil
}

// ResignsUnderHolder reports whether the node of a read still had the role of a term before the holder's, and
// gave it up while the holder went on acknowledging writes. Such a node was a deposed leader on its way out, and not the
// holder's successor. It needs recorded leaders.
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
