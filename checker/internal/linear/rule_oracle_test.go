package linear

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// legal is the definition of linearizability itself, for queues, sets and counters:
// it tries every order that agrees with real time, with each operation of unknown
// outcome at any place or left out.
func legal(h *histories.History, s *model.Spec) bool {
	var state []histories.Value // elements; of a counter, the sum
	initial := h.Data.Unpack(s.Fallback)
	if s.Model == model.Counter {
		state = []histories.Value{histories.Int(0)}
		if !initial.IsNil() {
			state[0] = initial
		}
	} else {
		state, _ = initial.Elements()
	}
	if modeltest.IsQueue(s.Model) {
		return reference.QueueHolds(h, s.Model.Name, state)
	}
	return reference.Explained(h, state, func(state []histories.Value, op *histories.Operation) [][]histories.Value {
		if after, ok := plainly(h, op, state, s); ok {
			return [][]histories.Value{after}
		}
		return nil
	})
}

// plainly is the state after an operation, and whether it could return what it did.
func plainly(h *histories.History, op *histories.Operation, state []histories.Value, s *model.Spec) ([]histories.Value, bool) {
	argument, result := h.Data.Unpack(op.Argument), h.Data.Unpack(op.Result)
	known := op.Outcome == histories.Happened
	switch op.F {
	case histories.Add:
		if s.Model == model.Counter {
			sum, _ := state[0].AsInt()
			n, _ := argument.AsInt()
			return []histories.Value{histories.Int(sum + n)}, true
		}
		if slices.Contains(state, argument) {
			return state, true
		}
		return append(slices.Clone(state), argument), true
	}
	if !known || (result.IsNil() && s.NilReads == model.NilUnconstrained) {
		return state, true
	}
	if s.Model == model.Counter {
		return state, result == state[0] || (result.IsNil() && state[0] == histories.Int(0))
	}
	elements, _ := result.Elements()
	return state, histories.Set(elements...) == histories.Set(state...)
}

// tally counts what a test of random histories saw.
type tally struct {
	all, violated, undecided int
	kinds                    map[string]int
}

// ruleAgrees holds the rule of a model against the definition, and its answers
// against what they promise.
func ruleAgrees(t *testing.T, h *histories.History, ops []int32, s model.Spec, n *tally) {
	t.Helper()
	want := Violated
	if legal(h, &s) {
		want = Holds
	}
	calls, err := model.CompileCalls(h, ops, &s)
	if err != nil {
		t.Fatal(err)
	}
	r, err := model.Rule(context.Background(), h, calls, &s, 0)
	n.all++
	var beyond model.BeyondError
	switch {
	case errors.As(err, &beyond):
		n.undecided++
	case err != nil:
		t.Error(err)
	case r.Kind == "":
		if want != Holds {
			t.Error("the rule accepts what has no order")
		} else if err := model.Certify(h, ops, &s, 0, r.Order); err != nil {
			t.Error(err)
		}
	default:
		n.violated++
		n.kinds[r.Kind]++
		if want != Violated {
			t.Errorf("the rule finds %q in operations %v of a history that has an order", r.Kind, r.Proof)
		}
		got := Check(context.Background(), h, [][]int32{ops}, s, Options{})
		if got.Answer != Violated || got.Engine != verdicts.EngineFast {
			t.Errorf("the check says %v by engine %s: %s %v", got.Answer, got.Engine, got.Reason, got.Err)
		} else {
			checkWitness(t, h, s, verdicts.EngineFast, &got)
		}
	}
	if t.Failed() {
		t.Logf("starts as %v; the rule: %+v", h.Data.Unpack(s.Fallback), r)
		modeltest.LogOperations(t, h)
	}
}

func TestOracleRules(t *testing.T) {
	for _, c := range []struct {
		model  *model.Model
		values int
	}{{model.Queue, 0}, {model.Queue, 4}, {model.UnorderedQueue, 0}, {model.UnorderedQueue, 4},
		{model.PriorityQueue, 0}, {model.PriorityQueue, 4}, {model.Stack, 0}, {model.Stack, 4},
		{model.Set, 0}, {model.Set, 4}, {model.Counter, 0}, {model.Counter, 4}} {
		t.Run(fmt.Sprintf("%s, %d values", c.model, c.values), func(t *testing.T) {
			t.Parallel()
			n := tally{kinds: map[string]int{}}
			for seed := range modeltest.Histories(t) * 5 {
				r := rand.New(rand.NewPCG(uint64(seed), 21))
				h, ops, s := modeltest.ObjectHistory(r, c.model, 1+r.IntN(5), 2+r.IntN(9), c.values)
				ruleAgrees(t, h, ops, s, &n)
				if t.Failed() {
					t.Fatalf("seed %d", seed)
				}
			}
			t.Logf("%+v", n)
			if n.all >= 500 && n.violated*12 < n.all {
				t.Errorf("%d of %d histories were violations; below a twelfth the agreement means little", n.violated, n.all)
			}
			if c.values == 0 && n.undecided > 0 && c.model != model.PriorityQueue && c.model != model.Stack {
				t.Errorf("%d histories stayed undecided, though everything that is added differs, or is the same every time", n.undecided)
			}
		})
	}
}
