package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// A stale read at an old leader may come from a deposed leader, which still takes itself for the leader,
// or from a node that has become a lagging follower. This file tells the two apart by the writes that
// the node has returned.

// laterWriteFinder tells whether a node returned a write that a later leader committed. Such a node
// has heard of that leader, so we assume that it has stepped down (the assumption up-to-date-follows):
//
//	n1 leads; write 1 at n1; n2 leads; write 2 at n2
//	read 2 at n1    n1 is assumed to be a follower from here on
//	read 1 at n1    stale, but not a deposed leader's
type laterWriteFinder struct {
	*indexedHistory
	followers followerSurvey
	gaps      *gapTable
	takeovers *takeoverTable
}

// laterTermShownBy looks at the values that an operation read at the node n, and finds the term in which
// each value was written. It returns the latest of these terms, which is the term of n2 for "read 2 at n1"
// above. Only terms of other nodes count, and only if they came after n last led. The result is nil if
// there is no such term.
func (f *laterWriteFinder) laterTermShownBy(n *node, op *histories.Operation) (latest *Term) {
	own := lastOf(recordedBy(n.terms, op.Completed))
	for read := range written.Accesses(f.h, op) {
		// Source returns the write whose value was read, or nil if that is not known.
		write := f.values.Source(op, read)
		// Only a write that was sent to another node, before the answer, can have brought news.
		isFromOtherNode := write != nil && write.Invoked <= op.Completed && write.Node != op.Node
		if !isFromOtherNode || !f.scopes.isKeyUnder(n.leadership.key, read.Key) {
			continue
		}
		t := f.termOfWrite(n.leadership, write)
		isLater := t.isAfter(latest) && t.isAfter(own) && t.node != n
		// If the recorder may have missed a term of n around the write (a gap), then n may have committed
		// the write itself.
		if isLater && !f.gaps.hasGap(n, write.Invoked, write.Completed) && !f.mayCountOwnIncrement(n, op, read, write) {
			latest = t
		}
	}
	return latest
}

// mayCountOwnIncrement handles counters, whose sums do not say which increments they include:
//
//	n1 leads; n2 leads; add 1 at n2; add 1 at n1; read 1 at n1
//
// The read seems to show the increment at n2. But the 1 may be the increment that n1 accepted itself,
// so n1 need not have heard of n2. The function reports whether the node n was sent such an increment
// of its own, between the start of the given increment and the end of the read.
func (f *laterWriteFinder) mayCountOwnIncrement(n *node, op *histories.Operation, read written.Access, increment *histories.Operation) bool {
	if _, isNumber := f.h.Data.Unpack(read.Value).AsInt(); !isNumber || increment.F != histories.Add {
		return false
	}
	return slices.ContainsFunc(sentBetween(n.operations, increment.Invoked, op.Completed), func(own *histories.Operation) bool {
		return own.F == histories.Add && own.Key == increment.Key && own.Outcome != histories.Failed
	})
}

// termOfWrite returns the term whose leader committed a write, or nil if that is not known.
//
// Suppose that n2 leads. A write that was sent to n2 belongs to the term of n2. A write that was sent
// to n3 may have been forwarded to n2, or n3 may have accepted it as a deposed leader. So that write
// belongs to the term only if followers are known to forward writes, and n3 was not dead, paused or
// cut off.
func (f *laterWriteFinder) termOfWrite(l *leadership, write *histories.Operation) *Term {
	at := f.sent(write)
	if write.Outcome == histories.Happened { // the write may have waited for an election
		at = f.returned(write)
	}
	t := f.takeovers.termAt(l, at)
	n := f.nodeIn(l, write)
	takesNodeOut := func(fault *recorded.Fault) bool { return takesOut(fault) && fault.Hits(n.name) }
	switch {
	case t == nil || n == t.node || f.isSystemWrite(write):
		// No forwarding is involved. Either no term is known (t is nil), or the write went straight
		// to the leader, or the system itself made the write, as with a change of a partition's
		// leader.
		return t
	case write.Node == 0 || n == nil || !f.followers.forwardsWrites():
		return nil // nothing shows that the write was forwarded to the leader
	case f.faults.findFirst(n, write.Invoked, write.Invoked, takesNodeOut) != nil:
		return nil // the node could not reach the leader
	}
	return t
}

// hasHeardOfLeader reports whether a read at a node returned a write of the current leader, which must
// have taken over from another node.
func (f *laterWriteFinder) hasHeardOfLeader(n *node, read *histories.Operation) bool {
	shown := f.laterTermShownBy(n, read)
	if shown == nil {
		return false
	}
	isCurrent := shown == f.takeovers.termAt(n.leadership, f.returned(read))
	// The leader only seems current if the recorder has missed its successor. firstTrace is set if
	// some write suggests such an unrecorded successor.
	return isCurrent && shown.replacesAnother() && f.gaps.coverageOf(shown).firstTrace == nil
}
