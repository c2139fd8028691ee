package order

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Sequence returns the order that makes Answer hold: all reads, and the writes that took effect, as indexes into
// History.Operations. It returns nil if Answer does not hold, or if a search gives up. Reads after the position final
// are fresh in that order, unless the result shows that one of them is stale.
func (res *Result) Sequence(final int32) []int32 {
	if res.Answer != linear.Holds {
		return nil
	}
	if res.sequence != nil {
		return res.sequence
	}
	r := res.resolver
	if g := newGraph(r, res.Registers, r.view.History.OrderedPerKey()); g.sortTopologically() && !g.omitsWrite {
		return g.sequence
	}
	if res.hasStaleFinalRead(final) {
		final = histories.Open
	}
	return FindCommonOrder(r.view, r.spec, final, func(int64) bool { return r.ctx.Err() != nil }).Sequence
}

// keepSequence keeps the order of a sorted graph, if that order has every acknowledged write.
func (res *Result) keepSequence(g *oneOrderGraph) {
	if !g.omitsWrite {
		res.sequence = slices.Clip(g.sequence)
	}
}

// OrdersOfKeys returns a function that lists the order of each key in which Staleness.StaleInFoundOrder was measured.
// It returns nil if the order of some key has a state whose write is not known.
func (res *Result) OrdersOfKeys() func() [][]int32 {
	if slices.ContainsFunc(res.Registers, func(reg *registerOrder) bool { return reg != nil && reg.doubt != "" }) {
		return nil
	}
	return func() [][]int32 {
		r := res.resolver
		orders := make([][]int32, len(res.Registers))
		for key, ops := range r.view.Keys {
			rank := func(i int32) int {
				if res.Registers[key].states[r.stateOf[i]].Op == i {
					return 2 * int(r.stateOf[i])
				}
				return 2*int(r.stateOf[i]) + 1
			}
			orders[key] = slices.DeleteFunc(slices.Clone(ops), func(i int32) bool { return r.stateOf[i] == noState })
			slices.SortStableFunc(orders[key], func(a, b int32) int { return rank(a) - rank(b) })
		}
		return orders
	}
}
