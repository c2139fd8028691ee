package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// A replaced leader keeps "the role" for as long as it takes itself for the leader. Its unbroken
// time in the role is a tenure. A history rarely records the exact end of a tenure, so this file
// narrows it down from the node's responses to operations that only leaders serve:
//
//	n2 takes over from n1
//	at 5 s  n1 serves a leader-only read         n1 still had the role at 5 s
//	at 6 s  n1 refuses a leader-only read        no proof, since a leader may fail a request too
//	at 7 s  n1 refuses all else that it served   n1 is assumed to have lost the role by 7 s
//
// A refusal is a failure that neither a fault nor a conflict between clients explains. Responses
// are tracked by service: the writes are one service, and the reads of each path are another.
//
// The results are stored in tenureEnd.gaveUp, each with the Assumptions that it rests on.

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
	// serving has the services whose last operation succeeded.
	serving []service
	// shutdown is the first refusal to show that the node had stopped serving altogether, or nil.
	// We treat that like a kill, and assume that the node comes back as a follower. The assumption
	// is called returnsFollowing.
	shutdown *histories.Operation
}

func (w *tenureWatcher) watchOperations(firstReads *FirstReadIndex) {
	t := w.tenure
	for _, op := range sentBetween(t.operations(), 0, t.resigned.position) {
		// A leader-only write that timed out has still succeeded if a read returned its value.
		if op.Outcome == histories.Unknown && w.isDeclaredLeaderOnly(op) && firstReads.ofWrite[op] != nil {
			op = asAcknowledgedAt(firstReads.ofWrite[op], op)
		}
		switch s := w.serviceOf(op); {
		case s == noService:
		case op.Outcome == histories.Happened:
			w.handleSuccess(op, s)
		default:
			w.handleFailure(op, s)
		}
	}
	if w.shutdown != nil {
		w.ends.of(t).gaveUp.addDone(w.returned(w.shutdown), returnsFollowing)
	}
}

// handleSuccess notes an operation that succeeded. If only leaders serve it, the node still had the
// role when the operation was sent, and the node's earlier refusals were not the end of the tenure.
func (w *tenureWatcher) handleSuccess(op *histories.Operation, s service) {
	t := w.tenure
	if !slices.Contains(w.serving, s) {
		w.serving = append(w.serving, s)
	}
	w.lastServed = later(w.lastServed, w.returned(op))
	// A proof is the set of assumptions under which a statement is true, or the value unproven. Two
	// statements are needed: that the operation needed the role, and that the node had not been
	// elected again. Joining two proofs with | gives the proof of both.
	proof, evidence := w.leaderOnly.proveNeedsRole(t, op)
	if proof == unproven {
		return
	}
	// A success after a refusal may mean that the node was elected again. Before confirmedUntil it
	// cannot mean that, since the node later reported that it was still in the same tenure.
	if w.refusal != nil && op.Invoked > w.ends.of(t).confirmedUntil {
		w.addGapIfElectedAgain(op)
	}
	proof |= w.ends.proveSameTenure(t, op)
	if isProven(proof) {
		w.ends.of(t).gaveUp.addNotYet(bound{w.sent(op), proof, evidence})
		w.refusal = nil // the failure had another cause, such as a timeout
	}
	// What looked like a shutdown was none if the node has now served as leader in the same tenure.
	// We also drop the shutdown if the success came too early to belong to the node's next term.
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
// n1 may have stepped down and then won an election that the history does not record. If so, the
// function adds a gap, which marks a part of the history in which a term (one node's time as the
// elected leader) may be missing. The gap runs from the operation to the next recorded term.
func (w *tenureWatcher) addGapIfElectedAgain(op *histories.Operation) {
	n := w.tenure.node
	at := w.returned(op)
	nextNotBegun := w.ends.takeovers.proveNotBegun(w.tenure.next, at)
	if nextNotBegun == unproven {
		return // the node's next recorded term may have begun, and explains the success
	}
	current := w.ends.takeovers.termAt(n.leadership, at)
	coverage := w.ends.gaps.coverageOf(current)
	// The recorder may have missed a term if it did not keep asking the nodes who leads. A recorder
	// that polls may also miss a short term between two polls, unless completeness is proven.
	mayMissTerm := !coverage.seemsComplete || (w.isPolled && !coverage.isComplete)
	// The gap is also needed if it is only an assumption that the node's next term had not begun.
	if mayMissTerm || nextNotBegun != noAssumptions {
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
	if op.Outcome == histories.Failed && fault != nil && op.Invoked > fault.Start {
		w.leaderOnly.addFailure(t, s, op)
	}
	if !w.ends.takeovers.wasReplacedAt(t.term, w.sent(op)) || !w.isRefusal(t.node, op) {
		return
	}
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

// showsShutdown reports whether a refusal shows that the node had stopped serving altogether. A
// node may restart by itself, and the history then records no kill. There are two signs of a
// shutdown:
//
//   - The refused operation is leader-only, and the node's last operation of every other service
//     has failed too.
//   - The node is known to have resigned. The refusal came more than maxHealthySilence after both
//     its last success and the earliest time of the resignation.
func (w *tenureWatcher) showsShutdown(refusal *histories.Operation, isLeaderOnly bool) bool {
	t := w.tenure
	hadRole, _ := w.ends.takeovers.prover.proveNotYet(&w.ends.of(t).gaveUp, w.returned(refusal))
	servedMeanwhile := !w.lastServed.before(w.sent(refusal))
	// Neither sign counts if the node still had the role afterwards, or has served something since
	// the refused request was sent.
	if hadRole != unproven || servedMeanwhile {
		return false
	}
	refusedEverything := isLeaderOnly && len(w.serving) == 0
	resigned := t.term.Resigned
	fellSilent := resigned != nil && refusal.Call-maxHealthySilence > max(w.lastServed.time, resigned.Earliest)
	return refusedEverything || fellSilent
}
