package objects

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/stalemate-io/stalemate/checker/internal/causal"
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/implication"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file handles histories whose clocks are coarse or may differ. Two consecutive operations of one
// client can then seem to overlap, although their order is certain. A pair of consecutive operations of
// one client is called a turn (recorded.Turn).
//
// The linearizability search cannot be given the turns directly. It knows only when each operation
// begins and ends, and intervals cannot express every order:
//
//	client 1: A1, then A2
//	client 2: B1, then B2     all four within the clock error
//
// Suppose that we shorten A1 to end before A2 begins, and B1 to end before B2 begins. Then A1 also ends
// before B2 begins, or B1 ends before A2 begins. Neither is known to be true.
//
// Ordered lag has no such trouble, since package order takes the turns as they are. Linearizability is checked in up to
// four steps:
//
//  1. The strict search (searchInClientOrder) shortens the operations anyway. That is stricter than the
//     truth, so a pass counts, but a failure does not.
//  2. If the strict search does not pass, the caller runs the lenient search, on the history as it was
//     recorded. That search ignores the turns, so a failure counts, but a pass does not.
//  3. The exact search (searchAllKeysInClientOrder) takes the turns as they are, so both of its answers count. It comes
//     third because it is slower, and may give up. The history is then undecided.
//  4. Unless the exact search has passed, addClientOrderViolations and addSequentialOrder look for the violations that
//     were missed. They need no exact answer, and their proofs are often simpler.
//
// Two flags of the judgement say what has happened. fitsTurns means that the strict or the exact search passed, with
// the versions if there are any. lacksClientOrder means that the last step must run.

// searchInClientOrder is the strict search. Its result counts only if it has found a linearization.
func (j *judgement) searchInClientOrder(ctx context.Context, spec model.Spec) (result linear.Result, found bool) {
	result = linear.Check(ctx, withClientOrderEnforced(j.History, recorded.ClientOrderOf(j.History).Overlaps), j.view.Keys, spec, j.SearchOptions())
	return result, result.Err == nil && result.Answer == linear.Holds
}

// searchAllKeysInClientOrder is the exact search.
func (j *judgement) searchAllKeysInClientOrder(ctx context.Context) {
	j.exact = order.FindLinearization(j.view, &j.Spec, j.exceedsLimits(ctx))
	if j.exact.Answer == linear.Holds {
		j.fitsTurns = true
		j.lacksClientOrder = j.History.Revisions // only addSequentialOrder compares the versions of different keys
	}
}

// provenLinearizability returns the answer of j.linear, unless that is only a pass of the lenient search.
func (j *judgement) provenLinearizability() verdicts.Answer {
	if j.linear.Answer == linear.Holds && j.lacksClientOrder && !j.fitsTurns {
		return verdicts.Undecided
	}
	return verdicts.Answer(j.linear.Answer)
}

// isLinearizable reports whether a linearization was found that keeps the order of each client.
func (j *judgement) isLinearizable() bool { return j.answers[verdicts.Linearizable] == verdicts.Holds }

// gaveUpOnClientOrder is why linearizability is undecided if only the lenient search has passed.
const gaveUpOnClientOrder = "some operations of one client are closer than the clocks can tell, and the search for an order that also " +
	"keeps each client's order gave up; record more precise times, or check fewer clients or operations at once"

// withClientOrderEnforced returns a copy of h in which the earlier operation of each turn ends
// before the later one begins. Positions are renumbered to make room for the moved completions.
func withClientOrderEnforced(h *histories.History, turns []recorded.Turn) *histories.History {
	ordered := recorded.CopyOperations(h)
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
			earlier.Return = min(earlier.Return, ops[t.Later].Call)
		}
	}
	return ordered
}

// undisturbedTurns returns the overlapping turns that can be enforced without adding a false order.
// Take three operations on one key:
//
//	A1  |----------|
//	A2       |----------|
//	B1         |--|          another client
//
// If A1 is shortened to end before A2 begins, A1 also ends before B1 begins, which may be false. So B1
// disturbs the turn. A turn is undisturbed if no other client begins an operation on the key between
// the start of A2 and the end of A1. A violation that is found with only undisturbed turns enforced is
// real.
func (j *judgement) undisturbedTurns() (turns []recorded.Turn) {
	ops := j.History.Operations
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

// addClientOrderViolations corrects j.answers, the answer for each consistency level, after a search
// that may have missed violations of a client's order. It adds such violations, and withdraws the
// passes that are no longer justified.
func (j *judgement) addClientOrderViolations(ctx context.Context) {
	// First, withdraw the passes that rest on a doubtful order of the writes.
	if j.Spec.Model.Register && (j.answers[verdicts.MonotonicWrites] == verdicts.Undecided || j.answers[verdicts.WritesFollowReads] == verdicts.Undecided) {
		// The check of registers chooses one order of the writes, and judges all session guarantees by
		// it. Suppose that a client wrote 1 and then 2, but the chosen order has 2 before 1. The check
		// then leaves MonotonicWrites undecided. It does the same with WritesFollowReads if the order
		// contradicts a client's read and later write. The chosen order may be wrong in either case, so
		// it cannot show that any session guarantee holds.
		for _, l := range verdicts.SessionGuarantees {
			if j.answers[l] != verdicts.Violated {
				j.answers[l] = verdicts.Undecided
			}
		}
	}
	// Second, check the session guarantees of sets and counters, the models that only add.
	// Normally they follow from linearizability, but a pass of the lenient search does not prove them.
	if j.linear.Answer == linear.Holds && j.growth != nil {
		j.growth.judgeSessions(j)
	}
	j.applyImplications()
	if j.answers[verdicts.Linearizable] == verdicts.Violated {
		return
	}
	// Third, test a pass of the lenient search: search once more, with the turns that can safely be
	// enforced. If that finds nothing, the exact search decides.
	const noOrder = "no order of the operations keeps both real time and the order of each client"
	if turns := j.undisturbedTurns(); len(turns) > 0 && j.linear.Answer == linear.Holds && !j.fitsTurns {
		for _, f := range linear.Check(ctx, withClientOrderEnforced(j.History, turns), j.view.Keys, j.SearchedSpec(), j.SearchOptions()).Failures {
			if len(f.Witness) > 0 {
				j.addFlaw(verdicts.KindNotLinearizable, noOrder+", up to", f.Witness...)
			}
		}
	}
	switch {
	case j.answers[verdicts.Linearizable] == verdicts.Violated:
	case j.exact.Answer == linear.Violated && j.exact.OmitsUpdates:
		j.addFlaw(verdicts.KindNotLinearizable, noOrder+tooManyChanges+", up to", j.exact.Proof...)
	case j.exact.Answer == linear.Violated:
		j.addFlaw(verdicts.KindNotLinearizable, noOrder+", up to", j.exact.Proof...)
	case j.exact.Bug != "":
		j.answers[verdicts.Linearizable] = verdicts.Undecided
		j.reason = j.exact.Bug
	case j.linear.Answer == linear.Holds && !j.fitsTurns:
		j.reason = gaveUpOnClientOrder
	}
	// Only reads can lag. In a model without any, such as a queue, lag cannot explain the new violation.
	if j.answers[verdicts.Linearizable] == verdicts.Violated && !j.HasReads() && !j.Spec.Model.HiddenReads {
		j.answers[verdicts.OrderedLag] = verdicts.Violated
	}
}

// addSequentialOrder checks registers for sequential consistency: is there one order of all operations
// that keeps each client's order? This search ignores real time, so it can take every turn into
// account. Either result is useful:
//
//   - If there is no such order, the history is not linearizable either.
//   - If there is one, and ordered lag holds too, the undecided session guarantees hold.
//
// The function runs while the verdict v is being built, and v.Levels is the same map as j.answers. If
// it refutes the level that the user requires, it returns the text of the violation. Otherwise it
// returns "".
func (j *judgement) addSequentialOrder(ctx context.Context, v *findings.Path) (reason string) {
	isUndecided := func(l verdicts.Level) bool { return v.Levels[l] == verdicts.Undecided }
	// Search only if the result can change an answer. It may refute a history that only the lenient search has passed.
	// A pass also needs it if all keys share one sequence of versions (History.Revisions), since the other searches
	// ignore the order that this gives across keys.
	mayRefutePass := v.Levels[verdicts.Linearizable] != verdicts.Violated && j.linear.Answer == linear.Holds && (!j.fitsTurns || j.History.Revisions)
	mayDecideGuarantee := slices.ContainsFunc(verdicts.SessionGuarantees, isUndecided) && v.Levels[verdicts.OrderedLag] == verdicts.Holds
	if !j.Spec.Model.Register || (!mayRefutePass && !mayDecideGuarantee) {
		return ""
	}
	decide := j.decideCausal
	if !mayRefutePass && !slices.Contains(verdicts.SessionGuarantees, v.Promise) {
		decide = withSmallBudget(decide, len(j.History.Operations))
	}
	result := findings.RunCausalCheck(ctx, j.Input, causal.Sequential, decide)
	if result.Held == causal.Sequential && v.Levels[verdicts.OrderedLag] == verdicts.Holds {
		for _, l := range verdicts.SessionGuarantees {
			if isUndecided(l) {
				v.Levels[l] = verdicts.Holds
			}
		}
	}
	if !mayRefutePass {
		return ""
	}
	if hasGivenUp := result.Flaw == nil && result.Held != causal.Sequential; hasGivenUp && j.fitsTurns {
		v.Levels[verdicts.Linearizable] = verdicts.Undecided
		j.reason = gaveUpOnClientOrder
	}
	// result.Flaw is the violation of sequential consistency, or nil. A violation refutes the pass.
	return findings.AddFlawOfOtherLevel(j.Input, v, result.Flaw, j.applyImplications)
}

// minUnrequiredSteps is how often a search for levels that nobody has required may ask whether to go on,
// in addition to once for each operation.
const minUnrequiredSteps = 5000

// withSmallBudget limits a search by steps and not by time, so that its result is the same on every machine.
func withSmallBudget(decide findings.CausalCheck, operations int) findings.CausalCheck {
	return func(asked causal.Level, stop causal.Stop) causal.Result {
		var steps atomic.Int64
		return decide(asked, func(memory int64) string {
			if steps.Add(1) > int64(minUnrequiredSteps+operations) {
				return "the search gave up early, since the level is not required"
			}
			return stop(memory)
		})
	}
}

// applyImplications propagates answers between levels: if a level holds, so do all weaker ones, and if
// it is violated, so are all stronger ones.
//
// There is one exception. Linearizability implies read your writes only because real time includes each
// client's order. If lacksClientOrder is set, the search did not keep that order. So a pass then does
// not carry over from a level about real time to a level about clients (needsClients).
func (j *judgement) applyImplications() {
	implication.Apply(j.answers, func(stronger, weaker verdicts.Level) bool {
		isFromRealTimeToClients := j.lacksClientOrder && weaker.NeedsClients() && !stronger.NeedsClients()
		// A violation of the weaker level still refutes the stronger one.
		isUnfounded := isFromRealTimeToClients && j.answers[weaker] != verdicts.Violated
		return stronger.Implies(weaker) && !isUnfounded
	})
}

// ClientsOverlapText is the text of CodeClientsOverlap.
const ClientsOverlapText = "some operations of one client are closer than the clocks can tell; a violation that takes both their order and real time to show may be missed"
