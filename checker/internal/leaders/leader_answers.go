package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// This file bounds the end of each replaced leader's tenure by its responses to operations that only
// leaders serve. A success shows that the node still had the role. A failure shows less, since a leader
// may fail a request too.
//
// A node has the role while it takes itself for the leader, and a tenure is an unbroken time in which it
// does. The bounds go into the tenure's gaveUp: addNotYet says that the node still had the role at an
// instant, and addDone that it no longer did. Each bound has a proof, which is the set of Assumptions that
// it rests on. A service is a kind of operation: the writes, or the reads of one path. A refusal is a
// failure that neither a fault nor a conflict between clients explains.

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
	// shutdown is the first refusal to show that the node no longer served anything, or nil. It counts
	// like a kill, after which a node is assumed to come back as a follower (returnsFollowing).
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
	proof, evidence := w.leaderOnly.proveNeedsRole(t, op)
	if proof == unproven {
		return
	}
	// Up to confirmedUntil, the node's own claims show that it was not elected again.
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
// begins a gap, in which a term may be missing, unless the node's next recorded term explains the
// operation, or no term can have been missed.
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
// follows a takeover from n1:
//
//	n1 refuses a leader-only path; stale read at n1                       undecided
//	n1 refuses that path and all else that it served; stale read at n1    a follower's, by returns-following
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
	// A leader without a majority refuses writes too. If no fault is recorded, an unrecorded one may
	// still be in force, so a refused write then says nothing about the role.
	profile := &w.leaderOnly.profiles[s]
	isLeaderOnly := profile.isDeclared || (profile.seemsLeaderOnly() && !profile.servedWhenUpToDate)
	if w.refusal == nil && isLeaderOnly && (s != writeService || fault != nil) {
		w.refusal = op
	}
	if w.shutdown == nil && w.showsShutdown(op, isLeaderOnly) {
		w.shutdown = op
	}
}

// showsShutdown reports whether a refusal shows that the node had stopped serving altogether. One refusal
// is not enough for that. The node must have refused everything that it served before, as when it
// restarts by itself. Or it served nothing for maxHealthySilence (1 s), and had resigned when the
// recorder next reached it.
func (w *tenureWatcher) showsShutdown(refusal *histories.Operation, isLeaderOnly bool) bool {
	t := w.tenure
	hadRole, _ := w.ends.takeovers.prover.proveNotYet(&w.ends.of(t).gaveUp, w.returned(refusal))
	servedMeanwhile := !w.lastServed.before(w.sent(refusal))
	if hadRole != unproven || servedMeanwhile {
		return false
	}
	refusedEverything := isLeaderOnly && len(w.serving) == 0
	resigned := t.term.Resigned
	fellSilent := resigned != nil && refusal.Call-maxHealthySilence > max(w.lastServed.time, resigned.Earliest)
	return refusedEverything || fellSilent
}
