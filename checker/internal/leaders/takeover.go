package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// A takeover is noticed late, so the successor may have acknowledged writes before its event. But any node may also
// have forwarded those writes to the old leader. This file bounds the takeover from both sides.

func (a *Account) boundTakeovers() {
	for _, t := range slices.Backward(a.terms) { // a leader that is elected again has the bounds of its next term
		a.boundFromBelow(t)
		if t.ReplacedBy != nil {
			a.boundFromAbove(t)
		}
	}
	for _, t := range a.terms {
		t.likelyEarliest = a.likelyEarliest(t)
	}
}

// electionBegan returns the instant from which a takeover is plausible: its earliest, or else the start of the fault
// that took out the old leader. isBounded is false if there is neither.
func (a *Account) electionBegan(t *Term) (from instant, isBounded bool) {
	switch old := t.previousOfKey; {
	case old == nil || (t.dated && a.timed):
		return t.earliest, true
	case old.wasTakenOut():
		return later(t.earliest, earlier(t.seenInRole, a.instant(old.Fault.From, old.Fault.Start))), true
	}
	return t.earliest, false
}

// mayHaveBegun reports whether a term, which may be nil, had plausibly begun when an operation returned.
func (a *Account) mayHaveBegun(t *Term, op *histories.Operation) bool {
	if t == nil {
		return false
	}
	from, _ := a.electionBegan(t)
	return from.before(a.returned(op))
}

// likelyEarliest returns the instant after which a term began if takeovers leave traces. If neither earliest nor a fault
// bounds the takeover, it came at most longestNotice before its event, unless the node was seen with the role or a write
// may have been the node's before then.
func (a *Account) likelyEarliest(t *Term) instant {
	from, isBounded := a.electionBegan(t)
	if isBounded {
		return from
	}
	likely := earlier(t.seenInRole, a.instant(t.Began.Latest-longestNotice, t.Began.Position))
	if write := t.previousOfKey.likelyFirstWrite; write != nil {
		likely = earlier(likely, a.sent(write))
	}
	return later(from, likely)
}

// boundFromBelow notes until when the node of a term had not been replaced. As a fact, that is until the successor's
// earliest. Under all-takeovers, it is until the first sign of any successor: its event, its role or a write.
func (a *Account) boundFromBelow(t *Term) {
	t.rightfulUntil = endOfTime
	likely := endOfTime
	if next := t.ReplacedBy; next != nil {
		t.rightfulUntil = next.earliest
		t.likelyFirstWrite = a.firstUnnoticedWrite(t)
		likely = earlier(next.seenInRole, a.instant(next.Began.Latest, next.Began.Position))
	} else if next := t.nextOfKey; next != nil {
		t.rightfulUntil = next.rightfulUntil
		likely = lastNotYet(&next.replaced)
	}
	if !t.isComplete { // a term that is missing may have replaced this one at once
		t.rightfulUntil = t.earliest
	}
	if trace := t.firstTrace; trace != nil {
		t.rightfulUntil = earlier(t.rightfulUntil, a.sent(trace))
		if t.likelyFirstWrite == nil || trace.Completed < t.likelyFirstWrite.Completed {
			t.likelyFirstWrite = trace
		}
	}
	if t.likelyFirstWrite != nil {
		likely = earlier(likely, a.sent(t.likelyFirstWrite))
	}
	t.replaced.noteNotYet(bound{at: t.rightfulUntil, proof: fact})
	t.replaced.noteNotYet(bound{at: likely, proof: allTakeovers})
}

// firstUnnoticedWrite returns the first write that may have been the successor's before the successor was recorded,
// or nil. If nothing bounds the takeover, it goes back to where the old leader was last the one to get the writes.
func (a *Account) firstUnnoticedWrite(t *Term) (first *histories.Operation) {
	next := t.ReplacedBy
	from, isBounded := a.electionBegan(next)
	since := next.Began.Latest
	for _, write := range slices.Backward(t.acks()) {
		precedesRole := a.returned(write).before(next.seenInRole)
		// The old leader may have committed a write just before it felt the fault.
		wasInFlight := a.timed && t.wasTakenOut() && write.Return <= t.Fault.From+recorded.Reaction
		switch {
		case a.returned(write).before(from) || (precedesRole && wasInFlight):
			return first
		case a.nodeOf(write) != t.Node:
			first = write
			since = write.Return
		case precedesRole && !isBounded && write.Return < since-longestLull:
			return first
		}
	}
	return first
}

// boundFromAbove notes by when the node of a term had been replaced: by the successor's event as a fact, and by any
// earlier write that shows the takeover.
func (a *Account) boundFromAbove(t *Term) {
	next := t.ReplacedBy
	t.replaced.noteDone(a.latest(next.Began), fact)
	if t.likelyFirstWrite == nil {
		return
	}
	for _, write := range t.node.of.acksBetween(t.likelyFirstWrite.Completed-1, next.Began.Position) {
		if a.nodeOf(write) != t.Node && a.mayHaveBegun(next, write) {
			t.replaced.noteDone(a.returned(write), a.showsTakeover(t, write))
		}
	}
}

// showsTakeover proves that a term was over when another node acknowledged a write, although the successor was not
// yet recorded.
//
// Something must rule out that the write was passed on to the old leader. Each example follows "a leads", and the write
// lies between the earliest of "b leads" and the event:
//
//	a is cut off; write 2 at b                 isolation
//	write 2 at b                               leader-only
//	c has passed a write on; write 2 at b      unproven: b may have done the same
func (a *Account) showsTakeover(t *Term, write *histories.Operation) Assumptions {
	next := t.ReplacedBy
	isAtSuccessor := a.nodeOf(write) == next.Node
	proof := unproven
	switch {
	case !next.dated: // only the fault bounds the takeover, so the whole write must lie within the fault
		isFaultKnown := t.wasTakenOut() && t.Fault.Stop != histories.Open
		proof = provenIf(isFaultKnown && write.Node != 0 && a.bypassed(t.Fault, write), isolation)
	case t.Fault != nil: // the write may have waited for the election
		proof = provenIf(write.Return > feltAt(t.Fault) && (isAtSuccessor || takesOut(t.Fault)), isolation)
	case isAtSuccessor && !a.forwardsWrites():
		proof = leaderOnly
	}
	// If only leaders take writes, the successor had the role. It had none left from an earlier term, so the role is
	// from this takeover, unless a term is missing.
	if isAtSuccessor && a.writes.declared && a.hadResigned(next.node, write) {
		return a.either(proof, a.noRoleFromMissingTerm(next.node, next.node.tenureAt(write.Invoked), write))
	}
	return proof
}

// WasReplaced reports whether a term was over when an operation returned.
func (a *Account) WasReplaced(t *Term, op *histories.Operation) bool {
	return a.accepts(a.done(&t.replaced, a.returned(op)))
}

// termAt returns the last term of a leadership that had begun at an instant, or nil.
func (a *Account) termAt(l *leadership, at instant) *Term {
	t := lastOf(recordedBy(l.terms, at.position))
	if t != nil && a.accepts(a.done(&t.replaced, at)) {
		return t.ReplacedBy
	}
	return t
}
