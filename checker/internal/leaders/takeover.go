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

func (a *Account) boundFromBelow(t *Term) {
	t.rightfulUntil = endOfTime
	likely := endOfTime
	if next := t.ReplacedBy; next != nil {
		t.rightfulUntil = next.earliest
		t.likelyFirstWrite = a.firstUnnoticedWrite(t)
		likely = earlier(next.seenInRole, a.instant(next.Began.Latest, next.Began.Position))
	} else if next := t.nextOfKey; next != nil {
		t.rightfulUntil = next.rightfulUntil
		likely = lastBound(&next.replaced)
	}
	if !t.isComplete {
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
		mayBeEarlier := a.returned(write).before(next.seenInRole)
		wasInFlight := a.timed && t.wasTakenOut() && write.Return <= t.Fault.From+recorded.Reaction
		switch {
		case a.returned(write).before(from) || (mayBeEarlier && wasInFlight):
			return first
		case a.nodeOf(write) != t.Node:
			first = write
			since = write.Return
		case mayBeEarlier && !isBounded && write.Return < since-longestLull:
			return first
		}
	}
	return first
}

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
func (a *Account) showsTakeover(t *Term, write *histories.Operation) Assumptions {
	next := t.ReplacedBy
	isAtSuccessor := a.nodeOf(write) == next.Node
	proof := unproven
	switch {
	case !next.dated:
		isFaultKnown := t.wasTakenOut() && t.Fault.Stop != histories.Open
		proof = provenIf(isFaultKnown && write.Node != 0 && a.bypassed(t.Fault, write), isolation)
	case t.Fault != nil: // the write may have waited for the election
		proof = provenIf(write.Return > feltAt(t.Fault) && (isAtSuccessor || takesOut(t.Fault)), isolation)
	case isAtSuccessor && !a.forwardsWrites():
		proof = leaderOnly
	}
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
