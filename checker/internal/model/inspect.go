package model

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// This file shows what an object holds after some operations, for explaining a violation. It decides no answer.

// State is the content of an object. Two equal states accept the same operations.
type State struct {
	Text string
	// Value is what a read of the whole object returns, if the model has such a read.
	Value histories.Value
	// rest has all that tells two states with the same Text and Value apart. It must be comparable.
	rest any
}

// inspectable is an object that can tell its state.
type inspectable interface {
	object
	inspect() State
}

// suggester is an object whose model may know the results of an operation.
type suggester interface {
	results(op *histories.Operation) []histories.Value
}

// Inspected is an object that executes operations one at a time, and can tell its state.
type Inspected struct{ object inspectable }

// ForInspection returns a model whose objects have == states whenever they hold the same. Only one goroutine may use it.
func (m *Model) ForInspection() *Model {
	if !m.IsUserDefined {
		return m
	}
	inspected := *m
	inspected.Own = m.Own.forInspection()
	return &inspected
}

// NewInspected returns the object of a key before its first operation.
func NewInspected(h *histories.History, s *Spec, key int32) (Inspected, error) {
	create := s.Model.object
	if s.Model.Own != nil {
		create = s.Model.Own.newObject
	}
	created, err := create(h, s.Start(key))
	object, _ := created.(inspectable)
	return Inspected{object}, err
}

// Execute reports whether an operation can have returned what it did. If not, the object must not be used any more.
func (o Inspected) Execute(op *histories.Operation) bool { return o.object.execute(op) == nil }

// State returns what the object holds.
func (o Inspected) State() State { return o.object.inspect() }

// Results returns what the model suggests as the results of an operation in the present state, or nil.
func (o Inspected) Results(op *histories.Operation) []histories.Value {
	if own, ok := o.object.(suggester); ok {
		return own.results(op)
	}
	return nil
}

// ChoosesForUnknown reports whether the object picks one of several effects that an operation of unknown outcome may
// have. That is enough to confirm a given order, but a search would overlook valid ones.
func (o Inspected) ChoosesForUnknown(op *histories.Operation) bool {
	q, isQueue := o.object.(*plainQueue)
	isUnorderedQueue := isQueue && q.takes == anyFirst
	return isUnorderedQueue && op.F == histories.Dequeue && op.Outcome == histories.Unknown
}

// CompareValues sorts integers by their size, and other values by their text.
func CompareValues(a, b histories.Value) int {
	x, _ := a.AsInt()
	y, _ := b.AsInt()
	return cmp.Or(cmp.Compare(x, y), strings.Compare(a.EDN(), b.EDN()))
}

func stateOf(v histories.Value) State { return State{Text: v.Display(), Value: v} }

func (r *plainRegister) inspect() State {
	s := stateOf(r.data.Unpack(r.value))
	if r.versions && r.minVersion == r.maxVersion {
		s.Text += fmt.Sprintf(" (version %d)", r.minVersion)
	}
	if r.versions {
		s.rest = [2]int64{r.minVersion, r.maxVersion}
	}
	return s
}

func (m *plainMutex) inspect() State { return State{Text: Mutex.describe(histories.Bool(m.held))} }

func (c *plainCounter) inspect() State { return stateOf(histories.Int(c.sum)) }

func (s *plainSet) inspect() State {
	return stateOf(histories.Set(xslices.ConvertAll(slices.Collect(maps.Keys(s.seen)), s.data.Unpack)...))
}

func (q *plainQueue) inspect() State {
	var left []histories.Value
	taken := maps.Clone(q.taken)
	for _, element := range q.elements {
		if taken[element] > 0 {
			taken[element]--
		} else {
			left = append(left, element)
		}
	}
	if q.takes == leastFirst {
		slices.SortFunc(left, CompareValues)
	}
	return stateOf(histories.List(left...))
}

func (o *ownObject[S]) inspect() State {
	s := State{Text: fmt.Sprint(o.state)}
	switch state := any(o.state).(type) {
	case histories.Value:
		s = stateOf(state)
	case int64:
		s.Value = histories.Int(state)
	case storedValue:
		s.Value = state.value
	case accountBalances:
		s.Value = state.ledger
		if !state.known {
			s.Text = "balances that nobody has read"
		}
	}
	s.rest = o.state
	return s
}

func (o *ownObject[S]) results(op *histories.Operation) []histories.Value {
	if o.d.Results == nil {
		return nil
	}
	return o.d.Results(o.state, newOp(o.h, op, true))
}

func (l fencedLock) String() string {
	switch {
	case l == fencedLock{last: noToken}:
		return "no token yet"
	case l.guessed:
		return "a token that nobody received"
	}
	return fmt.Sprint("last token ", l.last)
}

func (q ackQueue) String() string {
	var waiting, delivered []histories.Value
	pairs, _ := q.messages.Pairs()
	for _, p := range pairs {
		fresh, unacknowledged := countsOf(p.Value)
		waiting = append(waiting, slices.Repeat([]histories.Value{p.Key}, int(fresh))...)
		delivered = append(delivered, slices.Repeat([]histories.Value{p.Key}, int(unacknowledged))...)
	}
	parts := []string{"waiting " + histories.List(waiting...).Display(), "delivered " + histories.List(delivered...).Display()}
	if q.lost > 0 {
		parts = append(parts, english.Count(int(q.lost), "unanswered dequeue"))
	}
	return strings.Join(parts, ", ")
}
