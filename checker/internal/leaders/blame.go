package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// Blame says whether an operation is a deposed leader's: yes if Deposed is set, open if there is a Doubt, and
// otherwise no.
type Blame struct {
	// Deposed is the term that the node still acted on, and Evidence what shows that.
	Deposed  *Term
	Evidence Evidence
	// Assumes is what a yes or a no rests on. With a Doubt, it is what rules out the node's earlier tenures.
	Assumes Assumptions
	Doubt   Doubt
}

// IsCleared reports whether the answer is no.
func (b Blame) IsCleared() bool { return b.Deposed == nil && b.Doubt.Missing == "" }

// AssumesIfExplained returns what clears a read whose staleness has another explanation than a takeover, such as
// lost writes.
func (b Blame) AssumesIfExplained() Assumptions {
	if b.Doubt.Missing == MissingTakeover {
		return allTakeovers
	}
	return b.Assumes
}

func openFor(missing Missing, t *Term) Blame { return Blame{Doubt: Doubt{missing, t}} }

// blameNode applies the definition to an operation that a node answered.
func (a *Account) blameNode(n *node, op *histories.Operation) Blame {
	if n.name == "" {
		return a.blameAnyNode(n.of, func(n *node) Blame { return a.blameNode(n, op) })
	}
	t := n.tenureAt(op.Invoked)
	if replaced := a.wasReplaced(t, op); a.accepts(replaced) {
		if role, evidence := a.servedInRole(t, op); a.accepts(role) {
			return Blame{Deposed: t.term, Evidence: evidence, Assumes: a.toName(replaced | role)}
		}
	}
	return a.tryToClear(n, t, op)
}

// blameAnyNode is for an operation that names no node. It is cleared only if it would be at every node, also an
// unknown one.
func (a *Account) blameAnyNode(l *leadership, blame func(*node) Blame) Blame {
	all := blame(&node{name: "another", of: l})
	isCleared := all.IsCleared()
	for _, n := range l.nodes {
		if n.name != "" && isCleared {
			b := blame(n)
			isCleared = b.IsCleared()
			all.Assumes |= b.Assumes
		}
	}
	if !isCleared {
		return openFor(MissingNode, nil)
	}
	return all
}

// wasReplaced proves that the term of a tenure, which may be nil, was over when an operation was answered.
func (a *Account) wasReplaced(t *tenure, op *histories.Operation) Assumptions {
	if !t.isReplaced() || t.term.ReplacedBy.mayBeOldClaim {
		return unproven
	}
	proof := a.done(&t.term.replaced, a.returned(op))
	if !a.accepts(proof) || (t.isResumed && a.mayBeElected(t)) {
		return unproven
	}
	// The node may have served the operation just before a pause, as the rightful leader. Only the answer was late then.
	if f := a.interruption(t.node, op); f != nil {
		return a.done(&t.term.replaced, a.instant(f.From, f.Start))
	}
	return proof
}

// mayBeElected reports whether a resumed tenure may in truth be a term that is missing, or one whose bounds are wrong.
func (a *Account) mayBeElected(t *tenure) bool {
	present := lastOf(recordedBy(t.node.of.terms, t.begun))
	becomesTerm := t.resigned() == endOfTime && present.nextOfKey != nil && present.nextOfKey.node == t.node
	isClaimed := len(t.words) > 0 && t.words[0].Kind == histories.ClaimReport
	return becomesTerm || (!isClaimed && t.node.noMissingTerm(t.resumedAfter.position, t.resumedBy) != fact)
}

// servedInRole proves that a node served an operation within a tenure: the tenure outlasted the operation, or only
// leaders serve it.
func (a *Account) servedInRole(t *tenure, op *histories.Operation) (Assumptions, Evidence) {
	proof, evidence := a.notYet(&t.gaveUp, a.returned(op))
	if proof == fact || t.resigned().before(a.sent(op)) {
		return proof, evidence
	}
	// If the node resigned before the answer arrived, it may have served the operation as a follower. Only a
	// declaration rules that out, and no assumption does.
	needsRole, kind := a.onlyLeaderServes(t, op)
	if needsRole == fact || (a.accepts(needsRole) && a.returned(op).before(t.resigned())) {
		inThisRole := needsRole | a.inSameTenure(t, op)
		if a.isBetter(inThisRole, proof) {
			return inThisRole, kind
		}
	}
	return proof, evidence
}

// inSameTenure proves that a replaced leader had not got the role anew when it answered an operation.
func (a *Account) inSameTenure(t *tenure, op *histories.Operation) Assumptions {
	at := a.returned(op)
	proof := t.next.notBegun(at)
	if op.Completed < t.vouchedUntil { // the node spoke of this tenure afterwards, so it had no missing term in between
		return proof
	}
	noneMissing := t.node.noMissingTerm(max(t.vouchedUntil, t.term.ReplacedBy.Began.Position), at)
	// A node wins no election while it is cut off or paused. That decides a request which was sent during the fault,
	// even if the bounds of the node's next term reach back before the answer.
	f := t.term.Fault
	wasAway := t.term.wasTakenOut() && !f.Kills() && op.Invoked < f.Stop &&
		max(f.Stop, op.Completed) <= t.term.nextOfNode.recordedAt()
	return a.either(proof|noneMissing, provenIf(wasAway && noneMissing != unproven, isolation))
}

// tryToClear tries to show that an operation is no deposed leader's. t is the node's tenure when it was sent, or nil.
// The node may have served it in that tenure, in a later one, or in a term that is missing. Each of these must be ruled
// out, or be rightful: the node had not been replaced.
func (a *Account) tryToClear(n *node, t *tenure, op *histories.Operation) Blame {
	proof := fact
	if t != nil {
		proof = a.wasRightful(t, op)
	}
	if proof != fact {
		proof = a.either(proof, a.hadGivenUp(t, op))
	}
	if !a.accepts(proof) {
		return a.doubtAbout(t, op)
	}
	proof |= a.noRoleFromMissingTerm(n, t, op)
	if !a.accepts(proof) {
		return openFor(MissingLeader, nil)
	}
	for next := n.tenureAfter(t); next.notBegun(a.returned(op)) != fact; next = next.next {
		ruledOut := a.either(a.wasRightful(next, op), next.notBegun(a.returned(op)))
		if !a.accepts(ruledOut) {
			return Blame{Assumes: a.toName(proof), Doubt: a.doubtAbout(next, op).Doubt}
		}
		proof |= ruledOut
	}
	return Blame{Assumes: a.toName(proof)}
}

// hadGivenUp proves that a tenure was over when the node served an operation.
func (a *Account) hadGivenUp(t *tenure, op *histories.Operation) Assumptions {
	proof := a.done(&t.gaveUp, a.sent(op))
	switch {
	case proof == fact:
		return fact
	case a.seemsToLead(t, op):
		return unproven
	case t.term == nil && (!a.accepts(proof) || t.resigned() != endOfTime): // its term may have begun at any time before it resigned
		return provenIf(a.hasHeardOfLeader(t.node, op), upToDateFollows)
	case a.accepts(proof):
		return proof
	}
	// Nothing earlier shows that the node followed, but this very answer may have a later leader's write.
	return provenIf(a.laterTermShown(t.node, op) != nil, upToDateFollows)
}

// seemsToLead reports whether something shows that a node served an operation in a tenure, which may be nil. That
// need not be enough to accuse the node. But no assumption may then take it for a follower.
func (a *Account) seemsToLead(t *tenure, op *histories.Operation) bool {
	if t == nil || t.resigned().before(a.sent(op)) {
		return false
	}
	return !lastNotYet(&t.gaveUp).before(a.returned(op)) || (a.isDeclared(op) && t.next.notBegun(a.returned(op)) != unproven)
}

// wasRightful proves that the term of a tenure was not over when an operation returned.
func (a *Account) wasRightful(t *tenure, op *histories.Operation) Assumptions {
	if t.term == nil || t.term.mayBeOldClaim || a.WasReplaced(t.term, op) {
		return unproven
	}
	proof, _ := a.notYet(&t.term.replaced, a.returned(op))
	return proof
}

// noRoleFromMissingTerm proves that a node had no unrecorded takeover since its tenure began, or since it last
// followed.
func (a *Account) noRoleFromMissingTerm(n *node, t *tenure, op *histories.Operation) Assumptions {
	since := int32(-1)
	if t != nil {
		since = t.begun
	}
	proof := n.noMissingTerm(since, a.returned(op))
	// A missing term does not matter if the node followed after it. So try again from the last position at which the
	// node followed, for each kind of evidence that could give a better proof.
	for _, followed := range [...]Assumptions{fact, returnsFollowing, upToDateFollows} {
		if !a.isBetter(followed, proof) {
			continue
		}
		positions := n.followed[followed]
		past, _ := slices.BinarySearch(positions, op.Invoked)
		if own, isOwn := slices.BinarySearch(positions, op.Completed); isOwn {
			past = own + 1 // the operation's own answer showed that the node followed
		}
		if past > 0 && positions[past-1] > since {
			proof = a.either(proof, followed|n.noMissingTerm(positions[past-1], a.returned(op)))
		}
	}
	return proof
}

// doubtAbout says what is missing to decide whether an operation was served in a tenure after its term was over.
func (a *Account) doubtAbout(t *tenure, op *histories.Operation) Blame {
	switch term := t.term; {
	case term == nil:
		return openFor(MissingLeader, nil)
	case !a.WasReplaced(term, op) && term.mayBeOldClaim:
		return openFor(MissingEpoch, nil)
	case !a.WasReplaced(term, op):
		return openFor(MissingTakeover, term)
	case term.ReplacedBy.mayBeOldClaim:
		return openFor(MissingEpoch, term)
	case t.node.hasGap(term.ReplacedBy.Began.Position, op.Completed) || (t.isResumed && a.mayBeElected(t)):
		return openFor(MissingLeader, term)
	}
	return openFor(MissingRole, t.term)
}

// WasServedIn reports whether the node of a replaced term served an operation while it still had the role.
func (a *Account) WasServedIn(term *Term, op *histories.Operation) bool {
	t := term.node.tenureAt(op.Invoked)
	if !t.isReplaced() || t.term != term || a.nodeOf(op) != term.Node {
		return false
	}
	proof, _ := a.servedInRole(t, op)
	return a.accepts(proof)
}
