package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file decides whether the node of a read, the reader, had taken over from the holder of a write that the read
// lacks. The holder is the node on which the write depends until it is replicated, usually the leader. If the reader
// is a follower, it may only be lagging. If it has taken over, later writes build on a state without the write.
//
// The examples continue "n1 leads; write 1 at n1; write 2 at n1". So n1 is the holder, and n2 is the reader.

// Succession says how the node of a read is related to the holder of a write that the read lacks.
type Succession int

// The values are ordered by how strongly the read suggests that the write is lost.
const (
	// Follows means that later writes do not build on the reader's state. The reader is a follower or a deposed leader,
	// or is not known.
	Follows Succession = iota
	// TakesOverLater means that the reader begins to take the writes after the read, and before it is seen to catch up:
	// "read 1 at n2; n2 leads".
	TakesOverLater
	// TakesWrites means that the reader had already begun to take the writes when it answered: "n2 leads; read 1 at n2".
	TakesWrites
)

// SuccessionOf returns the role of the node whose read lacks a write. until is the position at which that node next
// showed another state, or histories.Open. Recorded terms decide if they can, and otherwise the node's own writes do.
func (w *Writers) SuccessionOf(holder Holder, write, read *histories.Operation, until int32) Succession {
	term := w.termIndexAt(read)
	hasRecordedLeader := term != beforeFirstTerm
	readerLeads := w.isTermOf(term, read.Node)
	onlyLeadersTakeWrites := w.timeline.history.isDeclared[writeService]
	switch {
	case read.Node == 0: // the history does not name the node
		return Follows
	case readerLeads && holder.term > term: // the holder had replaced the reader, which was recorded late
		return Follows
	case readerLeads, w.HasLedAfter(holder, read):
		return TakesWrites
	case w.isTermOf(term+1, read.Node) && w.terms[term+1].Began.Position < until: // it is elected before it catches up
		return TakesOverLater
	case hasRecordedLeader && !onlyLeadersTakeWrites:
		return Follows // another node leads, and the reader may have forwarded its writes
	case hasRecordedLeader && w.timeline.Terms.LastTerm(w.h.Nodes[read.Node], w.terms[term].Key, read.Invoked) != nil:
		return Follows // the reader led earlier, so any writes that it takes are a deposed leader's
	}
	// No leader is recorded yet. Or only leaders take writes, so that a write at the reader shows a missing term.
	return w.successionByOwnWrites(write, read, until)
}

// successionByOwnWrites is the part of SuccessionOf that needs no recorded terms. It takes the reader for a leader from
// the first write that it acknowledged after the lacked write was sent, unless nodes forward writes.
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

// HasLedAfter reports whether the node of a read had begun a later term than the holder's when it answered. The answer
// itself may be the first sign of that term.
func (w *Writers) HasLedAfter(holder Holder, read *histories.Operation) bool {
	if len(w.terms) == 0 {
		return false
	}
	own := w.timeline.Terms.LastTerm(w.h.Nodes[read.Node], w.terms[0].Key, read.Completed)
	return own != nil && w.indexOf(own) > holder.term
}

// IsSuccessor reports whether the node of a later operation had taken over the writes from the node of a read, as n3
// has in "n2 leads; read 1 at n2; n3 leads; read 2 at n3".
func (w *Writers) IsSuccessor(later, read *histories.Operation) bool {
	if term := w.termIndexAt(later); term != beforeFirstTerm {
		termOfRead := w.termIndexAt(read)
		if w.isTermOf(termOfRead+1, read.Node) { // the reader may have taken over already
			termOfRead++
		}
		return term >= termOfRead && later.Node != read.Node && w.isTermOf(term, later.Node)
	}
	// Without a recorded term, the writes must have moved to the later node after the read, and never returned to the reader.
	own := w.Acks(later.Node, read.Completed, later.Invoked)
	return len(own) > 0 && len(w.Acks(read.Node, own[0].Invoked, histories.Open)) == 0
}

// AckAsNextLeader returns a write that the reader had acknowledged before the read, as a leader that came after the
// holder. It returns nil if the history shows none. Such a write, like the 3 in "n2 leads; write 3 at n2; read at n2",
// shows that the reader really worked as leader. If the reader's term is recorded, the last such write is returned.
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
