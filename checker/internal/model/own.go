package model

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Definition defines an object: what its operations do when they come one at a time. S is
// its state; two states are the same if they are ==.
type Definition[S comparable] struct {
	// Name is the name of the model in verdicts.
	Name string
	// Reads are the functions that change nothing, Updates all others. A history with any
	// other function is rejected.
	Reads, Updates []string
	// Start returns the state before the first operation, given the initial value that
	// was requested. If Start is nil, that is always the zero S.
	Start func(initial histories.Value) (S, error)
	// Refuse returns an error for an operation that the model does not have although it
	// has the function. It may be nil.
	Refuse func(op Op) error
	// Step returns the state after an operation, and false if the operation cannot have
	// returned what it did. If the result is unknown, ok reports whether it can have
	// changed anything. Step must depend on nothing but its arguments.
	Step func(state S, op Op) (next S, ok bool)
	// Results suggests what an operation may return in a state. Reports name those suggestions with which an operation
	// that cannot be placed would have been valid. If Results is nil, they try what the same function returned elsewhere.
	Results func(state S, op Op) []histories.Value
}

// completeDefinition completes a model that is written as a Definition.
func completeDefinition[S comparable](d *Definition[S], m Model) *Model {
	m.Name = d.Name
	m.Own = d
	return &m
}

// Op is an operation as a Definition sees it.
type Op struct {
	// F is the function, Input what it was invoked with, and Output what it returned. The
	// input of a cas is the pair of the expected and the new value.
	F             string
	Input, Output histories.Value
	// Known is false if it is unknown whether the operation happened. Output is Nil then.
	Known bool
}

// Own is a Definition with any type of state.
type Own interface {
	newMachine(h *histories.History, initial histories.Datum, calls []Call) (Machine, error)
	newObject(h *histories.History, initial histories.Datum) (object, error)
	Actions(h *histories.History) *actionTable
	Starts() bool
	// Functions returns the names of the functions that change nothing, and the names of all other functions.
	Functions() (reads, updates []string)
	validateOp(h *histories.History, op *histories.Operation) error
}

func (d *Definition[S]) Starts() bool { return d.Start != nil }

func (d *Definition[S]) Functions() (reads, updates []string) { return d.Reads, d.Updates }

func (d *Definition[S]) validateOp(h *histories.History, op *histories.Operation) error {
	if d.Refuse == nil {
		return nil
	}
	if err := d.Refuse(newOp(h, op, op.Outcome == histories.Happened)); err != nil {
		return fmt.Errorf("%s at event %d: %w", FunctionName(h, op.F), op.Invoked, err)
	}
	return nil
}

// Actions numbers the functions of a history that the definition has.
func (d *Definition[S]) Actions(h *histories.History) *actionTable {
	acts := new(actionTable)
	for f, name := range h.Functions {
		switch {
		case slices.Contains(d.Reads, name):
			acts[f] = ActRead
		case slices.Contains(d.Updates, name):
			acts[f] = actOwn + Action(f)
		}
	}
	return acts
}

func (d *Definition[S]) initialState(h *histories.History, initial histories.Datum) (state S, err error) {
	if d.Start == nil {
		return state, nil
	}
	if state, err = d.Start(h.Data.Unpack(initial)); err != nil {
		err = fmt.Errorf("initial value of model %s: %w", d.Name, err)
	}
	return state, err
}

// guardedStep is Step with the guarantees that the searches rely on: reads change nothing, and
// an operation of unknown outcome fits everywhere, as it may not have happened.
func (d *Definition[S]) guardedStep(state S, op Op, a Action) (S, bool) {
	next, ok := d.Step(state, op)
	if !ok || a == ActRead {
		return state, ok || !op.Known
	}
	return next, true
}

// newOp converts an operation to the form that a Definition uses.
func newOp(h *histories.History, op *histories.Operation, known bool) Op {
	o := Op{F: FunctionName(h, op.F), Input: h.Data.Unpack(op.Argument), Known: known}
	switch {
	case op.F == histories.CAS:
		o.Input = histories.List(o.Input, h.Data.Unpack(op.Result))
	case known:
		o.Output = h.Data.Unpack(op.Result)
	}
	return o
}

// ownMachine numbers the states of a definition. It caches each step, since a search
// repeats the same ones many times.
type ownMachine[S comparable] struct {
	d      *Definition[S]
	ops    []Op // by the arg of a call
	states []S
	number map[S]uint64
	steps  map[ownStep]uint64 // the state after a step, or refused
	held   int64              // bytes of the states
}

type ownStep struct {
	state, op uint64
	known     bool
}

const refused = ^uint64(0)

func (d *Definition[S]) newMachine(h *histories.History, initial histories.Datum, calls []Call) (Machine, error) {
	first, err := d.initialState(h, initial)
	if err != nil {
		return nil, err
	}
	m := &ownMachine[S]{d: d, states: []S{first}, number: map[S]uint64{first: 0}, steps: map[ownStep]uint64{}}
	numbers := valueNumbering[Op]{}
	for i := range calls {
		c := &calls[i]
		op := newOp(h, &h.Operations[c.Op], c.Known)
		n := uint64(numbers.numberOf(op))
		if n == uint64(len(m.ops)) {
			m.ops = append(m.ops, op)
		}
		c.Arg, c.Res = n, 0
	}
	return m, nil
}

// The first state has number 0.
func (m *ownMachine[S]) Start() uint64 { return 0 }
func (m *ownMachine[S]) Bytes() int64  { return m.held + int64(len(m.steps)*64) }

func (m *ownMachine[S]) Describe(state uint64) string { return fmt.Sprint(m.states[state]) }

func (m *ownMachine[S]) Step(state uint64, c *Call) (uint64, bool) {
	at := ownStep{state, c.Arg, c.Known}
	after, ok := m.steps[at]
	if !ok {
		after = m.computeStep(at, c.Action)
		m.steps[at] = after
	}
	if after == refused {
		return state, false
	}
	return after, true
}

func (m *ownMachine[S]) computeStep(at ownStep, a Action) uint64 {
	op := m.ops[at.op]
	if !at.known {
		op.Known = false
		op.Output = histories.Nil
	}
	next, ok := m.d.guardedStep(m.states[at.state], op, a)
	if !ok {
		return refused
	}
	n, ok := m.number[next]
	if !ok {
		n = uint64(len(m.states))
		m.number[next] = n
		m.states = append(m.states, next)
		state := reflect.ValueOf(&m.states[n]).Elem()
		m.held += 64 + 3*int64(state.Type().Size()) + textBytes(state)
	}
	return n
}

// textBytes returns the memory that the strings in a state take, including the strings in its values.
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

// ownObject replays operations for a certificate.
type ownObject[S comparable] struct {
	d     *Definition[S]
	h     *histories.History
	acts  *actionTable
	state S
}

func (d *Definition[S]) newObject(h *histories.History, initial histories.Datum) (object, error) {
	first, err := d.initialState(h, initial)
	if err != nil {
		return nil, err
	}
	return &ownObject[S]{d, h, d.Actions(h), first}, nil
}

func (o *ownObject[S]) execute(op *histories.Operation) error {
	next, ok := o.d.guardedStep(o.state, newOp(o.h, op, op.Outcome == histories.Happened), o.acts[op.F])
	if !ok {
		return fmt.Errorf("cannot have returned %v in state %v", o.h.Data.Unpack(op.Result), o.state)
	}
	o.state = next
	return nil
}
