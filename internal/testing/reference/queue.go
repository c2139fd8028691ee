package reference

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Explained reports whether one order of all operations of an object agrees with real time
// and with what each returned. after returns the states that an operation can leave behind:
// none if it does not fit. Operations of unknown outcome may be left out.
func Explained[S any](h *histories.History, start S, after func(S, *histories.Operation) []S) bool {
	var ops []*histories.Operation
	for i := range h.Operations {
		if op := &h.Operations[i]; op.Outcome != histories.Failed {
			ops = append(ops, op)
		}
	}
	if len(ops) > MaxOperations {
		panic("reference: the history is too long to try every order")
	}
	failed := map[string]bool{} // sets of operations and states that lead nowhere
	var from func(placed uint64, state S) bool
	from = func(placed uint64, state S) bool {
		end, done := histories.Open, true
		for i, op := range ops {
			if placed>>i&1 == 0 && op.Outcome == histories.Happened {
				end, done = min(end, op.Completed), false
			}
		}
		key := fmt.Sprint(placed, state)
		if done || failed[key] {
			return done
		}
		for i, op := range ops {
			if placed>>i&1 == 1 || op.Invoked > end {
				continue
			}
			for _, next := range after(state, op) {
				if from(placed|1<<i, next) {
					return true
				}
			}
		}
		failed[key] = true
		return false
	}
	return from(0, start)
}

// QueueHolds reports whether a history of one queue is linearizable: whether every dequeue
// returned what the model lets it take, in some order that agrees with real time.
func QueueHolds(h *histories.History, model string, first []histories.Value) bool {
	return Explained(h, first, func(elements []histories.Value, op *histories.Operation) (all [][]histories.Value) {
		if op.F == histories.Enqueue || op.F == histories.Push {
			return [][]histories.Value{append(slices.Clone(elements), h.Data.Unpack(op.Argument))}
		}
		returned, known := h.Data.Unpack(op.Result), op.Outcome == histories.Happened
		if len(elements) == 0 && (!known || returned.IsNil()) {
			return [][]histories.Value{elements}
		}
		for _, at := range Takes(model, elements) {
			if !known || elements[at] == returned {
				all = append(all, slices.Delete(slices.Clone(elements), at, at+1))
			}
		}
		return all
	})
}

// Takes lists the places of the elements that a dequeue may take. The elements are in the
// order in which they came.
func Takes(model string, elements []histories.Value) (places []int) {
	if len(elements) == 0 {
		return nil
	}
	switch model {
	case "queue":
		return []int{0}
	case "stack":
		return []int{len(elements) - 1}
	}
	least := slices.MinFunc(elements, func(a, b histories.Value) int { return cmp.Compare(asInt(a), asInt(b)) })
	for at, v := range elements {
		if model == "unordered-queue" || v == least {
			places = append(places, at)
		}
	}
	return places
}

func asInt(v histories.Value) int64 {
	n, _ := v.AsInt()
	return n
}

// QueueEvents makes a short history of a queue, in some of which an answer is wrong. The
// names of its functions are given.
func QueueEvents(r *rand.Rand, model, enqueue, dequeue string) (events []histories.Event) {
	var elements []histories.Value
	clients := make([]*histories.Event, 2+r.IntN(3))
	for left := 4 + r.IntN(8); left > 0 || slices.ContainsFunc(clients, func(e *histories.Event) bool { return e != nil }); {
		n := r.IntN(len(clients))
		e := histories.Event{Type: histories.Invoke, Index: len(events), Process: histories.Process{Client: n}, F: dequeue}
		switch open := clients[n]; {
		case open == nil && left > 0:
			if left--; r.IntN(2) == 0 {
				e.F, e.Value = enqueue, histories.Int(int64(r.IntN(100)))
			}
			clients[n] = &e
		case open == nil:
			continue
		default:
			e.Type, e.F, e.Value = histories.OK, open.F, open.Value
			if e.F == enqueue {
				elements = append(elements, e.Value)
			} else if places := Takes(model, elements); len(places) > 0 {
				at, wrong := places[r.IntN(len(places))], r.IntN(3) == 0
				if wrong {
					at = r.IntN(len(elements))
				}
				if e.Value = elements[at]; !wrong { // else it may be taken again
					elements = slices.Delete(elements, at, at+1)
				}
			}
			if clients[n] = nil; r.IntN(10) == 0 {
				e.Type = histories.Info
			}
		}
		events = append(events, e)
	}
	return events
}
