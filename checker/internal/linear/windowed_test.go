package linear

import (
	"math/rand/v2"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
)

// TestOracleEachReduction holds each reduction of the windowed search, by
// itself and all together, against the plain search and short histories
// against the definition.
func TestOracleEachReduction(t *testing.T) {
	cases := []struct {
		name string
		use  reductions
	}{
		{"no reduction", reductions{}},
		{"matching reads are taken at once", reductions{matchingReads: true}},
		{"writes that could be hidden are free", reductions{hiddenWrites: true}},
		{"equal open calls are one", reductions{equalOpen: true}},
		{"dominated configurations are dropped", reductions{dominated: true}},
		{"open updates that nobody saw are left out", reductions{unseenOpen: true}},
		{"open updates wait for somebody who needs them", reductions{awaitedOpen: true}},
		{"equal pending updates go in order of completion", reductions{equalPending: true}},
		{"hidden writes and equal pending updates", reductions{hiddenWrites: true, equalPending: true}},
		{"hidden writes and awaited open updates", reductions{hiddenWrites: true, equalOpen: true, awaitedOpen: true}},
		{"matching reads and hidden writes", reductions{matchingReads: true, hiddenWrites: true}},
		{"hidden writes and dominated configurations", reductions{hiddenWrites: true, dominated: true}},
		{"equal open calls and dominated configurations", reductions{equalOpen: true, dominated: true}},
		{"all", allReductions},
	}
	for _, m := range modeltest.Basic {
		t.Run(m.Name, func(t *testing.T) {
			t.Parallel()
			illegal, n := 0, modeltest.Histories(t)/4
			for seed := range n {
				r := rand.New(rand.NewPCG(uint64(seed), 5))
				h, ops := modeltest.RandomHistory(r, m, 2+r.IntN(3), 4+r.IntN(7), 2+r.IntN(3))
				s := model.Spec{Model: m, NilReads: model.NilAbsent}
				var plain Answer
				for i, c := range cases {
					p, err := model.Compile(h, ops, &s, 0)
					if err != nil {
						t.Fatal(err)
					}
					got := certified(t, h, ops, &s, newWindow(&p, &searchBudget{memory: DefaultMemory}, c.use, everything))
					if i == 0 {
						plain = got
						if len(p.Calls) <= 7 && everyOrder(&p) != (plain == Holds) {
							t.Fatalf("seed %d: the plain search says %v, all orders do not", seed, plain)
						}
					}
					if got != plain {
						t.Fatalf("seed %d: with reduction %q %v, without any %v", seed, c.name, got, plain)
					}
				}
				if plain == Violated {
					illegal++
				}
			}
			if n >= 500 && illegal*10 < n {
				t.Errorf("%d of %d histories were illegal; below a tenth the agreement means little", illegal, n)
			}
		})
	}
}
