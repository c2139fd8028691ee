package leaders

import (
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// This file decides which answers count when we measure for how long two leaders overlapped. An overlap
// lasts until the last answer of the deposed leader.
//
// Blamer gives a first result for each operation: a deposed leader served it, none did ("cleared"), or
// the history does not show which ("open"). That result is adjusted here, for two reasons:
//
//   - Blamer asks about the moment at which the node served the operation. An overlap is measured to
//     the answer, which may arrive much later, for example after a pause.
//   - An overlap depends on all answers, and not only on stale reads. Many correct answers are open just
//     because nobody polled their node's role at that moment. If they all stayed open, almost no history
//     could show that its overlaps are within a limit. So answers that look harmless are cleared, under
//     an assumption that the result names.
//
// A node's tenure is the period in which it takes itself for the leader, or "has the role". Its term
// ends when another node takes over, which may be earlier.

// blameAnswer says whether the answer to an operation counts as overlap. t is the tenure of the node n
// when the operation was sent, or nil.
func (m *overlapMeasurement) blameAnswer(n *node, t *tenure, op *histories.Operation) Blame {
	blame := m.blamer.blameOperation(n, op)
	isClearedByFacts := blame == Blame{}
	assumesNoUnnoticedTakeover := blame.Assumes&allTakeovers != 0
	isSlow := op.Return-op.Call > recorded.Reaction
	switch {
	case blame.Deposed == nil && !isClearedByFacts && m.tookEffectInEarlierTenure(n, op):
		// Blamer may have credited the write to the node's later tenure. But the write was applied
		// before that tenure, and we do not know in which role.
		return openFor(MissingLeader, nil)
	case blame.Doubt.Missing != "":
		return m.reconsiderOpen(n, t, op, blame)
	case blame.Deposed != nil && m.faults.findInterruption(n, op) != nil:
		// The node may have served the operation before the pause or kill, so the time of the answer
		// may overstate the overlap.
		return m.reconsiderOpen(n, t, op, openFor(MissingRole, blame.Deposed))
	case blame.IsCleared() && assumesNoUnnoticedTakeover && isSlow:
		// The operation was cleared on the assumption that every takeover is recorded. A slow read that
		// lacks another node's write casts doubt on that, so decide again with the missed write in hand.
		if missed := m.outdatedBy(n, op); missed != nil {
			return m.blamer.blameUnderLeadership(n.leadership.key, op, missed)
		}
	}
	return blame
}

// tookEffectInEarlierTenure reports whether a write was applied before its node's latest tenure began,
// although it was acknowledged during that tenure:
//
//	write 1 at n1  |------------------------|
//	read 1            |--|
//	n1 leads                      |
//
// The read shows that the write had been applied. This matters only if the history declares that only
// leaders accept writes. The read must end more than recorded.Reaction before the acknowledgement, which
// leaves a tolerance for imprecise times.
func (m *overlapMeasurement) tookEffectInEarlierTenure(n *node, write *histories.Operation) bool {
	if write.Return-write.Call <= recorded.Reaction || !m.isDeclaredLeaderOnly(write) {
		return false
	}
	read := m.firstReads.ofWrite[write]
	tenures := m.blamer.tenures
	return read != nil && write.Return-read.Return > recorded.Reaction && tenures.at(n, read.Completed) != tenures.at(n, write.Completed)
}

// reconsiderOpen tries to decide an open operation by what it returned, and when. Each example follows
// "n1 leads; write 1 at n1; n2 leads; write 2 at n2":
//
//	read 2 at n1    cleared, assuming that an up-to-date node is a follower (upToDateFollows)
//	read 1 at n1    stays open, since n1 lacks the write of its successor
//
// A write that looks harmless is cleared too, assuming that it went to the rightful leader
// (rightfulWrites). blame is the open result so far.
func (m *overlapMeasurement) reconsiderOpen(n *node, t *tenure, op *histories.Operation, blame Blame) Blame {
	b := m.blamer
	resignedBeforeAnswer := t != nil && blame.Doubt.term == t.term && t.resigned.before(m.returned(op))
	if resignedBeforeAnswer && !m.isDeclaredLeaderOnly(op) {
		// The node may have had the role when it served the operation, but not when it answered. So ask
		// about the instant of the answer alone.
		answer := *op
		answer.Call = op.Return
		answer.Invoked = op.Completed
		return b.tryToClear(n, t, &answer)
	}
	// An operation is interrupted if a pause or a kill hit its node while it was under way.
	isInterrupted := m.faults.findInterruption(n, op) != nil
	// An episode is a series of wrong reads at one node. Its last read must not be cleared as harmless.
	// But the read may still prove a deposed leader, if it waited at the node while the node had the role.
	if _, endsEpisode := m.episodes[op.Completed]; endsEpisode {
		if isInterrupted || n.name == "" {
			return blame
		}
		return b.blameOutdatedRead(n, op, op) // the write that it missed is not known here
	}
	// A leader that was paused before it was replaced may have served the operation in time.
	mayHaveServedInTime := isInterrupted && t != nil && t.term != nil && !b.prover.accepts(b.proveReplacedByAnswer(t, op))
	// Otherwise, the answer needs an innocent explanation, and must not lack another node's write.
	isPlausible := mayHaveServedInTime || (m.mayBeHarmless(n, t, op, blame.Doubt) && m.outdatedBy(n, op) == nil)
	switch {
	case !isPlausible:
		return blame
	case m.roles.Writes(op):
		return m.clearByAssumption(blame, rightfulWrites)
	}
	return m.clearByAssumption(blame, upToDateFollows)
}

// clearByAssumption clears an open operation, unless the history contradicts the assumption.
func (m *overlapMeasurement) clearByAssumption(blame Blame, assumption Assumptions) Blame {
	if p := m.blamer.prover; p.accepts(assumption) {
		return Blame{Assumes: blame.Assumes | p.withoutGuaranteed(assumption)}
	}
	return blame
}

// mayBeHarmless reports whether an open operation can be explained without a deposed leader: its node
// may have been a follower, or the rightful leader. t is the node's tenure when the operation was sent,
// or nil. d says which term Blamer was unsure about.
func (m *overlapMeasurement) mayBeHarmless(n *node, t *tenure, op *histories.Operation, d Doubt) bool {
	b := m.blamer
	atAnswer := b.tenures.at(n, op.Completed)
	switch {
	case m.isDeclaredLeaderOnly(op) && atAnswer != t && !b.prover.accepts(b.proveRightful(atAnswer, op)):
		// The operation needed a leader. The node began another tenure while the operation waited, and
		// may have been replaced again by the time of the answer.
		return false
	case t == nil || d.term != t.term:
		return true // the doubt is only about a later or unrecorded term, in which the node may have led rightfully
	case t.term != nil && !t.isReplaced():
		// No successor is recorded, so the node is normally the rightful leader. The exception needs three
		// things: a write at another node suggests an unrecorded takeover, only leaders accept writes, and
		// this node seems to have kept the role all the same.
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

// outdatedBy looks for evidence that the node n lacked a write when it answered a read. It returns an
// operation at another node that showed a newer value than the read, or nil. That operation must have
// ended before the read began, or more than recorded.Reaction before the read ended. In the second case
// the read is not stale, but its node had time to learn of the write.
//
// The result is also nil if the read returned a write of the current leader. The node is then only slow.
func (m *overlapMeasurement) outdatedBy(n *node, read *histories.Operation) *histories.Operation {
	if !m.roles.Reads(read) {
		return nil
	}
	missed := m.blamer.misses.firstMissedElsewhere(read)
	switch {
	case missed == nil, m.blamer.laterWrites.hasHeardOfLeader(n, read):
		return nil
	case missed.Precedes(read) || missed.Return < read.Return-recorded.Reaction:
		return missed
	}
	return nil
}
