package deadend

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

const (
	// maxOperations is the size of the largest history that is explained.
	maxOperations = 500
	// maxSteps limits the operations that are tried and replayed for one anomaly.
	maxSteps = 200_000
	// maxResults is how many possible results are collected.
	maxResults = 4
)

// DeadEnd is where the longest valid order ends. Operations are given by the positions of their invocations.
type DeadEnd struct {
	Order []Step
	// State is what the object holds at the end of Order.
	State string
	Stuck int32
	// Possible has some results with which Stuck could have been placed.
	Possible []histories.Value
	// Missed is the operation of Order right before which Stuck would last have fitted without changing anything, or -1.
	Missed int32
	// Skipped has reads that could not be placed either, but belong to other anomalies. Unplaced has all the rest.
	Skipped, Unplaced []int32
}

// Step is an operation of an order, with the state that it leaves.
type Step struct {
	Operation int32
	State     string
}

// Finder finds the dead ends of one history.
type Finder struct {
	history       *histories.History
	spec          model.Spec
	isUserDefined bool
	// steps is the limit of each search.
	steps int
}

// NewFinder returns nil if a history is too large, or if its model has no single state, as with logs of messages.
func NewFinder(h *histories.History, d *catalog.Descriptor, o *prepare.Options) *Finder {
	if len(h.Operations) > maxOperations || recorded.LacksRealTime(h) {
		return nil
	}
	// The name of a model does not say all: the additions of a counter may return the sum.
	d, err := catalog.Choose(h, d)
	if err != nil {
		return nil
	}
	h = h.Fork()
	f := &Finder{isUserDefined: d.IsUserDefined, steps: min(maxSteps, prepare.StepsToExplain(o))}
	switch d.Subject {
	case verdicts.OfObjects:
		f.spec = prepare.SpecOf(h, d.Object.ForInspection(), o)
		h, _ = prepare.WithDeletesAsWrites(h, &f.spec)
		if recorded.HasVersions(h) {
			f.spec.Model = cmp.Or(f.spec.Model.WithVersions, f.spec.Model)
		}
	case verdicts.OfTransactions:
		f.spec = prepare.SpecOf(h, model.Registers, o) // which collects the initial values of all keys
		f.spec.Model = model.SerialTransactions
		f.spec.NilReads = model.NilAbsent
	default:
		return nil
	}
	f.history = h
	return f
}

// Find returns the dead end at one of the operations of a proof, or nil if the search finds none.
func (f *Finder) Find(ctx context.Context, proof []int32) *DeadEnd {
	ops := f.operationsAround(proof)
	if len(ops) == 0 {
		return nil
	}
	o := &object{done: ctx.Done(), history: f.history, spec: &f.spec, key: ops[0].Key, stepsLeft: f.steps}
	first, err := model.NewInspected(o.history, o.spec, o.key)
	if err != nil || slices.ContainsFunc(ops, func(op histories.Operation) bool { return first.ChoosesForUnknown(&op) }) {
		return nil
	}
	var skipped []int32
	for {
		s := runSearch(o, ops, histories.Open)
		if o.mustStop() || s.hasReachedGoal() {
			return nil
		}
		stuck := ops[s.longest.stuck]
		if slices.Contains(proof, stuck.Invoked) {
			return f.describe(s, skipped)
		}
		if !f.isRead(&stuck) {
			return nil
		}
		// Without a read there can only be more valid orders, so the dead end that remains is real.
		skipped = append(skipped, stuck.Invoked)
		ops = slices.Delete(ops, s.longest.stuck, s.longest.stuck+1)
	}
}

func (f *Finder) isRead(op *histories.Operation) bool {
	return f.spec.Actions(f.history)[op.F] == model.ActRead
}

// operationsAround returns the operations on the key of a proof that constrain its order. Of the reads, it takes only
// those on the proof's paths. It returns nil if the proof has several keys.
func (f *Finder) operationsAround(proof []int32) (ops []histories.Operation) {
	h := f.history
	keys := map[int32]bool{}
	paths := map[int16]bool{}
	for _, op := range h.Operations {
		if slices.Contains(proof, op.Invoked) {
			keys[op.Key] = true
			paths[op.Path] = paths[op.Path] || f.isRead(&op)
		}
	}
	if len(keys) != 1 {
		return nil
	}
	var ignored []int32
	if f.spec.Model.Ignored != nil {
		const lenient = true
		ignored = f.spec.Model.Ignored(h, &f.spec, lenient)
	}
	actions := f.spec.Actions(h)
	for i, op := range h.Operations {
		isOnOtherPath := actions[op.F] == model.ActRead && !paths[op.Path]
		saysNothing := op.Outcome == histories.Failed || model.SkipsRead(&f.spec, &op, actions[op.F]) || slices.Contains(ignored, int32(i))
		if keys[op.Key] && !isOnOtherPath && !saysNothing {
			ops = append(ops, op)
		}
	}
	return ops
}

func (f *Finder) describe(s *search, skipped []int32) *DeadEnd {
	order := s.longest.order
	stuck := &s.ops[s.longest.stuck]
	d := &DeadEnd{Stuck: stuck.Invoked, Missed: -1, Skipped: skipped}
	replayed := s.after(s.ops, nil)
	for place, n := range order {
		trial := s.after(s.ops, order[:place])
		fitsAsRead := trial.Execute(stuck) && (f.isRead(stuck) || trial.State() == replayed.State())
		if fitsAsRead && s.ops[n].F != histories.Read {
			d.Missed = s.ops[n].Invoked
		}
		replayed.Execute(&s.ops[n])
		d.Order = append(d.Order, Step{s.ops[n].Invoked, replayed.State().Text})
	}
	d.State = replayed.State().Text
	for n, op := range s.ops {
		if n != s.longest.stuck && !slices.Contains(order, n) {
			d.Unplaced = append(d.Unplaced, op.Invoked)
		}
	}
	s.stepsLeft = f.steps
	d.Possible = f.possibleResults(s)
	return d
}

// possibleResults returns results with which a new search gets past the operation that cannot be placed.
func (f *Finder) possibleResults(s *search) (possible []histories.Value) {
	ops := slices.Clone(s.ops)
	changed := &ops[s.longest.stuck]
	changed.Version = histories.UnknownVersion
	actual := f.history.Data.Unpack(changed.Result)
	for _, result := range f.candidateResults(s) {
		changed.Result = f.history.Data.Pack(result)
		if result != actual && len(possible) < maxResults && runSearch(s.object, ops, changed.Completed).hasReachedGoal() {
			possible = append(possible, result)
		}
	}
	return possible
}

// candidateResults returns the results that are worth trying for the operation that cannot be placed.
func (f *Finder) candidateResults(s *search) []histories.Value {
	stuck := &s.ops[s.longest.stuck]
	if stuck.F == histories.Txn && stuck.Result == model.NilDatum {
		return nil
	}
	found := map[histories.Value]bool{}
	for state, order := range s.reached[s.longest.stuck] {
		results := s.after(s.ops, order).Results(stuck)
		switch {
		case results != nil:
		case f.isUserDefined: // its Step may rely on the type of a result
			results = f.resultsOfFunction(s.ops, stuck.F)
		case stuck.F == histories.Read:
			results = []histories.Value{state.Value}
		case stuck.F == histories.Dequeue, stuck.F == histories.Pop:
			results = f.argumentsOf(s.ops) // with the nil of a dequeue
		}
		for _, result := range results {
			found[result] = true
		}
	}
	return slices.SortedFunc(maps.Keys(found), model.CompareValues)
}

func (f *Finder) resultsOfFunction(ops []histories.Operation, function histories.Func) (results []histories.Value) {
	for _, op := range ops {
		if op.F == function && op.Outcome == histories.Happened {
			results = append(results, f.history.Data.Unpack(op.Result))
		}
	}
	return results
}

func (f *Finder) argumentsOf(ops []histories.Operation) []histories.Value {
	return xslices.ConvertAll(ops, func(op histories.Operation) histories.Value { return f.history.Data.Unpack(op.Argument) })
}
