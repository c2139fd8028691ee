package objects_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// hasLaggingOrder tries every order of the changes and some of the reads of a history.
func hasLaggingOrder(t *testing.T, h *histories.History, s *model.Spec, reads func(i int32) bool) bool {
	t.Helper()
	var ops []int32
	for i := range int32(len(h.Operations)) {
		if h.Operations[i].F != histories.Read || reads(i) {
			ops = append(ops, i)
		}
	}
	p, err := model.Compile(h, ops, s, 0)
	if err != nil {
		t.Fatal(err)
	}
	return modeltest.EveryLaggingOrder(h, &p)
}

// shows reports whether the witness of an anomaly has an operation.
func shows(h *histories.History, a checker.Anomaly, i int32) bool {
	return slices.ContainsFunc(a.Witness, func(w checker.Witness) bool { return w.Index == int(h.Operations[i].Invoked) })
}

// The class of a set or counter agrees with the definition, and the reads of some witness prove it.
func TestLagOfSetsAndCountersAgreesWithEveryOrder(t *testing.T) {
	for _, m := range []checker.Model{checker.Set, checker.Counter} {
		for _, values := range []int{0, 3} {
			t.Run(fmt.Sprintf("%s, %d values", m, values), func(t *testing.T) {
				t.Parallel()
				classes := map[checker.Class]int{}
				for seed := range 3 * modeltest.Histories(t) {
					r := rand.New(rand.NewPCG(uint64(seed), 36))
					h, _, s := modeltest.ObjectHistory(r, checktest.ObjectOf(m), 1+r.IntN(4), 3+r.IntN(6), values)
					h.Keys, h.Nodes, h.Paths = []histories.Value{histories.Nil}, []string{"", "a", "b"}, []string{""}
					for i := range h.Operations {
						h.Operations[i].Node, h.Operations[i].Process = int16(r.IntN(3)), int32(i)
					}
					if r.IntN(4) == 0 { // no operation begins at a completion
						h.Faults = []histories.Event{{F: "final-reads", Index: int(h.Operations[r.IntN(len(h.Operations))].Completed)}}
					}
					o := checker.Options{Model: m, Default: h.Data.Unpack(s.Fallback)}
					v, err := checker.Check(t.Context(), h, o)
					if errors.Is(err, checker.ErrNothingChecked) || (err == nil && v.AnomalyCounts[verdicts.KindDuplicateElements] > 0) {
						continue
					} else if err != nil {
						t.Fatalf("seed %d: %v", seed, err)
					}
					classes[v.Class]++
					if _, s, err = prepare.NewSpec(h, &prepare.Options{Default: o.Default, Initial: o.Initial, Model: m}); err != nil { // which says what a read of nil means
						t.Fatal(err)
					}
					holds := hasLaggingOrder(t, h, &s, func(int32) bool { return true })
					switch got := v.Levels[checker.OrderedLag]; {
					case got == checker.Undecided && v.IsInDoubt() && v.Warns(verdicts.CodeNoFinalAnswer): // the final reads all failed
					case holds && got == checker.Undecided && v.Elements != nil && v.Elements.Lost > 0: // lost, or only late
					case holds != (got == checker.Holds) || (got == checker.Undecided && v.Elements == nil):
						t.Fatalf("seed %d: ordered lag is %s (%s), by definition %v:\n%s", seed, got, v.Reason, holds, modeltest.Show(h))
					case got == checker.Violated && !slices.ContainsFunc(v.Anomalies, func(a checker.Anomaly) bool {
						return !hasLaggingOrder(t, h, &s, func(i int32) bool { return shows(h, a, i) })
					}) && h.Faults == nil:
						t.Fatalf("seed %d: no witness shows more than lag: %+v\n%s", seed, v.Anomalies, modeltest.Show(h))
					}
				}
				if min(classes[checker.ClassOrderedLag], classes[checker.ClassDivergent]) < scale.Floor(t, 20) {
					t.Errorf("%v: too few of one kind", classes)
				}
			})
		}
	}
}

func TestLongCountersWithLostAdditionsHaveSmallProofs(t *testing.T) {
	divergent := 0
	for seed := range min(10, scale.Count(t, 10)) {
		r := rand.New(rand.NewPCG(uint64(seed), 38))
		h, _ := modeltest.Game{Model: model.Counter, Clients: 2 + seed, Operations: 2000, Values: 5, Lose: 0.003}.Play(t, r)
		v, err := checker.Check(t.Context(), h, checker.Options{Model: checker.Counter})
		if err != nil {
			t.Fatal(err)
		}
		if v.Class != checker.ClassDivergent {
			continue
		}
		divergent++
		if len(v.Anomalies[0].Witness) > 8 {
			t.Errorf("seed %d: %d operations: %s", seed, len(v.Anomalies[0].Witness), v.Anomalies[0].Text)
		}
	}
	if divergent < scale.Floor(t, 6) {
		t.Errorf("only %d are divergent", divergent)
	}
}

// The search for one order gives up at this length.
func TestLagOfLongSetsAndCountersIsDecided(t *testing.T) {
	needs.Declare(t, needs.Slow)
	for _, m := range []checker.Model{checker.Set, checker.Counter} {
		h, ops, _ := modeltest.BusyObject(checktest.ObjectOf(m), 10, order.MaxCalls+1000, 40, 1)
		h.Keys, h.Nodes, h.Paths = []histories.Value{histories.Nil}, []string{"", "slow", "fast"}, []string{""}
		reads := slices.DeleteFunc(ops, func(i int32) bool {
			return h.Operations[i].F != histories.Read || h.Operations[i].Outcome != histories.Happened
		})
		old := &h.Operations[reads[len(reads)/2]]
		old.Result = h.Operations[reads[0]].Result
		for node, want := range map[int16]checker.Class{1: checker.ClassOrderedLag, 2: checker.ClassDivergent} {
			for _, i := range reads {
				h.Operations[i].Node = 2
			}
			old.Node = node
			if v, err := checker.Check(t.Context(), h, checker.Options{Model: m}); err != nil || v.Class != want {
				t.Errorf("%s, an old read through %s: %v, %+v", m, h.Nodes[node], err, v)
			}
		}
	}
}

func TestWhatShowsThatReadsWereMoreThanOld(t *testing.T) {
	for _, c := range []struct {
		model   checker.Model
		history string
		kind    checker.Kind
		text    string
		witness int
	}{
		{checker.Counter, "0s..1s add 1; 2s..3s 1: read 1; 4s..5s 1: read 0", verdicts.KindRegress, "returned less than before", 2},
		{checker.Counter, "0s..1s add 1; 2s..3s add 2; 4s..5s read 0; 6s..7s read 2", verdicts.KindPhantom, "no order of the changes so far passes through this state", 3},
		{checker.Counter, "0s..3s add 1; 1s..2s add 2; 4s..5s read 0; 6s..7s read 1; 8s..9s read 2; 10s..11s add 4", verdicts.KindFork, "no order of the 2 changes so far", 4},
		{checker.Set, "0s..1s add 1; 2s..3s read []; 4s..5s 1: read [1]; 6s..7s 1: read []; 8s..9s read [1]", verdicts.KindNotLinearizable, "a later read of the same node or client", 2},
		{checker.Set, "0s..1s add 1; 2s..3s read []; 4s..5s add 2; 6s..7s read [2]; 8s..9s read [1 2]", verdicts.KindNotLinearizable, "a read that has a later element", 3},
	} {
		v, err := checker.Check(t.Context(), script.History(t, script.Untimed, c.history), checker.Options{Model: c.model})
		if err != nil || v.Class != checker.ClassDivergent || !slices.ContainsFunc(v.Anomalies, func(a checker.Anomaly) bool {
			return a.Kind == c.kind && strings.Contains(a.Text, c.text) && len(a.Witness) == c.witness
		}) {
			t.Errorf("%s: %v, %+v", c.history, err, v)
		}
	}
}

func TestAValueThatNoTransactionWroteIsDivergent(t *testing.T) {
	v, err := checker.Check(t.Context(), script.History(t, script.Untimed, `0s..1s txn [["w" 1 5]]; 2s..3s txn [["r" 1 6]]`), checker.Options{Model: checker.Registers})
	if err != nil || v.Class != checker.ClassDivergent || v.AnomalyCounts[verdicts.KindPhantom] != 1 {
		t.Errorf("%v, %+v", err, v)
	}
	v, err = checker.Check(t.Context(), script.History(t, script.Untimed, `0s..2s txn [["r" 1 7] ["w" 2 5]]; 1s..3s txn [["r" 2 5] ["r" 3 0]]`), checker.Options{Model: checker.Registers})
	if err != nil || !slices.ContainsFunc(v.Warnings(), func(w string) bool { return strings.HasSuffix(w, "try --initial '{1 7, 3 0}'") }) {
		t.Errorf("with values from before: %v, %q", err, v.Warnings())
	}
}
