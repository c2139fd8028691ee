package checker

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// chooseModel returns the requested specification, or the one that the functions of the
// history suggest.
func chooseModel(h *histories.History, asked Model) (Model, error) {
	if slices.Contains(h.Functions, functions.AddAndGet.Name()) && (asked == Model{} || asked == Counter) {
		return Model{Counter.d.withSums}, nil
	}
	if asked != (Model{}) {
		return asked, nil
	}
	if m := chooseTransactions(h); m != (Model{}) {
		return m, nil
	}
	var used [math.MaxUint8 + 1]bool // by Func
	for i := range h.Operations {
		used[h.Operations[i].F] = true
	}
	if used[histories.Send] || used[histories.Poll] || used[histories.Batch] {
		return Log, nil
	}
	if n := slices.Index(h.Functions, "drain"); n >= 0 && used[n] {
		return MessageQueue, nil
	}
	if n := slices.Index(h.Functions, "create"); n >= 0 && used[n] {
		return Coordination, nil
	}
	for f := range h.Functions {
		if used[histories.Func(f)] && !modelled(h, histories.Func(f)) {
			return chooseOwn(h, used[:])
		}
	}
	switch {
	case used[histories.Acquire] || used[histories.Release]:
		return Mutex, nil
	case used[histories.Push] || used[histories.Pop]:
		return Stack, nil
	case used[histories.Enqueue] || used[histories.Dequeue]:
		return Queue, nil
	case used[histories.CAS]:
		return CASRegister, nil
	case used[histories.Add]:
		return addModel(h), nil
	}
	return Register, nil
}

// chooseTransactions finds out from the steps of a history's transactions what they
// change. If none changes anything, it looks at what was read.
func chooseTransactions(h *histories.History) Model {
	if h.Data.StepCount() == 0 {
		return Model{}
	}
	m := RWRegister
	for i := range h.Operations {
		op := &h.Operations[i]
		for _, x := range []histories.Datum{op.Argument, op.Result} {
			from, to, _ := h.Data.Steps(x)
			for s := from; s < to; s++ {
				switch h.Data.Step(s).Kind {
				case histories.StepAppend:
					return ListAppend
				case histories.StepWrite:
					return RWRegister
				case histories.StepSend, histories.StepPoll:
					return Log
				case histories.StepList:
					m = ListAppend
				}
			}
		}
	}
	return m
}

// chooseOwn returns the first model that has all the functions used, if no basic model
// has them all.
func chooseOwn(h *histories.History, used []bool) (Model, error) {
	var functions []string
	known := map[string]bool{}
	for f, name := range h.Functions {
		if used[f] {
			functions = append(functions, name)
			known[name] = modelled(h, histories.Func(f))
		}
	}
	for _, m := range Models() {
		if m.d.object.Own == nil {
			continue
		}
		acts, all := m.d.object.Actions(h), true
		for _, name := range functions {
			has := acts[slices.Index(h.Functions, name)] != model.NoAction
			known[name] = known[name] || has
			all = all && has
		}
		if all {
			return m, nil
		}
	}
	for _, name := range functions {
		if !known[name] {
			return Model{}, fmt.Errorf("no model has operations called %q; %s", name, similarFunction(name))
		}
	}
	return Model{}, fmt.Errorf("no model has all of the operations %q; %s", functions, suggest.See(modelsCommand))
}

// modelled reports whether a basic model has the function: one that is not written as a Definition.
func modelled(h *histories.History, f histories.Func) bool {
	return slices.ContainsFunc(models, func(m Model) bool {
		return m.d.subject == OfObjects && m.d.object.Own == nil && m.d.object.Actions(h)[f] != model.NoAction
	})
}

// addModel distinguishes a counter from a set: reads of a set return a collection.
func addModel(h *histories.History) Model {
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F != histories.Read || op.Outcome != histories.Happened {
			continue
		}
		switch h.Data.Unpack(op.Result).Kind() {
		case histories.ListKind, histories.SetKind:
			return Set
		case histories.IntKind, histories.FloatKind:
			return Counter
		}
	}
	return Set
}

// newSpec returns the model and the specification that the options request.
func newSpec(h *histories.History, o *Options) (*descriptor, model.Spec, error) {
	m, err := chooseModel(h, o.Model)
	if err != nil {
		return nil, model.Spec{}, err
	}
	if o.MaxStaleness > 0 && !m.IsRegister() && !m.d.hasStaleValues {
		return nil, model.Spec{}, fmt.Errorf("a bound on staleness is about registers, and a %s is none", m)
	}
	d := m.d.variantFor(h)
	return d, specOf(h, d.object, o), nil
}

// specOf adds the initial values to an object. It may add them to the data of h.
func specOf(h *histories.History, object *model.Model, o *Options) model.Spec {
	s := model.Spec{Model: object, Fallback: h.Data.Pack(o.Default), NilReads: model.NilAbsent}
	if deletes := s.Model.Erases != "" && slices.Contains(h.Functions, s.Model.Erases); !o.Default.IsNil() && !deletes {
		s.NilReads = model.NilUnconstrained
	}
	s.Initial = make(map[int32]histories.Datum, len(o.Initial))
	for k, key := range h.Keys {
		if v, ok := o.Initial[key]; ok {
			s.Initial[int32(k)] = h.Data.Pack(v)
		}
	}
	s.InitialOfSteps = initialOfSteps(h, o)
	if object == model.Registers && s.InitialOfSteps != nil { // its state is one map of all keys
		var pairs []histories.Pair
		for key, value := range s.InitialOfSteps {
			pairs = append(pairs, histories.Pair{Key: h.Data.Unpack(h.Data.StepKeys()[key]), Value: h.Data.Unpack(value)})
		}
		s.Fallback = h.Data.Pack(histories.Map(pairs...))
	}
	return s
}

// initialOfSteps returns the initial values of the keys of transactions, unless they are nil. A default that is a map
// gives each key its own value.
func initialOfSteps(h *histories.History, o *Options) map[int32]histories.Datum {
	if len(h.Data.StepKeys()) == 0 || (o.Default.IsNil() && len(o.Initial) == 0) {
		return nil
	}
	byKey := map[histories.Value]histories.Value{}
	pairs, isMap := o.Default.Pairs()
	for _, p := range pairs {
		byKey[p.Key] = p.Value
	}
	maps.Copy(byKey, o.Initial)
	initial := map[int32]histories.Datum{}
	for k, key := range h.Data.StepKeys() {
		value, isGiven := byKey[h.Data.Unpack(key)]
		if !isGiven && !isMap {
			value = o.Default
		}
		if !value.IsNil() {
			initial[int32(k)] = h.Data.Pack(value)
		}
	}
	return initial
}

// modelOf returns the model of a verdict that was made about a history with these options.
func (o Options) modelOf(h *histories.History, v *Verdict) *descriptor {
	m := o.Model
	if m == (Model{}) {
		m, _ = ParseModel(v.Model)
	}
	return m.d.variantFor(h)
}
