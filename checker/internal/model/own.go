package model

import (
	"fmt"
	"hash/maphash"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// A model can be written as a Definition: a plain function from a state and an operation to the next state. Users write
// their own models that way, which is what "own" means in the names here. Some built-in models are Definitions too. A
// Definition is run in three ways:
//
//   - ownSearch, in own_search.go, decides a user's model.
//   - ownMachine, in own_machine.go, numbers its states for all other searches.
//   - ownObject replays the order that a search has found, to confirm it.

// Definition defines an object: what its operations do when they come one at a time. S is
// its state; two states are the same if they are ==, unless Equal is set.
type Definition[S comparable] struct {
	// Name is the name of the model in verdicts.
	Name string
	// Reads are the functions that change nothing, Updates all others. A history with any
	// other function is rejected.
	Reads, Updates []string
	// Start returns the state before the first operation, given the initial value that
	// was requested. If Start is nil, that is always the zero S.
	Start func(initial histories.Value) (S, error)
	// Refuse returns an error for an operation that has a known function but is not valid,
	// such as one with an input of the wrong type. It may be nil.
	Refuse func(op Op) error
	// Step returns the state after an operation, and false if the operation cannot have
	// returned what it did. If the result is unknown, ok reports whether it can have
	// changed anything. Step must depend on nothing but its arguments.
	Step func(state S, op Op) (next S, ok bool)
	// Results suggests what an operation may return in a state. If an operation fits nowhere in the order, reports name
	// the suggestions with which it would have been valid. If Results is nil, reports try what the same function returned
	// elsewhere in the history.
	Results func(state S, op Op) []histories.Value
	// Equal reports whether two states are the same, for states that point to slices or maps. Step must not change
	// what they point to. If Equal is nil, states are compared with ==.
	Equal func(a, b S) bool
	// Hash returns the same number for states that are Equal. It may be nil, and only saves time.
	Hash func(state S) uint64
}

func (d *Definition[S]) isSameState(a, b S) bool { return a == b || (d.Equal != nil && d.Equal(a, b)) }

// withComparableStates returns a definition whose states are the same if they are ==, because it returns the first of
// all states that are Equal. It is not safe for concurrent use. Without a Hash, states that are Equal but print
// differently stay apart, which costs only time.
func (d *Definition[S]) withComparableStates() *Definition[S] {
	if d.Equal == nil {
		return d
	}
	hash := d.Hash
	if hash == nil {
		seed := maphash.MakeSeed()
		hash = func(state S) uint64 { return maphash.String(seed, fmt.Sprint(state)) }
	}
	byHash := map[uint64][]S{}
	firstEqual := func(state S) S {
		h := hash(state)
		for _, other := range byHash[h] {
			if d.isSameState(other, state) {
				return other
			}
		}
		byHash[h] = append(byHash[h], state)
		return state
	}
	interned := *d
	interned.Equal = nil
	if d.Start != nil {
		interned.Start = func(initial histories.Value) (S, error) {
			first, err := d.Start(initial)
			if err != nil {
				return first, err
			}
			return firstEqual(first), nil
		}
	} else {
		var zero S
		firstEqual(zero)
	}
	interned.Step = func(state S, op Op) (S, bool) {
		next, fits := d.Step(state, op)
		if !fits || next == state {
			return state, fits
		}
		return firstEqual(next), true
	}
	return &interned
}

// StepCost returns for how many steps one step of a user's model counts in a search that numbers its states.
func (m *Model) StepCost() int { return m.Own.stepCost() }

func (d *Definition[S]) stepCost() int {
	const hashingCost, printingCost = 3, 4
	switch {
	case d.Equal == nil:
		return 1
	case d.Hash != nil:
		return hashingCost
	}
	return printingCost
}

func (d *Definition[S]) forInspection() Own { return d.withComparableStates() }

// completeDefinition returns a copy of m that has the name and the behaviour of d.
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

// Own is a Definition with any type of state. It lets a Model, which has no type parameter, hold one.
type Own interface {
	newMachine(h *histories.History, initial histories.Datum, calls []Call) (Machine, error)
	newObject(h *histories.History, initial histories.Datum) (object, error)
	newSearch(h *histories.History, initial histories.Datum, calls []Call) (Search, error)
	forInspection() Own
	stepCost() int
	Actions(h *histories.History) *actionTable
	// Starts reports whether the definition has a Start, and so uses initial values.
	Starts() bool
	// Functions returns the names of the functions that change nothing, and the names of all other functions.
	Functions() (reads, updates []string)
	validateOp(h *histories.History, op *histories.Operation) error
	plainStart(initial histories.Value) verify.UserState
}

// StartForVerifier returns the function that gives the verifier the first state of a model. The initial value must be one
// that Start accepts.
func StartForVerifier(definition Own) func(initial histories.Value) verify.UserState {
	return definition.plainStart
}

// plainState passes each step on to a Definition, without any of the code that the searches use.
type plainState[S comparable] struct {
	d     *Definition[S]
	state S
}

func (d *Definition[S]) plainStart(initial histories.Value) verify.UserState {
	d = d.withComparableStates()
	first := plainState[S]{d: d}
	if d.Start != nil {
		first.state, _ = d.Start(initial)
	}
	return first
}

func (s plainState[S]) Step(function string, input, output histories.Value, isKnown bool) (verify.UserState, bool) {
	next, fits := s.d.Step(s.state, Op{F: function, Input: input, Output: output, Known: isKnown})
	return plainState[S]{s.d, next}, fits
}

func (d *Definition[S]) Starts() bool { return d.Start != nil }

func (d *Definition[S]) Functions() (reads, updates []string) { return d.Reads, d.Updates }

// validateOp returns the error of Refuse for an operation, with the position of that operation.
func (d *Definition[S]) validateOp(h *histories.History, op *histories.Operation) error {
	if d.Refuse == nil {
		return nil
	}
	if err := d.Refuse(newOp(h, op, op.Outcome == histories.Happened)); err != nil {
		return fmt.Errorf("%s at event %d: %w", FunctionName(h, op.F), op.Invoked, err)
	}
	return nil
}

// Actions returns the action for each function of a history that the definition has. All reads share ActRead, and each
// update gets an action of its own.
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

// initialState returns the state before the first operation.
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
	if !ok {
		return state, !op.Known
	}
	if a == ActRead {
		return state, true
	}
	return next, true
}

// newOp converts an operation to the form that a Definition uses. known says whether the operation is known to have
// happened. If not, its output is left out.
func newOp(h *histories.History, op *histories.Operation, known bool) Op {
	o := Op{F: FunctionName(h, op.F), Input: h.Data.Unpack(op.Argument), Known: known}
	switch {
	case op.F == histories.CAS: // the history keeps the expected value in Argument, and the new one in Result
		o.Input = histories.List(o.Input, h.Data.Unpack(op.Result))
	case known:
		o.Output = h.Data.Unpack(op.Result)
	}
	return o
}

// ownObject replays an order that a search has found, one operation at a time, to confirm it (see certificate.go).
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
	return &ownObject[S]{d: d, h: h, acts: d.Actions(h), state: first}, nil
}

func (o *ownObject[S]) execute(op *histories.Operation) error {
	next, ok := o.d.guardedStep(o.state, newOp(o.h, op, op.Outcome == histories.Happened), o.acts[op.F])
	if !ok {
		return fmt.Errorf("cannot have returned %v in state %v", o.h.Data.Unpack(op.Result), o.state)
	}
	o.state = next
	return nil
}
