package linear

import (
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// If values repeat, even a minimal witness can have hundreds of operations, since each of them is
// needed to know what the object held at the end. A brief says that instead. It is the first of
// these that applies:
//
//   - A count, if the model has one.
//   - A window: the last few operations, and the states in which the earlier operations can leave the object.
//   - The last few operations of the witness, and the number of the others.
//
// The states come from the windowed search, without the reductions that leave out states. After a
// completion, its configurations are then exactly the ends of the legal sequences that hold all
// calls completed so far, and stop at one of them. Every legal order begins with such a sequence.
// If the search fails later, none of them can be continued.

// Brief explains a violation with a few operations.
type Brief struct {
	// Shown are indexes into History.Operations, in order of invocation.
	Shown []int32
	// Count, if not nil, is a contradiction between numbers of operations.
	Count *model.Count
	// States, if not nil, describes each state that the object can have once all operations up to
	// the position After have taken effect. Before is their number.
	States []string
	After  int32
	Before int
	// Omitted counts the other operations of the window, or of the witness if there is no window.
	Omitted int
}

// Abridge sets the brief of a failure if it needs one. ops are the operations of its key.
func (f *Failure) Abridge(ctx context.Context, h *histories.History, ops []int32, spec *model.Spec, o Options) {
	long := len(f.Witness) > model.MaxProofOpsShown
	// A single operation says enough, unless others offered what it returned.
	offers := func(i int32) bool {
		op := &h.Operations[i]
		single := &h.Operations[f.Witness[0]]
		return op.Outcome != histories.Failed && op.F != single.F && op.Argument == single.Result
	}
	isTooShort := func() bool { return len(f.Witness) == 1 && slices.ContainsFunc(ops, offers) }
	if count := spec.Model.Count; count != nil && (long || isTooShort()) {
		if c := count(h, ops, spec, f.Key); c != nil {
			f.Brief = &Brief{Shown: c.Shown, Count: c}
			return
		}
	}
	if !long {
		return
	}
	if p, err := model.Compile(h, ops, spec, f.Key); err == nil && !f.Versions && ctx.Err() == nil {
		b := &searchBudget{memory: o.withDefaults().Memory, steps: o.proofSteps(1)}
		if b.steps < witnessSteps { // the user's model has a budget
			b.stepCost = int64(spec.Model.StepCost())
		}
		if f.Brief = lastWindow(ctx, h, spec.Model, &p, b); f.Brief != nil {
			return
		}
	}
	shown := f.Witness
	if f.failedAt > 0 {
		shown = slices.DeleteFunc(slices.Clone(shown), func(i int32) bool { return h.Operations[i].Invoked > f.failedAt })
	}
	stuck := slices.IndexFunc(shown, func(i int32) bool { return h.Operations[i].Completed == f.failedAt })
	if first := len(shown) - model.LastShown; spec.Model.IsUserDefined && 0 <= stuck && stuck < first {
		shown[first] = shown[stuck] // the operation that no order got past has taken long
	}
	shown = shown[max(0, len(shown)-model.LastShown):]
	f.Brief = &Brief{Shown: shown, Omitted: len(f.Witness) - len(shown)}
}

const (
	// briefCallSteps is what the search for a window earns with each completion that it passes, besides
	// witnessSteps. So it gives up early if it cannot keep that pace.
	briefCallSteps = 20
	// windowCalls is how many operations of a window are shown.
	windowCalls = 12
)

// lastWindow returns the window that ends where the search fails, or nil. It begins just before the
// call that cannot take effect, so that it has all that ran at the same time.
func lastWindow(ctx context.Context, h *histories.History, m *model.Model, p *model.Program, b *searchBudget) *Brief {
	describe := m.Describer(h, p.Machine)
	if describe == nil {
		return nil
	}
	p.Pure = false
	w := newWindow(p, b, reductions{equalOpen: true, dominated: true}, everything)
	began := map[int32][]uint64{} // for each pending call, the states when it was invoked
	var last int32
	for len(w.now) > 0 {
		if w.completions == len(w.returns) || w.reasonToStop(ctx) != "" {
			return nil
		}
		var states []uint64
		for i := range w.now {
			w.now[i].trail, states = nil, append(states, w.now[i].state) // no order is needed
		}
		delete(began, last)
		last, states = w.returns[w.completions], slices.Compact(states)
		for i := w.invocations; i < len(p.Calls) && p.Calls[i].Invoked < p.Calls[last].Completed; i++ {
			if p.Calls[i].Known {
				began[int32(i)] = states
			}
		}
		if w.completions%pointEvery == 0 {
			w.recordCheckpoint()
		}
		b.steps += briefCallSteps / max(b.stepCost, 1)
		if w.passNextCompletion(ctx).answer != "" {
			return nil
		}
	}
	stuck := &p.Calls[last]
	brief := &Brief{After: -1}
	for ; p.Calls[w.returns[brief.Before]].Completed < stuck.Invoked; brief.Before++ {
		brief.After = p.Calls[w.returns[brief.Before]].Completed
	}
	if brief.Before == 0 {
		return nil
	}
	for _, state := range began[last] {
		brief.States = append(brief.States, describe(state))
	}
	slices.Sort(brief.States)
	brief.States = slices.Compact(brief.States)
	for _, c := range slices.Backward(p.Calls) {
		switch {
		case c.Completed <= brief.After || c.Invoked > stuck.Completed:
		case c.Op == stuck.Op || len(brief.Shown) < windowCalls-1:
			brief.Shown = append(brief.Shown, c.Op)
		default:
			brief.Omitted++
		}
	}
	slices.Reverse(brief.Shown)
	return brief
}
