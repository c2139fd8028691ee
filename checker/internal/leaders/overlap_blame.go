package leaders

import (
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file decides which responses count when we measure for how long two leaders overlapped:
//
//	n1 leads
//	n2 leads
//	write 2 at n2    the overlap begins
//	read 1 at n1     it lasts at least until here, if n1 still took itself for the leader
//	read 2 at n1     does this response extend it?
//
// An overlap lasts until the deposed leader's last answer, that is, its last response to a client.
//
// Blamer gives a first result for each operation, as a Blame. Either a deposed leader served the
// operation (the field Deposed is set), or the history does not show whether one did (Doubt is set,
// and the operation is "open"), or none did (the operation is "cleared"). That result is adjusted
// here, for two reasons:
//
//   - Blamer asks about the moment at which the node served the operation. An overlap is measured to
//     the answer, which may arrive much later, for example after a pause.
//   - An overlap depends on all answers, and not only on stale reads. Many correct answers are open just
//     because nobody polled their node's role at that moment. If they all stayed open, almost no history
//     could show that its overlaps are within a limit. So answers that look harmless are cleared, under
//     an assumption that the result names.
//
// blameAnswer picks the operations whose result needs another look. reconsiderOpen tries to decide
// an open one. It clears the operation if there is an innocent explanation (mayBeHarmless), and the
// response does not speak against that explanation (outdatedBy).

// blameAnswer says whether the answer to an operation counts as overlap. It returns Blamer's result,
// except in the four cases below.
//
// t is the tenure of the node n when the operation was sent, or nil. A tenure is a period in which a
// node takes itself for the leader, or "has the role". The tenure may outlast the node's term, which
// ends when another node takes over.
func (m *overlapMeasurement) blameAnswer(n *node, t *tenure, op *histories.Operation) Blame {
	blame := m.blamer.blameOperation(n, op)
	if blame.IsCleared() && blame.Assumes != verdicts.NoAssumptions && m.mayBeWrong(op) {
		blame = m.blamer.strict.blameOperation(n, op)
	}
	isClearedByFacts := blame == Blame{}
	assumesNoUnnoticedTakeover := blame.Assumes&verdicts.AssumeAllTakeovers != 0
	isSlow := op.Return-op.Call > verdicts.Reaction
	switch {
	case blame.Deposed == nil && !isClearedByFacts && m.tookEffectInEarlierTenure(n, op):
		// The write is open, or cleared only by an assumption. Blamer may have counted it as a write
		// of the tenure in which it was acknowledged. But it was applied before that tenure, and we
		// do not know which role the node had then. So it is open.
		return openFor(verdicts.MissingLeader, nil)
	case blame.Doubt.Missing != "":
		// The operation is open.
		return m.reconsiderOpen(n, t, op, blame)
	case blame.Deposed != nil && m.faults.findInterruption(n, op) != nil:
		// A deposed leader served the operation, but was paused or killed while it was under way. If
		// the node served it at 5 s, and the answer arrived after a pause at 15 s, counting the
		// answer would overstate the overlap by 10 s. So treat the operation as open.
		return m.reconsiderOpen(n, t, op, openFor(verdicts.MissingRole, blame.Deposed))
	case blame.IsCleared() && assumesNoUnnoticedTakeover && isSlow:
		// The operation was cleared on the assumption that every takeover is recorded. But a slow
		// read that lacks another node's write suggests an unrecorded takeover. So ask Blamer again,
		// and this time tell it which write the read missed.
		if missed := m.outdatedBy(n, op); missed != nil {
			return m.blamer.blameUnderLeadership(n.leadership.key, op, missed)
		}
	}
	return blame
}

// mayBeWrong reports whether an operation is the last read of an episode, or a read that the checks may have failed to put
// into one. The assumptions about an old leader's new role clear such a read only if the history declares them.
func (m *overlapMeasurement) mayBeWrong(op *histories.Operation) bool {
	if _, endsEpisode := m.episodes[op.Completed]; endsEpisode {
		return true
	}
	return !m.known.IsPathMeasured[op.Path] && m.roles.Reads(op) && m.mayBeStale(m.known, op)
}

// tookEffectInEarlierTenure reports whether a write was applied before its node's latest tenure began,
// although it was acknowledged during that tenure:
//
//	write 1 at n1  |------------------------|
//	read 1            |--|
//	n1 leads                      |
//
// The read shows that the write had been applied. This matters only if the history declares that only
// leaders accept writes. The read must end more than verdicts.Reaction before the acknowledgement, which
// leaves a tolerance for imprecise times.
func (m *overlapMeasurement) tookEffectInEarlierTenure(n *node, write *histories.Operation) bool {
	if write.Return-write.Call <= verdicts.Reaction || !m.isDeclaredLeaderOnly(write) {
		return false
	}
	read := m.firstReads.ofWrite[write]
	tenures := m.blamer.tenures
	return read != nil && write.Return-read.Return > verdicts.Reaction && tenures.at(n, read.Completed) != tenures.at(n, write.Completed)
}

// reconsiderOpen tries to decide an open operation by what it returned, and when. Each example follows
// "n1 leads; write 1 at n1; n2 leads; write 2 at n2":
//
//	read 2 at n1    cleared, assuming that an up-to-date node is a follower (up-to-date-follows)
//	read 1 at n1    stays open, since n1 lacks the write of its successor
//
// A write that looks harmless is cleared too, assuming that it went to the rightful leader
// (rightful-writes). blame is the open result so far.
func (m *overlapMeasurement) reconsiderOpen(n *node, t *tenure, op *histories.Operation, blame Blame) Blame {
	b := m.blamer
	// Step 1: the node resigned before the answer arrived, and a follower may give such an answer
	// too.
	resignedBeforeAnswer := t != nil && blame.Doubt.term == t.term && t.resigned.before(m.returned(op))
	if resignedBeforeAnswer && !m.isDeclaredLeaderOnly(op) {
		// The node may have had the role when it served the operation, but not when it answered.
		// Only the answer counts for an overlap. So ask Blamer about a copy of the operation that
		// begins and ends at the instant of the answer.
		answer := *op
		answer.Call = op.Return
		answer.Invoked = op.Completed
		return b.tryToClear(n, t, &answer)
	}
	// An operation is interrupted if a pause or a kill hit its node while it was under way.
	isInterrupted := m.faults.findInterruption(n, op) != nil
	// Step 2: the operation is the last of a series of wrong reads at one node (an episode). A wrong
	// read must not be cleared as harmless. But blameOutdatedRead may still show that a deposed
	// leader served it, if the request waited at the node while the node had the role.
	if _, endsEpisode := m.episodes[op.Completed]; endsEpisode {
		if isInterrupted || n.name == "" {
			return blame
		}
		return b.strict.blameOutdatedRead(n, op, op) // the write that it missed is not known here
	}
	// Step 3: clear the operation by an assumption, if it is plausible that no deposed leader served
	// it. That is so in two cases. In the first, the node was paused or killed during the operation,
	// and is not known to have been replaced before that. It may then have served the operation as
	// the rightful leader.
	hasTerm := t != nil && t.term != nil
	mayHaveServedInTime := isInterrupted && hasTerm && !b.prover.accepts(b.proveReplacedByAnswer(t, op))
	// In the second case, the operation has an innocent explanation, and does not lack another
	// node's write.
	isPlausible := mayHaveServedInTime || (m.mayBeHarmless(n, t, op, blame.Doubt) && m.outdatedBy(n, op) == nil)
	switch {
	case !isPlausible:
		return blame
	case m.roles.Writes(op):
		return m.clearByAssumption(blame, verdicts.AssumeRightfulWrites)
	case m.isStaleInOrder(m.known, op), !b.strict.prover.accepts(verdicts.AssumeUpToDateFollows) && m.mayBeWrong(op):
		return blame
	}
	return m.clearByAssumption(blame, verdicts.AssumeUpToDateFollows)
}

// clearByAssumption clears an open operation, unless the history contradicts the assumption. The
// result names the assumption, unless the system is declared to guarantee it.
func (m *overlapMeasurement) clearByAssumption(blame Blame, assumption verdicts.Assumptions) Blame {
	if p := m.blamer.prover; p.accepts(assumption) {
		return Blame{Assumes: blame.Assumes | p.withoutGuaranteed(assumption)}
	}
	return blame
}

// mayBeHarmless reports whether an open operation can be explained without a deposed leader. There
// are two such explanations: its node was the rightful leader, or its node was a follower. The first
// case that applies decides.
//
// t is the node's tenure when the operation was sent, or nil. t.term is nil if the node had the role
// without any recorded takeover. d.term is the term in which Blamer suspects the node of having
// acted, or nil if that term is not recorded.
func (m *overlapMeasurement) mayBeHarmless(n *node, t *tenure, op *histories.Operation, d Doubt) bool {
	b := m.blamer
	atAnswer := b.tenures.at(n, op.Completed)
	switch {
	case m.isDeclaredLeaderOnly(op) && atAnswer != t && !b.prover.accepts(b.proveRightful(atAnswer, op)):
		// Neither explanation fits. Only leaders serve the operation, so the node was no follower.
		// And the node began another tenure while the operation waited, but nothing shows that it
		// was the rightful leader when it answered.
		return false
	case t == nil || d.term != t.term:
		return true // the doubt is only about a later or unrecorded term, in which the node may have led rightfully
	case t.term != nil && !t.isReplaced():
		// No successor is recorded, so the node is taken for the rightful leader, unless all of
		// these are true:
		//
		//   - A write at another node suggests an unrecorded takeover (firstTrace).
		//   - Only leaders accept writes, so that other node did not just forward the write.
		//   - There is a sign that this node kept the role all the same.
		hasSignOfTakeover := b.gaps.coverageOf(t.term).firstTrace != nil
		return !hasSignOfTakeover || !m.isDeclared[writeService] || !b.seemsToLead(t, op)
	case t.term == nil && op.Return < n.leadership.terms[0].Began.Earliest:
		return true // the node led before the first recorded term, so nobody had replaced it
	case b.seemsToLead(t, op):
		return false // there is a sign that the node was no follower
	case t.term == nil || b.takeovers.proveNotBegun(t.next, m.returned(op)) == unproven:
		return true // the node may have led rightfully, in an unrecorded term or in its next one
	}
	// The node had been replaced, so the answer is harmless only if a follower could have given it. A node
	// that is cut off follows nobody, and a follower acknowledges writes only if it forwards them.
	followersServeIt := m.roles.Reads(op) || b.leaderOnly.forwardsWrites()
	return !t.term.wasCutOffAt(op) && !b.WasServedIn(t.term, op) && followersServeIt
}

// outdatedBy looks for evidence that the node n lacked a write when it answered a read. It returns
// an operation that showed a newer value at another node, or nil. Take a read at n1 that runs from 5
// s to 6 s, and returns 1. The result depends on when "write 2 at n2" ended:
//
//	4.00 s    the write: the read is stale
//	5.50 s    the write: the read is not stale, but n1 had time to learn of the write
//	5.95 s    nil: n1 had less than verdicts.Reaction (100 ms) to learn of it
//
// The result is also nil if the read returned a write of the current leader. The node has then heard
// of that leader, and is only slow.
func (m *overlapMeasurement) outdatedBy(n *node, read *histories.Operation) *histories.Operation {
	if !m.roles.Reads(read) {
		return nil
	}
	missed := m.blamer.misses.firstMissedElsewhere(read)
	switch {
	case missed == nil, m.blamer.laterWrites.hasHeardOfLeader(n, read):
		return nil
	case missed.Precedes(read) || missed.Return < read.Return-verdicts.Reaction:
		return missed
	}
	return nil
}
