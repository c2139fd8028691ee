package checker_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// object is a model by its definition: every state that an operation can leave behind,
// where value is its argument or what it returned, and 0 stands for nil. A state is a list
// of numbers in order.
type object struct {
	model     checker.Model
	functions []string
	step      func(state []int, f string, value int, known bool) [][]int
}

// delivered marks a message that was delivered and not acknowledged.
const delivered = 10

// again marks a further delivery, which may be acknowledged too.
const again = 20

var objects = []object{
	{checker.AckQueue, []string{"enqueue", "dequeue", "dequeue", "ack"}, func(q []int, f string, value int, known bool) (after [][]int) {
		has := func(x int) bool { return slices.Contains(q, x) }
		replaced := func(x int, by ...int) []int {
			n := slices.Index(q, x)
			return slices.Sorted(slices.Values(slices.Concat(q[:n], q[n+1:], by)))
		}
		switch {
		case f == "enqueue":
			return [][]int{slices.Sorted(slices.Values(append(slices.Clone(q), value)))}
		case f == "ack" && has(value+delivered):
			return [][]int{replaced(value + delivered)}
		case f == "ack" && has(value+again):
			return [][]int{replaced(value + again)}
		case f == "ack":
			return nil
		case known && value == 0 && (len(q) == 0 || q[0] > delivered):
			after = append(after, q)
		case known && value > 0 && has(value+delivered):
			after = append(after, replaced(value+delivered, value+delivered, value+again))
		}
		for _, x := range q {
			if x < delivered && (!known || x == value) {
				after = append(after, replaced(x, x+delivered))
			} else if !known && x > delivered && x < again {
				after = append(after, replaced(x, x, x-delivered+again))
			}
		}
		return after
	}},
	{checker.FencedLock, []string{"acquire", "acquire", "release"}, func(last []int, f string, value int, known bool) (after [][]int) {
		for token := 1; token < 9; token++ {
			newer := len(last) == 0 || token > last[0]
			if f == "acquire" && newer && (!known || token == value) || f == "release" && !newer && token == last[0] && token == value {
				after = append(after, []int{token})
			}
		}
		return after
	}},
}

// explained tries every order of the operations of a history.
func (o *object) explained(h *histories.History) bool {
	return reference.Explained(h, nil, func(state []int, op *histories.Operation) [][]int {
		value := op.Argument
		if value == 0 && op.Outcome == histories.Happened {
			value = op.Result
		}
		n, _ := h.Data.Unpack(value).AsInt()
		return o.step(state, h.Functions[op.F], int(n), op.Outcome == histories.Happened)
	})
}

func TestModelsOfTheLibraryAgreeWithEveryOrder(t *testing.T) {
	for _, o := range objects {
		t.Run(o.model.String(), func(t *testing.T) {
			t.Parallel()
			answers := map[checker.Answer]int{}
			for seed := range uint64(scale.Count(t, 10_000)) {
				r := rand.New(rand.NewPCG(seed, 51))
				var b histories.Builder
				var text string
				clients := make([]string, 3) // what each is doing
				for range 4 + r.IntN(10) {
					n := r.IntN(len(clients))
					e := histories.Event{Type: histories.Invoke, Process: histories.Process{Client: n}, F: clients[n], Time: histories.UnknownTime}
					if e.F == "" {
						e.F = o.functions[r.IntN(len(o.functions))]
						clients[n] = e.F
					} else {
						e.Type, clients[n] = histories.OK, ""
					}
					value := 1 + r.IntN(3)
					if e.F == "dequeue" {
						value-- // 0: it found nothing
					}
					if returns := e.F == "dequeue" || e.F == "acquire"; returns == (e.Type == histories.OK) && value > 0 {
						e.Value = histories.Int(int64(value))
					}
					text += fmt.Sprintf("%d %s %s %v\n", n, e.Type, e.F, e.Value)
					if err := b.Add(&e); err != nil {
						t.Fatal(err)
					}
				}
				h, err := b.History()
				if err != nil {
					t.Fatal(err)
				}
				v, err := checker.Check(t.Context(), h, checker.Options{Model: o.model})
				if errors.Is(err, checker.ErrNothingChecked) {
					continue
				} else if err != nil {
					t.Fatal(err)
				}
				answers[v.Kept]++
				if want := o.explained(h); v.Kept != checker.Undecided && want != (v.Kept == checker.Holds) {
					t.Fatalf("seed %d: %s, trying every order says %v:\n%s", seed, v.Kept, want, text)
				}
			}
			t.Log(answers)
		})
	}
}

// overlapping returns a history of three clients. ask returns a function, its argument and its
// result. A fifth of the outcomes are unknown.
func overlapping(t *testing.T, r *rand.Rand, operations int, ask func(n int) (f string, in, out histories.Value)) (h *histories.History, text string) {
	t.Helper()
	var events []histories.Event
	pending := make([]*histories.Event, 3)
	for begun, busy := 0, 0; begun < operations || busy > 0; {
		switch c := r.IntN(len(pending)); {
		case pending[c] != nil:
			events, pending[c], busy = append(events, *pending[c]), nil, busy-1
		case begun < operations:
			f, in, out := ask(begun)
			e := histories.Event{Type: histories.Invoke, Process: histories.Process{Client: begun}, F: f, Value: in, Time: histories.UnknownTime}
			events, pending[c] = append(events, e), &e
			if e.Type, e.Value = histories.OK, out; r.IntN(5) == 0 {
				e.Type = histories.Info
			}
			begun, busy = begun+1, busy+1
		}
	}
	for _, e := range events {
		text += fmt.Sprintf("%d %s %s %v\n", e.Process.Client, e.Type, e.F, e.Value)
	}
	h, err := histories.FromEvents(events)
	if err != nil {
		t.Fatal(err)
	}
	return h, text
}

// agreesOn compares the check of random histories with an oracle. Both answers must be frequent,
// and only so many may be undecided.
func agreesOn(t *testing.T, m checker.Model, histories, undecided int, random func(*rand.Rand) (*histories.History, string), holds func(*histories.History) bool) {
	t.Helper()
	answers := map[checker.Answer]int{}
	for seed := range histories {
		h, text := random(rand.New(rand.NewPCG(uint64(seed), 53)))
		v, err := checker.Check(t.Context(), h, checker.Options{Model: m})
		if errors.Is(err, checker.ErrNothingChecked) {
			continue
		} else if err != nil {
			t.Fatal(err)
		}
		answers[v.Kept]++
		if want := holds(h); answers[checker.Undecided] > undecided || v.Kept != checker.Undecided && want != (v.Kept == checker.Holds) {
			t.Fatalf("seed %d: %s (%s), trying every order says %v:\n%s", seed, v.Kept, v.Reason, want, text)
		}
	}
	t.Log(answers)
	if min(answers[checker.Holds], answers[checker.Violated]) < histories/20 {
		t.Errorf("%v: too few of one kind", answers)
	}
}

func TestRepeatedAcksAgreeWithEveryOrder(t *testing.T) {
	t.Parallel()
	random := func(r *rand.Rand) (*histories.History, string) {
		return overlapping(t, r, 6+r.IntN(5), func(n int) (string, histories.Value, histories.Value) {
			message := histories.Int(1 + r.Int64N(2))
			switch {
			case n < 2:
				return "enqueue", histories.Int(int64(n + 1)), histories.Nil
			case n > 3+r.IntN(5):
				return "ack", message, message
			case r.IntN(8) == 0:
				message = histories.Nil
			}
			return "dequeue", histories.Nil, message
		})
	}
	agreesOn(t, checker.AckQueue, scale.Count(t, 3000), max(2, scale.Count(t, 20)), random, objects[0].explained)

	// A second ack needs a dequeue of unknown outcome, and so does an empty dequeue in some orders.
	h, text := random(rand.New(rand.NewPCG(9316, 53)))
	if v, err := checker.Check(t.Context(), h, checker.Options{Model: checker.AckQueue}); err != nil || v.Kept == checker.Violated || !objects[0].explained(h) {
		t.Errorf("got %+v, %v; want no violation in\n%s", v, err, text)
	}
}

// A bank without an initial value is right if it is right from some start.
func TestBanksWithAnUnknownStartAgreeWithEveryStart(t *testing.T) {
	t.Parallel()
	const total = 2
	field := func(name string, n int64) histories.Pair {
		return histories.Pair{Key: histories.String(name), Value: histories.Int(n)}
	}
	number := func(v histories.Value, n int) int64 {
		pairs, _ := v.Pairs() // sorted by name
		x, _ := pairs[n].Value.AsInt()
		return x
	}
	agreesOn(t, checker.Bank, scale.Count(t, 1500), 0, func(r *rand.Rand) (*histories.History, string) {
		transfers, first := 1+r.IntN(4), r.Int64N(total+1)
		return overlapping(t, r, transfers+2, func(n int) (string, histories.Value, histories.Value) {
			if n >= transfers {
				return "read", histories.Nil, histories.Map(field("0", first), field("1", total-first))
			}
			from := r.Int64N(2)
			transfer := histories.Map(field("amount", r.Int64N(4)-1), field("from", from), field("to", 1-from))
			return "transfer", transfer, transfer
		})
	}, func(h *histories.History) bool {
		return slices.ContainsFunc([][2]int64{{0, 2}, {1, 1}, {2, 0}}, func(start [2]int64) bool {
			return reference.Explained(h, start, func(held [2]int64, op *histories.Operation) [][2]int64 {
				if op.F != histories.Read {
					v := h.Data.Unpack(op.Argument)
					held[number(v, 1)] -= number(v, 0)
					held[number(v, 2)] += number(v, 0)
				} else if op.Outcome == histories.Happened && number(h.Data.Unpack(op.Result), 0) != held[0] {
					return nil
				}
				if min(held[0], held[1]) < 0 {
					return nil
				}
				return [][2]int64{held}
			})
		})
	})
}
