package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// laterWriteFinder tells whether a node returned a write that a later leader committed. Such a node
// has heard of that leader, so under the assumption up-to-date-follows it has given up its own role:
//
//	a leads; write 1 at a; b leads; write 2 at b
//	read 2 at a    a is assumed to be a follower from here on
//	read 1 at a    stale, but not a deposed leader's
type laterWriteFinder struct {
	*indexedHistory
	followers followerSurvey
	gaps      *gapTable
	takeovers *takeoverTable
}

func newLaterWriteFinder(history *indexedHistory, followers followerSurvey, gaps *gapTable, takeovers *takeoverTable) *laterWriteFinder {
	return &laterWriteFinder{history, followers, gaps, takeovers}
}

// laterTermShownBy returns the latest term of another node from which an operation at the node n
// returned a write. It returns nil unless that term came after the last term of n.
func (f *laterWriteFinder) laterTermShownBy(n *node, op *histories.Operation) (latest *Term) {
	own := lastOf(recordedBy(n.terms, op.Completed))
	for read := range written.Accesses(f.h, op) {
		write := f.values.Source(op, read)
		if write == nil || write.Invoked > op.Completed || write.Node == op.Node || !f.scopes.isKeyUnder(n.leadership.key, read.Key) {
			continue
		}
		t := f.termOfWrite(n.leadership, write)
		// In a gap, n may have committed the write itself, in a term that is missing.
		isLater := t.isAfter(latest) && t.isAfter(own) && t.node != n && !f.gaps.hasGap(n, write.Invoked, write.Completed)
		if isLater && !f.mayCountOwnIncrement(n, op, read, write) {
			latest = t
		}
	}
	return latest
}

// mayCountOwnIncrement reports whether a read of a counter may lack the increment that it seems to
// show, because the read's node accepted a later increment itself:
//
//	a leads; b leads; add 1 at b; add 1 at a; read 1 at a    a need not have heard of b
func (f *laterWriteFinder) mayCountOwnIncrement(n *node, op *histories.Operation, read written.Access, increment *histories.Operation) bool {
	if _, isNumber := f.h.Data.Unpack(read.Value).AsInt(); !isNumber || increment.F != histories.Add {
		return false
	}
	return slices.ContainsFunc(sentBetween(n.operations, increment.Invoked, op.Completed), func(own *histories.Operation) bool {
		return own.F == histories.Add && own.Key == increment.Key && own.Outcome != histories.Failed
	})
}

// termOfWrite returns the term whose leader committed a write. It returns nil if that is not known,
// because a deposed leader may have accepted the write.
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
		return t
	case write.Node == 0 || n == nil || !f.followers.forwardsWrites():
		return nil // nothing shows that the write was forwarded to the leader
	case f.faults.findFirst(n, write.Invoked, write.Invoked, takesNodeOut) != nil:
		return nil // the node could not reach the leader
	}
	return t
}

// hasHeardOfLeader reports whether a read at a node returned a write of the current leader. That leader
// must have replaced another node, and nothing may suggest an unrecorded leader after it.
func (f *laterWriteFinder) hasHeardOfLeader(n *node, read *histories.Operation) bool {
	shown := f.laterTermShownBy(n, read)
	return shown != nil && shown == f.takeovers.termAt(n.leadership, f.returned(read)) &&
		shown.replacesAnother() && f.gaps.coverageOf(shown).firstTrace == nil
}
