package order

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// manyReplicas returns two registers with forty replicas that lag. Some writes time out, and a replica rarely goes back.
func manyReplicas(t *testing.T, r *rand.Rand) *histories.History {
	var events []histories.Event
	states := [][2]histories.Value{{}}
	applied := make([]int, 40)
	for client := range 120 {
		key := r.IntN(2)
		call := histories.Event{Process: histories.Process{Client: client}, Type: histories.Invoke, F: "read", Key: histories.Int(int64(key))}
		done := call
		done.Type = histories.OK
		if r.IntN(3) == 0 {
			call.F, done.F = "write", "write"
			call.Value = histories.Int(r.Int64N(100))
			next := states[len(states)-1]
			next[key] = call.Value
			states = append(states, next)
			if r.IntN(8) == 0 {
				done.Type = histories.Info
			}
		} else {
			node := r.IntN(len(applied))
			applied[node] = max(applied[node], len(states)-1-r.IntN(6))
			if r.IntN(60) == 0 {
				applied[node] /= 2
			}
			done.Node = fmt.Sprint("n", node)
			done.Value = states[applied[node]][key]
		}
		events = append(events, call, done)
	}
	h, err := histories.FromEvents(events)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestLookingUpReadsByValueFindsTheSameOrder(t *testing.T) {
	r := rand.New(rand.NewPCG(166, 1))
	answers := map[linear.Answer]int{}
	for range 300 {
		h := manyReplicas(t, r)
		v := NewView(h, EveryPath)
		f, err := newCommonFinder(&v, &model.Spec{Model: model.Register, NilReads: model.NilAbsent}, func(int64) bool { return false })
		if err != nil {
			t.Fatal(err)
		}
		indexed, plain := f.newSearch(f.calls, histories.Open), f.newSearch(f.calls, histories.Open)
		plain.minIndexedObservers = math.MaxInt // so that it looks at all observers
		got, want := indexed.run(f.steps), plain.run(f.steps)
		if got != want || !slices.Equal(indexed.sequence(), plain.sequence()) {
			t.Fatalf("got %s with %v, want %s with %v:\n%s", got, indexed.sequence(), want, plain.sequence(), modeltest.Show(h))
		}
		answers[want]++
	}
	if min(answers[linear.Holds], answers[linear.Violated]) < 20 {
		t.Errorf("the answers were %v, so the agreement means little", answers)
	}
}
