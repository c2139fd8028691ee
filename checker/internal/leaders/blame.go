package leaders

import "github.com/stalemate-io/stalemate/histories"

// This file decides whether a deposed leader served an operation. It uses these words:
//
//   - A term runs from one recorded takeover to the next. A term is missing if the recorder did not
//     notice its takeover, and a gap is a part of the history in which that may have happened.
//   - A node has the role while it takes itself for the leader, and a tenure is an unbroken time in which
//     it does. A tenure is resumed if no recorded takeover began it.
//   - A node with the role is rightful until another node takes over, and deposed from then on.
//   - A proof is the set of Assumptions under which a statement is true. It is fact if the statement
//     needs none, and unproven if nothing shows the statement. p|q proves two statements together. The
//     prover accepts a proof unless the history contradicts one of its assumptions.

// Blame is the answer to the question whether a deposed leader served an operation. The answer is yes
// if Deposed is set, open (undecided) if Doubt is set, and otherwise no. An operation whose answer is
// no is "cleared".
type Blame struct {
	// Deposed is the term that the node still acted on, and Evidence is what shows that it did.
	Deposed  *Term
	Evidence Evidence
	// Assumes has the assumptions that a yes or a no rests on. With a Doubt, it has the assumptions
	// that rule out the node's earlier tenures.
	Assumes Assumptions
	Doubt   Doubt
}

// Doubt says why an operation is open.
type Doubt struct {
	Missing Missing
	// term is the term that the node may have acted on, or nil if no such term is recorded.
	term *Term
}

// IsCleared reports whether the answer is no.
func (b Blame) IsCleared() bool { return b.Deposed == nil && b.Doubt.Missing == "" }

// AssumesIfExplained returns the assumptions that clear a stale read for which the caller has found an
// explanation other than a takeover, such as lost writes.
func (b Blame) AssumesIfExplained() Assumptions {
	if b.Doubt.Missing == MissingTakeover {
		return allTakeovers
	}
	return b.Assumes
}

// openFor returns an open Blame. t is the term that the node may have acted on, or nil.
func openFor(missing Missing, t *Term) Blame { return Blame{Doubt: Doubt{missing, t}} }

// Blamer decides whether a deposed leader served an operation. That takes two proofs: the node had
// been replaced when the answer arrived, and it still had the leader's role when it served the
// operation. If either proof fails, the Blamer tries to prove the opposite, and otherwise leaves the
// question open. A method whose name begins with "prove" returns a proof.
type Blamer struct {
	*indexedHistory
	// prover accepts only the assumptions that the history does not contradict.
	prover prover

	// These are the results of the earlier stages of NewTimeline. takeovers bounds when each leader was
	// replaced, and ends when it gave up the role.
	tenures     *tenureTable
	gaps        *gapTable
	takeovers   *takeoverTable
	ends        *tenureEndTable
	leaderOnly  *leaderOnlyTable
	laterWrites *laterWriteFinder
	misses      *missFinder
	// oldClaims says for each term whether its event "leads" may be no takeover, but only a deposed
	// leader repeating that it leads. Such a term is not known to have replaced anybody.
	oldClaims []bool
}

func newBlamer(ends *tenureEndTable, laterWrites *laterWriteFinder, leaderOnly *leaderOnlyTable, p prover, oldClaims []bool) *Blamer {
	return &Blamer{
		indexedHistory: ends.history,
		prover:         p,
		tenures:        ends.tenures,
		gaps:           ends.gaps,
		takeovers:      ends.takeovers,
		ends:           ends,
		leaderOnly:     leaderOnly,
		laterWrites:    laterWrites,
		misses:         newMissFinder(ends.history),
		oldClaims:      oldClaims,
	}
}

// WasReplaced reports whether another node had taken over from a term when an operation returned.
func (b *Blamer) WasReplaced(t *Term, op *histories.Operation) bool {
	return b.takeovers.wasReplacedAt(t, b.returned(op))
}

// WasServedIn reports whether the node of a replaced term served an operation while it still had the
// role from that term.
func (b *Blamer) WasServedIn(term *Term, op *histories.Operation) bool {
	t := b.tenures.at(term.node, op.Invoked)
	if !t.isReplaced() || t.term != term || b.nodeName(op) != term.Node {
		return false
	}
	proof, _ := b.proveServedInRole(t, op)
	return b.prover.accepts(proof)
}

// blameOperation decides an operation that the node n answered, whatever the operation returned.
func (b *Blamer) blameOperation(n *node, op *histories.Operation) Blame {
	if n.name == "" {
		return blameAtEveryNode(n.leadership, func(n *node) Blame { return b.blameOperation(n, op) })
	}
	t := b.tenures.at(n, op.Invoked)
	if replaced := b.proveReplacedByAnswer(t, op); b.prover.accepts(replaced) {
		if inRole, evidence := b.proveServedInRole(t, op); b.prover.accepts(inRole) {
			return Blame{Deposed: t.term, Evidence: evidence, Assumes: b.prover.withoutGuaranteed(replaced | inRole)}
		}
	}
	return b.tryToClear(n, t, op)
}

// blameAtEveryNode decides an operation that names no node. The operation is cleared only if it would
// be cleared at every node, including one that the history never mentions. Otherwise it is open.
func blameAtEveryNode(l *leadership, blameAt func(*node) Blame) Blame {
	all := blameAt(&node{index: unknownNodeIndex, name: "another", leadership: l})
	isCleared := all.IsCleared()
	for _, n := range l.nodes {
		if n.name != "" && isCleared {
			blame := blameAt(n)
			isCleared = blame.IsCleared()
			all.Assumes |= blame.Assumes
		}
	}
	if !isCleared {
		return openFor(MissingNode, nil)
	}
	return all
}

// proveGaveUp proves that a node had given up the role of a tenure at an instant.
func (b *Blamer) proveGaveUp(t *tenure, at instant) Assumptions {
	return b.prover.proveDone(&b.ends.of(t).gaveUp, at)
}

// proveStillHadRole proves that a node had not yet given up the role of a tenure at an instant.
func (b *Blamer) proveStillHadRole(t *tenure, at instant) (Assumptions, Evidence) {
	return b.prover.proveNotYet(&b.ends.of(t).gaveUp, at)
}

// proveReplacedByAnswer proves that the term of a tenure was over when the node answered an operation.
// t may be nil.
func (b *Blamer) proveReplacedByAnswer(t *tenure, op *histories.Operation) Assumptions {
	if !t.isReplaced() || b.oldClaims[t.term.ReplacedBy.index] {
		return unproven
	}
	proof := b.takeovers.proveReplaced(t.term, b.returned(op))
	if !b.prover.accepts(proof) || (t.isResumed && b.mayBeNewTerm(t)) {
		return unproven
	}
	// The node may have served the operation just before a pause, as the rightful leader, so that
	// only the answer was late. It must therefore have been replaced before the pause began.
	if fault := b.faults.findInterruption(t.node, op); fault != nil {
		return b.takeovers.proveReplaced(t.term, b.instant(fault.From, fault.Start))
	}
	return proof
}

// mayBeNewTerm reports whether a resumed tenure may in truth be a rightful term: one that is missing,
// or the node's next recorded term, if the bounds of that term are wrong.
func (b *Blamer) mayBeNewTerm(t *tenure) bool {
	current := lastOf(recordedBy(t.node.leadership.terms, t.begun))
	// The node never resigns, and is the next leader to be recorded.
	if t.resigned == endOfTime && current.next != nil && current.next.node == t.node {
		return true
	}
	// The event "claims" refers to the node's last recorded term by definition, and not to a missing one.
	if len(t.reports) > 0 && t.reports[0].Kind == histories.ClaimReport {
		return false
	}
	return b.gaps.proveNoMissingTerm(t.node, t.resumedAfter.position, t.resumedBy) != fact
}

// proveServedInRole proves that a node served an operation within a replaced tenure. Either the tenure
// outlasted the operation, or only leaders serve the operation.
func (b *Blamer) proveServedInRole(t *tenure, op *histories.Operation) (Assumptions, Evidence) {
	proof, evidence := b.proveStillHadRole(t, b.returned(op))
	if proof == fact || t.resigned.before(b.sent(op)) {
		return proof, evidence
	}
	// If the node resigned before the answer arrived, it may have served the operation as a follower.
	// Only a declaration that the operation is leader-only rules that out. An assumption is not
	// enough.
	needsRole, needsRoleEvidence := b.leaderOnly.proveNeedsRole(t, op)
	answeredBeforeResigning := b.returned(op).before(t.resigned)
	if needsRole == fact || (b.prover.accepts(needsRole) && answeredBeforeResigning) {
		inThisTenure := needsRole | b.ends.proveSameTenure(t, op)
		if b.prover.isBetter(inThisTenure, proof) {
			return inThisTenure, needsRoleEvidence
		}
	}
	return proof, evidence
}

// tryToClear tries to show that no deposed leader served an operation, and otherwise returns an open
// Blame. t is the node's tenure when the operation was sent, or nil.
//
// The node may have served the operation in that tenure, in a term that is missing, or in a later
// tenure. Each of these must either be ruled out or be rightful, which means that the node had not
// been replaced.
func (b *Blamer) tryToClear(n *node, t *tenure, op *histories.Operation) Blame {
	// First, the tenure t: either the node was still rightful, or it had given up the role.
	proof := fact
	if t != nil {
		proof = b.proveRightful(t, op)
	}
	if proof != fact {
		proof = b.prover.choose(proof, b.proveServedAfterTenure(t, op))
	}
	if !b.prover.accepts(proof) {
		return Blame{Doubt: b.doubtAbout(t, op)}
	}

	// Second, a term that the recorder missed.
	proof |= b.gaps.proveNoRoleFromMissingTerm(b.prover, n, t, &b.ends.followed[n.index], op)
	if !b.prover.accepts(proof) {
		return openFor(MissingLeader, nil)
	}

	// Third, each later tenure that may have begun before the answer arrived.
	for next := b.tenures.after(n, t); ; next = next.next {
		notBegun := b.takeovers.proveNotBegun(next, b.returned(op))
		if notBegun == fact { // also if next is nil
			return Blame{Assumes: b.prover.withoutGuaranteed(proof)}
		}
		isHarmless := b.prover.choose(b.proveRightful(next, op), notBegun)
		if !b.prover.accepts(isHarmless) {
			return Blame{Assumes: b.prover.withoutGuaranteed(proof), Doubt: b.doubtAbout(next, op)}
		}
		proof |= isHarmless
	}
}

// proveServedAfterTenure proves that a tenure was over when the node served an operation.
func (b *Blamer) proveServedAfterTenure(t *tenure, op *histories.Operation) Assumptions {
	proof := b.proveGaveUp(t, b.sent(op))
	switch {
	case proof == fact:
		return fact
	case b.seemsToLead(t, op):
		return unproven
	case t.term == nil && (!b.prover.accepts(proof) || t.resigned != endOfTime):
		// The node's term is missing, and may have begun at any time before the node resigned. So
		// earlier signs that it followed do not count. Only this answer can clear it, by containing a
		// write of the current leader.
		return provenIf(b.laterWrites.hasHeardOfLeader(t.node, op), upToDateFollows)
	case b.prover.accepts(proof):
		return proof
	}
	// Nothing earlier shows that the node followed, but this very answer may contain a later leader's
	// write.
	return provenIf(b.laterWrites.laterTermShownBy(t.node, op) != nil, upToDateFollows)
}

// seemsToLead reports whether anything suggests that a node served an operation within a tenure,
// which may be nil. That need not be enough to accuse the node. But no assumption may then take the
// node for a follower.
func (b *Blamer) seemsToLead(t *tenure, op *histories.Operation) bool {
	if t == nil || t.resigned.before(b.sent(op)) {
		return false
	}
	returned := b.returned(op)
	lastSeenWithRole := b.ends.of(t).gaveUp.lastNotYet()
	if !lastSeenWithRole.before(returned) {
		return true
	}
	// The operation needed the role, and the node's next tenure does not explain it.
	return b.isDeclaredLeaderOnly(op) && b.takeovers.proveNotBegun(t.next, returned) != unproven
}

// proveRightful proves that the term of a tenure was not over when an operation returned.
func (b *Blamer) proveRightful(t *tenure, op *histories.Operation) Assumptions {
	if t.term == nil || b.oldClaims[t.term.index] || b.WasReplaced(t.term, op) {
		return unproven
	}
	return b.takeovers.proveNotReplaced(t.term, b.returned(op))
}

// doubtAbout says what the history lacks to decide whether a node served an operation within a tenure
// after the tenure's term was over.
func (b *Blamer) doubtAbout(t *tenure, op *histories.Operation) Doubt {
	switch term := t.term; {
	case term == nil: // the node had the role, but no term of it is recorded
		return Doubt{MissingLeader, nil}
	case !b.WasReplaced(term, op) && b.oldClaims[term.index]: // the node may never have won this term
		return Doubt{MissingEpoch, nil}
	case !b.WasReplaced(term, op): // a successor may have taken over before that was recorded
		return Doubt{MissingTakeover, term}
	case b.oldClaims[term.ReplacedBy.index]: // the successor may never have taken over
		return Doubt{MissingEpoch, term}
	case b.gaps.hasGap(t.node, term.ReplacedBy.Began.Position, op.Completed), t.isResumed && b.mayBeNewTerm(t):
		return Doubt{MissingLeader, term} // the node may have been elected again unnoticed
	}
	return Doubt{MissingRole, t.term} // the node was replaced, but may have been a follower by then
}
