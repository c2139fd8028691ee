package leaders

import (
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file decides whether a deposed leader served an operation. Take this history:
//
//	n1 leads; write 1 at n1; n2 leads; write 2 at n2; read 1 at n1
//
// The read is stale, but n1 may have been a deposed leader or just a lagging follower. If n1 says
// afterwards that it still leads, the answer is yes. If n1 resigned before the read, the answer is no.
// If the history shows neither, the question may stay open.
//
// So two periods matter. The term of n1 ends when n2 takes over. The tenure of n1 ends when n1 itself
// gives up the leader's role. n1 is the rightful leader during its term, and a deposed leader from the
// end of its term to the end of its tenure.
//
// Many conclusions need an assumption, such as "the history records every takeover". So a function
// named prove... does not return a bool. It returns the set of Assumptions under which its statement is
// true, and that set is called a proof:
//
//	NoAssumptions         the statement is a fact
//	unproven              nothing shows the statement
//	p|q                   the proof of two statements together
//	prover.accepts(p)     p is not unproven, and the history contradicts none of its assumptions
//	prover.choose(p, q)   the better of two proofs: an accepted one, with fewer assumptions

// Blame is the answer to the question whether a deposed leader served an operation. The answer is yes
// if Deposed is set, open (undecided) if Doubt is set, and otherwise no. An operation whose answer is
// no is "cleared".
type Blame struct {
	// Deposed is the term that the node still acted on, and Evidence is what shows that it did.
	Deposed  *Term
	Evidence verdicts.Evidence
	// Assumes has the assumptions that a yes or a no rests on. If the answer is open, it has the
	// assumptions that were used before the doubt arose.
	Assumes verdicts.Assumptions
	Doubt   Doubt
}

// Doubt says why an operation is open.
type Doubt struct {
	Missing verdicts.Missing
	// term is the term that the node may have acted on, or nil if no such term is recorded.
	term *Term
}

// IsCleared reports whether the answer is no.
func (b Blame) IsCleared() bool { return b.Deposed == nil && b.Doubt.Missing == "" }

// AssumesIfExplained returns the assumptions that clear a stale read for which the caller has found an
// explanation other than a takeover, such as lost writes.
//
// MissingTakeover suspects a takeover that the history does not record. With another explanation at
// hand, it is enough to assume that all takeovers are recorded.
func (b Blame) AssumesIfExplained() verdicts.Assumptions {
	if b.Doubt.Missing == verdicts.MissingTakeover {
		return verdicts.AssumeAllTakeovers
	}
	return b.Assumes
}

// openFor returns an open Blame. t is the term that the node may have acted on, or nil.
func openFor(missing verdicts.Missing, t *Term) Blame { return Blame{Doubt: Doubt{missing, t}} }

// Blamer decides whether a deposed leader served an operation. A yes takes two proofs: the node had
// been replaced when its response arrived, and it still had the leader's role when it served the
// operation. If either proof fails, tryToClear tries to prove a no, and otherwise leaves the question
// open.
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
	// oldClaims marks the terms that may not be real. In "n1 leads; n2 leads; n1 leads", the last event
	// may be no takeover, but the deposed n1 repeating its old claim. So n2 may not have been replaced.
	oldClaims []bool
	// strict is the Blamer for stale reads and for the holders of writes. It accepts the assumptions that an old leader
	// has become a follower, or was elected again, only if the history declares them.
	strict *Blamer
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

// blameOperation decides whether the node n served an operation as a deposed leader. The operation
// need not be a stale read.
func (b *Blamer) blameOperation(n *node, op *histories.Operation) Blame {
	if n.name == "" {
		return blameAtEveryNode(n.leadership, func(n *node) Blame { return b.blameOperation(n, op) })
	}
	if b.h.RoleAnswerOf(op).Role == histories.FollowerRole {
		return Blame{}
	}
	if own := b.oldTermOfAnswer(n, op); own != nil {
		if replaced := b.proveReplacedByAnswer(b.tenures.at(n, own.Began.Position), op); b.prover.accepts(replaced) {
			return Blame{Deposed: own, Evidence: verdicts.EvidenceClaimed, Assumes: b.prover.withoutGuaranteed(replaced)}
		}
	}
	t := b.tenures.at(n, op.Invoked)
	if replaced := b.proveReplacedByAnswer(t, op); b.prover.accepts(replaced) {
		if inRole, evidence := b.proveServedInRole(t, op); b.prover.accepts(inRole) {
			// The user is told only the assumptions that the history does not declare as guaranteed.
			return Blame{Deposed: t.term, Evidence: evidence, Assumes: b.prover.withoutGuaranteed(replaced | inRole | t.term.ReplacedBy.cameLast)}
		}
	}
	blame := b.tryToClear(n, t, op)
	if blame.IsCleared() && b.h.RoleAnswerOf(op).Role == histories.LeaderRole && b.isFromDeposedSide(n.leadership, op) {
		return openFor(verdicts.MissingLeader, nil) // the node was not rightful, but its term is not known
	}
	return blame
}

// oldTermOfAnswer returns the term in whose epoch a node answered as leader, although a higher epoch had been shown. It
// returns nil for any other answer. Whether the node has been elected again does not matter.
func (b *Blamer) oldTermOfAnswer(n *node, op *histories.Operation) *Term {
	t := b.deposedTermOf(n.leadership, op)
	if t == nil || t.node != n || b.h.RoleAnswerOf(op).Role != histories.LeaderRole {
		return nil
	}
	return t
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
		return openFor(verdicts.MissingNode, nil)
	}
	return all
}

// proveGaveUp proves that a node had given up the role of a tenure at an instant.
func (b *Blamer) proveGaveUp(t *tenure, at instant) verdicts.Assumptions {
	return b.prover.proveDone(&b.ends.of(t).gaveUp, at)
}

// proveStillHadRole proves that a node had not yet given up the role of a tenure at an instant.
func (b *Blamer) proveStillHadRole(t *tenure, at instant) (verdicts.Assumptions, verdicts.Evidence) {
	return b.prover.proveNotYet(&b.ends.of(t).gaveUp, at)
}

// proveReplacedByAnswer proves that the term of a tenure was over when the response to an operation
// arrived. t may be nil.
func (b *Blamer) proveReplacedByAnswer(t *tenure, op *histories.Operation) verdicts.Assumptions {
	if !t.isReplaced() || b.oldClaims[t.term.ReplacedBy.index] {
		return unproven
	}
	proof := b.takeovers.proveReplaced(t.term, b.returned(op))
	if !b.prover.accepts(proof) || (t.isResumed && b.mayBeNewTerm(t)) {
		return unproven
	}
	// The node may have served the operation just before a pause, as the rightful leader, so that
	// only the response was late. It must therefore have been replaced before the pause began.
	if fault := b.faults.findInterruption(t.node, op); fault != nil {
		return b.takeovers.proveReplaced(t.term, b.instant(fault.From, fault.Start))
	}
	return proof
}

// mayBeNewTerm reports whether a node that got the role back may have won a new election. In this
// history, the last line begins the tenure t. Such a tenure, without a recorded takeover, is called
// resumed:
//
//	n1 leads; n2 leads; n1 resigns
//	n1 acts as leader
//
// n1 may have taken up its old role again, and is then a deposed leader. Or n1 may have won an election
// that the history lacks or records late, and is then the rightful leader.
func (b *Blamer) mayBeNewTerm(t *tenure) bool {
	current := lastOf(recordedBy(t.node.leadership.terms, t.begun))
	// current is the last term that was recorded before the tenure, the term of n2 above. If n1 never
	// resigns again, and the next recorded takeover is "n1 leads", the tenure may simply be the start of
	// that term.
	if t.resigned == endOfTime && current.next != nil && current.next.node == t.node {
		return true
	}
	// The tenure begins with the event "claims". By definition, that event is about the node's last
	// recorded term, and not about a new one.
	if len(t.reports) > 0 && t.reports[0].Kind == histories.ClaimReport {
		return false
	}
	// An election is possible unless it is a fact that no term is missing where the tenure began.
	return b.gaps.proveNoMissingTerm(t.node, t.resumedAfter.position, t.resumedBy) != verdicts.NoAssumptions
}

// proveServedInRole proves that a replaced leader still had the role of the tenure t when it served an
// operation. There are two ways to show that, and the better proof is returned:
//
//   - The node still had the role when its response arrived.
//   - Only leaders serve such an operation, and the node had not become leader again.
func (b *Blamer) proveServedInRole(t *tenure, op *histories.Operation) (verdicts.Assumptions, verdicts.Evidence) {
	proof, evidence := b.proveStillHadRole(t, b.returned(op))
	// The second way cannot improve on a fact, and cannot apply if the node resigned before the request.
	if proof == verdicts.NoAssumptions || t.resigned.before(b.sent(op)) {
		return proof, evidence
	}
	// Try the second way. If the history declares that only leaders serve the operation, needsRole is
	// NoAssumptions. Otherwise needsRole is only an inference. An inference is too weak if the node
	// resigned before the response arrived, since the node may then have served the operation as a
	// follower.
	needsRole, needsRoleEvidence := b.leaderOnly.proveNeedsRole(t, op)
	answeredBeforeResigning := b.returned(op).before(t.resigned)
	if needsRole == verdicts.NoAssumptions || (b.prover.accepts(needsRole) && answeredBeforeResigning) {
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
// The node may have had the role in three ways: from the tenure t, from a term that the history fails
// to record, or from a later tenure. For each, we must show that the node did not have that role when
// it served the operation, or that it had not been replaced yet.
func (b *Blamer) tryToClear(n *node, t *tenure, op *histories.Operation) Blame {
	// First, the tenure t: either the node was still rightful, or it had given up the role.
	proof := verdicts.NoAssumptions
	if t != nil {
		proof = b.proveRightful(t, op)
	}
	if proof != verdicts.NoAssumptions {
		proof = b.prover.choose(proof, b.proveServedAfterTenure(t, op))
	}
	if !b.prover.accepts(proof) {
		return Blame{Doubt: b.doubtAbout(t, op)}
	}

	// Second, a term that the recorder missed.
	proof |= b.gaps.proveNoRoleFromMissingTerm(b.prover, n, t, &b.ends.followed[n.index], op)
	if !b.prover.accepts(proof) {
		return openFor(verdicts.MissingLeader, nil)
	}

	// Third, each later tenure that may have begun before the response arrived. Either the node was
	// rightful in that tenure, or the tenure had not begun after all.
	for next := b.tenures.after(n, t); ; next = next.next {
		notBegun := b.takeovers.proveNotBegun(next, b.returned(op))
		if notBegun == verdicts.NoAssumptions { // also if next is nil
			return Blame{Assumes: b.prover.withoutGuaranteed(proof)}
		}
		isHarmless := b.prover.choose(b.proveRightful(next, op), notBegun)
		if !b.prover.accepts(isHarmless) {
			return Blame{Assumes: b.prover.withoutGuaranteed(proof), Doubt: b.doubtAbout(next, op)}
		}
		proof |= isHarmless
	}
}

// proveServedAfterTenure proves that a tenure was over when the node served an operation. There are two
// kinds of evidence:
//
//   - Earlier events show that the node gave up the role before the request was sent.
//   - The response itself contains a write of a later leader. We then assume that a node which receives
//     such writes is a follower (up-to-date-follows).
func (b *Blamer) proveServedAfterTenure(t *tenure, op *histories.Operation) verdicts.Assumptions {
	proof := b.proveGaveUp(t, b.sent(op))
	switch {
	case proof == verdicts.NoAssumptions:
		return verdicts.NoAssumptions
	case b.seemsToLead(t, op):
		return unproven // an assumption must not outweigh a sign that the node still led
	case t.term == nil && (!b.prover.accepts(proof) || t.resigned != endOfTime):
		// The node had the role, but its election is not recorded. The election may have come at any time
		// before the resignation, also after an earlier sign that the node was a follower. So only the
		// response counts, and it must contain a write of the current leader.
		return provenIf(b.laterWrites.hasHeardOfLeader(t.node, op), verdicts.AssumeUpToDateFollows)
	case b.prover.accepts(proof):
		return proof
	}
	// No earlier event helps, so try the response.
	return provenIf(b.laterWrites.laterTermShownBy(t.node, op) != nil, verdicts.AssumeUpToDateFollows)
}

// seemsToLead reports whether there is any sign that a node still had the role of the tenure t when it
// served an operation. A sign may be too weak to blame the node, but it is enough to stop us from
// assuming that the node was a follower. t may be nil.
func (b *Blamer) seemsToLead(t *tenure, op *histories.Operation) bool {
	if t == nil || t.resigned.before(b.sent(op)) {
		return false
	}
	returned := b.returned(op)
	lastSeenWithRole := b.ends.of(t).gaveUp.lastNotYet()
	if !lastSeenWithRole.before(returned) {
		return true
	}
	// If only leaders serve the operation, the node had the role. That points to the tenure t, provided
	// that the node's next tenure had not begun.
	return b.isDeclaredLeaderOnly(op) && b.takeovers.proveNotBegun(t.next, returned) != unproven
}

// proveRightful proves that the term of a tenure was not over when an operation returned.
func (b *Blamer) proveRightful(t *tenure, op *histories.Operation) verdicts.Assumptions {
	if t.term == nil || b.oldClaims[t.term.index] || b.WasReplaced(t.term, op) {
		return unproven
	}
	return t.term.wasElected | b.takeovers.proveNotReplaced(t.term, b.returned(op))
}

// doubtAbout says what the history lacks to decide whether a node served an operation within a tenure
// after the tenure's term was over.
func (b *Blamer) doubtAbout(t *tenure, op *histories.Operation) Doubt {
	switch term := t.term; {
	case term == nil: // the node had the role, but no term of it is recorded
		return Doubt{verdicts.MissingLeader, nil}
	case !b.WasReplaced(term, op) && (b.oldClaims[term.index] || !b.prover.accepts(term.wasElected)): // the node may never have won this term
		return Doubt{verdicts.MissingEpoch, nil}
	case !b.WasReplaced(term, op): // a successor may have taken over before that was recorded
		return Doubt{verdicts.MissingTakeover, term}
	case b.oldClaims[term.ReplacedBy.index]: // the successor may never have taken over
		return Doubt{verdicts.MissingEpoch, term}
	case b.gaps.hasGap(t.node, term.ReplacedBy.Began.Position, op.Completed), t.isResumed && b.mayBeNewTerm(t):
		return Doubt{verdicts.MissingLeader, term} // the node may have been elected again unnoticed
	}
	return Doubt{verdicts.MissingRole, t.term} // the node was replaced, but may have been a follower by then
}
