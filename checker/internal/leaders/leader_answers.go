package leaders

import (
	"slices"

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
//	at 7 s  n1 refuses all else that it served   n1 is assumed to have lost the role by 7 s
//
// A failure counts as a refusal only if neither a fault nor a conflict between clients explains it.
//
// So n1 gave up the role between 5 s and 7 s. Both bounds are stored in tenureEnd.gaveUp: handleSuccess
// adds the lower bound with addNotYet, and watchOperations adds the upper bound with addDone.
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
	// serving has the services whose last operation succeeded. A service is a kind of request: the
	// writes are one service, and the reads of each read path are another.
	serving []service
	// shutdown is the first refusal to show that the node had stopped serving altogether, or nil. It is
	// provisional until the last operation has been seen, since handleSuccess may take it back.
	shutdown *histories.Operation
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
			w.handleSuccess(op, s)
		default:
			w.handleFailure(op, s)
		}
	}
	// Treat a shutdown like a kill, and assume that the node comes back as a follower
	// (returns-following). The node had then given up the role by the time of that refusal.
	if w.shutdown != nil {
		w.ends.of(t).gaveUp.addDone(w.returned(w.shutdown), verdicts.AssumeReturnsFollowing)
	}
}

// handleSuccess notes an operation that succeeded. The success shows that the tenure had not ended when
// the operation was sent, provided that two things are true:
//
//   - The node needed the role to serve the operation.
//   - The node had not been elected again, which would have begun a new tenure.
func (w *tenureWatcher) handleSuccess(op *histories.Operation, s service) {
	t := w.tenure
	if !slices.Contains(w.serving, s) {
		w.serving = append(w.serving, s)
	}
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
	// Take back an earlier shutdown if the node has now served as leader in the same tenure, since it
	// cannot have given up the role before. Also take it back if the node's next recorded election is
	// still far off, and so cannot explain the success.
	if isProven(proof) || w.isLongBeforeNextTerm(op) {
		w.shutdown = nil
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

// isLongBeforeNextTerm reports whether the node has a later term, and an operation returned more
// than maxNoticeDelay before the earliest start of that term.
func (w *tenureWatcher) isLongBeforeNextTerm(op *histories.Operation) bool {
	next := w.tenure.term.nextOfNode
	return next != nil && op.Return < next.Began.Earliest-maxNoticeDelay
}

// handleFailure notes an operation that failed, or whose outcome is unknown. If it is a refusal
// after the takeover, it may become w.refusal or w.shutdown.
func (w *tenureWatcher) handleFailure(op *histories.Operation, s service) {
	t := w.tenure
	fault := t.term.Fault
	w.serving = slices.DeleteFunc(w.serving, func(other service) bool { return other == s })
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
	if w.shutdown == nil && w.showsShutdown(op, isLeaderOnly) {
		w.shutdown = op
	}
}

// showsShutdown reports whether a refusal shows that the node had stopped serving altogether. A node may
// restart by itself, and the history then records no kill. Either of two signs is enough:
//
//   - refusedEverything: the refused operation is leader-only, and the node's last operation of every
//     other service has failed too.
//   - fellSilent: the node is known to have resigned, and has served nothing for a while. For example,
//     it last served at 5 s, and resigned at some time between 6 s and 9 s. A refusal counts if it was
//     sent over 1 s (maxHealthySilence) after both 5 s and 6 s.
func (w *tenureWatcher) showsShutdown(refusal *histories.Operation, isLeaderOnly bool) bool {
	t := w.tenure
	hadRole, _ := w.ends.takeovers.prover.proveNotYet(&w.ends.of(t).gaveUp, w.returned(refusal))
	servedMeanwhile := !w.lastServed.before(w.sent(refusal))
	// Neither sign counts if a known bound shows that the node still had the role when it refused. Nor
	// does it count if the node has served something since the refused request was sent.
	if hadRole != unproven || servedMeanwhile {
		return false
	}
	refusedEverything := isLeaderOnly && len(w.serving) == 0
	resigned := t.term.Resigned
	fellSilent := resigned != nil && refusal.Call-maxHealthySilence > max(w.lastServed.time, resigned.Earliest)
	return refusedEverything || fellSilent
}
