package linear

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// everyOrder is the definition itself: it tries all orders that agree with
// real time, leaving any unknown operation out or putting it in.
func everyOrder(p *model.Program) bool {
	taken := make([]bool, len(p.Calls))
	var try func(state uint64) bool
	try = func(state uint64) bool {
		limit, left := histories.Open, false
		for i := range p.Calls {
			if !taken[i] && p.Calls[i].Known {
				left = true
				limit = min(limit, p.Calls[i].Completed)
			}
		}
		if !left {
			return true
		}
		for i := range p.Calls {
			c := &p.Calls[i]
			if taken[i] || c.Invoked > limit {
				continue
			}
			if next, ok := p.Machine.Step(state, c); ok {
				taken[i] = true
				if try(next) {
					return true
				}
				taken[i] = false
			}
		}
		return false
	}
	return try(p.Machine.Start())
}

// TestOracleEnginesAgree holds the engines, porcupine and, where the history is
// short, the definition against each other on random histories, and every
// witness against what witness.go promises of it.
func TestOracleEnginesAgree(t *testing.T) {
	for _, m := range modeltest.Basic {
		for _, values := range []int{0, 3} {
			t.Run(fmt.Sprintf("%s, %d distinct values", m, values), func(t *testing.T) {
				t.Parallel()
				n, illegal := modeltest.Histories(t)/2, 0
				for seed := range n {
					r := rand.New(rand.NewPCG(uint64(seed), uint64(values)))
					h, ops := modeltest.RandomHistory(r, m, 2+r.IntN(4), 2+r.IntN(11), values)
					s := model.Spec{Model: m, NilReads: model.NilAbsent}
					if got := agree(t, h, ops, s); got == Violated {
						illegal++
					}
					if t.Failed() {
						t.Fatalf("seed %d", seed)
					}
				}
				if n >= 500 && illegal*12 < n {
					t.Errorf("%d of %d histories were illegal; below a twelfth the agreement means little", illegal, n)
				}
			})
		}
	}
}

// A model made by NewModel gets the same answers as the checker's own.
func TestOracleOwnModels(t *testing.T) {
	for seed := range modeltest.Histories(t) / 2 {
		r := rand.New(rand.NewPCG(uint64(seed), 21))
		h, ops := modeltest.RandomHistory(r, model.CASRegister, 2+r.IntN(4), 2+r.IntN(11), 2)
		keys := [][]int32{ops}
		want := Check(context.Background(), h, keys, model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}, Options{})
		got := Check(context.Background(), h, keys, model.Spec{Model: model.KeyValue, NilReads: model.NilAbsent}, Options{})
		if got.Answer != want.Answer || got.ConfirmedBy != want.ConfirmedBy {
			t.Fatalf("seed %d: %v (%s) confirmed by %q, want %v confirmed by %q", seed, got.Answer, got.Reason, got.ConfirmedBy, want.Answer, want.ConfirmedBy)
		}
	}
}

// agree checks one history with every engine.
func agree(t *testing.T, h *histories.History, ops []int32, s model.Spec) Answer {
	t.Helper()
	p, err := model.Compile(h, ops, &s, 0)
	if err != nil {
		t.Fatal(err)
	}
	want := porcupineKey(context.Background(), &p, &searchBudget{memory: DefaultMemory}).answer
	if len(p.Calls) <= 7 {
		if everyOrder(&p) != (want == Holds) {
			t.Errorf("all orders: %v, porcupine: %v", everyOrder(&p), want)
		}
	}
	for _, engine := range []verdicts.Engine{verdicts.EngineAuto, verdicts.EngineFast, verdicts.EngineWindowed, verdicts.EnginePorcupine} {
		keys := [][]int32{ops}
		got := Check(context.Background(), h, keys, s, Options{Engine: engine, Workers: 1, Timeout: time.Minute})
		if got.Err != nil {
			t.Errorf("%s: %v", engine, got.Err)
			continue
		}
		if engine == verdicts.EngineFast && got.Answer == Undecided {
			continue // values repeat, or not a register
		}
		if got.Answer != want {
			t.Errorf("%s: %v (%s), porcupine: %v", engine, got.Answer, got.Reason, want)
			for i := range h.Operations {
				t.Logf("%d: %+v", i, h.Operations[i])
			}
		}
		if got.Answer == Violated {
			checkWitness(t, h, s, engine, &got)
		}
	}
	return want
}

// checkWitness sees that a witness is illegal with everything else forgotten
// and that it is confirmed.
func checkWitness(t *testing.T, h *histories.History, s model.Spec, engine verdicts.Engine, r *Result) {
	t.Helper()
	if len(r.Failures) != 1 {
		t.Errorf("%s: %d failures", engine, len(r.Failures))
		return
	}
	f := r.Failures[0]
	if r.ConfirmedBy != verdicts.EnginePorcupine {
		t.Errorf("%s: witness %v is not confirmed", engine, f.Witness)
		return
	}
	if len(f.Witness) == 0 || !slices.IsSorted(f.Witness) || f.Kind == "" {
		t.Errorf("%s: bad witness %+v", engine, f)
	}
	checkMinimal(t, h, s, engine, &f)
	if f.Part != nil {
		return // the proof leaves the rest out
	}
	whole := slices.Clone(h.Operations)
	forget := func(i int) { h.Operations[i].Outcome = histories.Unknown }
	defer copy(h.Operations, whole)
	var all []int32
	for i := range whole {
		if f.Anchor != noAnchor && whole[i].Completed < whole[f.Anchor].Invoked {
			continue
		}
		all = append(all, int32(i))
		tight := slices.Contains(f.Witness, int32(i)) && !slices.Contains(f.Loose, int32(i))
		if !tight && whole[i].Outcome == histories.Happened {
			forget(i)
		}
	}
	p, err := model.Compile(h, all, &s, 0)
	if err != nil {
		t.Fatal(err)
	}
	// Forgotten enqueues may have happened in any order, which can be more than
	// porcupine can hold; then the witness stands by itself, see checkMinimal.
	if got := porcupineKey(context.Background(), &p, &searchBudget{memory: 64 << 20}).answer; got == Holds {
		t.Errorf("%s: witness %v, loose %v: with all else forgotten the history is legal", engine, f.Witness, f.Loose)
	}
}

// checkMinimal sees that the operations of a witness are illegal by themselves,
// and that forgetting any one of them makes them legal, or leaves more loose
// ones than a witness may have. It makes them anew from the history.
func checkMinimal(t *testing.T, h *histories.History, s model.Spec, engine verdicts.Engine, f *Failure) {
	t.Helper()
	proof := *h
	proof.Operations = nil
	if f.Part != nil {
		s.Fallback = h.Data.Pack(f.Part.Initial)
	}
	var all []int32
	for _, i := range f.Witness {
		op := h.Operations[i]
		if slices.Contains(f.AsWrite, i) {
			op.F, op.Argument, op.Result = histories.Write, op.Result, model.NilDatum
		}
		if slices.Contains(f.Loose, i) {
			op.Outcome = histories.Unknown
		}
		if f.Part != nil && len(f.Part.Elements) > 0 && op.F == histories.Read {
			held, _ := h.Data.Unpack(op.Result).Elements()
			held = slices.DeleteFunc(held, func(v histories.Value) bool { return !slices.Contains(f.Part.Elements, v) })
			op.Result = h.Data.Pack(histories.List(held...))
		}
		all = append(all, int32(len(proof.Operations)))
		proof.Operations = append(proof.Operations, op)
	}
	proof.Data = h.Data // with what was added to it
	judge := func() (Answer, int) {
		p, err := model.Compile(&proof, all, &s, 0)
		if err != nil {
			t.Fatal(err)
		}
		m := proofMinimizer{p: &p}
		loose := m.countUncertainCalls(p.Calls)
		p.Calls = m.markCertainCAS(p.Calls)
		answer := porcupineKey(context.Background(), &p, &searchBudget{memory: DefaultMemory}).answer
		if len(p.Calls) <= 7 && everyOrder(&p) != (answer == Holds) {
			t.Errorf("%s: all orders and porcupine disagree on witness %+v", engine, f)
		}
		return answer, loose
	}
	if got, loose := judge(); got != Violated || loose > model.MaxLoose {
		t.Errorf("%s: by itself witness %+v is %v, with %d loose operations", engine, f, got, loose)
	}
	for n := range all {
		op := &proof.Operations[n]
		if op.Outcome == histories.Unknown || f.Witness[n] == f.Anchor || f.Final {
			continue
		}
		op.Outcome = histories.Unknown
		got, loose := judge()
		if got != Holds && (f.Minimal || loose <= model.MaxLoose) {
			t.Errorf("%s: forgetting operation %d of witness %+v leaves it %v", engine, f.Witness[n], f, got)
		}
		op.Outcome = histories.Happened
	}
}
