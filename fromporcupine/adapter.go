package fromporcupine

import (
	"context"
	"fmt"

	"github.com/anishathalye/porcupine"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// adapter runs a porcupine model as a checker.Definition.
type adapter struct {
	ctx        context.Context
	model      *porcupine.Model
	operations []operation
	// otherOutputs has the outputs that otherResults has suggested.
	otherOutputs map[variant]any
}

type transition struct {
	from, to any // values of states
	exists   bool
}

// state is a state of the model. If the model has an Equal, its states may not be comparable, so value is a *boxed.
type state struct {
	value any
	model *porcupine.Model
}

type boxed struct{ value any }

func newState(m *porcupine.Model, value any) state {
	if m.Equal != nil {
		value = &boxed{value}
	}
	return state{value, m}
}

// unboxed returns the state as the model knows it.
func (s state) unboxed() any {
	if b, isBoxed := s.value.(*boxed); isBoxed {
		return b.value
	}
	return s.value
}

func (s state) String() string {
	if s.model.DescribeState != nil {
		return s.model.DescribeState(s.unboxed())
	}
	return fmt.Sprint(s.unboxed())
}

func newAdapter(ctx context.Context, m *porcupine.Model, operations []operation) *adapter {
	return &adapter{
		ctx:   context.WithoutCancel(ctx), // a step that gives up would count as a violation
		model: m, operations: operations, otherOutputs: map[variant]any{},
	}
}

func (a *adapter) definition(hasReads bool) checker.Definition[state] {
	m := a.model
	first := newState(m, m.Init())
	d := checker.Definition[state]{
		Name: "porcupine model", Updates: []string{updateFunction},
		Start: func(histories.Value) (state, error) { return first, nil },
		Step:  a.step, Results: a.otherResults,
	}
	if hasReads {
		d.Reads = []string{readFunction}
	}
	if m.Equal != nil {
		d.Equal = func(x, y state) bool { return m.Equal(x.unboxed(), y.unboxed()) }
	}
	if m.Hash != nil {
		d.Hash = func(s state) uint64 { return m.Hash(s.unboxed()) }
	}
	return d
}

func (a *adapter) step(s state, op checker.Op) (state, bool) {
	own := &a.operations[numberOf(op.Input)]
	if op.Output.Kind() == histories.StringKind { // the label of a variant
		next, fits := a.callModel(s, own.input, a.otherOutputs[variant{op.Input, op.Output}])
		return newState(a.model, next), fits
	}
	last := &own.lastStep
	if last.exists && last.from == s.value {
		return state{last.to, a.model}, true
	}
	value, fits := a.callModel(s, own.input, own.output)
	if !fits {
		return s, false
	}
	next := s
	if op.F != readFunction {
		next = newState(a.model, value)
	}
	*last = transition{from: s.value, to: next.value, exists: true}
	return next, true
}

func (a *adapter) callModel(s state, input, output any) (next any, fits bool) {
	if a.model.StepContext != nil {
		fits, next = a.model.StepContext(a.ctx, s.unboxed(), input, output)
	} else {
		fits, next = a.model.Step(s.unboxed(), input, output)
	}
	return next, fits
}
