package objects

import (
	"context"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The verifier learns from an order of each key which writes a read lacked. This file decides when such orders are
// searched for, and guesses which reads should be fresh in them. A wrong guess cannot cause a pass, since the verifier
// checks the orders.

// finderOfFreshOrders returns the value of findings.Path.FindFreshOrders. sequence is findings.Path.Order.
func (j *judgement) finderOfFreshOrders(ctx context.Context, promise verdicts.Level, sequence []int32) func() [][]int32 {
	if j.isLinearizable() || !j.mayHaveOldReads() {
		return nil
	}
	writesShowStates := j.Model.HasRegistersAsKeys() || j.Spec.Model == model.Set
	if sequence != nil && writesShowStates {
		return nil
	}
	// Without an order of all keys, each may still have its own, as in a store whose shards lag independently. If the
	// promise needs the common order, the history does not pass anyway. But the facts about its leaders, which rest on these
	// orders, must not depend on the promise.
	breaksPromise := sequence == nil && promise.Implies(verdicts.OrderedLag) && len(j.Options.Allowed) == 0
	if breaksPromise && len(j.History.Terms()) == 0 {
		return nil
	}
	return func() [][]int32 {
		wanted := order.Freshness{Final: recorded.FinalReads(j.History), IsAtLeader: j.guessReadsAtLeader()}
		return order.FindFreshOrders(j.view, &j.Spec, sequence, wanted, j.exceedsLimits(ctx))
	}
}

// mayHaveOldReads reports whether an order may have reads at earlier states. Unlike HasReads, that includes banks.
func (j *judgement) mayHaveOldReads() bool { return j.HasReads() || j.Spec.Model == model.Bank }

// guessReadsAtLeader returns a function that reports whether a read came from the latest leader of its key. If no leader
// is recorded, that is the node which acknowledged the last update of the key.
func (j *judgement) guessReadsAtLeader() func(*histories.Operation) bool {
	h := j.History
	termsByKey := map[histories.Value][]histories.Term{}
	for _, term := range h.Terms() {
		termsByKey[term.Key] = append(termsByKey[term.Key], term)
	}
	roles := j.Model.RolesIn(h)
	acks := make([][]*histories.Operation, len(h.Keys))
	for _, op := range j.view.Operations {
		if op.Outcome == histories.Happened && roles.Writes(op) {
			acks[op.Key] = append(acks[op.Key], op)
		}
	}
	return func(read *histories.Operation) bool {
		terms := termsByKey[h.Keys[read.Key]]
		if len(terms) == 0 {
			terms = termsByKey[histories.Nil]
		}
		if n := sort.Search(len(terms), func(n int) bool { return terms[n].Began.Position > read.Completed }); n > 0 {
			return terms[n-1].Node == h.Nodes[read.Node]
		}
		n, _ := slices.BinarySearchFunc(acks[read.Key], read.Invoked, func(ack *histories.Operation, position int32) int { return int(ack.Invoked - position) })
		return n > 0 && acks[read.Key][n-1].Node == read.Node
	}
}
