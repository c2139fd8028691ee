package order

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
)

// If the search finds no order, this file says why. Operations are forgotten, as in a witness of
// package linear. But a read may be old, and so may have seen any earlier write of its value. If
// values repeat, little can be forgotten. Two other proofs are often short then: the updates
// contradict each other without any read, or one observer makes a leap.

// noOrder returns the flaw of a key for which a search has found no order.
func (r *resolver) noOrder(reg *keyOrder, failed *Search) Flaw {
	f := Flaw{Kind: kindConflict, Key: reg.key, Observer: noObserver, Searched: true, Why: "no order of these operations agrees with what each observer saw"}
	calls := failed.calls
	if len(calls) > model.MostShown {
		calls = r.untilStuck(reg, failed)
		if f.Ops = r.amongUpdates(reg, calls); f.Ops != nil {
			return f
		}
	}
	proof := r.smallProof(reg, calls)
	if len(proof) > model.MostShown {
		if f.Leap = findLeap(failed.calls, uint64(r.spec.Start(reg.key)), r.observer); f.Leap != nil {
			f.Ops = f.Leap.ops()
			return f
		}
	}
	for _, c := range proof {
		f.Ops = append(f.Ops, c.Op)
	}
	return f
}

// observer returns the observer of a call.
func (r *resolver) observer(c *model.Call) Observer {
	return ObserverOf(r.v.History, &r.v.History.Operations[c.Op])
}

// untilStuck returns the history as it was when the call ended that no order got past. If a second
// search does not show that this has no order either, it returns all calls.
func (r *resolver) untilStuck(reg *keyOrder, failed *Search) []model.Call {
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

// amongUpdates returns a short proof that the updates among calls are not linearizable, or nil.
// Every order has to agree with real time among them.
func (r *resolver) amongUpdates(reg *keyOrder, calls []model.Call) []int32 {
	if !slices.ContainsFunc(calls, func(c model.Call) bool { return c.Action == model.ActCAS }) {
		return nil // writes alone fit any order
	}
	updates := model.Program{
		Calls:   slices.DeleteFunc(slices.Clone(calls), func(c model.Call) bool { return c.IsRead() }),
		Machine: model.RegisterMachine{Initial: uint64(r.spec.Start(reg.key))},
	}
	if proof := linear.Witness(r.ctx, r.v.History, &updates); len(proof) <= model.MostShown {
		return proof
	}
	return nil
}

// smallProof returns as few operations as still are a violation: it forgets the others,
// first in halves, quarters and so on. It stops once more parts are needed than can be shown.
func (r *resolver) smallProof(reg *keyOrder, calls []model.Call) []model.Call {
	steps := ProofSteps
	needed := 0
	for size := len(calls) / 2; size >= 1 && needed <= model.MostShown; size /= 2 {
		needed = 0
		for from := 0; from < len(calls) && steps > 0 && r.ctx.Err() == nil; {
			rest, forgot := model.ForgetRange(calls, from, min(from+size, len(calls)), noOp)
			from += size
			if !forgot {
				continue
			}
			s := r.orderSearch(reg, rest)
			most := min(steps, Steps)
			if s.Run(most) == linear.Violated {
				from -= len(calls) - len(rest) // forgotten reads are gone
				calls = rest
			} else {
				needed++
			}
			steps -= most - s.Steps
		}
	}
	return model.Sweep(r.orderSearch(reg, nil).machine, calls)
}
