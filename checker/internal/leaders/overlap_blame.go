package leaders

import (
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// This file decides whether an answer counts toward the overlap of two leaders. That differs from what
// Blamer decides in two ways. Blamer asks in which role a node served an operation, but an overlap runs
// to the answer, which may come much later. And here we look at all answers, most of which are right.
// If each answer of unknown role stayed open, almost no history could show that its overlaps stay within
// a limit.
//
// A node has the role while it takes itself for the leader, and a tenure is an unbroken time in which it
// does. A term runs from one recorded takeover to the next. A node whose tenure outlasts its term is
// deposed. A Blame says that a deposed leader gave the answer, that none did ("cleared"), or that this is
// undecided ("open"). Two assumptions can clear an open answer here:
//
//   - upToDateFollows: an old leader whose answers are up to date has given up the role.
//   - rightfulWrites: a write at a node of unknown role went to the rightful leader.

// blameAnswer says whether the answer to an operation counts as overlap. t is the tenure of the node n
// when the operation was sent, or nil.
func (m *overlapMeasurement) blameAnswer(n *node, t *tenure, op *histories.Operation) Blame {
	blame := m.blamer.blameOperation(n, op)
	isClearedByFacts := blame == Blame{}
	assumesNoUnnoticedTakeover := blame.Assumes&allTakeovers != 0
	isSlow := op.Return-op.Call > recorded.Reaction
	switch {
	case blame.Deposed == nil && !isClearedByFacts && m.tookEffectInEarlierTenure(n, op):
		return openFor(MissingLeader, nil)
	case blame.Doubt.Missing != "":
		return m.reconsiderOpen(n, t, op, blame)
	case blame.Deposed != nil && m.faults.findInterruption(n, op) != nil:
		// The node may have served the operation before the pause or kill, so the time of the answer
		// may overstate the overlap.
		return m.reconsiderOpen(n, t, op, openFor(MissingRole, blame.Deposed))
	case blame.IsCleared() && assumesNoUnnoticedTakeover && isSlow:
		// A slow read that lacks another node's write may be the only trace of a takeover.
		if missed := m.outdatedBy(n, op); missed != nil {
			return m.blamer.blameUnderLeadership(n.leadership.key, op, missed)
		}
	}
	return blame
}

// tookEffectInEarlierTenure reports whether a slow, leader-only write was read well before its answer,
// and its node began another tenure between that read and the answer. The later tenure then does not
// explain the write.
func (m *overlapMeasurement) tookEffectInEarlierTenure(n *node, write *histories.Operation) bool {
	if write.Return-write.Call <= recorded.Reaction || !m.isDeclaredLeaderOnly(write) {
		return false
	}
	read := m.firstReads.ofWrite[write]
	tenures := m.blamer.tenures
	return read != nil && write.Return-read.Return > recorded.Reaction && tenures.at(n, read.Completed) != tenures.at(n, write.Completed)
}

// reconsiderOpen tries to decide an open operation by what it returned, and when. Most answers are
// open only because they came between two polls of their node's role, and are just what a follower
// would have answered. Each example follows "n1 leads; write 1 at n1; n2 leads; write 2 at n2":
//
//	read 2 at n1    no overlap, by up-to-date-follows
//	read 1 at n1    open, even if the read was sent before the write of 2, and so is not stale
func (m *overlapMeasurement) reconsiderOpen(n *node, t *tenure, op *histories.Operation, open Blame) Blame {
	b := m.blamer
	resignedBeforeAnswer := t != nil && open.Doubt.term == t.term && t.resigned.before(m.returned(op))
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
	// The last read of an episode of wrong reads is known to be wrong, so no assumption clears it. It may
	// still be blamed, if it waited at the node while the node had the role.
	if _, endsEpisode := m.episodes[op.Completed]; endsEpisode {
		if isInterrupted || n.name == "" {
			return open
		}
		return b.blameOutdatedRead(n, op, op) // the write that it missed is not known here
	}
	// A leader that was paused before it was replaced may have served the operation in time.
	mayHaveServedInTime := isInterrupted && t != nil && t.term != nil && !b.prover.accepts(b.proveReplacedByAnswer(t, op))
	// Otherwise, the answer needs an innocent explanation, and must not lack another node's write.
	isPlausible := mayHaveServedInTime || (m.mayBeHarmless(n, t, op, open.Doubt) && m.outdatedBy(n, op) == nil)
	switch {
	case !isPlausible:
		return open
	case m.roles.Writes(op):
		return m.clearByAssumption(open, rightfulWrites)
	}
	return m.clearByAssumption(open, upToDateFollows)
}

// clearByAssumption clears an open operation, unless the history contradicts the assumption.
func (m *overlapMeasurement) clearByAssumption(open Blame, assumption Assumptions) Blame {
	if p := m.blamer.prover; p.accepts(assumption) {
		return Blame{Assumes: open.Assumes | p.withoutGuaranteed(assumption)}
	}
	return open
}

// mayBeHarmless reports whether an open operation has an innocent explanation: its node was a follower,
// or led in a term whose end is not recorded. A node that is cut off follows nobody. A node that
// acknowledges a write can be a follower only if followers forward writes.
func (m *overlapMeasurement) mayBeHarmless(n *node, t *tenure, op *histories.Operation, d Doubt) bool {
	b := m.blamer
	atAnswer := b.tenures.at(n, op.Completed)
	switch {
	case m.isDeclaredLeaderOnly(op) && atAnswer != t && !b.prover.accepts(b.proveRightful(atAnswer, op)):
		return false // the operation waited through a whole term of its node
	case t == nil || d.term != t.term:
		return true // the doubt is about a later term, or a missing one
	case t.term != nil && !t.isReplaced():
		// No successor is recorded. But if only leaders take writes, a write at another node (a trace)
		// shows that there was one. The answer is then suspect if the node seems to have kept the role.
		return b.gaps.coverageOf(t.term).firstTrace == nil || !m.isDeclared[writeService] || !b.seemsToLead(t, op)
	case t.term == nil && op.Return < n.leadership.terms[0].Began.Earliest:
		return true // the recorder has only left out the first leader
	case b.seemsToLead(t, op):
		return false
	case t.term == nil || b.takeovers.proveNotBegun(t.next, m.returned(op)) == unproven:
		return true // the node may have led rightfully
	}
	// The node had been replaced, so the answer is innocent only if a follower could have given it.
	followersServeIt := m.roles.Reads(op) || b.leaderOnly.forwardsWrites()
	return !t.term.wasCutOffAt(op) && !b.WasServedIn(t.term, op) && followersServeIt
}

// outdatedBy returns the operation that showed a newer write at another node before a read was sent,
// or well before its answer arrived. In the second case the read is not stale, but it is evidence
// that its node lacked the write. The result is nil if there is no such operation. It is also nil if
// the node had heard of the current leader, since such a node is only slow.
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
