package linear

import (
	"context"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// TestWitnessesOfLongObjects holds the proofs of violations somewhere in thousands of
// operations to what is promised of them: few operations, a violation by themselves,
// and none with any one forgotten.
func TestWitnessesOfLongObjects(t *testing.T) {
	for _, m := range []*model.Model{model.Queue, model.UnorderedQueue, model.PriorityQueue, model.Stack, model.Set, model.Counter} {
		t.Run(m.Name, func(t *testing.T) {
			t.Parallel()
			violated, longest, open := 0, 0, 0
			kinds := map[string]int{}
			for seed := range scale.Count(t, 200) {
				r := rand.New(rand.NewPCG(uint64(seed), 31))
				h, ops, s := modeltest.BusyObject(m, 2+r.IntN(20), 1000+seed, 50+r.IntN(400), []int{0, 0, 2, 10}[r.IntN(4)])
				modeltest.ChangeResult(r, h, m)
				modeltest.ChangeResult(r, h, m)
				got := Check(context.Background(), h, [][]int32{ops}, s, Options{Engine: verdicts.EngineFast})
				if got.Answer == Undecided && strings.Contains(got.Reason, "dequeues of unknown outcome") {
					open++
					continue
				}
				if got.Err != nil || got.Answer == Undecided {
					t.Fatalf("seed %d: %v %v %s", seed, got.Answer, got.Err, got.Reason)
				}
				if got.Answer == Holds {
					continue // what was changed happened to fit
				}
				violated++
				checkWitness(t, h, s, verdicts.EngineFast, &got)
				longest = max(longest, len(got.Failures[0].Witness))
				kinds[got.Failures[0].Kind]++
				if t.Failed() {
					t.Fatalf("seed %d", seed)
				}
			}
			t.Log(violated, "violated:", kinds)
			if open > 10 || (open > 0 && m != model.Stack && m != model.PriorityQueue) {
				t.Errorf("%d histories stayed undecided", open)
			}
			if violated < scale.Floor(t, 40) || (len(kinds) < 3 && scale.HasFloors(t)) {
				t.Errorf("%d violations of %d kinds say little", violated, len(kinds))
			}
			if longest > 2*model.MaxLoose+3 {
				t.Errorf("a witness has %d operations", longest)
			}
		})
	}
}
