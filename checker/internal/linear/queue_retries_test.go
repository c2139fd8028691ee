package linear

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// simulateRetries records a correct queue. Every fifth request times out, and half of those take effect. A producer
// then sends its element again.
func simulateRetries(seed uint64) (steps []string) {
	random := rand.New(rand.NewPCG(seed, 0))
	var queue []int
	element := 1
	for range 200 {
		timesOut := random.IntN(5) == 0
		takesEffect := !timesOut || random.IntN(2) == 0
		isEnqueue := len(queue) == 0 || random.IntN(2) == 0
		if isEnqueue && takesEffect {
			queue = append(queue, element)
		}
		switch {
		case isEnqueue && timesOut:
			steps = append(steps, fmt.Sprintf("enqueue %d info", element))
		case isEnqueue:
			steps = append(steps, fmt.Sprintf("enqueue %d", element))
			element++
		case timesOut:
			steps = append(steps, "dequeue nil info")
		default:
			steps = append(steps, fmt.Sprintf("dequeue %d", queue[0]))
		}
		if !isEnqueue && takesEffect {
			queue = queue[1:]
		}
	}
	return steps
}

func TestAQueueWithRetriesHardlyEverNeedsTheSearch(t *testing.T) {
	t.Parallel()
	const maxUndecidedPerMille = 5
	histories := scale.Count(t, 10_000)
	undecided := 0
	for seed := range uint64(histories) {
		steps := simulateRetries(seed)
		h := script.History(t, steps...)
		spec := model.Spec{Model: model.Queue, NilReads: model.NilAbsent, Fallback: model.NilDatum}
		answer := Check(t.Context(), h, oneKey(h), spec, Options{Engine: verdicts.EngineFast}).Answer
		if answer == Violated {
			t.Fatalf("seed %d: a correct queue fails: %s", seed, strings.Join(steps, "; "))
		}
		if answer == Undecided {
			undecided++
		}
	}
	if 1000*undecided > maxUndecidedPerMille*histories {
		t.Errorf("%d of %d histories are undecided", undecided, histories)
	}
}
