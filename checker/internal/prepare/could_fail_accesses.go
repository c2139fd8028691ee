package prepare

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file turns operations into the accesses that WhyNothingTested examines. Each of the three iterators yields
// the accesses to one key in the order of invocation.

// isSelected reports whether the response of an operation is among those that the options ask to check.
func (c *Input) isSelected(op *histories.Operation) bool {
	return len(c.Options.Paths) == 0 || op.Path == 0 || slices.Contains(c.Options.Paths, c.History.Paths[op.Path])
}

// accessesOfObjects yields the accesses of a built-in model in which each operation has one key.
func (c *Input) accessesOfObjects(yield func(access) bool) {
	h := c.History
	actions := c.Spec.Actions(h)
	if c.Model.Subject != verdicts.OfObjects {
		actions = model.Register.Actions(h) // the model has no table of its own, and this one knows reads
	}
	named := xslices.ConvertAll(h.Functions, functions.Named)
	firstResults := map[int32]histories.Datum{}
	for i := range h.Operations {
		op := &h.Operations[i]
		a := c.accessOf(op, named[op.F], actions[op.F])
		if c.Model == catalog.Bank && a.observes {
			// The first balances are usually not given, so the first read stands for them.
			if _, ok := firstResults[op.Key]; !ok {
				firstResults[op.Key] = op.Result
			}
			a.seesChange = op.Result != firstResults[op.Key]
		}
		if c.reliesOnEarlierChange(a, named[op.F]) {
			earlier := access{op: &histories.Operation{Outcome: histories.Happened, Invoked: -1, Completed: -1}, key: op.Key, triesChange: true, changes: true}
			if !yield(earlier) {
				return
			}
		}
		if !yield(a) {
			return
		}
	}
}

// reliesOnEarlierChange reports whether a response could contradict a change from before the history. That is so if
// an initial value gives the elements of a queue, the ids that are taken or the last token of a lock.
func (c *Input) reliesOnEarlierChange(a access, f functions.Function) bool {
	consumes := f == functions.Acquire || (f.Reads() && f.Changes())
	return a.observes && consumes && c.Spec.Start(a.key) != model.NilDatum
}

func (c *Input) accessOf(op *histories.Operation, f functions.Function, action model.Action) access {
	a := access{op: op, key: op.Key}
	hasHappened := op.Outcome == histories.Happened
	// A release or an acknowledgement only undoes what an acquire or a dequeue did, and that is what gets tested.
	if f == functions.Release || f == functions.Ack {
		return a
	}
	a.changes = hasHappened && f.Changes() && !c.leavesInitialState(op, f)
	a.triesChange = a.changes || f.Writes()
	switch {
	case hasHappened:
		isVersioned := c.Spec.Model.Register && op.Version != histories.UnknownVersion
		a.observes = (f.Observes() || isVersioned) && c.evidenceFrom(op, action) != model.NoEvidence
	case op.Outcome == histories.Failed:
		// A faulty store could have granted what this one refused. Most logs do not say why an acquire failed.
		a.observes = op.Declined || f == functions.Acquire
	}
	switch f {
	case functions.Read:
		a.observes = a.observes && c.isSelected(op)
		a.seesChange = hasHappened && !model.SkipsRead(&c.Spec, op, action) && !c.isInitialState(op.Key, op.Result)
	case functions.CAS:
		a.seesChange = hasHappened && !c.isInitialState(op.Key, op.Argument)
	}
	// One read of a bank has all accounts, and a read of a coordination service may set a watch.
	spansChanges := c.Model == catalog.Bank || c.Model.Subject == verdicts.OfCoordination
	a.competes = a.observes && (f.Changes() || spansChanges)
	if c.Model.ValuesAreLeaders && a.observes && op.Result != model.NilDatum {
		// A poll that names a leader is proof of an election, recorded or not. Any other poll could disagree.
		a.triesChange = true
		a.changes = true
		a.competes = true
	}
	return a
}

// leavesInitialState reports whether a successful change may be missed without any trace, as a write of the initial
// value or a dequeue from an empty queue may.
func (c *Input) leavesInitialState(op *histories.Operation, f functions.Function) bool {
	switch {
	case f.Reads():
		return op.Result == model.NilDatum
	case c.Spec.Model.Register && op.Version == histories.UnknownVersion:
		return recorded.ValueLeftBy(c.History, op) == c.Spec.Start(op.Key)
	}
	return false
}

// isInitialState reports whether a read returned what its key held at first.
func (c *Input) isInitialState(key int32, result histories.Datum) bool {
	start := c.Spec.Start(key)
	if result == start || c.Spec.Model.Register || start != model.NilDatum {
		return result == start
	}
	// Other objects begin as an empty collection, an empty string or 0.
	value := c.History.Data.Unpack(result)
	isEmpty := true
	isCollection := value.EachElement(func(histories.Value) { isEmpty = false })
	return (isCollection && isEmpty) || value == histories.Int(0) || value == histories.String("")
}

// accessesOfSteps yields an access for each step of each transaction. Its key is an index into Data.StepKeys.
func (c *Input) accessesOfSteps(yield func(access) bool) {
	h := c.History
	for i := range h.Operations {
		op := &h.Operations[i]
		hasHappened := op.Outcome == histories.Happened
		from, to := recorded.StepsOf(h, op)
		for n := from; n < to; n++ {
			step := h.Data.Step(n)
			a := access{op: op, key: step.Key}
			if step.Changes() {
				a.triesChange = true
				a.changes = hasHappened
				// The versions of two writes could contradict each other.
				a.observes = hasHappened && step.Kind == histories.StepWrite && model.WrittenVersion(h, int32(i), n) != histories.Version{}
				a.competes = a.observes
			} else if hasHappened {
				a.observes = c.isSelected(op)
				a.seesChange = c.isChangeInStep(step)
				a.competes = a.observes && to-from > 1
			}
			if !yield(a) {
				return
			}
		}
	}
}

// isChangeInStep reports whether a read within a transaction returned something other than the initial value.
func (c *Input) isChangeInStep(step histories.Step) bool {
	if step.Kind == histories.StepList {
		return step.Length > 0
	}
	return step.Value != model.NilDatum && step.Value != c.Spec.InitialOfSteps[step.Key]
}

// maxRecentStates is in how many earlier states, besides the initial one, an operation of a user's model is tried.
const maxRecentStates = 4

// accessesOfUserModel yields the accesses of a model that a user has defined. Such a model does not say which of its
// updates also look at the state, as a compare-and-set does, and a porcupine model may not even tell reads from
// updates. So each operation is tried in a few states that the history reaches. If the model rejects it in one of
// them, its response depends on the state.
func (c *Input) accessesOfUserModel(yield func(access) bool) {
	h := c.History
	opsByKey := make([][]int32, len(h.Keys))
	actions := c.Spec.Actions(h)
	for i := range h.Operations {
		op := &h.Operations[i]
		opsByKey[op.Key] = append(opsByKey[op.Key], int32(i))
		isFailedUpdate := op.Outcome == histories.Failed && actions[op.F] != model.ActRead
		if isFailedUpdate && !yield(access{op: op, key: op.Key, triesChange: true}) {
			return
		}
	}
	for key, ops := range opsByKey {
		program, err := model.Compile(h, ops, &c.Spec, int32(key))
		if err != nil {
			continue // the check has reported that
		}
		recent := []uint64{program.Machine.Start()}
		for i := range program.Calls {
			call := &program.Calls[i]
			a, next := c.tryCall(program.Machine, call, recent)
			if !yield(a) {
				return
			}
			if next != recent[len(recent)-1] {
				recent = append(recent[max(0, len(recent)+1-maxRecentStates):], next)
			}
		}
	}
}

// tryCall finds out what a call does by trying it in the initial state, in the recent states, and in the state that it
// leaves itself. next is the state after the call, if it follows the last recent state.
func (c *Input) tryCall(m model.Machine, call *model.Call, recent []uint64) (a access, next uint64) {
	op := &c.History.Operations[call.Op]
	a = access{op: op, key: op.Key, observes: call.IsRead()}
	next, _ = m.Step(recent[len(recent)-1], call)
	for _, state := range slices.Concat([]uint64{m.Start(), next}, recent) {
		after, fits := m.Step(state, call)
		a.triesChange = a.triesChange || after != state
		a.observes = a.observes || !fits
	}
	_, fitsStart := m.Step(m.Start(), call)
	a.seesChange = !fitsStart
	a.changes = a.triesChange && call.Known
	a.observes = a.observes && c.isSelected(op)
	a.competes = a.observes // one operation may touch many parts of the state
	return a, next
}
