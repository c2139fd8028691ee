package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file finds the holder of an acknowledged write: the node whose failure could lose the write. That need not be
// the node that acknowledged it. In "n1 leads; write 2 at n2", n2 probably forwarded the write, and n1 is the holder.
// The check for lost writes asks what happened to the holder when a read lacks the write (see writers.go).
//
// A term runs from one event "leads" to the next. A deposed leader is one that still acts as leader after its term.

// Holder is the node on which an acknowledged write depends until it is replicated: the leader that
// committed it, or the node that acknowledged it if no leader is recorded.
type Holder struct {
	// Node is empty if the history does not say.
	Node string
	// Blame says whether the node acknowledged the write as a deposed leader.
	Blame Blame
	// term is the index in Writers.terms of the term under which the node took the write, or beforeFirstTerm.
	term int
}

// HolderOf returns the holder of an acknowledged write. The first case that fits decides. The example of each case
// continues the history "n1 leads".
func (w *Writers) HolderOf(write *histories.Operation) Holder {
	if holder, isShown := w.holderByEpoch(write); isShown {
		return holder
	}
	name := w.h.Nodes[write.Node]
	term := w.termIndexAt(write)
	if term == beforeFirstTerm || w.isTermOf(term, write.Node) {
		// "write at n1", or a write before any recorded term.
		return Holder{Node: name, term: term}
	}
	// Another node is the recorded leader. own is the last term of the write's node, or nil if it has not led.
	own := w.timeline.Terms.LastTerm(name, w.terms[term].Key, write.Invoked)
	hasOldRole := own != nil && own.Resigned != nil && own.Resigned.Position > write.Completed
	if w.isTermOf(term+1, write.Node) && !hasOldRole && w.mayHaveTakenOver(term+1, write) {
		// "write at n2; n2 leads": the takeover was recorded late.
		return Holder{Node: name, term: term + 1}
	}
	if own != nil {
		if blame := w.timeline.Blamer.strict.blameOperation(own.node, write); !blame.IsCleared() {
			// "n2 leads; write at n1": n1 was a deposed leader, or may have been.
			return Holder{Node: name, Blame: blame, term: w.indexOf(own)}
		}
	}
	if name != "" && w.timeline.history.isDeclared[writeService] {
		// "write at n2", if the history declares that only leaders acknowledge writes: a term of n2 is missing.
		return Holder{Node: name, term: term}
	}
	// "write at n2" otherwise: n2 is a follower, and has forwarded the write to n1.
	return Holder{Node: w.terms[term].Node, term: term}
}

// holderByEpoch returns the leader of the epoch in which a write was acknowledged. isShown is false if the answer has no
// epoch, or if its epoch does not say who committed the write.
func (w *Writers) holderByEpoch(write *histories.Operation) (_ Holder, isShown bool) {
	if len(w.terms) == 0 {
		return Holder{}, false
	}
	x := w.timeline.history
	l := w.terms[0].node.leadership
	term := x.termOfAnswer(l, write)
	isAsLeader := w.h.RoleAnswerOf(write).Role == histories.LeaderRole
	isCommitter := term != nil && (!isAsLeader || term.Node == w.h.Nodes[write.Node])
	isDeposed := x.isFromDeposedSide(l, write)
	if !isCommitter {
		// A follower may have forwarded the write to a deposed leader that the history does not name.
		return Holder{Blame: openFor(verdicts.MissingLeader, nil), term: beforeFirstTerm}, isDeposed && !isAsLeader
	}
	holder := Holder{term: w.indexOf(term)}
	if !term.hasStandIn {
		holder.Node = term.Node
	}
	if isDeposed && term.ReplacedBy != nil {
		holder.Blame = Blame{Deposed: term, Evidence: verdicts.EvidenceClaimed}
	}
	return holder, true
}

// mayHaveTakenOver reports whether the node of a write may already have begun a term that was recorded only after the
// write was sent. term is the index of that term, and must be at least 1. Each of these speaks against it:
//
//   - The fault that cost the previous leader the lead began after the write.
//   - The node answered the write as a follower.
//   - The previous leader acknowledged a later write before the term was recorded.
func (w *Writers) mayHaveTakenOver(term int, write *histories.Operation) bool {
	previous := w.terms[term-1]
	failedLater := previous.Fault != nil && previous.Fault.Start > write.Completed
	isFollower := w.h.RoleAnswerOf(write).Role == histories.FollowerRole
	return !failedLater && !isFollower && !w.servesBetween(previous.Node, write.Completed, w.terms[term].Began.Position)
}

// WasForwarded reports whether the node that acknowledged a write is known to have been a follower.
func (w *Writers) WasForwarded(write *histories.Operation) bool {
	return w.h.RoleAnswerOf(write).Role == histories.FollowerRole || w.HolderOf(write).Node != w.h.Nodes[write.Node]
}

// HasSameHolder reports whether a later write was committed by the holder of an earlier one, with no other
// leader in between.
func (w *Writers) HasSameHolder(holder Holder, write, later *histories.Operation) bool {
	other := w.HolderOf(later)
	precedeAllTerms := holder.term == beforeFirstTerm && other.term == beforeFirstTerm
	if precedeAllTerms && w.areForwardedAt(write) && w.areForwardedAt(later) {
		// Both writes were forwarded to an unknown leader. Assume that it stayed the same, unless there was a fault.
		isBetweenWrites := func(f histories.FaultSpan) bool { return f.Start < later.Invoked && f.Stop > write.Invoked }
		return !slices.ContainsFunc(w.h.FaultSpans(), isBetweenWrites)
	}
	// "write at n1; n1 leads; later write at n1" counts as one term.
	isFirstTermRecordedLate := holder.term == beforeFirstTerm && other.term == 0 && !w.WasForwarded(write)
	isSameTerm := other.term == holder.term || isFirstTermRecordedLate
	if other.Node != holder.Node || !isSameTerm {
		return false
	}
	// Without a recorded term, no other node may have acknowledged a write in between.
	return other.term != beforeFirstTerm || w.IsInCharge(write, later)
}
