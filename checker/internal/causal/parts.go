package causal

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/internal/algorithms/ddmin"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// If a part of a history has no sequential order, the whole has none. This file looks for such a part where
// the search got stuck, and makes it small.

// partWithoutOrder returns a few operations that have no sequential order, or nil.
func (r *registerHistory) partWithoutOrder(stop Stop) []int32 {
	const partSteps, maxTests = 1 << 18, 4000
	tests := 0
	hasNoOrder := func(ops []int32) bool {
		tests++
		return tests <= maxTests && stop(0) == "" && r.historyOf(ops).findFlaw(Sequential, stop, partSteps).Flaw != nil
	}
	for reach := int32(16); reach <= 4096; reach *= 4 {
		if ops := r.operationsNear(r.stuckAt, reach); hasNoOrder(ops) {
			return ddmin.Reduce(ops, hasNoOrder)
		}
	}
	return nil
}

// operationsNear returns the operations near one, and the writes that they may have read.
func (r *registerHistory) operationsNear(i, reach int32) []int32 {
	const maxSources = 16
	ops := map[int32]bool{}
	for n := max(0, i-reach); n < min(i+reach, int32(len(r.source))); n++ {
		if r.source[n] != noRead || order.Writes(r.operation(n)) {
			ops[n] = true
		}
		for _, source := range append([]int32{r.source[n]}, r.candidates[n][:min(len(r.candidates[n]), maxSources)]...) {
			if source >= 0 {
				ops[source] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(ops))
}

// historyOf returns the history of some operations. One that may have read a write outside of it reads nothing.
func (r *registerHistory) historyOf(ops []int32) *registerHistory {
	h := *r.view.History
	h.Operations = nil
	isOutside := func(source int32) bool {
		_, isInside := slices.BinarySearch(ops, source)
		return source >= 0 && !isInside
	}
	for _, i := range ops {
		op := *r.operation(i)
		switch {
		case !isOutside(r.source[i]) && !slices.ContainsFunc(r.candidates[i], isOutside):
		case op.F == histories.Read:
			continue
		default:
			op.F = histories.Write
			op.Argument = op.Result
		}
		h.Operations = append(h.Operations, op)
	}
	view := order.NewView(&h, order.EveryPath)
	return joinRegisters(&view, r.spec)
}
