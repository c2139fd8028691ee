package linear

import (
	"context"
	"math/bits"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
)

// A search with a narrow beam proves nothing when it fails, since a configuration that it left out could have
// continued. This file proves that none can. It starts again at a checkpoint before the failure, from
// configurations that are at least as good as any real one:
//
//   - the register has any value that some call will need,
//   - all pending reads are done, and all pending writes are free (see windowed.go),
//   - any subset of the pending compare-and-sets is done, and
//   - open calls are never used up.
//
// If these die out too, and none was left out, the history is violated, whatever came before. The proof holds
// only for registers, where a state is a value.

const (
	refuteWidth = 1024
	refuteSteps = 100_000 // doubled each time that the search goes back further
	refuteCAS   = 8       // more pending compare-and-sets have too many choices
)

// proveDeadEnd reports whether no configuration gets from a checkpoint past the failure, and returns
// the completion that shows it.
func (w *searchWindow) proveDeadEnd(ctx context.Context, from *searchCheckpoint) (failedAt int32, refuted bool) {
	cas := from.pending &^ (from.reads | from.blind)
	if _, register := w.p.Machine.(model.RegisterMachine); !register || bits.OnesCount64(cas) > refuteCAS {
		return 0, false
	}
	until := min(w.beam.trouble+2*pointEvery, len(w.returns))
	r := *w
	r.searchPosition = from.searchPosition
	r.beam = beamLimits{width: refuteWidth, level: refuteWidth}
	r.next = nil
	r.queue = nil
	r.met = map[configuration]struct{}{}
	r.cut = false
	r.open.endless = true
	r.open.lists.init()
	r.supply, r.open.left = r.open.invokedBefore(from), nil // the search keeps its own
	r.listRemainingClasses()
	r.now = nil
	for _, value := range w.neededValues(from, until) {
		for done := cas; ; done = (done - 1) & cas {
			r.now = append(r.now, configuration{state: value, done: from.reads | done, free: from.blind})
			if done == 0 {
				break
			}
		}
	}
	for maxSteps := w.budget.taken + refuteSteps<<min(w.beam.level, 20); r.completions < until && w.budget.taken < maxSteps && !r.cut; {
		if r.passNextCompletion(ctx).answer != "" {
			break
		}
		if len(r.now) == 0 && !r.cut {
			failedAt = w.p.Calls[w.returns[r.completions-1]].Completed
			refuted = true
			break
		}
	}
	return failedAt, refuted
}

// invokedBefore returns one call for each class with any call invoked before a point. The supply
// at that point would be wrong: it lacks what the kept configurations had used, but
// others may not have used it.
func (o *openCalls) invokedBefore(from *searchCheckpoint) []uint32 {
	supply := make([]uint32, len(o.classes))
	for n := range o.classes {
		if int(o.classes[n].first) < from.invocations {
			supply[n] = 1
		}
	}
	return supply
}

// neededValues lists the values that some call has to find between a point and a completion,
// plus one that none needs, which represents all others.
func (w *searchWindow) neededValues(from *searchCheckpoint, until int) []uint64 {
	var needs openCalls
	for left := from.pending &^ from.blind; left != 0; left &= left - 1 {
		needs.recordNeededValue(&w.p.Calls[from.slots[bits.TrailingZeros64(left)]])
	}
	for n := range w.open.classes {
		needs.recordNeededValue(&w.p.Calls[w.open.classes[n].first])
	}
	end := w.p.Calls[w.returns[until-1]].Completed
	for i := from.invocations; i < len(w.p.Calls) && w.p.Calls[i].Invoked < end; i++ {
		needs.recordNeededValue(&w.p.Calls[i])
	}
	other := uint64(0)
	for slices.Contains(needs.wanted, other) {
		other++
	}
	return append(needs.wanted, other)
}
