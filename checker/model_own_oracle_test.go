package checker_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/reference"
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
			for seed := range uint64(10_000) {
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
				v, err := checker.Check(h, checker.Options{Model: o.model})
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
