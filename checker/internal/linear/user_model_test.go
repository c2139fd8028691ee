package linear

import (
	"math/rand/v2"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// userRegister returns a register with compare-and-set as a user would define it. Its states are pointers, and need Equal.
func userRegister(hash func(*histories.Value) uint64) model.Spec {
	d := &model.Definition[*histories.Value]{
		Name: "user's register", Reads: []string{"read"}, Updates: []string{"write", "cas"},
		Start: func(initial histories.Value) (*histories.Value, error) { return &initial, nil },
		Equal: func(a, b *histories.Value) bool { return *a == *b },
		Hash:  hash,
		Step: func(state *histories.Value, op model.Op) (*histories.Value, bool) {
			switch op.F {
			case "read":
				return state, op.Output == *state
			case "write":
				return &op.Input, true
			}
			expected, replacement, _ := op.Input.AsPair()
			return &replacement, expected == *state
		},
	}
	return model.Spec{Model: &model.Model{Name: d.Name, Own: d, IsUserDefined: true}, NilReads: model.NilAbsent}
}

// Each search of a user's model agrees with porcupine on the built-in model, also when the two take turns.
func TestOracleUserModel(t *testing.T) {
	weakHash := func(v *histories.Value) uint64 { return uint64(v.Kind()) }
	answers := map[Answer]int{}
	for seed := range uint64(600) {
		r := rand.New(rand.NewPCG(seed, 22))
		h, ops := modeltest.RandomHistory(r, model.CASRegister, 2+r.IntN(4), 2+r.IntN(14), 3)
		builtIn, err := model.Compile(h, ops, &model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}, 0)
		if err != nil || len(builtIn.Calls) == 0 {
			continue
		}
		want := porcupineKey(t.Context(), &builtIn, &searchBudget{memory: DefaultMemory}).answer
		answers[want]++
		spec := userRegister(nil)
		if seed%2 == 0 {
			spec = userRegister(weakHash)
		}
		if got := Check(t.Context(), h, [][]int32{ops}, spec, Options{ExplainSteps: int64(1 + r.IntN(500))}); got.Answer != want {
			t.Fatalf("seed %d: %s (%s), want %s", seed, got.Answer, got.Reason, want)
		}
		// With little memory, the searches need several rounds, and may give up.
		if got := Check(t.Context(), h, [][]int32{ops}, spec, Options{Memory: 8 << 10, ExplainSteps: 1}); got.Answer != want && got.Answer != Undecided {
			t.Fatalf("seed %d: %s with little memory, want %s", seed, got.Answer, want)
		}

		k := keyCheck{ctx: t.Context(), h: h, ops: ops, spec: &spec, memory: DefaultMemory, share: 1}
		calls, _ := model.CompileCalls(h, ops, &spec)
		search, _ := model.NewSearch(h, calls, &spec, 0)
		search.Continue(int64(r.IntN(8)), DefaultMemory)
		if got := k.searchBreadthFirst(calls, windowedSteps); got.answer != want {
			t.Fatalf("seed %d: the windowed search says %s (%s), want %s", seed, got.answer, got.reason, want)
		}
		got := k.searchDepthFirst(search, porcupineSteps)
		if got.answer != want {
			t.Fatalf("seed %d: the continued search says %s (%s), want %s", seed, got.answer, got.reason, want)
		}
		p, _ := model.Compile(h, ops, &spec, 0)
		exact := newWindow(&p, &searchBudget{memory: DefaultMemory}, reductions{}, everything).walkHistory(t.Context())
		if want == Violated && got.failedAt != exact.failedAt {
			t.Fatalf("seed %d: all orders fail at %d, want %d", seed, got.failedAt, exact.failedAt)
		}
	}
	if min(answers[Holds], answers[Violated]) < 50 {
		t.Errorf("the answers were %v, so the agreement means little", answers)
	}
}
