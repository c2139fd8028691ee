package order

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// If the search finds no order, this file finds a few operations that prove it. As for a witness of
// package linear, it forgets operations for as long as the rest still has no order. But a read may
// be old, and so may have seen any earlier write of its value. If values repeat, few operations can
// be forgotten, and that proof is long. One of two other proofs is often short then:
//
//   - The updates contradict each other without any read (proofFromUpdates).
//   - An observer reads a value although its earlier reads had passed every write of that value
//	(leap.go).

const noOrderOfThese = "no order of these operations agrees with what each observer saw"

// noOrder returns the flaw of a key for which a search has found no order.
func (r *resolver) noOrder(reg *registerOrder, failed *Search) Flaw {
	f := Flaw{Kind: verdicts.KindConflict, Key: reg.key, Observer: noObserver, Searched: true, Why: noOrderOfThese}
	calls := failed.calls
	if len(calls) > model.MaxProofOpsShown {
		calls = r.failingPrefix(reg, failed)
		if f.Ops = r.proofFromUpdates(reg, calls); f.Ops != nil {
			return f
		}
	}
	proof := r.shrinkProof(reg, calls)
	if len(proof) > model.MaxProofOpsShown {
		if f.Leap = findLeap(failed.calls, uint64(r.spec.Start(reg.key)), r.observerOf); f.Leap != nil {
			f.Ops = f.Leap.namedOperations()
			return f
		}
	}
	for _, c := range proof {
		f.Ops = append(f.Ops, c.Op)
	}
	return f
}

// observerOf returns the observer of a call.
func (r *resolver) observerOf(c *model.Call) Observer {
	return ObserverOf(r.view.History, &r.view.History.Operations[c.Op])
}

// failingPrefix cuts the history off at the completion of the call that the failed search could not
// get past. It drops the calls that began later and the reads that were still open. It keeps the
// updates that were still open, but with an unknown outcome:
//
//	write 1  |--|                   kept
//	read 1        |--------|        dropped
//	write 3         |--------|      kept, with an unknown outcome
//	read 2            |--|          the search was stuck here
//	write 2                   |--|  dropped
//
// The prefix is returned only if a second search shows that it has no order either. Otherwise
// failingPrefix returns all calls.
func (r *resolver) failingPrefix(reg *registerOrder, failed *Search) []model.Call {
	stuck, _ := failed.StuckAt()
	var calls []model.Call
	for _, c := range failed.calls {
		if c.Completed > stuck.Completed {
			if c.IsRead() || c.Invoked > stuck.Completed {
				continue
			}
			c.Forget()
		}
		calls = append(calls, c)
	}
	if r.orderSearch(reg, calls).Run(Steps) != linear.Violated {
		return failed.calls
	}
	return calls
}

// proofFromUpdates returns a short proof that the updates among calls are not linearizable, or nil.
//
//	write 1     |--|
//	write 2           |--|
//	cas 1 to 3              |--|  succeeded, although the register held 2
//
// Ordered lag lets only reads be old. The updates must still agree with real time, so no read can
// give such a history an order.
func (r *resolver) proofFromUpdates(reg *registerOrder, calls []model.Call) []int32 {
	if !slices.ContainsFunc(calls, func(c model.Call) bool { return c.Action == model.ActCAS }) {
		return nil // writes alone fit any order
	}
	updates := model.Program{
		Calls:   slices.DeleteFunc(slices.Clone(calls), func(c model.Call) bool { return c.IsRead() }),
		Machine: model.RegisterMachine{Initial: uint64(r.spec.Start(reg.key))},
	}
	if proof := linear.Witness(r.ctx, r.view.History, &updates); len(proof) <= model.MaxProofOpsShown {
		return proof
	}
	return nil
}

// shrinkProof returns a small part of calls that still has no order. It tries to forget each half of
// the calls, then each quarter, and so on, and keeps a part if the violation goes away without it.
// It stops when it has had to keep more parts than a report can show.
func (r *resolver) shrinkProof(reg *registerOrder, calls []model.Call) []model.Call {
	steps := ProofSteps
	needed := 0
	for size := len(calls) / 2; size >= 1 && needed <= model.MaxProofOpsShown; size /= 2 {
		needed = 0
		for from := 0; from < len(calls) && steps > 0 && r.ctx.Err() == nil; {
			rest, forgot := model.ForgetRange(calls, from, min(from+size, len(calls)), noOp)
			from += size
			if !forgot {
				continue
			}
			s := r.orderSearch(reg, rest)
			maxSteps := min(steps, Steps)
			if s.Run(maxSteps) == linear.Violated {
				from -= len(calls) - len(rest) // forgotten reads are gone
				calls = rest
			} else {
				needed++
			}
			steps -= maxSteps - s.Steps
		}
	}
	return model.Sweep(r.orderSearch(reg, nil).machine, calls)
}
