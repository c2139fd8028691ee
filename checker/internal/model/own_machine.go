package model

import (
	"fmt"
	"reflect"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file turns a Definition into a Machine, whose states and operations are numbers.

// ownMachine numbers the states of a definition. It caches each step, since a search
// repeats the same ones many times.
type ownMachine[S comparable] struct {
	d          *Definition[S]
	ops        []Op               // by Call.Arg
	states     []S                // by their number
	number     map[S]uint64       // the inverse of states
	steps      map[ownStep]uint64 // the state after a step, or refused
	stateBytes int64              // an estimate of the memory that the states take
}

// ownStep is a key of the cache of steps. It has no padding, so that a map hashes it as one word.
type ownStep struct {
	state uint32
	// call is twice the number of the operation, plus one if its outcome is known.
	call uint32
}

// packedOp is the same for two operations if their Op is, and is much cheaper to hash.
type packedOp struct {
	argument, result histories.Datum
	f                histories.Func
	known            bool
}

func packOp(op *histories.Operation, known bool) packedOp {
	packed := packedOp{argument: op.Argument, f: op.F, known: known}
	if known || op.F == histories.CAS {
		packed.result = op.Result
	}
	return packed
}

// refused stands in for the number of a state if the definition does not allow a step.
const refused = ^uint64(0)

// newMachine returns the machine for some calls. It modifies the calls: the Arg of each becomes the index of its
// operation in ownMachine.ops, where equal operations share an entry.
func (d *Definition[S]) newMachine(h *histories.History, initial histories.Datum, calls []Call) (Machine, error) {
	d = d.withComparableStates()
	first, err := d.initialState(h, initial)
	if err != nil {
		return nil, err
	}
	m := &ownMachine[S]{d: d, ops: make([]Op, 0, len(calls)), states: []S{first}, number: map[S]uint64{first: 0}, steps: map[ownStep]uint64{}}
	numbers := make(valueNumbering[packedOp], len(calls))
	for i := range calls {
		c := &calls[i]
		op := &h.Operations[c.Op]
		n := uint64(numbers.numberOf(packOp(op, c.Known)))
		if isNew := n == uint64(len(m.ops)); isNew {
			m.ops = append(m.ops, newOp(h, op, c.Known))
		}
		c.Arg, c.Res = n, 0
	}
	return m, nil
}

// Start returns 0, the number of the first state.
func (m *ownMachine[S]) Start() uint64 { return 0 }

// Bytes estimates the memory of the states and of the cached steps.
func (m *ownMachine[S]) Bytes() int64 { return m.stateBytes + int64(len(m.steps)*64) }

func (m *ownMachine[S]) Describe(state uint64) string { return fmt.Sprint(m.states[state]) }

func (m *ownMachine[S]) Step(state uint64, c *Call) (uint64, bool) {
	at := ownStep{uint32(state), 2 * uint32(c.Arg)}
	if c.Known {
		at.call++
	}
	after, ok := m.steps[at]
	if !ok {
		after = m.computeStep(state, c)
		m.steps[at] = after
	}
	if after == refused {
		return state, false
	}
	return after, true
}

// computeStep runs the definition, and returns the number of the next state, or refused.
func (m *ownMachine[S]) computeStep(from uint64, c *Call) uint64 {
	op := m.ops[c.Arg]
	if !c.Known {
		op.Known = false
		op.Output = histories.Nil
	}
	next, ok := m.d.guardedStep(m.states[from], op, c.Action)
	if !ok {
		return refused
	}
	if next == m.states[from] {
		return from
	}
	n, ok := m.number[next]
	if !ok {
		n = uint64(len(m.states))
		m.number[next] = n
		m.states = append(m.states, next)
		state := reflect.ValueOf(&m.states[n]).Elem()
		// An estimate, which the search compares with its limit on memory.
		m.stateBytes += 64 + 3*int64(state.Type().Size()) + textBytes(state)
	}
	return n
}

// textBytes estimates the memory of the strings in v, including those nested in interfaces, structs and arrays.
func textBytes(v reflect.Value) (n int64) {
	switch v.Kind() {
	case reflect.String:
		return int64(v.Len()) * 9 / 8 // allocations are rounded up
	case reflect.Interface:
		return textBytes(v.Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			n += textBytes(v.Field(i))
		}
	case reflect.Array:
		for i := range v.Len() {
			n += textBytes(v.Index(i))
		}
	}
	return n
}
