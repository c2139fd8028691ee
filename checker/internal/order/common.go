package order

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/algorithms/radix"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// CommonOrder is the answer to whether the keys of a view have one order together, as graph defines it. The graph needs
// to know the order of each key, and which write each read saw. This answer comes from a search, which does not. So it
// also serves repeated values, deletes, sets, counters and every other object.
//
//	add 1 to x
//	add 2 to y
//	n2 reads y {2}
//	n2 reads x {}      each set alone only lags, but n2 skipped a change
type CommonOrder struct {
	// Answer holds only if other code has replayed the order, and is violated only if a search has tried all orders of Proof.
	Answer linear.Answer
	// Sequence is the order if Answer holds, as indexes into History.Operations.
	Sequence []int32
	// Proof has operations that fit no order, whether or not the updates that it leaves out took effect. It is in order of
	// invocation. If too many updates are needed to show them, it has only the reads, and OmitsUpdates is set.
	Proof        []int32
	OmitsUpdates bool
	// Bug is set if the replay has refused an order.
	Bug string
}

// commonFinder runs the searches for a CommonOrder.
type commonFinder struct {
	view   *View
	spec   *model.Spec
	keys   []preparedKey // by index into History.Keys
	calls  []keyedCall
	isFull func(held int64) bool
	// steps is what remains of the limit on the work of all searches for a proof.
	steps int
	// patience is for how many steps a search may get no further.
	patience int
}

// The limit on the work of a search, and of all searches for its proof together.
const (
	commonSteps        = 5 * maxStepsWithoutProgress
	commonStepsPerCall = 500
	// setupStepsPerCall is what the preparation of a search counts for.
	setupStepsPerCall = 10
	// shortPatience is for the linearization of objects such as locks and queues. A wrong order of their updates
	// may show only much later, so more backtracking would rarely help.
	shortPatience = 200_000
)

// FindCommonOrder looks for one order of all keys in which no read after the position final is old. It gives up once isFull
// returns true for the bytes that it holds.
func FindCommonOrder(v *View, spec *model.Spec, final int32, isFull func(held int64) bool) CommonOrder {
	return FindCommonOrderWithin(v, spec, final, math.MaxInt, isFull)
}

// FindCommonOrderWithin is like FindCommonOrder, but also gives up after a number of steps.
func FindCommonOrderWithin(v *View, spec *model.Spec, final int32, maxSteps int, isFull func(held int64) bool) CommonOrder {
	maxSteps -= setupStepsPerCall * v.countOperations()
	if maxSteps <= 0 {
		return CommonOrder{Answer: linear.Undecided}
	}
	f, err := newCommonFinder(v, spec, isFull)
	if err != nil {
		return CommonOrder{Answer: linear.Undecided}
	}
	f.steps = min(f.steps, maxSteps)
	return f.findOrder(final)
}

// FindLinearization looks for one order of all keys in which no read is old. Unlike package linear, it keeps the order of
// each client even where the clocks do not show it. That order connects the keys, so they cannot be checked separately.
func FindLinearization(v *View, spec *model.Spec, isFull func(held int64) bool) CommonOrder {
	f, err := newCommonFinder(v, spec, isFull)
	if err != nil {
		return CommonOrder{Answer: linear.Undecided}
	}
	for i := range f.calls {
		c := &f.calls[i]
		c.observer = noObserver // real time orders the reads of all observers alike
		c.seesState = c.Action != model.ActWrite
	}
	if f.usesMachines() || f.hasOrderedQueues() {
		f.patience = shortPatience
	}
	if overtaking := f.findOvertaking(); overtaking != nil {
		return CommonOrder{Answer: linear.Violated, Proof: overtaking}
	}
	return f.findOrder(beforeAllCalls)
}

// usesMachines reports whether some key has no rules but the steps of its model.
func (f *commonFinder) usesMachines() bool {
	return slices.ContainsFunc(f.keys, func(k preparedKey) bool { return k.machine != nil })
}

func (f *commonFinder) hasOrderedQueues() bool {
	return f.spec.Model == model.Queue || f.spec.Model == model.Stack
}

// beforeAllCalls is the position of the final reads in a search for a linearization, where every read must be fresh.
const beforeAllCalls = -1

func (f *commonFinder) findOrder(final int32) CommonOrder {
	s := f.newSearch(f.calls, final)
	answer := s.run(f.steps)
	if answer == linear.Undecided && f.view.History.ClientsOverlap {
		if successful := f.searchIncompletely(final); successful != nil {
			s = successful
			answer = linear.Holds
		}
	}
	if answer == linear.Holds {
		if err := f.verifyOrder(s); err != nil {
			return CommonOrder{Answer: linear.Undecided, Bug: fmt.Sprintf("internal error: the order of all keys is wrong: %v; please report this history", err)}
		}
		return CommonOrder{Answer: linear.Holds, Sequence: s.sequence()}
	}
	if f.patience == shortPatience {
		f.steps = shortPatience
	}
	return f.findProof(s, answer)
}

// sequence returns the calls that are placed, as indexes into History.Operations.
func (s *commonSearch) sequence() []int32 {
	sequence := make([]int32, len(s.placements))
	for n, p := range s.placements {
		sequence[n] = s.calls[p.call].Op
	}
	return sequence
}

// searchIncompletely tries the searches that may miss an order. It returns one that has found an order, or nil.
func (f *commonFinder) searchIncompletely(final int32) *commonSearch {
	if s := f.searchByRepairs(final); s != nil {
		return s
	}
	return f.searchWithShorterCalls(final)
}

// searchWithShorterCalls returns a search that has found an order, or nil. An error of the clocks makes every call longer,
// and the search may get lost among the orders that this allows. It has fewer choices if calls end sooner, and an order of
// such calls also fits the real ones.
func (f *commonFinder) searchWithShorterCalls(final int32) *commonSearch {
	calls := slices.Clone(f.calls)
	for range maxShortenings {
		for i := range calls {
			if c := &calls[i]; c.Known {
				c.Completed -= (c.Completed - c.Invoked) / 3
			}
		}
		s := f.newSearch(calls, final)
		switch s.run(f.steps) {
		case linear.Holds:
			return s
		case linear.Violated:
			return nil
		case linear.Undecided:
		}
	}
	return nil
}

// maxShortenings is how often calls lose a third of their length.
const maxShortenings = 4

func newCommonFinder(v *View, spec *model.Spec, isFull func(held int64) bool) (*commonFinder, error) {
	h := v.History
	f := &commonFinder{view: v, spec: spec, keys: make([]preparedKey, len(v.Keys)), patience: maxStepsWithoutProgress}
	isPerKey := h.OrderedPerKey()
	type observerOfKey struct {
		Observer
		key int32
	}
	perKeyObservers := map[observerOfKey]Observer{}
	var machines []model.Machine
	f.calls = make([]keyedCall, 0, v.countOperations())
	for key := range int32(len(v.Keys)) {
		prepared, calls, err := prepareKey(v, spec, key)
		if err != nil {
			return nil, err
		}
		f.keys[key] = prepared
		if prepared.machine != nil {
			machines = append(machines, prepared.machine)
		}
		for _, c := range calls {
			op := &h.Operations[c.Op]
			observer := ObserverOf(h, op)
			if isPerKey[op.Path] { // each key of such a path has its own observers, with numbers that no real one has
				id := observerOfKey{observer, key}
				observer = cmp.Or(perKeyObservers[id], noObserver-1-Observer(len(perKeyObservers)))
				perKeyObservers[id] = observer
			}
			f.calls = append(f.calls, keyedCall{Call: c, key: key, observer: observer, seesState: c.IsRead()})
		}
	}
	f.calls = radix.Sorted(f.calls, func(c keyedCall) int64 { return int64(c.Op) })
	f.steps = commonSteps + commonStepsPerCall*len(f.calls)
	f.isFull = func(held int64) bool {
		for _, m := range machines {
			held += m.Bytes()
		}
		return isFull(held)
	}
	return f, nil
}

// verifyOrder checks the order of a successful search against the definition, without any of the search's rules.
func (f *commonFinder) verifyOrder(s *commonSearch) error {
	h := f.view.History
	byKey := make([][]int32, len(f.keys))
	isInOrder := make([]bool, len(f.calls))
	// These are the latest invocations so far: of a call that real time binds, of such a call of each client, and of a read
	// of each observer.
	latestBound := int32(-1)
	latestOfClient := map[int32]int32{}
	latestRead := map[Observer]int32{}
	for _, p := range s.placements {
		c := &f.calls[p.call]
		op := &h.Operations[c.Op]
		switch {
		case isInOrder[p.call]:
			return fmt.Errorf("event %d is in it twice", op.Invoked)
		case c.Known && op.Completed < latestBound:
			return fmt.Errorf("event %d comes after event %d", op.Invoked, latestBound)
		case c.Known && h.ClientsOverlap && op.Invoked < latestOfClient[op.Process]:
			return fmt.Errorf("event %d comes after a later call of its client", op.Invoked)
		case c.IsRead() && op.Completed < latestRead[c.observer]:
			return fmt.Errorf("event %d comes after a later read of its observer", op.Invoked)
		}
		isInOrder[p.call] = true
		if c.IsRead() {
			latestRead[c.observer] = max(latestRead[c.observer], op.Invoked)
		}
		if !c.mayBeOld(s.final) {
			latestBound = max(latestBound, op.Invoked)
			latestOfClient[op.Process] = max(latestOfClient[op.Process], op.Invoked)
		}
		byKey[c.key] = append(byKey[c.key], c.Op)
	}
	for i := range f.calls {
		if f.calls[i].Known && !isInOrder[i] {
			return fmt.Errorf("event %d is missing", f.calls[i].Invoked)
		}
	}
	spec := *f.spec
	if spec.Model.Register {
		spec.Model = model.RisingRegister
	}
	for key, order := range byKey {
		if err := model.Replay(h, &spec, int32(key), order); err != nil {
			return err
		}
	}
	return nil
}

// LastRead returns the last read of a proof, or its last operation if it has no read.
func (c *CommonOrder) LastRead(h *histories.History) int32 {
	for _, i := range slices.Backward(c.Proof) {
		if h.Operations[i].F == histories.Read {
			return i
		}
	}
	return c.Proof[len(c.Proof)-1]
}
