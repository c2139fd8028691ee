package linear

import (
	"cmp"
	"slices"
)

// This file drops the configurations of the windowed engine that are not needed, because another one can do all that
// they can. windowed.go explains the terms.

// dropDominated sorts configurations and drops each configuration that another one dominates.
func (w *searchWindow) dropDominated(all []configuration) []configuration {
	if len(all) < 2 {
		return all
	}
	// Only configurations that agree in their state and in the updates that are not blind can dominate each other.
	// Sorting makes each such group consecutive.
	fixed := w.pending &^ (w.reads | w.blind)
	slices.SortFunc(all, func(a, b configuration) int {
		switch {
		case a.state != b.state:
			return cmp.Compare(a.state, b.state)
		case a.done&fixed != b.done&fixed:
			return cmp.Compare(a.done&fixed, b.done&fixed)
		case a.open != b.open:
			return cmp.Compare(a.open, b.open)
		case a.free != b.free: // freer first: more likely to dominate
			return cmp.Compare(b.free, a.free)
		}
		return cmp.Compare(b.done, a.done)
	})
	if !w.use.dominated {
		return slices.CompactFunc(all, sameConfiguration)
	}
	kept := all[:0]
	group := 0 // start of the group of the last one kept
	for _, c := range all {
		if len(kept) > 0 && (kept[group].state != c.state || kept[group].done&fixed != c.done&fixed) {
			group = len(kept)
		}
		if !slices.ContainsFunc(kept[group:], func(a configuration) bool { return w.dominates(&a, &c) }) {
			kept = append(kept, c)
		}
	}
	return kept
}

// dominates reports whether a can do everything that b can, given that the state and the
// updates in effect, other than blind writes, are the same.
func (w *searchWindow) dominates(a, b *configuration) bool {
	if b.done&w.reads&^a.done != 0 {
		return false // b has taken a read that a has not
	}
	// Each blind write must be free in a, or marked the same in both.
	markedDifferently := (a.done ^ b.done) | (a.free ^ b.free)
	if w.blind&^a.free&markedDifferently != 0 {
		return false
	}
	return w.open.lists.atMost(a.open, b.open)
}
