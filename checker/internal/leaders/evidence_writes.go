package leaders

import (
	"iter"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// noteLaterWrites notes where a node first returns a write of each later leader, and what the node serves once it is
// assumed to follow.
//
// This is the evidence for up-to-date-follows. A node that returns a later leader's write has heard of that leader:
//
//	a leads; write 1 at a; b leads; write 2 at b
//	read 2 at a    a is assumed to follow from here on
//	read 1 at a    stale, but no deposed leader's
func (a *Account) noteLaterWrites(n *node) {
	var newest *Term // that the node has heard of
	for t, op := range a.operationsOfUnknownRole(n) {
		next := n.tenureAfter(t)
		mayBeNews := op.Outcome == histories.Happened && (next == nil || op.Completed < next.begun) &&
			a.termAt(n.of, a.returned(op)) != newest
		if mayBeNews && a.laterTermShown(n, op).isAfter(newest) {
			newest = a.laterTermShown(n, op)
			if newest == a.termAt(n.of, a.returned(op)) {
				n.noteFollowing(a.returned(op), upToDateFollows)
			} else if t.isReplaced() { // an older write says nothing about a term that is missing since
				t.gaveUp.noteDone(a.returned(op), upToDateFollows)
			}
		}
		a.surveyOldLeader(t, op)
	}
	slices.Sort(n.followed[upToDateFollows])
}

// operationsOfUnknownRole yields the operations of a node between each takeover that replaced it and its
// resignation, with their tenures. If terms are missing, it yields all operations.
func (a *Account) operationsOfUnknownRole(n *node) iter.Seq2[*tenure, *histories.Operation] {
	hasGaps := len(n.gaps)+len(n.of.gaps) > 0 || !a.accepts(allTakeovers)
	return func(yield func(*tenure, *histories.Operation) bool) {
		for t, op := range n.operationsByTenure {
			isUnknown := hasGaps || (t.isReplaced() && op.Invoked < t.resigned().position && a.WasReplaced(t.term, op))
			if isUnknown && !yield(t, op) {
				return
			}
		}
	}
}

// surveyOldLeader notes what a node did after it is assumed to have given up a tenure, which may be nil.
func (a *Account) surveyOldLeader(t *tenure, op *histories.Operation) {
	s := a.serviceOf(op)
	if s == nil || !t.isReplaced() || a.inSameTenure(t, op)&unproven != 0 {
		return
	}
	hadRestarted := t.gaveUp.doneUnder(returnsFollowing).before(a.sent(op))
	switch {
	case op.Outcome != histories.Happened:
		s.refusedAfterRestart = s.refusedAfterRestart || (hadRestarted && a.isRefusal(t.node, op))
	case !a.returned(op).before(t.gaveUp.doneUnder(upToDateFollows)):
		s.servedWhenUpToDate = true
	case hadRestarted:
		s.servedAfterRestart = true
	}
}

// laterTermShown returns the latest term after the node's own from which an operation returned a write, or nil.
func (a *Account) laterTermShown(n *node, op *histories.Operation) (latest *Term) {
	own := lastOf(recordedBy(n.terms, op.Completed))
	for read := range written.Accesses(a.h, op) {
		write := a.values.Source(op, read)
		if write == nil || write.Invoked > op.Completed || write.Node == op.Node || !a.Scopes.isUnder(n.of.key, read.Key) {
			continue
		}
		t := a.termOfWrite(n.of, write)
		isLater := t.isAfter(latest) && t.isAfter(own) && t.node != n && !n.hasGap(write.Invoked, write.Completed)
		if isLater && !a.mayCountOwnIncrement(n, op, read, write) {
			latest = t
		}
	}
	return latest
}

// mayCountOwnIncrement reports whether a read of a counter may lack the increment that it seems to show, because its
// node took a later one itself:
//
//	a leads; b leads; add 1 at b; add 1 at a; read 1 at a    a need not have heard of b
func (a *Account) mayCountOwnIncrement(n *node, op *histories.Operation, read written.Access, increment *histories.Operation) bool {
	if _, isNumber := a.h.Data.Unpack(read.Value).AsInt(); !isNumber || increment.F != histories.Add {
		return false
	}
	return slices.ContainsFunc(sentBetween(n.operations, increment.Invoked, op.Completed), func(own *histories.Operation) bool {
		return own.F == histories.Add && own.Key == increment.Key && own.Outcome != histories.Failed
	})
}

// termOfWrite returns the term whose leader took a write. It returns nil if a deposed leader may have taken it.
func (a *Account) termOfWrite(l *leadership, write *histories.Operation) *Term {
	t := a.termAt(l, a.sent(write))
	if write.Outcome == histories.Happened { // it may have waited for the election
		t = a.termAt(l, a.returned(write))
	}
	n := l.nodes[a.nodeOf(write)]
	switch {
	case t == nil || n == t.node || a.isSystemsOwn(write):
		return t
	case write.Node == 0 || n == nil || !a.forwardsWrites():
		return nil // nothing shows that the write was passed on to the leader
	case a.firstFault(n, write.Invoked, write.Invoked, func(f *recorded.Fault) bool { return takesOut(f) && f.Hits(n.name) }) != nil:
		return nil // the node could not reach the leader
	}
	return t
}

// hasHeardOfLeader reports whether a read returned a write from the present term, and another node had led before.
func (a *Account) hasHeardOfLeader(n *node, read *histories.Operation) bool {
	shown := a.laterTermShown(n, read)
	return shown != nil && shown == a.termAt(n.of, a.returned(read)) && shown.replacesAnother() && shown.firstTrace == nil
}
