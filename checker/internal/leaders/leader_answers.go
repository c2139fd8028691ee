package leaders

import (
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A leader that has been replaced may go on taking itself for the leader. We say that it still has "the
// role", and call its unbroken time in the role a tenure. A history rarely records when a tenure ended.
// This file narrows that down from how the node responded to operations that only leaders serve:
//
//	n2 takes over from n1
//	at 5 s  n1 serves a leader-only read         n1 still had the role at 5 s
//	at 6 s  n1 refuses a leader-only read        inconclusive, since a leader may fail a request too
//
// A failure counts as a refusal only if neither a fault nor a conflict between clients explains it.
//
// handleSuccess stores the lower bound of 5 s in tenureEnd.gaveUp.
//
// A bound may rest on assumptions, such as "only leaders serve this kind of read". A function named
// proveX returns the set of assumptions under which X is true, and the code calls that set a proof. The
// set is NoAssumptions if X is a fact, and the constant unproven if nothing shows X. For two statements,
// a|b is the set under which both are true.

// leaderAnswers is the result of watchLeaderAnswers.
type leaderAnswers struct {
	leaderOnly *leaderOnlyTable
	// byTenure has an entry for each tenure, by tenure.index. settleAssumptions reads it.
	byTenure []lastResponses
}

// lastResponses has the last responses of a replaced leader before it resigned.
type lastResponses struct {
	// lastServed is when the node last served a read or a write.
	lastServed instant
	// refusal is the first leader-only request that the node refused after the last such request that
	// it served, or nil.
	refusal *histories.Operation
}

// watchLeaderAnswers goes through the operations of each replaced leader up to its resignation, and
// adds the bounds that they give to ends.
func watchLeaderAnswers(ends *tenureEndTable, profiles []serviceProfile, firstReads *FirstReadIndex) leaderAnswers {
	history := ends.history
	answers := leaderAnswers{
		leaderOnly: &leaderOnlyTable{history: history, profiles: profiles, firstFailures: map[tenureService]int32{}},
		byTenure:   make([]lastResponses, ends.tenures.count),
	}
	for _, t := range ends.tenures.replaced() {
		w := tenureWatcher{indexedHistory: history, ends: ends, leaderOnly: answers.leaderOnly, tenure: t}
		w.watchOperations(firstReads)
		answers.byTenure[t.index] = w.lastResponses
	}
	return answers
}

// tenureWatcher follows the operations of one replaced tenure in order.
type tenureWatcher struct {
	*indexedHistory
	ends       *tenureEndTable
	leaderOnly *leaderOnlyTable
	tenure     *tenure

	lastResponses
}

// watchOperations passes each operation of the node, up to its resignation, to handleSuccess or
// handleFailure.
func (w *tenureWatcher) watchOperations(firstReads *FirstReadIndex) {
	t := w.tenure
	for _, op := range sentBetween(t.operations(), 0, t.resigned.position) {
		// A leader-only write that timed out has still succeeded if a read returned its value.
		if op.Outcome == histories.Unknown && w.isDeclaredLeaderOnly(op) && firstReads.ofWrite[op] != nil {
			op = asAcknowledgedAt(firstReads.ofWrite[op], op)
		}
		switch s := w.serviceOf(op); {
		case s == noService, op.Declined:
		case op.Outcome == histories.Happened:
			w.handleSuccess(op)
		default:
			w.handleFailure(op, s)
		}
	}
}

// handleSuccess notes an operation that succeeded. The success shows that the tenure had not ended when
// the operation was sent, provided that two things are true:
//
//   - The node needed the role to serve the operation.
//   - The node had not been elected again, which would have begun a new tenure.
func (w *tenureWatcher) handleSuccess(op *histories.Operation) {
	t := w.tenure
	w.lastServed = later(w.lastServed, w.returned(op))
	// First, did the operation need the role? If that cannot be shown, the success says nothing more.
	proof, evidence := w.leaderOnly.proveNeedsRole(t, op)
	if proof == unproven {
		return
	}
	// Second, was this still the same tenure? A node that refuses and then serves again may have stepped
	// down and been elected again in between. We can rule that out up to confirmedUntil, the position at
	// which the node last reported on this tenure. For a later operation, note the possibility, so that
	// proveSameTenure takes it into account.
	if w.refusal != nil && op.Invoked > w.ends.of(t).confirmedUntil {
		w.addGapIfElectedAgain(op)
	}
	proof |= w.ends.proveSameTenure(t, op)
	if isProven(proof) {
		w.ends.of(t).gaveUp.addNotYet(bound{w.sent(op), proof, evidence})
		w.refusal = nil // the failure had another cause, such as a timeout
	}
}

// addGapIfElectedAgain handles a leader-only operation that the node served after it had refused
// one:
//
//	n2 takes over from n1
//	n1 refuses a write
//	n1 acknowledges a write
//
// n1 may have stepped down and then won an election that the history does not record. A whole term (one
// node's time as the elected leader) would then be missing from the history. If that is possible, the
// function marks the part of the history from the operation to the next recorded term as a gap. Within a
// gap, it stays undecided whether n1 served as a deposed leader.
func (w *tenureWatcher) addGapIfElectedAgain(op *histories.Operation) {
	n := w.tenure.node
	at := w.returned(op)
	nextNotBegun := w.ends.takeovers.proveNotBegun(w.tenure.next, at)
	if nextNotBegun == unproven {
		return // the node's next recorded term may have begun, and explains the success
	}
	current := w.ends.takeovers.termAt(n.leadership, at)
	coverage := w.ends.gaps.coverageOf(current)
	// Could the recorder have missed a term after the current one?
	//
	//	isComplete           no: for example, the recorded terms have consecutive epochs
	//	only seemsComplete   only if the recorder polls, since a short term fits between two polls
	//	neither              yes: the recorder did not keep asking the nodes who leads
	mayMissTerm := !coverage.seemsComplete || (w.isPolled && !coverage.isComplete)
	// Even if no term is missing, the node's next recorded term may have begun earlier than we assume.
	// So add the gap also unless it is a fact that this term had not begun.
	if mayMissTerm || nextNotBegun != verdicts.NoAssumptions {
		w.ends.gaps.byNode[n.index].add(gap{op.Invoked, current.next.recordedAt()})
	}
}

// handleFailure notes an operation that failed, or whose outcome is unknown. If it is a refusal
// after the takeover, it may become w.refusal.
func (w *tenureWatcher) handleFailure(op *histories.Operation, s service) {
	t := w.tenure
	fault := t.term.Fault
	// Note the first failure since the fault that ended the term. If a node fails requests while it is
	// cut off, it may have stepped down. proveNeedsRole then no longer concludes from the partition that
	// the node still had the role.
	if op.Outcome == histories.Failed && fault != nil && op.Invoked > fault.Start {
		w.leaderOnly.addFailure(t, s, op)
	}
	if !w.ends.takeovers.wasReplacedAt(t.term, w.sent(op)) || !w.isRefusal(t.node, op) {
		return
	}
	// A service is leader-only if the history declares so, or if followers always refused it. The latter
	// does not count if an old leader served it after catching up with its successor
	// (servedWhenUpToDate), since that node was probably a follower by then.
	profile := &w.leaderOnly.profiles[s]
	isLeaderOnly := profile.isDeclared || (profile.seemsLeaderOnly() && !profile.servedWhenUpToDate)
	// A leader without a majority refuses writes too. If no fault is recorded, an unrecorded one may
	// still be in force, so a refused write then says nothing about the role.
	mayLackMajority := s == writeService && fault == nil
	if w.refusal == nil && isLeaderOnly && !mayLackMajority {
		w.refusal = op
	}
}
