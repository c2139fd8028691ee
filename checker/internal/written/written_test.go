package written_test

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// A store applies each change at one moment between its request and its answer, and keeps all its states.
type store struct {
	kind written.Kind
	// change returns the function and argument of the nth change, and the state after it.
	change func(random *rand.Rand, n int64, state histories.Value) (f string, argument, next histories.Value)
	start  histories.Value
}

func adding(least int64) func(*rand.Rand, int64, histories.Value) (string, histories.Value, histories.Value) {
	return func(random *rand.Rand, _ int64, state histories.Value) (string, histories.Value, histories.Value) {
		sum, _ := state.AsInt()
		amount := least + random.Int64N(5)
		return "add", histories.Int(amount), histories.Int(sum + amount)
	}
}

var stores = map[string]store{
	"unique values": {written.Registers, func(_ *rand.Rand, n int64, _ histories.Value) (string, histories.Value, histories.Value) {
		return "write", histories.Int(n), histories.Int(n)
	}, histories.Nil},
	"repeated values and deletes": {written.Registers, func(random *rand.Rand, _ int64, _ histories.Value) (string, histories.Value, histories.Value) {
		if n := random.Int64N(4); n > 0 {
			return "write", histories.Int(n), histories.Int(n)
		}
		return "delete", histories.Nil, histories.Nil
	}, histories.Int(1)},
	"set": {written.Sets, func(_ *rand.Rand, n int64, state histories.Value) (string, histories.Value, histories.Value) {
		elements, _ := state.Elements()
		return "add", histories.Int(n), histories.List(append(elements, histories.Int(n))...)
	}, histories.List()},
	"growing counter": {written.Counters, adding(1), histories.Int(7)},
	"counter":         {written.Counters, adding(-2), histories.Int(7)},
}

// play returns a history in which the last read may lag, and whether that read returned another state than the newest.
func (s store) play(random *rand.Rand, isSequential bool) (events []histories.Event, isOld bool) {
	states := []histories.Value{s.start}
	const operations = 10
	for n := range int64(operations) {
		e := histories.Event{Process: histories.Process{Client: int(n)}, Type: histories.OK, F: "read", Value: states[len(states)-1]}
		if n == operations-1 {
			e.Value = states[max(0, len(states)-1-random.IntN(3))]
			isOld = e.Value != states[len(states)-1]
		} else if random.IntN(2) == 0 {
			var next histories.Value
			e.F, e.Value, next = s.change(random, n, e.Value)
			states = append(states, next)
		}
		width := int64(1)
		if !isSequential {
			width = 30
			if e.F != "read" && random.IntN(4) == 0 {
				e.Type = histories.Info
			}
		}
		call := e
		call.Type = histories.Invoke
		call.Time = 99 + 10*n - random.Int64N(width)
		e.Time = 101 + 10*n + random.Int64N(width)
		events = append(events, call, e)
	}
	slices.SortStableFunc(events, func(a, b histories.Event) int { return cmp.Compare(a.Time, b.Time) })
	return events, isOld
}

func TestOnlyOldReadsAreCalledStale(t *testing.T) {
	for name, s := range stores {
		found := 0
		for seed := range uint64(2000) {
			isSequential := seed%2 == 0
			events, isOld := s.play(rand.New(rand.NewPCG(seed, 5)), isSequential)
			h, err := histories.FromEvents(events)
			if err != nil {
				t.Fatal(err)
			}
			x := written.NewIndex(h, recorded.RolesIn(h, nil, nil), s.kind, model.Spec{Fallback: h.Data.Pack(s.start), NilReads: model.NilAbsent})
			isStale := slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
				missed := x.FirstMissed(&op)
				return missed != nil && missed.Precedes(&op)
			})
			isAmongSuspects := false
			for op, read := range x.PossiblyStaleReads(func(*histories.Operation) bool { return true }) {
				missed := x.Missed(op, read)
				isAmongSuspects = isAmongSuspects || (missed != nil && missed.Precedes(op))
			}
			if isStale != isAmongSuspects {
				t.Fatalf("%s, seed %d: PossiblyStaleReads leaves out a stale read", name, seed)
			}
			if (isStale && !isOld) || (isSequential && isOld && !isStale) {
				t.Fatalf("%s, seed %d: stale is %v, but old is %v", name, seed, isStale, isOld)
			}
			if isStale && !isSequential {
				found++
			}
		}
		if found < 50 {
			t.Errorf("%s: only %d stale reads among concurrent operations", name, found)
		}
	}
}

func TestAListMissesAnElementBeforeItsLast(t *testing.T) {
	h := script.History(t, `
		a txn [[:append x 1]]; b txn [[:append x 2]]; a txn [[:append x 3]]
		a txn [[:r x nil]] -> [[:r x [1 3]]]
		b txn [[:r x nil]] -> [[:r x [1 2 3]]]`)
	index := written.NewIndex(h, recorded.RolesIn(h, nil, nil), written.Registers, model.Spec{})
	if missed := index.FirstMissed(&h.Operations[3]); missed != &h.Operations[1] {
		t.Errorf("[1 3] missed %+v, want the append of 2", missed)
	}
	if missed := index.FirstMissed(&h.Operations[4]); missed != nil {
		t.Errorf("[1 2 3] missed %+v, want nothing", missed)
	}
}
