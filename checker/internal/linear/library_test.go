package linear

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

var played = []*model.Model{model.Bank, model.Counter, model.FencedLock, model.AckQueue, model.KeyValue, model.Registers}

// play returns the history of a game, and its specification. The balances of half of the banks
// are not known at first.
func play(t *testing.T, g modeltest.Game, r *rand.Rand) (*histories.History, model.Spec) {
	if g.Values == 0 && (g.Model == model.Bank || g.Model == model.Counter) {
		g.Values = 5
	}
	h, initial := g.Play(t, r)
	s := model.Spec{Model: g.Model, NilReads: model.NilAbsent}
	if r.IntN(2) == 0 {
		s.Fallback = h.Data.Pack(initial)
	}
	return h, s
}

// playShort also gives some of the other objects an initial value, which may not fit.
func playShort(t *testing.T, m *model.Model, seed, clients int) (*histories.History, model.Spec) {
	r := rand.New(rand.NewPCG(uint64(seed), 71))
	h, s := play(t, modeltest.Game{
		Model: m, Clients: 1 + r.IntN(clients), Operations: 2 + r.IntN(12), Unknown: []float64{0, 0.1, 0.3}[r.IntN(3)],
		Values: []int{0, 0, 2}[r.IntN(3)], Variant: r.IntN(2) == 0, Wrong: r.IntN(3), Lose: float64(r.IntN(3)/2) / 4,
	}, r)
	initial := map[*model.Model]histories.Value{
		model.Counter: histories.Int(1), model.FencedLock: histories.Int(1),
		model.AckQueue: histories.List(histories.Int(2)), model.KeyValue: histories.String("x1"),
	}
	if v, ok := initial[m]; ok && r.IntN(6) == 0 {
		s.Fallback = h.Data.Pack(v)
	}
	return h, s
}

// byDefinition returns what porcupine says with nothing but the definition of a model.
func byDefinition(t *testing.T, h *histories.History, s model.Spec) Answer {
	if s.Model.Own != nil {
		s.Model = &model.Model{Name: "definition", Own: s.Model.Own}
	}
	p, err := model.Compile(h, oneKey(h)[0], &s, 0)
	if err != nil {
		t.Fatal(err)
	}
	return porcupineKey(context.Background(), &p, &searchBudget{memory: DefaultMemory, steps: 200_000}).answer
}

// The proofs of two reads look only so far back, which short histories do not reach.
func TestOracleRulesOnLongerHistories(t *testing.T) {
	for _, m := range played {
		t.Run(m.Name, func(t *testing.T) {
			t.Parallel()
			answers := map[Answer]int{}
			for seed := range modeltest.Histories(t) / 40 {
				r := rand.New(rand.NewPCG(uint64(seed), 83))
				h, s := play(t, modeltest.Game{Model: m, Clients: 2 + r.IntN(3), Operations: 250, Unknown: 0.005, Variant: r.IntN(2) == 0, Wrong: r.IntN(2), Lose: 0.002}, r)
				want, got := byDefinition(t, h, s), Check(context.Background(), h, oneKey(h), s, Options{})
				answers[want]++
				if want != Undecided && got.Answer != want {
					t.Fatalf("seed %d: %s by %s (%s) %+v, porcupine: %s", seed, got.Answer, got.Engine, got.Reason, got.Failures, want)
				}
			}
			if modeltest.Histories(t) >= 200 && (answers[Holds] == 0 || answers[Violated] == 0) {
				t.Errorf("%v: too few of one kind", answers)
			}
		})
	}
}

func TestOracleRulesOfTheLibrary(t *testing.T) {
	for _, m := range played {
		t.Run(m.Name, func(t *testing.T) {
			t.Parallel()
			n, ruled, kinds := 5*modeltest.Histories(t), map[Answer]int{}, map[string]int{}
			for seed := range n {
				h, s := playShort(t, m, seed, 5)
				want := byDefinition(t, h, s)
				got := Check(context.Background(), h, oneKey(h), s, Options{})
				if got.Answer != want {
					modeltest.LogOperations(t, h)
					t.Fatalf("seed %d, from %v: %s by %s (%s) %+v, porcupine: %s", seed, h.Data.Unpack(s.Fallback), got.Answer, got.Engine, got.Reason, got.Failures, want)
				}
				if got.Engine == verdicts.EngineFast {
					ruled[got.Answer]++
				}
				for _, f := range got.Failures {
					kinds[f.Kind]++
					if len(f.Witness) == 0 || !slices.IsSorted(f.Witness) || (got.ConfirmedBy == "" && !strings.Contains(f.Kind, "two places")) {
						modeltest.LogOperations(t, h)
						t.Fatalf("seed %d: witness %+v, confirmed by %q", seed, f, got.ConfirmedBy)
					}
				}
			}
			t.Log(ruled, kinds)
			if n >= 500 && ((ruled[Holds] < n/5 && m != model.Registers) || ruled[Violated] < n/25) {
				t.Errorf("of %d histories the rules decided %v, which says little", n, ruled)
			}
		})
	}
}

// The plain objects that check certificates accept the same orders as the definitions.
func TestOraclePlainObjectsOfTheLibrary(t *testing.T) {
	for _, m := range []*model.Model{model.Bank, model.AckQueue} {
		for seed := range 2 * modeltest.Histories(t) {
			h, s := playShort(t, m, seed, 3)
			p, err := model.Compile(h, oneKey(h)[0], &s, 0)
			if err != nil {
				t.Fatal(err)
			}
			var order []int32
			state, legal := p.Machine.Start(), true
			for _, c := range p.Calls {
				next, ok := p.Machine.Step(state, &c)
				order, state, legal = append(order, c.Op), next, legal && ok
			}
			if err := model.Certify(h, oneKey(h)[0], &s, 0, order); legal != (err == nil) {
				modeltest.LogOperations(t, h)
				t.Fatalf("%s, seed %d: the definition says %v, the plain object %v", m, seed, legal, err)
			}
		}
	}
}

// Long histories of many clients are decided within the limits on steps, and with few operations
// as the proof.
func TestLongHistoriesOfTheLibrary(t *testing.T) {
	for _, m := range slices.DeleteFunc(slices.Clone(played), func(m *model.Model) bool { return m == model.Registers }) {
		for _, wrong := range []int{0, 3} {
			t.Run(fmt.Sprint(m, ", ", wrong, " wrong"), func(t *testing.T) {
				t.Parallel()
				violated := 0
				for seed := range 8 {
					r := rand.New(rand.NewPCG(uint64(seed), 73))
					h, s := play(t, modeltest.Game{
						Model: m, Clients: []int{3, 10, 20}[seed%3], Operations: 1500, Unknown: float64(seed%2) / 100, Wrong: wrong,
					}, r)
					got := Check(context.Background(), h, oneKey(h), s, Options{Memory: 64 << 20})
					if got.Answer == Undecided || (wrong == 0 && got.Answer != Holds) {
						t.Errorf("seed %d: %s: %s", seed, got.Answer, got.Reason)
					}
					for _, f := range got.Failures {
						violated++
						if len(f.Witness) > 25 {
							t.Errorf("seed %d: the witness of %q has %d operations", seed, f.Kind, len(f.Witness))
						}
					}
				}
				if wrong > 0 && violated < 3 {
					t.Errorf("%d violations say little", violated)
				}
			})
		}
	}
}

// If appends repeat, a key needs the search. Its witness begins with a write or a delete.
func TestWitnessesOfKeysWithRepeatedAppends(t *testing.T) {
	anchored := 0
	for seed := range 12 {
		r := rand.New(rand.NewPCG(uint64(seed), 89))
		h, s := play(t, modeltest.Game{Model: model.KeyValue, Clients: 3, Operations: 600, Values: 3, Wrong: 1}, r)
		got := Check(context.Background(), h, oneKey(h), s, Options{})
		for _, f := range got.Failures {
			if f.Anchor != noAnchor {
				anchored++
			}
			if len(f.Witness) > unanchored || got.ConfirmedBy != verdicts.EnginePorcupine {
				t.Errorf("seed %d: the witness has %d operations, and is confirmed by %q", seed, len(f.Witness), got.ConfirmedBy)
			}
		}
	}
	if anchored < 3 {
		t.Errorf("%d witnesses with an anchor say little", anchored)
	}
}

// Any transaction can be an anchor: what follows it in an honest history has an order.
func TestWitnessesOfTransactionsOnRegisters(t *testing.T) {
	needs.Declare(t, needs.Long)
	var sizes []int
	for seed := range 24 {
		r := rand.New(rand.NewPCG(uint64(seed), 97))
		h, s := play(t, modeltest.Game{Model: model.Registers, Clients: 4, Operations: 300, Values: 2 + seed%2, Unknown: float64(seed%3) / 300, Lose: float64(min(seed/2, 1)) / 100}, r)
		got := Check(context.Background(), h, oneKey(h), s, Options{})
		for _, f := range got.Failures {
			sizes = append(sizes, len(f.Witness))
			if len(f.Witness) > unanchored || got.ConfirmedBy != verdicts.EnginePorcupine {
				t.Errorf("seed %d: the witness has %d operations, and is confirmed by %q", seed, len(f.Witness), got.ConfirmedBy)
			}
		}
		if got.Answer == Holds && seed < 2 {
			p, err := model.Compile(h, oneKey(h)[0], &s, 0)
			if err != nil {
				t.Fatal(err)
			}
			m := proofMinimizer{ctx: context.Background(), p: p.FromAnywhere(), budget: &searchBudget{memory: DefaultMemory}}
			if _, anchor := m.fromLatestWrite(p.Calls); anchor != noAnchor {
				t.Errorf("seed %d: what follows operation %d of a linearizable history is illegal", seed, anchor)
			}
		}
	}
	// With two values, the operations that overlap an anchor can explain too much, so one witness may stay longer.
	slices.Sort(sizes)
	if len(sizes) < 8 || sizes[len(sizes)-2] > 12 {
		t.Errorf("the witnesses have %v operations", sizes)
	}
}
