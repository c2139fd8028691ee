package linear

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"math/bits"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
)

// The search of windowed.go can keep every configuration that the past allows, but with
// many clients and unknown outcomes there are too many, and finding an order needs only
// one. So a beam of a few is kept, selected after each completion. What survives is a
// real order, whatever was left out.
//
// If nothing survives but something was left out, the search goes back to a point before
// the trouble and uses a wider beam until it is past it. If it fails again, it goes back
// further with a still wider beam. A history is violated if nothing survives and nothing
// was left out, or if refute.go proves it.

const (
	beamWidth = 16
	// everything is the width at which nothing is left out.
	everything = 0
	// pointEvery is how many completions lie between the points to return to.
	pointEvery = 16
)

// beamLimits controls how much the search keeps.
type beamLimits struct {
	base  int // width if there is no trouble
	width int
	// trouble is the last completion at which nothing was left, and level how often the
	// search went back because of it.
	trouble, level int
	points         []searchCheckpoint
}

// searchCheckpoint is a position that the search can return to, with its lists of open calls.
type searchCheckpoint struct {
	searchPosition
	lists [][]int32
}

// maxExpansions returns how many configurations may be expanded for one completion.
func (b *beamLimits) maxExpansions() int {
	if b.width == everything {
		return math.MaxInt
	}
	return 8 * b.width
}

// noOpenCalls is the length of a chain of open compare-and-sets that does not even allow an open write.
const noOpenCalls = -1

// casChains returns how many open compare-and-sets may lead to a value that a call needs: at first, and at most if no
// configuration survives otherwise. Without trouble, the search thus uses open calls only when it must. That saves the
// many configurations that differ only in which of them they have used up.
func (b *beamLimits) casChains() (first, last int) {
	switch b.width {
	case everything:
		return math.MaxInt, math.MaxInt
	case b.base:
		return noOpenCalls, 1
	}
	return 1 + b.level, 1 + b.level
}

// windowedKey searches one key.
func windowedKey(ctx context.Context, p *model.Program, b *searchBudget) keyResult {
	return newWindow(p, b, allReductions, beamWidth).walkHistory(ctx)
}

// walkHistory walks through the history.
func (w *searchWindow) walkHistory(ctx context.Context) keyResult {
	for w.completions < len(w.returns) {
		if w.completions%pointEvery == 0 {
			if why := w.reasonToStop(ctx); why != "" {
				return w.giveUp(why)
			}
			w.recordCheckpoint()
		}
		if w.completions > w.beam.trouble+pointEvery {
			w.beam.width = w.beam.base
		}
		if r := w.passNextCompletion(ctx); r.answer != "" {
			return r
		}
		if len(w.now) > 0 {
			continue
		}
		if !w.cut {
			return keyResult{answer: Violated, failedAt: w.p.Calls[w.returns[w.completions-1]].Completed}
		}
		if at, refuted := w.retryWithWiderBeam(ctx); refuted {
			return keyResult{answer: Violated, failedAt: at}
		}
	}
	return keyResult{answer: Holds}
}

// giveUp ends a search without an answer, and reports how far it got.
func (w *searchWindow) giveUp(why string) keyResult {
	return keyResult{answer: Undecided, reason: fmt.Sprintf("%s, at operation %d of %d", why, w.completions+1, len(w.returns))}
}

// keepBestConfigurations keeps as many configurations as the beam is wide: the best of each state in
// turn, since a missing state is the likeliest reason to fail.
func (w *searchWindow) keepBestConfigurations(all []configuration) []configuration {
	if w.beam.width == everything || len(all) <= w.beam.width {
		return all
	}
	w.cut = true
	type ranked struct {
		configuration
		rank, cost int
	}
	list := make([]ranked, len(all))
	for i, c := range all {
		list[i] = ranked{configuration: c, cost: w.costOf(&c)}
	}
	slices.SortStableFunc(list, func(a, b ranked) int {
		return cmp.Or(cmp.Compare(a.state, b.state), cmp.Compare(a.cost, b.cost))
	})
	for i := 1; i < len(list); i++ {
		if list[i].state == list[i-1].state {
			list[i].rank = list[i-1].rank + 1
		}
	}
	slices.SortStableFunc(list, func(a, b ranked) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.cost, b.cost))
	})
	all = all[:w.beam.width]
	for i := range all {
		all[i] = list[i].configuration
	}
	return all
}

// costOf returns how much a configuration has used up that it may need later: mainly open
// calls, which cost more the fewer are left, and writes that could still be hidden.
// Completed reads and compare-and-sets need nothing more.
func (w *searchWindow) costOf(c *configuration) int {
	cost := 4*bits.OnesCount64(c.done&w.blind) - 4*bits.OnesCount64(c.done&^w.blind) - 2*bits.OnesCount64(c.free)
	for _, class := range w.open.lists.lists[c.open] {
		cost += 8 + 32/int(1+w.supply[class])
	}
	return cost
}

// recordCheckpoint records a point to return to.
func (w *searchWindow) recordCheckpoint() {
	w.subtractCommonUse()
	w.open.left = slices.DeleteFunc(w.open.left, func(class int32) bool { return w.supply[class] == 0 })
	if w.beam.base == everything {
		return
	}
	p := searchCheckpoint{w.searchPosition, w.open.lists.lists}
	p.now = slices.Clone(w.now)
	p.supply = slices.Clone(w.supply)
	w.beam.points = append(w.beam.points, p)
	w.beam.thinCheckpoints()
}

// thinCheckpoints drops points, so that older ones are further apart.
func (b *beamLimits) thinCheckpoints() {
	last := b.points[len(b.points)-1].completions
	for i := len(b.points) - 2; i > 0; i-- {
		before, after := b.points[i-1].completions, b.points[i+1].completions
		if 4*(after-before) <= last-after {
			b.points = slices.Delete(b.points, i, i+1)
		}
	}
}

// retryWithWiderBeam goes back to a point before the trouble, with a wider beam. If that was not enough
// before, it first checks whether anything can get through at all.
func (w *searchWindow) retryWithWiderBeam(ctx context.Context) (failedAt int32, refuted bool) {
	b := &w.beam
	if w.completions > b.trouble+2*pointEvery {
		b.level = 0
	} else {
		b.level++
	}
	b.trouble = max(b.trouble, w.completions)
	back := 2 * pointEvery
	width := 4 * b.base
	for range min(b.level, 20) {
		back = 3 * back
		width = 2 * width
	}
	for len(b.points) > 1 && b.points[len(b.points)-1].completions > w.completions-back {
		b.points = b.points[:len(b.points)-1]
	}
	from := b.points[len(b.points)-1]
	if b.level > 0 {
		if failedAt, refuted = w.proveDeadEnd(ctx, &from); refuted {
			return failedAt, true
		}
	}
	b.points = b.points[:len(b.points)-1] // rest records it again, and renumbers the lists
	w.searchPosition = from.searchPosition
	w.open.lists.lists = from.lists
	w.listRemainingClasses()
	b.width = width
	return 0, false
}
