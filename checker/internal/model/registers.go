package model

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// Registers is all keys of a store together, which transactions read and write.
var Registers = completeDefinition(&registers, Model{
	HiddenReads: true, rule: withoutContext(ruleRegisters),
	machine: func(h *histories.History, initial histories.Datum, calls []Call) (Machine, error) {
		return newRegistersMachine(h, initial, calls)
	},
	object: newPlainRegisters,
	isWellFormed: func(h *histories.History, op *histories.Operation) bool {
		steps, _ := stepsDatum(op, op.Outcome == histories.Happened)
		return hasOnlyPlainSteps(h, steps)
	},
	Evidence: func(h *histories.History, op *histories.Operation, _ bool) Evidence {
		return evidenceOf(ReturnedRead(h, op), true)
	},
})

var registers = Definition[histories.Value]{
	Name:    "registers",
	Updates: functions.Names(functions.Txn),
	Start: func(v histories.Value) (histories.Value, error) {
		if _, ok := v.Pairs(); !ok && !v.IsNil() {
			return v, fmt.Errorf("expected a map of keys and values, found %v", v)
		}
		return v, nil
	},
	Refuse: func(op Op) error {
		steps, ok := txnSteps(op)
		if slices.ContainsFunc(steps, func(s txnStep) bool { return s.versioned }) {
			return fmt.Errorf("expected no versions, which the model rw-register knows, found %.200v and the answer %.200v", op.Input, op.Output)
		}
		if !ok {
			return fmt.Errorf("expected a list of reads [:r key value] and writes [:w key value], found %.200v and the answer %.200v", op.Input, op.Output)
		}
		return nil
	},
	Step: func(store histories.Value, op Op) (histories.Value, bool) {
		held := map[histories.Value]histories.Value{}
		pairs, _ := store.Pairs()
		for _, p := range pairs {
			held[p.Key] = p.Value
		}
		steps, _ := txnSteps(op)
		for _, s := range steps {
			if s.write {
				held[s.key] = s.value
			} else if op.Known && !op.Output.IsNil() && held[s.key] != s.value {
				return store, false
			}
		}
		pairs = pairs[:0]
		for k, v := range held {
			if !v.IsNil() {
				pairs = append(pairs, histories.Pair{Key: k, Value: v})
			}
		}
		return histories.Map(pairs...), true
	},
	Results: transactionResults,
}

// txnStep is a read or write of a txn.
type txnStep struct {
	write, versioned bool
	key, value       histories.Value
}

// stepsDatum returns the result of a txn if it has one, and else its request. known says whether it is known to have happened.
func stepsDatum(op *histories.Operation, known bool) (_ histories.Datum, isResult bool) {
	if known && op.Result != NilDatum {
		return op.Result, true
	}
	return op.Argument, false
}

// hasOnlyPlainSteps reports whether the history holds a value as steps, all of which are writes or reads without a
// version. It holds a list that was read only as text, so that does not count.
func hasOnlyPlainSteps(h *histories.History, steps histories.Datum) bool {
	from, to, isPacked := h.Data.Steps(steps)
	for n := from; n < to; n++ {
		if kind := h.Data.Step(n).Kind; kind != histories.StepRead && kind != histories.StepWrite {
			return false
		}
	}
	return isPacked && !h.Data.HasStepVersions()
}

// knownSteps returns the writes of a txn, and its reads if it has a result. It may reuse the memory of buffer.
func knownSteps(h *histories.History, op *histories.Operation, known bool, buffer []txnStep) []txnStep {
	datum, isResult := stepsDatum(op, known)
	steps := buffer[:0]
	if hasOnlyPlainSteps(h, datum) {
		for n, to, _ := h.Data.Steps(datum); n < to; n++ {
			s := h.Data.Step(n)
			steps = append(steps, txnStep{write: s.Changes(), key: h.Data.Unpack(h.Data.StepKeys()[s.Key]), value: h.Data.Unpack(s.Value)})
		}
	} else {
		steps, _ = txnSteps(newOp(h, op, known))
	}
	return slices.DeleteFunc(steps, func(s txnStep) bool { return !s.write && !isResult })
}

// plainRegisters is the object for certificates. Unlike the states of the Definition, it changes in place.
type plainRegisters struct {
	h     *histories.History
	held  map[histories.Value]histories.Value
	steps []txnStep
}

func newPlainRegisters(h *histories.History, initial histories.Datum) (object, error) {
	first, err := registers.initialState(h, initial)
	r := &plainRegisters{h: h, held: map[histories.Value]histories.Value{}}
	pairs, _ := first.Pairs()
	for _, p := range pairs {
		r.held[p.Key] = p.Value
	}
	return r, err
}

func (r *plainRegisters) execute(op *histories.Operation) error {
	r.steps = knownSteps(r.h, op, op.Outcome == histories.Happened, r.steps)
	for _, s := range r.steps {
		if s.write {
			r.held[s.key] = s.value
		} else if r.held[s.key] != s.value {
			return mismatchError(r.held[s.key], s.value)
		}
	}
	return nil
}

// txnSteps returns the steps of a txn. It takes them from the result if there is one, and else from the request.
func txnSteps(op Op) (steps []txnStep, ok bool) {
	list := op.Output
	if list.IsNil() {
		list = op.Input
	}
	all, _ := list.Elements()
	for _, v := range all {
		step, _ := v.Elements()
		if v.Kind() != histories.ListKind || (len(step) != 3 && len(step) != 4) {
			return nil, false
		}
		name, _ := step[0].Name()
		if !slices.Contains([]string{"r", "read", "w", "write"}, name) {
			return nil, false
		}
		steps = append(steps, txnStep{name[0] == 'w', len(step) == 4, step[1], step[2]})
	}
	return steps, list.Kind() == histories.ListKind
}
