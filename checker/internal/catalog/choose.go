package catalog

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/text/shell"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Choose returns the requested specification, or the one that the functions of the
// history suggest.
func Choose(h *histories.History, asked *Descriptor) (*Descriptor, error) {
	if err := errIfCounterIsWritten(h, asked); err != nil {
		return nil, err
	}
	if slices.Contains(h.Functions, functions.AddAndGet.Name()) && (asked == nil || asked == Counter) {
		return Counter.withSums, nil
	}
	if asked != nil {
		return asked, nil
	}
	if m := ChooseForTransactions(h); m != nil {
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

// errIfCounterIsWritten refuses a history with both writes and additions, such as Redis's SET and INCR.
func errIfCounterIsWritten(h *histories.History, asked *Descriptor) error {
	sums := slices.Index(h.Functions, functions.AddAndGet.Name())
	isAddition := func(op histories.Operation) bool { return op.F == histories.Add || int(op.F) == sums }
	isWrite := func(op histories.Operation) bool { return op.F == histories.Write }
	firstAddition := slices.IndexFunc(h.Operations, isAddition)
	if firstAddition < 0 || !slices.ContainsFunc(h.Operations, isWrite) || (asked != nil && asked.IsUserDefined) {
		return nil
	}
	const refusal = "stalemate cannot check writes and additions in one history, since no model has both"
	write := &h.Operations[slices.IndexFunc(h.Operations, isWrite)]
	_, isNumber := h.Data.Unpack(write.Argument).AsInt()
	for i := range h.Operations {
		op := &h.Operations[i]
		setsStart := op.Argument == write.Argument && op.Outcome == histories.Happened && op.Precedes(&h.Operations[firstAddition])
		if isWrite(*op) && (!setsStart || !isNumber) {
			return errors.New(refusal)
		}
	}
	word := cmp.Or(h.OriginOf(write).Function, functions.Write.Name())
	return fmt.Errorf("%s; the writes only set the start, so leave them out with --function %s --initial %s",
		refusal, shell.Word(word+"=none"), shell.Word(h.Data.Unpack(write.Argument).EDN()))
}

// ChooseForTransactions finds out from the steps of a history's transactions what they
// change. If none changes anything, it looks at what was read.
func ChooseForTransactions(h *histories.History) *Descriptor {
	if h.Data.StepCount() == 0 {
		return nil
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
func chooseOwn(h *histories.History, used []bool) (*Descriptor, error) {
	var functions []string
	known := map[string]bool{}
	for f, name := range h.Functions {
		if used[f] {
			functions = append(functions, name)
			known[name] = modelled(h, histories.Func(f))
		}
	}
	for _, m := range All {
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
	return nil, fmt.Errorf("no model has all of the operations %q; %s", functions, suggest.See(ModelsCommand))
}

// modelled reports whether a basic model has the function: one that is not written as a Definition.
func modelled(h *histories.History, f histories.Func) bool {
	return slices.ContainsFunc(All, func(m *Descriptor) bool {
		return m.Subject == verdicts.OfObjects && m.Object.Own == nil && m.Object.Actions(h)[f] != model.NoAction
	})
}

// addModel distinguishes a counter from a set: reads of a set return a collection.
func addModel(h *histories.History) *Descriptor {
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

// ModelsCommand lists the models.
const ModelsCommand = "stalemate help models"

// similarFunction returns the end of an error about a function that no model has.
func similarFunction(name string) string {
	known := functions.Names(functions.All()...)
	if slices.Contains(known, name) {
		return suggest.See(ModelsCommand)
	}
	return suggest.Or(name, known, suggest.See(ModelsCommand))
}
