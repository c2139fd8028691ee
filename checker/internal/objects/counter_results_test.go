package objects_test

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// sumEvents lets three clients add to a counter and read it. Some results are off by one.
func sumEvents(r *rand.Rand) (events []histories.Event) {
	open := map[int]histories.Event{}
	sum := int64(0)
	for len(events) < 16 {
		client := r.IntN(3)
		e, isOpen := open[client]
		if !isOpen {
			e = histories.Event{Process: histories.Process{Client: client}, Type: histories.Invoke, F: []string{"add-and-get", "add-and-get", "add", "read"}[r.IntN(4)]}
			if len(events) == 0 {
				e.F = "add-and-get"
			}
			if e.F != "read" {
				e.Value = histories.Int(r.Int64N(4) - 1)
			}
			open[client] = e
			events = append(events, e)
			continue
		}
		delete(open, client)
		amount, _ := e.Value.AsInt()
		sum += amount
		e.Type = histories.OK
		if e.F != "add" {
			e.Value = histories.Int(sum + int64(r.IntN(12)/11))
		}
		events = append(events, e)
	}
	return events
}

func TestSumsThatAdditionsReturnAgreeWithTheReference(t *testing.T) {
	answers := map[checker.Answer]int{}
	for seed := range uint64(scale.Count(t, 2000)) {
		h, err := histories.FromEvents(sumEvents(rand.New(rand.NewPCG(seed, 6))))
		if err != nil {
			t.Fatal(err)
		}
		want := reference.Explained(h, 0, func(sum int64, op *histories.Operation) []int64 {
			amount, _ := h.Data.Unpack(op.Argument).AsInt()
			if told, isTold := h.Data.Unpack(op.Result).AsInt(); isTold && told != sum+amount {
				return nil
			}
			return []int64{sum + amount}
		})
		v, err := checker.Check(t.Context(), h, checker.Options{})
		if err != nil || v.Model != checker.Counter.String() || (v.Answer() == checker.Holds) != want || v.Answer() == checker.Undecided {
			t.Fatalf("seed %d: got %+v, %v; the reference says %v", seed, v, err, want)
		}
		answers[v.Answer()]++
	}
	if min(answers[checker.Holds], answers[checker.Violated]) < scale.Floor(t, 200) {
		t.Errorf("only %v", answers)
	}
}

func TestAmountsAreIntegers(t *testing.T) {
	for text, want := range map[string]string{
		"0 :invoke :add-and-get :x\n0 :ok :add-and-get 1\n": "the amount",
	} {
		h, err := histories.ReadHistory(strings.NewReader(text), histories.ReadOptions{})
		if err == nil {
			_, err = checker.Check(t.Context(), h, checker.Options{})
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%sgot %v", text, err)
		}
	}
}
