package order

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// preparedKey is a key that can be searched several times, each time with other calls.
type preparedKey struct {
	newRules func(s *commonSearch, calls []int32, lists *ruleLists) keyRules
	// machine is set if the rules keep their states in it between searches.
	machine model.Machine
	// shownBy has, for each append that was rewritten as a compare-and-set, the operation that shows what it appended to.
	shownBy map[int32]int32
}

// prepareKey chooses the rules for a key, and returns its calls in the form that these need.
func prepareKey(v *View, spec *model.Spec, key int32) (preparedKey, []model.Call, error) {
	h := v.History
	calls, err := model.CompileCalls(h, v.Keys[key], spec)
	if err != nil || len(calls) == 0 {
		return preparedKey{}, nil, err
	}
	if spec.Model.Register {
		return prepareRegister(calls, spec.Start(key)), calls, nil
	}
	for i := range calls {
		calls[i].Version = histories.UnknownVersion // only registers check versions
	}
	switch {
	case spec.Model == model.Set:
		return prepareSet(h, calls, spec.Start(key)), calls, nil
	case spec.Model == model.Counter, spec.Model == model.CounterWithSums:
		if _, err := model.NewProgram(h, slices.Clone(calls), spec, key); err != nil { // such as a sum that may overflow
			return preparedKey{}, nil, err
		}
		return prepareCounter(h, calls, spec.Start(key), spec.Model == model.CounterWithSums), calls, nil
	case spec.Model == model.Queue, spec.Model == model.Stack, spec.Model == model.UnorderedQueue:
		if queue := newSearchedQueue(h, calls, spec, key); queue != nil {
			return preparedKey{newRules: queue.newRules}, calls, nil
		}
	case spec.Model.Rewrite != nil:
		if register, _, err := spec.Model.Rewrite(h, calls, spec, key); register != nil && err == nil {
			shownBy := map[int32]int32{}
			for i := range calls {
				op := &register.History.Operations[i]
				calls[i] = model.NewCall(op, register.Source[i], register.Spec.Actions(h)[op.F])
				if register.Seen[i] != model.NoOp {
					shownBy[calls[i].Op] = register.Seen[i]
				}
			}
			prepared := prepareRegister(calls, register.Spec.Start(key))
			prepared.shownBy = shownBy
			return prepared, calls, nil
		}
	}
	program, err := compileWithReads(h, calls, spec, key)
	newRules := func(s *commonSearch, _ []int32, _ *ruleLists) keyRules { return machineRules{s, program.Machine} }
	return preparedKey{newRules: newRules, machine: program.Machine}, program.Calls, err
}

// compileWithReads is model.NewProgram, except that the reads of a bank get the action of a read, and so may be old.
func compileWithReads(h *histories.History, calls []model.Call, spec *model.Spec, key int32) (model.Program, error) {
	if spec.Model != model.Bank {
		return model.NewProgram(h, calls, spec, key)
	}
	isRead := func(c model.Call) bool { return h.Operations[c.Op].F == histories.Read }
	calls = slices.DeleteFunc(calls, func(c model.Call) bool { return isRead(c) && !c.Known })
	program, err := model.NewProgram(h, calls, spec, key)
	for i := range calls {
		if isRead(calls[i]) {
			calls[i].Action = model.ActRead
		}
	}
	program.Machine = bankMachine{program.Machine, spec.Actions(h)[histories.Read]}
	return program, err
}

// bankMachine gives the reads of a bank their own action back. The model lists them as updates, since the first one may
// reveal the balances.
type bankMachine struct {
	model.Machine
	read model.Action
}

func (m bankMachine) Step(state uint64, c *model.Call) (uint64, bool) {
	call := *c
	if call.IsRead() {
		call.Action = m.read
	}
	return m.Machine.Step(state, &call)
}

func prepareRegister(calls []model.Call, initial histories.Datum) preparedKey {
	for i := range calls {
		if calls[i].Action == model.ActWrite {
			calls[i].Res = 0 // so that writes of one value have one shape
		}
	}
	return preparedKey{newRules: func(s *commonSearch, calls []int32, lists *ruleLists) keyRules {
		return newRegisterRules(s, calls, lists, initial)
	}}
}

func prepareCounter(h *histories.History, calls []model.Call, initial histories.Datum, checksSums bool) preparedKey {
	integerOrZero := func(datum uint64) int64 {
		n, _ := h.Data.Unpack(histories.Datum(datum)).AsInt()
		return n
	}
	for i := range calls {
		c := &calls[i]
		switch {
		case c.IsRead():
			c.Arg = uint64(nilDatum)
		case checksSums && c.Known && histories.Datum(c.Res) != nilDatum:
			c.Action = actAddAndGet
		default:
			c.Action = model.ActWrite // one action for add and add-and-get, so that equal amounts have one shape
			c.Res = uint64(nilDatum)
		}
		c.Arg = uint64(integerOrZero(c.Arg))
		c.Res = uint64(integerOrZero(c.Res))
	}
	return preparedKey{newRules: func(s *commonSearch, calls []int32, lists *ruleLists) keyRules {
		return newCounterRules(s, calls, lists, integerOrZero(uint64(initial)))
	}}
}

// searchedSet numbers the elements that were added to a set.
type searchedSet struct {
	h           *histories.History
	elements    *model.ElementIndex
	isInitial   []bool // by element
	initialSize uint64
}

func prepareSet(h *histories.History, calls []model.Call, initial histories.Datum) preparedKey {
	var added []histories.Datum
	for i := range calls {
		if !calls[i].IsRead() {
			added = append(added, histories.Datum(calls[i].Arg))
		}
	}
	set := &searchedSet{h: h, isInitial: make([]bool, len(added))}
	set.elements, _ = model.NewElementIndex(h, added)
	lastCounted := make([]int, len(added)) // by element: the last collection that had it, counted from 1
	collections := 0
	countElements := func(collection histories.Datum) (size uint64) {
		collections++
		h.Data.Unpack(collection).EachElement(func(v histories.Value) {
			element := set.elements.Number(v)
			for int(element) >= len(lastCounted) {
				lastCounted = append(lastCounted, 0)
			}
			if lastCounted[element] != collections {
				lastCounted[element] = collections
				size++
			}
		})
		return size
	}
	set.initialSize = countElements(initial)
	for element := range set.isInitial {
		set.isInitial[element] = lastCounted[element] > 0
	}
	for i := range calls {
		if c := &calls[i]; c.IsRead() {
			c.Res = countElements(histories.Datum(c.Res))
		} else {
			c.Arg = uint64(set.elements.Added.Find(histories.Datum(c.Arg)))
			c.Res = 0
		}
	}
	return preparedKey{newRules: func(s *commonSearch, calls []int32, lists *ruleLists) keyRules {
		return newSetRules(s, calls, lists, set)
	}}
}

// eachAddedElement visits the elements that a read returned, except the elements that nobody added.
func (set *searchedSet) eachAddedElement(read int32, visit func(element int32)) {
	set.h.Data.Unpack(set.h.Operations[read].Result).EachElement(func(v histories.Value) {
		if element := set.elements.Number(v); int(element) < len(set.isInitial) {
			visit(element)
		}
	})
}
