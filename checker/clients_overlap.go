package checker

import (
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/causal"
	"github.com/stalemate-io/stalemate/checker/internal/implication"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// This file handles histories whose clocks are coarse or may differ. Two consecutive operations of
// one client can then seem to overlap, although their order is certain. Such a pair is a
// recorded.Turn.
//
// The linearizability search cannot be given these pairs directly. It knows only when each operation
// begins and ends, and intervals cannot express every order:
//
//	client 1: A1, then A2
//	client 2: B1, then B2     all four within the clock error
//
// Suppose that we shorten A1 to end before A2 begins, and B1 to end before B2 begins. Then A1 also
// ends before B2 begins, or B1 ends before A2 begins. Neither is known to be true.
//
// So such a history is checked in up to three steps:
//
//   - searchInClientOrder shortens the operations anyway. That is stricter than the truth, so a pass
//     counts, but a failure does not.
//   - If that search does not pass, the caller searches the history as it was recorded. That is more
//     lenient than the truth, so a failure counts, but a pass may be wrong.
//   - addClientOrderViolations and addSequentialOrder then look for violations that were missed. The
//     flag lacksClientOrder says that this step is needed.

// searchInClientOrder is the strict search. If it finds a linearization, it stores the result in j
// and returns true.
func (j *judgement) searchInClientOrder(ctx context.Context) (found bool) {
	result := linear.Check(ctx, withClientOrderEnforced(j.h, recorded.ClientOrderOf(j.h).Overlaps), j.view.Keys, j.searched(), j.searchOptions())
	if result.Err != nil || result.Answer != linear.Holds {
		return false
	}
	j.linear = result
	j.valuesFitTurns = true
	// The search has only shown that the values fit each client's order. The versions of a register
	// may demand another order, so the checks that follow each client must still run.
	j.lacksClientOrder = j.versions && j.spec.Model.Register
	return true
}

// withClientOrderEnforced returns a copy of h in which the earlier operation of each turn ends
// before the later one begins. Positions are renumbered to make room for the moved completions.
func withClientOrderEnforced(h *histories.History, turns []recorded.Turn) *histories.History {
	ordered := *h
	ordered.Operations = slices.Clone(h.Operations)
	ops := ordered.Operations
	// inserted counts, for each position, the completions that move to before it.
	inserted := make([]int32, h.Events)
	for _, t := range turns {
		inserted[ops[t.Later].Invoked]++
	}
	for at := 1; at < len(inserted); at++ {
		inserted[at] += inserted[at-1]
	}
	ordered.Events += len(turns)
	for i := range ops {
		ops[i].Invoked += inserted[ops[i].Invoked]
		if ops[i].Completed != histories.Open {
			ops[i].Completed += inserted[ops[i].Completed]
		}
	}
	for _, t := range turns {
		if earlier := &ops[t.Earlier]; earlier.Completed != histories.Open {
			earlier.Completed = min(earlier.Completed, ops[t.Later].Invoked-1)
		}
	}
	return &ordered
}

// undisturbedTurns returns the overlapping turns whose earlier operation can safely be shortened.
// Suppose that A1 and A2 are on one key, and that A1 is shortened to end just before A2 begins. That
// also puts A1 before any operation that begins in the part that was cut off. If no other client
// begins an operation on the key in that part, no false order is added. So a violation that is found
// with only these turns enforced is real.
func (j *judgement) undisturbedTurns() (turns []recorded.Turn) {
	ops := j.h.Operations
	// onKey lists the operations of one key in order of invocation, as indexes into ops.
	for _, onKey := range j.view.Keys {
		// The loop runs backwards. nextOfClient has, for each client, the index in onKey of its next
		// operation.
		nextOfClient := map[int32]int{}
		// otherBeginsAt has, for each index in onKey, the position at which another client next begins
		// an operation.
		otherBeginsAt := make([]int32, len(onKey))
		for at, i := range slices.Backward(onKey) {
			op := &ops[i]
			switch {
			case at == len(onKey)-1:
				otherBeginsAt[at] = histories.Open
			case ops[onKey[at+1]].Process == op.Process:
				otherBeginsAt[at] = otherBeginsAt[at+1]
			default:
				otherBeginsAt[at] = ops[onKey[at+1]].Invoked
			}
			if later, hasNext := nextOfClient[op.Process]; hasNext {
				isUndisturbed := op.Completed < otherBeginsAt[later]
				isOverlapping := !op.Precedes(&ops[onKey[later]])
				if isUndisturbed && isOverlapping {
					turns = append(turns, recorded.Turn{Earlier: i, Later: onKey[later]})
				}
			}
			nextOfClient[op.Process] = at
		}
	}
	return turns
}

// addClientOrderViolations adds the violations that depend on each client's order. It runs after the
// lenient search. For registers with versions it also runs after the strict search, which ignores
// versions.
func (j *judgement) addClientOrderViolations(ctx context.Context) {
	// A client that goes back to an older value breaks monotonic reads. If both reads have the same
	// observer (their node, or the client if nodes are not named), that breaks ordered lag too.
	for _, f := range j.sessions.Flaws {
		first := &j.h.Operations[f.First]
		second := &j.h.Operations[f.Second]
		if Level(f.Level) == MonotonicReads && j.answers[OrderedLag] != Violated && order.ObserverOf(j.h, first) == order.ObserverOf(j.h, second) {
			j.addFlaw(KindRegress, "a client read an older value after a newer one", f.First, f.Second)
		}
	}
	if j.spec.Model.Register && (j.answers[MonotonicWrites] == Undecided || j.answers[WritesFollowReads] == Undecided) {
		// The check of registers chooses one order of the writes, and judges the session guarantees by
		// it. Monotonic writes or writes follow reads is undecided if the chosen order contradicts the
		// order of some client. The chosen order may then be wrong, so it cannot show that any session
		// guarantee holds.
		for _, l := range sessionGuarantees {
			j.answers[l] = worseAnswer(j.answers[l], Undecided)
		}
	}
	// Normally a linearizable history keeps all session guarantees. The lenient search does not prove
	// that, so check them directly. Only sets and counters have the rules for this (growth).
	if j.linear.Answer == linear.Holds && j.model.growth != nil {
		j.model.growth.judgeSessions(j)
	}
	j.applyImplications()
	passedOnlyLenientSearch := j.answers[Linearizable] == Holds && !j.valuesFitTurns
	if !passedOnlyLenientSearch {
		return
	}
	// That pass may be wrong. Search once more, with the turns that can safely be enforced.
	if turns := j.undisturbedTurns(); len(turns) > 0 {
		for _, f := range linear.Check(ctx, withClientOrderEnforced(j.h, turns), j.view.Keys, j.searched(), j.searchOptions()).Failures {
			if len(f.Witness) > 0 {
				j.addFlaw(KindNotLinearizable, "no order of the operations keeps both real time and the order of each client, up to", f.Witness...)
			}
		}
	}
	// Only reads can lag. In a model without reads, such as a queue, lag cannot explain the new
	// violation, so ordered lag no longer counts as holding.
	if j.answers[Linearizable] == Violated && !j.hasReads() {
		j.answers[OrderedLag] = Undecided
	}
}

// addSequentialOrder searches for one order of all operations on registers that keeps each client's
// order. If there is none, the history is not linearizable either. If there is one, it may decide
// the session guarantees. reason is "" unless the search decides the promised level.
func (j *judgement) addSequentialOrder(ctx context.Context, v *Verdict) (reason string) {
	isUndecided := func(l Level) bool { return v.Levels[l] == Undecided }
	// A pass may still be wrong in two cases. The strict search did not pass (valuesFitTurns is false).
	// Or versions order the writes across keys (Revisions), which the strict search ignores.
	mayRefutePass := v.Levels[Linearizable] == Holds && (!j.valuesFitTurns || j.h.Revisions)
	mayDecideGuarantee := slices.ContainsFunc(sessionGuarantees, isUndecided)
	if !j.spec.Model.Register || (!mayRefutePass && !mayDecideGuarantee) {
		return ""
	}
	result := j.runCausalCheck(ctx, causal.Sequential, j.decideCausal)
	if result.Held == causal.Sequential && v.Levels[OrderedLag] == Holds {
		for _, l := range sessionGuarantees {
			if isUndecided(l) {
				v.Levels[l] = Holds
			}
		}
	}
	if v.Levels[Linearizable] != Holds {
		return ""
	}
	return j.addFlawOfOtherLevel(v, result.Flaw, j.applyImplications)
}

// applyImplications propagates answers between levels: if a level holds, so do all weaker ones, and
// if it is violated, so are all stronger ones.
//
// There is one exception. If the search ignored the order within clients, then a pass of
// linearizability, for example, does not show that read-your-writes holds.
func (j *judgement) applyImplications() {
	implication.Apply(j.answers, func(stronger, weaker Level) bool {
		isFromRealTimeToClients := j.lacksClientOrder && weaker.needsClients() && !stronger.needsClients()
		// A violation of the weaker level still refutes the stronger one.
		isUnfounded := isFromRealTimeToClients && j.answers[weaker] != Violated
		return stronger.Implies(weaker) && !isUnfounded
	})
}

// clientsOverlapText is the text of CodeClientsOverlap.
const clientsOverlapText = "some operations of one client are closer than the clocks can tell; a violation that takes both their order and real time to show may be missed"
