package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file decides whether the node of a read had taken over from the holder of a write (see writers.go).

// Succession says how the node of a read is related to the holder of a write that the read lacks.
type Succession int

// The values are ordered by how much the node's lack says about the write.
const (
	// Follows means that later writes do not build on the node's state.
	Follows Succession = iota
	// TakesOverLater means that the node is the next to take the writes.
	TakesOverLater
	// TakesWrites means that the node already took the writes when it answered.
	TakesWrites
)

// SuccessionOf returns the role of a node that lacked a write at a read. From the position until on,
// the node has a newer state. Recorded terms decide if they can, and otherwise the node's own writes do.
func (w *Writers) SuccessionOf(holder Holder, write, read *histories.Operation, until int32) Succession {
	term := w.termIndexAt(read)
	hasRecordedLeader := term != beforeFirstTerm
	readerLeads := w.isTermOf(term, read.Node)
	switch {
	case read.Node == 0: // the history does not name the node
		return Follows
	case readerLeads && holder.term > term: // the holder had taken over, which was recorded late
		return Follows
	case readerLeads, w.hasLedAfter(holder, read):
		return TakesWrites
	case w.isTermOf(term+1, read.Node) && w.terms[term+1].Began.Position < until: // it is elected before it catches up
		return TakesOverLater
	case hasRecordedLeader && !w.timeline.history.isDeclared[writeService]:
		return Follows // another node leads, and the reader may have forwarded its writes
	case hasRecordedLeader && w.timeline.Terms.LastTerm(w.h.Nodes[read.Node], w.terms[term].Key, read.Invoked) != nil:
		return Follows // its writes are a deposed leader's
	}
	// No leader is recorded yet. Or only leaders take writes, so that a write at the reader shows a missing term.
	return w.successionByOwnWrites(write, read, until)
}

// successionByOwnWrites is SuccessionOf by the writes that the node of the read acknowledged.
func (w *Writers) successionByOwnWrites(write, read *histories.Operation, until int32) Succession {
	own := w.Acks(read.Node, write.Invoked, until)
	switch {
	case len(own) == 0 || w.areForwardedAt(read):
		return Follows
	case own[0].Invoked > read.Completed:
		return TakesOverLater
	}
	return TakesWrites
}

// hasLedAfter reports whether the node of a read had begun a later term than the holder's.
func (w *Writers) hasLedAfter(holder Holder, read *histories.Operation) bool {
	if len(w.terms) == 0 {
		return false
	}
	own := w.timeline.Terms.LastTerm(w.h.Nodes[read.Node], w.terms[0].Key, read.Invoked)
	return own != nil && w.indexOf(own) > holder.term
}

// IsSuccessor reports whether the node of a later operation had taken over the writes from the node of a read.
func (w *Writers) IsSuccessor(later, read *histories.Operation) bool {
	if term := w.termIndexAt(later); term != beforeFirstTerm {
		ofRead := w.termIndexAt(read)
		if w.isTermOf(ofRead+1, read.Node) { // the reader may have taken over already
			ofRead++
		}
		return term >= ofRead && later.Node != read.Node && w.isTermOf(term, later.Node)
	}
	// Without a recorded term, the writes must have moved to the later node after the read, and never returned to the reader.
	own := w.Acks(later.Node, read.Completed, later.Invoked)
	return len(own) > 0 && len(w.Acks(read.Node, own[0].Invoked, histories.Open)) == 0
}

// AckAsNextLeader returns the last write that the node of a read had acknowledged before the read, as the
// leader after the holder of a write. It returns nil if the history does not show one.
func (w *Writers) AckAsNextLeader(holder Holder, write, read *histories.Operation) *histories.Operation {
	term := w.termIndexAt(read)
	if term == beforeFirstTerm {
		return w.ownWriteAfterMove(write, read)
	}
	leadsAfterHolder := term > holder.term && w.isTermOf(term, read.Node)
	if !leadsAfterHolder || holder.Node == w.terms[term].Node {
		return nil
	}
	for _, own := range slices.Backward(w.Acks(read.Node, 0, read.Invoked)) {
		if own.Completed < w.terms[term].Began.Position {
			break
		}
		if own.Precedes(read) {
			return own
		}
	}
	return nil
}
