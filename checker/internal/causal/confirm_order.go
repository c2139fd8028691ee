package causal

import (
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file checks a sequential order again, by playing it.

const noVersion = histories.UnknownVersion

// A register is the state of a key.
type register struct {
	value histories.Datum
	// newest is the highest version so far. If isNewest is set, the value has it. If mayBeNewest is set, it had,
	// and the writes since then repeated it, and so may have changed nothing.
	newest                int64
	isNewest, mayBeNewest bool
}

// stateAfter returns the state after an operation, and whether the operation is possible.
func (r register) stateAfter(op *histories.Operation) (register, bool) {
	readsOtherValue := op.F == histories.Read && op.Result != r.value
	expectsOtherValue := op.F == histories.CAS && op.Argument != r.value
	if readsOtherValue || expectsOtherValue {
		return r, false
	}
	if op.F != histories.Read {
		r.isNewest = false
		r.mayBeNewest = r.mayBeNewest && model.Written(op) == r.value
		r.value = model.Written(op)
	}
	if op.Version == noVersion {
		return r, true
	}
	keepsVersion := op.Version == r.newest && r.mayBeNewest
	raisesVersion := op.Version > r.newest && !r.isNewest
	return register{value: r.value, newest: op.Version, isNewest: true, mayBeNewest: true}, keepsVersion || raisesVersion
}

// confirmOrder reports whether an order has all that happened, keeps the order of each client, and explains
// each read.
func confirmOrder(v *order.View, spec *model.Spec, ops []int32) bool {
	h := v.History
	keys := make([]register, len(h.Keys))
	for key := range keys {
		keys[key] = register{value: spec.Start(int32(key)), newest: -1}
	}
	places := make([]int32, len(h.Operations)) // from 1
	revision := noVersion
	for at, i := range ops {
		op := &h.Operations[i]
		next, ok := keys[op.Key].stateAfter(op)
		if h.Revisions && op.Version != noVersion && op.F != histories.Read {
			ok = ok && op.Version >= revision
			revision = op.Version
		}
		if !ok || places[i] != 0 || op.Outcome == histories.Failed {
			return false
		}
		keys[op.Key] = next
		places[i] = int32(at) + 1
	}
	last := map[int32]int32{} // by client
	for i, op := range v.Operations {
		isRequired := op.Outcome == histories.Happened && (op.F != histories.Read || !model.SkipsRead(spec, op, model.ActRead))
		if (isRequired || places[i] != 0) && places[i] <= last[op.Process] {
			return false
		}
		if isRequired {
			last[op.Process] = places[i]
		}
	}
	return true
}
