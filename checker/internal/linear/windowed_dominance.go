package linear

import (
	"cmp"
	"slices"
)

// This file prunes the search of the windowed engine (see windowed.go). That search keeps a set of configurations. Each
// is one way in which the history so far may have run: a state, and the pending calls that have taken effect.
//
// One configuration dominates another if it can do all that the other can, and the other is then dropped. For example,
// suppose that two configurations differ only in that one has already placed a pending read. That one dominates, since the
// other must still find a state that fits the read.
//
// The fields done, free, pending, reads and blind are bit sets of pending calls. A blind write, such as a plain write to a
// register, succeeds in every state. It is free if another write could have hidden it, so that it may complete with or
// without a visible effect. An open call is one of unknown outcome.

// dropDominated sorts configurations and drops each configuration that another one dominates.
func (w *searchWindow) dropDominated(all []configuration) []configuration {
	if len(all) < 2 {
		return all
	}
	// Only configurations that agree in their state and in the updates that are not blind can dominate each other.
	// Sorting makes each such group consecutive.
	mustAgree := w.pending &^ (w.reads | w.blind) // the pending updates that are not blind
	slices.SortFunc(all, func(a, b configuration) int {
		switch {
		case a.state != b.state:
			return cmp.Compare(a.state, b.state)
		case a.done&mustAgree != b.done&mustAgree:
			return cmp.Compare(a.done&mustAgree, b.done&mustAgree)
		case a.open != b.open:
			return cmp.Compare(a.open, b.open)
		case a.free != b.free: // free writes come first, since they make a configuration likely to dominate
			return cmp.Compare(b.free, a.free)
		}
		return cmp.Compare(b.done, a.done)
	})
	if !w.use.dominated { // this reduction is switched off, so drop only duplicates
		return slices.CompactFunc(all, sameConfiguration)
	}
	kept := all[:0]
	groupStart := 0 // the index in kept at which the current group begins
	for _, c := range all {
		beginsGroup := len(kept) > 0 && (kept[groupStart].state != c.state || kept[groupStart].done&mustAgree != c.done&mustAgree)
		if beginsGroup {
			groupStart = len(kept)
		}
		if !slices.ContainsFunc(kept[groupStart:], func(a configuration) bool { return w.dominates(&a, &c) }) {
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
	// Each open call can be used only once, so a must have at least as many of them left as b.
	return w.open.lists.atMost(a.open, b.open)
}
