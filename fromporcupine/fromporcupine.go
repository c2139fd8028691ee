// Package fromporcupine gives stalemate's verdict and reports for a model and operations that
// were written for porcupine.
//
// You need it only if you have such a model. Otherwise start with [github.com/stalemate-io/stalemate.Check].
package fromporcupine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
)

// Options are all optional.
type Options struct {
	// ReadOnly reports whether an operation changes nothing. Without it, a history that is not
	// linearizable cannot be told to have ordered lag or to be divergent.
	ReadOnly func(porcupine.Operation) bool
	// Require and Timeout are as in stalemate.Options.
	Require checker.Level
	Timeout time.Duration
	// Page receives the report as HTML.
	Page io.Writer
}

// Judge judges operations as porcupine.CheckOperations does. Each part of the model's
// Partition becomes a key. Reports show times as nanoseconds. In a test, pass the result to [stalemate.Require].
func Judge(ctx context.Context, m porcupine.Model, operations []porcupine.Operation, o Options) (*stalemate.Result, error) {
	if m.Init == nil || (m.Step == nil && m.StepContext == nil) {
		return nil, errors.New("expected a model with Init and Step")
	}
	a := &adapter{model: m, operations: map[histories.Value]porcupine.Operation{}, alike: map[any][]*state{}, otherOutputs: map[variant]any{}}
	h, err := convert.FromIntervals(a.toIntervals(operations, o.ReadOnly))
	if err != nil {
		return nil, err
	}
	h.Origins = a.labelsOf(h)
	first := a.internState(m.Init())
	steps := context.WithoutCancel(ctx) // a step that gives up would count as a violation
	d := checker.Definition[*state]{
		Name: "porcupine model", Updates: []string{"do"},
		Start: func(histories.Value) (*state, error) { return first, nil },
		Step:  func(s *state, op checker.Op) (*state, bool) { return a.step(steps, s, a.operationOf(op)) },
	}
	d.Results = func(s *state, op checker.Op) []histories.Value { return a.otherResults(steps, s, op.Input) }
	if o.ReadOnly != nil {
		d.Reads = []string{"read"}
	}
	r, err := stalemate.Check(ctx, h, stalemate.Options{Model: checker.NewModel(d), Require: o.Require, Timeout: o.Timeout, Policy: "none"})
	if err == nil && o.Page != nil {
		err = r.WriteReport(o.Page)
	}
	return r, err
}

// adapter runs a porcupine model. Histories hold only descriptions of its operations, and
// equal states share one pointer.
type adapter struct {
	model      porcupine.Model
	operations map[histories.Value]porcupine.Operation
	mu         sync.Mutex
	alike      map[any][]*state
	// otherOutputs has the outputs that otherResults has suggested.
	otherOutputs map[variant]any
}

type state struct {
	value any
	model *porcupine.Model
}

func (s *state) String() string {
	if s.model.DescribeState != nil {
		return s.model.DescribeState(s.value)
	}
	return fmt.Sprint(s.value)
}

// internState returns the pointer for a state. If equal states print differently and the model has
// no Hash, they get several, which costs only time.
func (a *adapter) internState(value any) *state {
	s := &state{value, &a.model}
	key := value
	switch {
	case a.model.Equal == nil:
	case a.model.Hash != nil:
		key = a.model.Hash(value)
	default:
		key = s.String()
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, other := range a.alike[key] {
		if a.model.Equal == nil || a.model.Equal(other.value, value) {
			return other
		}
	}
	a.alike[key] = append(a.alike[key], s)
	return s
}

func (a *adapter) step(ctx context.Context, s *state, op porcupine.Operation) (_ *state, ok bool) {
	var next any
	if a.model.StepContext != nil {
		ok, next = a.model.StepContext(ctx, s.value, op.Input, op.Output)
	} else {
		ok, next = a.model.Step(s.value, op.Input, op.Output)
	}
	if !ok {
		return s, false
	}
	return a.internState(next), true
}

// describeOperation returns a value that stands for one operation.
func (a *adapter) describeOperation(op porcupine.Operation) histories.Value {
	text := a.label(op)
	for {
		v := histories.String(text)
		if _, taken := a.operations[v]; !taken {
			a.operations[v] = op
			return v
		}
		text += fmt.Sprintf(" #%d", len(a.operations))
	}
}

// toIntervals returns the events of the operations, with times from 0.
func (a *adapter) toIntervals(operations []porcupine.Operation, readOnly func(porcupine.Operation) bool) (all []convert.Interval) {
	first, last := int64(math.MaxInt64), int64(math.MinInt64)
	for _, op := range operations {
		first, last = min(first, op.Call), max(last, op.Call)
		if op.Return != math.MaxInt64 { // it never returned
			last = max(last, op.Return)
		}
	}
	parts := [][]porcupine.Operation{operations}
	if a.model.Partition != nil {
		parts = slices.DeleteFunc(a.model.Partition(operations), func(part []porcupine.Operation) bool { return len(part) == 0 })
		slices.SortStableFunc(parts, func(a, b []porcupine.Operation) int { return cmp.Compare(a[0].Call, b[0].Call) })
	}
	for key, part := range parts {
		for _, op := range part {
			call := histories.Event{Time: op.Call - first, Process: histories.Process{Client: max(op.ClientId, -1)}, Type: histories.Invoke, F: "do", Value: a.describeOperation(op)}
			if len(parts) > 1 {
				call.Key = histories.Int(int64(key))
			}
			done := call
			done.Time = min(op.Return, last) - first
			done.Type = histories.OK
			done.Value = histories.Nil
			if readOnly != nil && readOnly(op) {
				call.F, done.F, done.Value = "read", "read", call.Value
			}
			all = append(all, convert.Interval{Call: call, Return: done})
		}
	}
	return all
}
