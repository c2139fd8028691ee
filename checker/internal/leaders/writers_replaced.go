package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file helps the check for lost writes to judge a read that lacks an acknowledged write. It decides whether the
// write's holder may have been replaced as leader by the time of the read. The holder is the node on which the write
// depends until it is replicated, usually the leader that committed it. In this history, the holder is n1:
//
//	n1 leads; write 2 at n1; read 1 at n2; n2 leads
//
// The event "n2 leads" is recorded some time after the election, so there are two possibilities:
//
//   - n1 still led during the read. Then n2 was only a lagging follower.
//   - n2 had already taken over. Then the new leader lacks the 2, which may be lost.
//
// We allow for the second possibility unless there is evidence against it. Start reading at ReplacedAt.
//
// A term runs from one event "leads" to the next, and a rival is a later leader other than the holder. A position is
// the index of an event in the history. histories.Open is a position after all events, and so means "never".

// ReplacedAt returns the position from which the holder of a write may have lost the lead, if that may have happened
// by the time of the read. It returns histories.Open if the holder is taken to have led until after the read.
func (w *Writers) ReplacedAt(holder Holder, write, read *histories.Operation) int32 {
	// "n1 leads; n2 leads; write 2 at n1": the holder was deposed when it took the write, or may have been.
	if !holder.Blame.IsCleared() {
		return write.Invoked
	}
	// The example at the top of the file. The rival may have taken over before the read, even if that was recorded later.
	if rival := w.nextRivalTerm(holder, read); rival != nil && !w.holderLedPastRead(holder, write, read, rival) {
		return min(rival.Began.Position, read.Invoked)
	}
	// The holder's term is recorded, and no rival ended it before the read.
	if holder.term != beforeFirstTerm {
		return histories.Open
	}
	// No leader was recorded at the time of the write, so only the operations can show a failover.
	return w.stoppedWritingAt(write, read)
}

// nextRivalTerm returns the first term of another node after the holder's term, or nil if there is none. It also returns
// nil if the holder was elected again after the read and before that term:
//
//	n1 leads; write 2 at n1; read 1 at n2; n1 leads; n2 leads
//
// Here n2 ended the second term of n1, so its takeover came after the read.
func (w *Writers) nextRivalTerm(holder Holder, read *histories.Operation) *Term {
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

// holderLedPastRead reports whether there is evidence that the rival took over only after the read. The takeover must
// have been recorded after the read, and one of these signs must be present:
//
//   - The fault that caused the takeover began after the read.
//   - The read followed the write too closely for a failover in between.
//   - The holder was still serving clients once the read had begun.
func (w *Writers) holderLedPastRead(holder Holder, write, read *histories.Operation, rival *Term) bool {
	if rival.Began.Position < read.Completed {
		return false
	}
	replaced := rival.previous // its Fault is the one that cost its node the lead
	faultCameAfterRead := replaced != nil && replaced.Fault != nil && replaced.Fault.Start > read.Completed
	return faultCameAfterRead || IsTooSoonForFailover(write, read) || w.holderServedBeforeTakeover(holder, read, rival)
}

// holderServedBeforeTakeover looks at the operations that were sent from the start of the read until the rival's takeover
// was recorded. It reports whether one of their successes suggests that the holder still led. The write of 3 does:
//
//	n1 leads; write 2 at n1; read 1 at n2; write 3 at n1; n2 leads
//
// A write counts at any node but the rival, since a follower may forward it to the holder. Other operations count only
// at the holder itself.
func (w *Writers) holderServedBeforeTakeover(holder Holder, read *histories.Operation, rival *Term) bool {
	takeover := rival.Began.Position
	succeededAwayFromRival := func(op *histories.Operation) bool {
		// An operation that names no node may have gone to the rival, unless it was over before the rival can have led.
		namesNoNode := op.Node == 0
		mayBeAtRival := w.h.Nodes[op.Node] == rival.Node || (namesNoNode && op.Return > rival.Began.Earliest)
		return op.Outcome == histories.Happened && !mayBeAtRival
	}
	writes := sentBetween(w.acks, read.Invoked, takeover)
	if slices.ContainsFunc(writes, succeededAwayFromRival) {
		return true
	}
	holderNode := slices.Index(w.h.Nodes, holder.Node)
	if holderNode <= 0 { // no operation went to the holder, or its name is not known
		return false
	}
	atHolder := sentBetween(w.operations()[holderNode], read.Invoked, takeover)
	return slices.ContainsFunc(atHolder, succeededAwayFromRival)
}

// IsTooSoonForFailover reports whether a read began so soon after a write's acknowledgement that the nodes cannot have
// changed their leader in between. It is false if the history has no times.
func IsTooSoonForFailover(write, read *histories.Operation) bool {
	return read.Call != histories.UnknownTime && read.Call-write.Return < verdicts.Reaction
}

// KeepsLeadUntil reports whether the holder of a write is taken to have kept the lead until a read. If the history
// records no leaders, that means that all acknowledged writes from the write to the read went to one node.
func (w *Writers) KeepsLeadUntil(holder Holder, write, read *histories.Operation) bool {
	if !w.NamesLeaders() {
		return w.IsInCharge(write, read)
	}
	return w.ReplacedAt(holder, write, read) == histories.Open
}

// IsInCharge reports whether no takeover by another node casts doubt on a read. What that means depends on whether the
// read falls in a recorded term:
//
//   - If it does, the node of the read must be the leader of that term. write is not used.
//   - If it does not, all acknowledged writes that were sent from write until the read must have gone to the node of
//     write. The read may be at any node.
func (w *Writers) IsInCharge(write, read *histories.Operation) bool {
	if term := w.termIndexAt(read); term != beforeFirstTerm {
		return w.isTermOf(term, read.Node)
	}
	return w.acknowledgedAllBetween(write.Node, write.Invoked, read.Invoked)
}

// IsReplacedLater reports whether the holder's term is recorded, and the next term belongs to another node.
func (w *Writers) IsReplacedLater(holder Holder) bool {
	return holder.term != beforeFirstTerm && w.terms[holder.term].ReplacedBy != nil
}

// ResignsUnderHolder reports whether the node of a read was an old leader that resigned during the holder's term:
//
//	n2 leads
//	n1 leads
//	write 2 at n1
//	read 1 at n2     n2 still takes itself for the leader
//	n2 resigns
//	write 3 at n1    the holder goes on
//
// Such a node lacks the write because it was deposed, and not because it took over from the holder. The result is false
// if the holder's term is not recorded.
func (w *Writers) ResignsUnderHolder(holder Holder, read *histories.Operation) bool {
	if holder.term == beforeFirstTerm {
		return false
	}
	readerTerm := w.timeline.Terms.LastTerm(w.h.Nodes[read.Node], w.terms[holder.term].Key, read.Invoked)
	ledBeforeHolder := readerTerm != nil && w.indexOf(readerTerm) < holder.term
	resignsAfterRead := ledBeforeHolder && readerTerm.Resigned != nil && readerTerm.Resigned.Position >= read.Invoked
	if !resignsAfterRead {
		return false
	}
	endOfHolderTerm := histories.Open
	if next := holder.term + 1; next < len(w.terms) {
		endOfHolderTerm = w.terms[next].Began.Position
	}
	return w.servesBetween(holder.Node, readerTerm.Resigned.Position, endOfHolderTerm)
}
