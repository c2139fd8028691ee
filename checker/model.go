package checker

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// Model defines what an object does when operations come one at a time. Every key of a
// history is a separate object. The zero Model means the one that the functions in the
// history suggest. To define your own model, see NewModel.
type Model struct{ d *descriptor }

// ParseModel returns the model with the given name; "" means the zero Model.
func ParseModel(name string) (Model, error) {
	all := append(Models(), Model{})
	if n := slices.IndexFunc(all, func(m Model) bool { return m.String() == name }); n >= 0 {
		return all[n], nil
	}
	var known []string
	for _, m := range Models() {
		known = append(known, m.String())
	}
	return Model{}, fmt.Errorf("unknown model %q; %s", name, suggest.Listed(name, known, modelsCommand))
}

func (m Model) String() string { return m.described().name }

// Subject returns what the model is about, which determines its levels.
func (m Model) Subject() Subject { return m.described().subject }

// IsRegister reports whether each key holds one written value, so that reads can be stale by a
// number of versions.
func (m Model) IsRegister() bool { return m.described().object.Register }

// described returns the descriptor. The zero Model may turn out to be any object.
func (m Model) described() *descriptor {
	if m.d == nil {
		return &descriptor{object: &model.Model{}, subject: OfObjects, hasCausalLevels: true, newFinalReadCheck: checkFinalRegister}
	}
	return m.d
}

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

// NewModel returns a model with the given definition.
func NewModel[S comparable](d Definition[S]) Model {
	own := &model.Definition[S]{
		Name: d.Name, Reads: d.Reads, Updates: d.Updates, Start: d.Start,
		Step: func(state S, op model.Op) (S, bool) { return d.Step(state, Op(op)) },
	}
	if d.Refuse != nil {
		own.Refuse = func(op model.Op) error { return d.Refuse(Op(op)) }
	}
	return Model{objectModel(&model.Model{Name: d.Name, Own: own, HiddenReads: true}, descriptor{isUserDefined: true})}
}
