package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// This file bounds the end of each replaced leader's tenure by its responses to operations that only
// leaders serve. A success shows that the node still had the role. A failure shows less, since a leader
// may fail a request too.

// leaderAnswers is the result of watchLeaderAnswers.
type leaderAnswers struct {
	leaderOnly *leaderOnlyTable
	// byTenure is needed only by settleAssumptions.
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
	// shutdown is the first refusal to show that the node no longer served anything, or nil.
	shutdown *histories.Operation
}

func (w *tenureWatcher) watchOperations(firstReads *FirstReadIndex) {
	t := w.tenure
	for _, op := range sentBetween(t.operations(), 0, t.resigned.position) {
		if op.Outcome == histories.Unknown && w.isDeclaredLeaderOnly(op) && firstReads.ofWrite[op] != nil {
			op = asAcknowledgedAt(firstReads.ofWrite[op], op) // the write took effect, so the node had the role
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
	proof, evidence := w.leaderOnly.proveNeedsRole(t, op)
	if proof == unproven {
		return
	}
	if w.refusal != nil && op.Invoked > w.ends.of(t).confirmedUntil {
		w.addGapIfElectedAgain(op)
	}
	proof |= w.ends.proveSameTenure(t, op)
	if hasEvidence(proof) {
		w.ends.of(t).gaveUp.addNotYet(bound{w.sent(op), proof, evidence})
		w.refusal = nil // the failure had another cause, such as a timeout
	}
	if hasEvidence(proof) || w.isLongBeforeNextTerm(op) {
		w.shutdown = nil
	}
}

// addGapIfElectedAgain handles a leader-only operation that the node served after it had refused one.
// The node may have stepped down and been elected again, unnoticed by the recorder. So the operation
// begins a gap, unless the node's next recorded term explains it, or no term can have been missed.
func (w *tenureWatcher) addGapIfElectedAgain(op *histories.Operation) {
	n := w.tenure.node
	at := w.returned(op)
	nextNotBegun := w.ends.takeovers.proveNotBegun(w.tenure.next, at)
	if nextNotBegun == unproven {
		return
	}
	current := w.ends.takeovers.termAt(n.leadership, at)
	coverage := w.ends.gaps.coverageOf(current)
	mayMissTerm := !coverage.seemsComplete || (w.isPolled && !coverage.isComplete)
	if mayMissTerm || nextNotBegun != fact {
		w.ends.gaps.byNode[n.index].add(gap{op.Invoked, current.next.recordedAt()})
	}
}

// isLongBeforeNextTerm reports whether an operation returned so early that the node's next term
// explains it only if the recorder noticed that term very late.
func (w *tenureWatcher) isLongBeforeNextTerm(op *histories.Operation) bool {
	next := w.tenure.term.nextOfNode
	return next != nil && op.Return < next.Began.Earliest-maxNoticeDelay
}

// handleFailure notes an operation that failed, or whose outcome is unknown. A node may restart by
// itself, and then no kill is recorded. Refusing everything stands in for the kill. Each example
// follows a takeover from a:
//
//	a refuses a leader-only path; stale read at a                       undecided
//	a refuses that path and all else that it served; stale read at a    a follower's, by returns-following
func (w *tenureWatcher) handleFailure(op *histories.Operation, s service) {
	t := w.tenure
	fault := t.term.Fault
	w.serving = slices.DeleteFunc(w.serving, func(other service) bool { return other == s })
	if op.Outcome == histories.Failed && fault != nil && op.Invoked > fault.Start {
		if _, hasFailed := w.leaderOnly.firstFailures[tenureService{t, s}]; !hasFailed {
			w.leaderOnly.firstFailures[tenureService{t, s}] = op.Invoked
		}
	}
	if !w.ends.takeovers.wasReplacedAt(t.term, w.sent(op)) || !w.isRefusal(t.node, op) {
		return
	}
	// A leader without a majority refuses writes too. If no fault is recorded, an unrecorded one may
	// still be in force, so a refused write then says nothing about the role.
	profile := &w.leaderOnly.profiles[s]
	isLeaderOnly := profile.isDeclared || (profile.seemsLeaderOnly() && !profile.servedWhenUpToDate)
	if w.refusal == nil && isLeaderOnly && (s != writeService || fault != nil) {
		w.refusal = op
	}
	// One refusal does not show that the node is a follower. It must have refused everything, as when
	// it restarts by itself. Or it served nothing for long, and had resigned when the recorder next
	// reached it.
	resigned := t.term.Resigned
	fellSilent := resigned != nil && op.Call-maxHealthySilence > max(w.lastServed.time, resigned.Earliest)
	refusedEverything := isLeaderOnly && len(w.serving) == 0
	hadRole, _ := w.ends.takeovers.prover.proveNotYet(&w.ends.of(t).gaveUp, w.returned(op))
	isIdle := hadRole == unproven && w.lastServed.before(w.sent(op))
	if w.shutdown == nil && isIdle && (refusedEverything || fellSilent) {
		w.shutdown = op
	}
}
