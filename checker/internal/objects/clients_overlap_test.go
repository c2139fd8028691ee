package objects_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// withClients returns the history of a story whose nth step is by the nth client, even if their times overlap.
func withClients(t *testing.T, steps []string, clients []int32) *histories.History {
	t.Helper()
	h := script.History(t, steps...)
	for i := range h.Operations {
		h.Operations[i].Process = clients[i]
	}
	h.ClientsOverlap = true
	return h
}

// queueWithClockError returns the steps of a correct queue or stack, in order of invocation. The clocks differ by up to
// three operations, and each completion is recorded ten operations late to allow for that.
func queueWithClockError(r *rand.Rand, m checker.Model, operations int) (steps []string, clients []int32) {
	const clientCount, maxSkew, clockError = 6, 3000, 10000 // in microseconds
	type operation struct {
		client        int32
		start, effect int
		text          string
	}
	var ops []operation
	for client := range int32(clientCount) {
		skew := r.IntN(maxSkew)
		for now := 0; len(ops) < int(client+1)*operations/clientCount; now += 500 + r.IntN(1000) {
			ops = append(ops, operation{client: client, start: now + skew, effect: now + r.IntN(500)})
		}
	}
	slices.SortStableFunc(ops, func(a, b operation) int { return cmp.Compare(a.effect, b.effect) })
	var queue []int
	for n := range ops {
		next := 0
		if m == checker.Stack {
			next = len(queue) - 1
		}
		switch {
		case r.IntN(operations) > n: // so that the queue first grows, and then drains
			queue = append(queue, n)
			ops[n].text = fmt.Sprint("enqueue q ", n)
		case len(queue) == 0:
			ops[n].text = "dequeue q nil"
		default:
			ops[n].text = fmt.Sprint("dequeue q ", queue[next])
			queue = slices.Delete(queue, next, next+1)
		}
	}
	slices.SortStableFunc(ops, func(a, b operation) int { return cmp.Compare(a.start, b.start) })
	for _, op := range ops {
		steps = append(steps, fmt.Sprintf("%dus..%dus %s", op.start, op.start+clockError, op.text))
		clients = append(clients, op.client)
	}
	return steps, clients
}

func levelsOf(t *testing.T, h *histories.History, m checker.Model) map[verdicts.Level]verdicts.Answer {
	t.Helper()
	v, err := checker.Check(t.Context(), h, checker.Options{Model: m})
	if err != nil {
		t.Fatal(err)
	}
	return v.Levels
}

func TestAHealthyQueueWithClockErrorIsLinearizable(t *testing.T) {
	t.Parallel()
	for _, m := range []checker.Model{checker.Queue, checker.Stack, checker.UnorderedQueue} {
		for seed := range uint64(2) {
			steps, clients := queueWithClockError(rand.New(rand.NewPCG(seed, 4)), m, 300)
			if got := levelsOf(t, withClients(t, steps, clients), m)[checker.Linearizable]; got != checker.Holds {
				t.Errorf("%s, seed %d: got %s", m, seed, got)
			}
		}
	}
}

// Each ending is linearizable if the order of its clients is ignored.
func TestAViolationOfAClientsOrderDoesNotPassAfterManyCorrectOperations(t *testing.T) {
	t.Parallel()
	for _, ending := range []struct {
		steps        []string
		clients      []int32
		mayBeUnknown bool
	}{
		{[]string{"9s..10s enqueue r 1", "9.1s..10s enqueue r 7", "9.2s..10s enqueue r 2", "9.3s..10s enqueue r 8", "11s dequeue r 2", "12s dequeue r 1"}, []int32{1, 2, 1, 2, 3, 4}, false},
		{[]string{"8s enqueue r 1", "9s enqueue r 2", "10s..11s dequeue r 2", "10.1s..11s dequeue r 1", "10.2s..11s enqueue r 3"}, []int32{1, 2, 3, 3, 4}, false},
		{[]string{"9s..10s enqueue r 1", "9.1s..10s enqueue s 2", "9.2s..10s dequeue s nil", "9.3s..10s dequeue r nil"}, []int32{1, 2, 1, 2}, true},
	} {
		steps, clients := queueWithClockError(rand.New(rand.NewPCG(0, 4)), checker.Queue, 120)
		levels := levelsOf(t, withClients(t, append(steps, ending.steps...), append(clients, ending.clients...)), checker.Queue)
		for _, l := range []verdicts.Level{checker.Linearizable, checker.OrderedLag} {
			if isOpen := ending.mayBeUnknown && levels[l] == checker.Undecided; levels[l] != checker.Violated && !isOpen {
				t.Errorf("%s: %s is %s", ending.steps, l, levels[l])
			}
		}
	}
}
