package order

import (
	"context"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file finds the states of a register, which are its successive values (see states.go), and which of them each
// operation wrote or saw. It starts at resolveKey.

// resolver finds the states of the keys of a view, their order, and the state of each operation.
type resolver struct {
	view *View
	spec *model.Spec
	// stateOf holds the state that each operation wrote or saw, or noState, by index into History.Operations.
	// Different keys write to different elements. Operations outside the view have noState.
	stateOf []int32
	// final is the position in the history after which reads must not be stale. It is histories.Open if there is none.
	final int32
	// skipsAmbiguous leaves out what a read or a compare-and-set found, if several writes explain it. The order of a key
	// can then prove a violation, but not that there is none.
	skipsAmbiguous bool
	// ctx cancels the searches for an order.
	ctx context.Context
}

func newResolver(view *View, spec *model.Spec) *resolver {
	return &resolver{
		view:    view,
		spec:    spec,
		stateOf: slices.Repeat([]int32{noState}, len(view.History.Operations)),
		final:   histories.Open,
		ctx:     context.Background(),
	}
}

// resolveKey finds the states of a key and their order, and notes in r.stateOf which state each operation wrote or saw. It goes
// by versions if the system gave enough of them (by_version.go). Otherwise it goes by real time, compare-and-sets and reads
// (relation.go).
func (r *resolver) resolveKey(key int32) *registerOrder {
	hasVersions := r.hasVersions(key)
	if !hasVersions || !r.versionsGiveOrder(key) {
		reg := &registerOrder{key: key, hasVersions: hasVersions}
		r.byRelation(reg)
		if reg.Undecided == "" {
			r.findWhenStatesWereKnown(reg)
		}
		return reg
	}
	reg := r.byVersion(key, r.findRedundantCAS(key))
	// A retried write may be acknowledged with the version that its first attempt made. Such retries show only in a
	// finished order. They must not count as the writes that made their versions, so the order is built again.
	if redundantWrites := r.findRetries(reg); len(redundantWrites) > 0 {
		maps.Copy(redundantWrites, reg.redundantWrites)
		r.forgetStates(key)
		reg = r.byVersion(key, redundantWrites)
	}
	return reg
}

// findWhenStatesWereKnown fills reg.known: for each state, the first operation to complete that wrote or saw this
// state or a newer one. r.stateOf must have the states of the key's operations.
func (r *resolver) findWhenStatesWereKnown(reg *registerOrder) {
	ops := r.view.History.Operations
	reg.known = slices.Repeat([]int32{noOp}, len(reg.states))
	keepIfSooner := func(s, i int32) {
		old := reg.known[s]
		isSooner := old == noOp || ops[i].Completed < ops[old].Completed
		if ops[i].Outcome == histories.Happened && isSooner {
			reg.known[s] = i
		}
	}
	for _, i := range r.view.Keys[reg.key] {
		if s := r.stateOf[i]; s != noState {
			keepIfSooner(s, i)
		}
	}
	// What shows a newer state also shows that the older ones were reached.
	for s := len(reg.known) - 2; s >= 0; s-- {
		if next := reg.known[s+1]; next != noOp {
			keepIfSooner(int32(s), next)
		}
	}
}

// isInformativeRead reports whether an operation is a read that shows a state: it succeeded, and did not return a nil
// that the model ignores.
func (r *resolver) isInformativeRead(op *histories.Operation) bool {
	return op.F == histories.Read && !model.SkipsRead(r.spec, op, model.ActRead)
}

// Writes reports whether an operation may have changed a register: it is a write, a compare-and-set or a delete, and did
// not fail.
func Writes(op *histories.Operation) bool {
	// Batch is the last function with a constant. Each history numbers the others itself, and of those a register has only delete.
	isDelete := op.F > histories.Batch
	isChange := op.F == histories.Write || op.F == histories.CAS || isDelete
	return isChange && op.Outcome != histories.Failed
}

// WroteOrSaw returns the value that an operation wrote or saw.
func WroteOrSaw(op *histories.Operation) histories.Datum {
	if op.F == histories.Read {
		return op.Result
	}
	return model.Written(op)
}
