package objects

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file decides ordered lag for objects other than registers. Ordered lag means that reads may
// be old, but one order of the changes (the operations that modify an object) explains them all,
// and no node or client goes back in that order. There are three steps, from cheap to costly:
//
//  1. lagOfGrowing, in growing.go, decides most sets and counters by a rule.
//  2. searchLag searches for an order of the changes to each remaining key.
//  3. searchCommonOrder searches for one order for all keys together.
//
// A search has a budget of steps, and its answer is undecided if the budget runs out. A violation is
// recorded as an anomaly with a witness, which is a short list of operations that shows the
// violation.

// lagOfObjects returns whether ordered lag holds. It checks each key alone before all keys together,
// since a witness on one key is easier to understand.
//
// Reads that begin after the position final must be fresh. A check first calls the function with
// histories.Open, a position after every event, so that every read may be old. stuck.go may then call
// it again with the position at which the system had settled, to find nodes that never caught up.
func (j *judgement) lagOfObjects(ctx context.Context, final int32) verdicts.Answer {
	j.commonOrder = nil
	if j.Spec.Model == model.Bank {
		return j.lagOfBanks(ctx, final)
	}
	// The search for all keys has rules for appends, and so is much faster for them than searchLag.
	if j.Spec.Model == model.KeyValue {
		// The witness of searchLag is easier to read, but it is found quickly only in a short history.
		const maxShortHistory = 200
		found := j.findCommonOrder(ctx, final)
		if found.Answer == linear.Holds || (found.Answer == linear.Violated && len(j.History.Operations) > maxShortHistory) {
			return j.recordCommonOrder(found, final)
		}
	}
	answers := j.lagOfGrowing(ctx, final) // by key, and empty where no rule decides
	if slices.Contains(answers, verdicts.Violated) {
		return verdicts.Violated
	}
	for key := range answers {
		switch {
		case answers[key] != "" || len(j.view.Keys[key]) == 0:
		case j.needsCommonSearch() && j.linear.Outcomes[key].Answer() == linear.Holds: // it has an order without any lag
			answers[key] = verdicts.Holds
		default:
			answers[key] = j.searchLag(ctx, int32(key), final)
		}
		if answers[key] == verdicts.Violated {
			return verdicts.Violated
		}
	}
	// Keys that each have an order may still have no common one. The same search also gives an
	// undecided key a second chance, and only it knows the order of clients.
	if j.needsCommonSearch() || slices.Contains(answers, verdicts.Undecided) {
		return j.searchCommonOrder(ctx, final)
	}
	return verdicts.Holds
}

// needsCommonSearch reports whether an order of each key is not enough for ordered lag. If it is, the history has one
// key, whose order is the common one.
func (j *judgement) needsCommonSearch() bool { return j.linear.Keys > 1 || j.lacksClientOrder }

func (j *judgement) findCommonOrder(ctx context.Context, final int32) order.CommonOrder {
	return order.FindCommonOrderWithin(j.view, &j.Spec, final, j.lagBudget.commonSteps(), j.exceedsLimits(ctx))
}

// exceedsLimits returns the function that tells a search whether it has run out of time or memory.
func (j *judgement) exceedsLimits(ctx context.Context) func(memory int64) bool {
	limits := j.SearchOptions()
	return func(memory int64) bool { return limits.Exceeded(ctx, memory) != "" }
}

// findSequence returns the value of findings.Path.Order.
func (j *judgement) findSequence(ctx context.Context) []int32 {
	final := recorded.FinalReads(j.History)
	switch {
	case j.isLinearizable():
		return nil
	case j.order != nil:
		return j.order.Sequence(final)
	case j.answers[verdicts.OrderedLag] != verdicts.Holds:
		return nil
	case j.commonOrder != nil:
		return j.commonOrder
	}
	if j.Allows(verdicts.KindStuck) {
		final = histories.Open
	}
	return j.findCommonOrder(ctx, final).Sequence
}

// tooManyChanges is said of a proof with order.CommonOrder.OmitsUpdates.
const tooManyChanges = " (the changes are too many to show)"

// searchCommonOrder searches for one order of the changes to all keys.
func (j *judgement) searchCommonOrder(ctx context.Context, final int32) verdicts.Answer {
	return j.recordCommonOrder(j.findCommonOrder(ctx, final), final)
}

// recordCommonOrder records the order or the anomaly that a search has found, and returns its answer.
func (j *judgement) recordCommonOrder(found order.CommonOrder, final int32) verdicts.Answer {
	j.commonOrder = found.Sequence
	j.reason = cmp.Or(found.Bug, j.reason) // Bug describes an internal error of the search
	if found.Answer != linear.Violated {
		return verdicts.Answer(found.Answer)
	}
	kind := verdicts.KindFork
	why := "no single order of the changes explains these operations, however old the reads are"
	if final != histories.Open {
		kind = verdicts.KindStuck
		why = "in every order of the changes, a read after the system had settled did not return the newest state"
	}
	if found.OmitsUpdates {
		why += tooManyChanges
	}
	// The read is repeated at the end, since an anomaly is about its last operation.
	// The verdict will append a description of that operation to the text.
	j.addFlaw(kind, why+", up to", append(found.Proof, found.LastRead(j.History))...)
	return verdicts.Violated
}

// searchLag searches for an order of the changes to one key. If there is none, it looks for a few
// reads that show the violation, and records them as an anomaly.
//
// The anomaly says that no order explains the reads "however old they are". So it is recorded only if
// every read was allowed to be old, that is, if final is histories.Open.
func (j *judgement) searchLag(ctx context.Context, key, final int32) verdicts.Answer {
	if ctx.Err() != nil || j.lagBudget.isUsedUp() {
		return verdicts.Undecided
	}
	if j.Spec.Model.HasSums() && !j.grows(key, j.view.Keys[key]) && j.hasLaggingSums(ctx, key, final) {
		return verdicts.Holds
	}
	// Compile turns the operations into calls, which are the form that a search needs.
	program, err := model.Compile(j.History, j.view.Keys[key], &j.Spec, key)
	if err != nil {
		return verdicts.Undecided
	}
	machine := j.lagBudget.chargeFor(program.Machine)
	exceedsLimits := j.exceedsLimits(ctx)
	newSearch := func(calls []model.Call) *order.Search {
		j.lagBudget.steps -= len(calls) // for setting it up
		s := order.NewSearch(machine, calls, func(c *model.Call) order.Observer { return order.ObserverOf(j.History, &j.History.Operations[c.Op]) })
		s.Full = func(memory int64) bool { return j.lagBudget.isUsedUp() || exceedsLimits(memory) }
		return s
	}
	s := newSearch(program.Calls)
	s.Final = final
	answer := verdicts.Answer(s.Run(order.Steps))
	if answer == verdicts.Holds && !j.needsCommonSearch() {
		j.commonOrder = s.FoundOrder()
	}
	blocker, hasBlocker := s.StuckAt() // the first call that no order got past
	allReadsMayBeOld := final == histories.Open
	if answer == verdicts.Holds || !allReadsMayBeOld || !hasBlocker {
		return answer
	}
	// The search found a violation or gave up. For an object that only grows, try again with only the
	// calls near the blocking read. The smaller search gives a shorter witness, and may finish where
	// the full search gave up.
	calls := program.Calls
	if j.Model.OnlyAdds && j.grows(key, j.view.Keys[key]) && blocker.IsRead() {
		near := j.growth.callsNear(calls, program.Machine.Start(), blocker)
		if near != nil && newSearch(near).Run(order.Steps) == linear.Violated {
			calls = near
			answer = verdicts.Violated
		}
	}
	if answer != verdicts.Violated {
		return answer
	}
	if j.lagBudget.isLimited { // the steps may not suffice to drop the reads that began after all orders had failed
		calls = slices.DeleteFunc(slices.Clone(calls), func(c model.Call) bool { return c.IsRead() && c.Invoked > blocker.Completed })
	}
	reads := minimizeReads(ctx, calls, newSearch)
	changes := slices.DeleteFunc(slices.Clone(calls), func(c model.Call) bool { return c.IsRead() })
	// The changes may be impossible without any read, as when two increments both return 2.
	// minimizeReads never drops the last read, so it then returns one read that is not to blame.
	// Detect this case by searching the changes alone, and record nothing: the witness against
	// linearizability already shows the two increments. The test is skipped for models
	// whose additions return nothing and so fit any order.
	mayBeInnocentRead := len(reads) == 1 && !j.Model.OnlyAdds
	if mayBeInnocentRead && newSearch(changes).Run(order.ProofSteps) == linear.Violated {
		return answer
	}
	j.reportNoOrder(key, reads)
	return answer
}

// minimizeReads takes calls that have no valid order, and returns a few of their reads that are
// enough for the violation, as indexes into History.Operations. It tries to drop half of the reads
// at a time, then a quarter, and so on, until its budget of steps is used up.
func minimizeReads(ctx context.Context, calls []model.Call, newSearch func([]model.Call) *order.Search) (reads []int32) {
	for i := range calls {
		if calls[i].IsRead() {
			reads = append(reads, calls[i].Op)
		}
	}
	// Limit each attempt, so that one hard search does not use up the whole budget.
	const maxStepsPerAttempt = order.Steps / 10
	steps := order.ProofSteps
	for size := len(reads) / 2; size >= 1; size /= 2 {
		for from := 0; from < len(reads) && steps > 0 && ctx.Err() == nil; from += size {
			to := min(from+size, len(reads))
			rest := slices.DeleteFunc(slices.Clone(calls), func(c model.Call) bool { return c.IsRead() && reads[from] <= c.Op && c.Op <= reads[to-1] })
			s := newSearch(rest)
			budget := min(steps, maxStepsPerAttempt)
			if s.Run(budget) == linear.Violated {
				calls = rest
				reads = slices.Delete(reads, from, to)
				from -= size // the next run has moved into this place
			}
			// s.Steps is what the search has left. Setting it up costs one step for each call.
			steps -= budget - s.Steps + len(rest)
		}
	}
	return reads
}

// reportNoOrder records an anomaly for some reads of a key that no order of the changes explains,
// however old the reads are.
//
// The linearizability check has already recorded a witness for the key. But that witness may show
// only a stale read, which lag would explain, so a second one is usually needed. The second is left
// out if the first is short and contains all the given reads.
func (j *judgement) reportNoOrder(key int32, reads []int32) {
	const maxShown = 20
	showsAllReads := func(f linear.Failure) bool {
		isMissing := func(read int32) bool { return !slices.Contains(f.Witness, read) }
		return len(f.Witness) <= model.MaxProofOpsShown && !slices.ContainsFunc(reads, isMissing)
	}
	if len(reads) == 0 || slices.ContainsFunc(j.linear.Failures, showsAllReads) {
		return
	}
	if len(reads) > maxShown {
		j.addFlaw(verdicts.KindFork, fmt.Sprintf("no order of the changes explains %d reads together, however old they are; these are the last of them, up to", len(reads)), reads[len(reads)-model.LastShown:]...)
		return
	}
	// The witness also lists the changes that some of these reads may have seen.
	var changes []int32
	actions := j.Spec.Actions(j.History)
	for _, c := range j.view.Keys[key] {
		op := &j.History.Operations[c]
		isChange := op.Outcome != histories.Failed && actions[op.F] != model.ActRead
		maySeeChange := func(read int32) bool { return !j.History.Operations[read].Precedes(op) }
		if isChange && slices.ContainsFunc(reads, maySeeChange) {
			changes = append(changes, c)
		}
	}
	kind := verdicts.KindFork
	why := "no order of the " + english.Count(len(changes), "change") + " so far explains these reads, however old they are, up to"
	if len(reads) == 1 {
		kind = verdicts.KindPhantom // a single read conflicts with no other, so its state never existed
		why = noSuchState
	}
	if len(changes) > maxShown {
		changes = nil
	}
	j.addFlaw(kind, why, append(changes, reads...)...)
}
