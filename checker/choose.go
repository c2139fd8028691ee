package checker

import (
	"fmt"
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/level"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// chooseModel returns the requested specification, or the one that the functions of the
// history suggest.
func chooseModel(h *histories.History, asked *descriptor) (*descriptor, error) {
	if slices.Contains(h.Functions, functions.AddAndGet.Name()) && (asked == nil || asked == modelCounter) {
		return modelCounter.withSums, nil
	}
	if asked != nil {
		return asked, nil
	}
	if m := chooseTransactions(h); m != nil {
		return m, nil
	}
	var used [math.MaxUint8 + 1]bool // by Func
	for i := range h.Operations {
		used[h.Operations[i].F] = true
	}
	if used[histories.Send] || used[histories.Poll] || used[histories.Batch] {
		return modelLog, nil
	}
	if n := slices.Index(h.Functions, "drain"); n >= 0 && used[n] {
		return modelMessageQueue, nil
	}
	if n := slices.Index(h.Functions, "create"); n >= 0 && used[n] {
		return modelCoordination, nil
	}
	for f := range h.Functions {
		if used[histories.Func(f)] && !modelled(h, histories.Func(f)) {
			return chooseOwn(h, used[:])
		}
	}
	switch {
	case used[histories.Acquire] || used[histories.Release]:
		return modelMutex, nil
	case used[histories.Push] || used[histories.Pop]:
		return modelStack, nil
	case used[histories.Enqueue] || used[histories.Dequeue]:
		return modelQueue, nil
	case used[histories.CAS]:
		return modelCASRegister, nil
	case used[histories.Add]:
		return addModel(h), nil
	}
	return modelRegister, nil
}

// chooseTransactions finds out from the steps of a history's transactions what they
// change. If none changes anything, it looks at what was read.
func chooseTransactions(h *histories.History) *descriptor {
	if h.Data.StepCount() == 0 {
		return nil
	}
	m := modelRWRegister
	for i := range h.Operations {
		op := &h.Operations[i]
		for _, x := range []histories.Datum{op.Argument, op.Result} {
			from, to, _ := h.Data.Steps(x)
			for s := from; s < to; s++ {
				switch h.Data.Step(s).Kind {
				case histories.StepAppend:
					return modelListAppend
				case histories.StepWrite:
					return modelRWRegister
				case histories.StepSend, histories.StepPoll:
					return modelLog
				case histories.StepList:
					m = modelListAppend
				}
			}
		}
	}
	return m
}

// chooseOwn returns the first model that has all the functions used, if no basic model
// has them all.
func chooseOwn(h *histories.History, used []bool) (*descriptor, error) {
	var functions []string
	known := map[string]bool{}
	for f, name := range h.Functions {
		if used[f] {
			functions = append(functions, name)
			known[name] = modelled(h, histories.Func(f))
		}
	}
	for _, m := range models {
		if m.Object.Own == nil {
			continue
		}
		acts, all := m.Object.Actions(h), true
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
			return nil, fmt.Errorf("no model has operations called %q; %s", name, similarFunction(name))
		}
	}
	return nil, fmt.Errorf("no model has all of the operations %q; %s", functions, suggest.See(modelsCommand))
}

// modelled reports whether a basic model has the function: one that is not written as a Definition.
func modelled(h *histories.History, f histories.Func) bool {
	return slices.ContainsFunc(models, func(m *descriptor) bool {
		return m.Subject == level.OfObjects && m.Object.Own == nil && m.Object.Actions(h)[f] != model.NoAction
	})
}

// addModel distinguishes a counter from a set: reads of a set return a collection.
func addModel(h *histories.History) *descriptor {
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F != histories.Read || op.Outcome != histories.Happened {
			continue
		}
		switch h.Data.Unpack(op.Result).Kind() {
		case histories.ListKind, histories.SetKind:
			return modelSet
		case histories.IntKind, histories.FloatKind:
			return modelCounter
		}
	}
	return modelSet
}

// modelsCommand lists the models.
const modelsCommand = "stalemate help models"

// similarFunction returns the end of an error about a function that no model has.
func similarFunction(name string) string {
	known := functions.Names(functions.All()...)
	if slices.Contains(known, name) {
		return suggest.See(modelsCommand)
	}
	return suggest.Or(name, known, suggest.See(modelsCommand))
}
