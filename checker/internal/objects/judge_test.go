package objects

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// checkOf returns the check of a script, before it has judged anything.
func checkOf(t *testing.T, story string, o prepare.Options) *prepare.Input {
	t.Helper()
	c, err := prepare.NewInput(script.History(t, "default process=0", story), &o, prepare.State{})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestTheLastReadOfAnAllowedFlawIsForgotten(t *testing.T) {
	for script, want := range map[string]int{
		"write 1; read 1; write 2": 1, "read 1; write 1; read 1": 2, "write 1; write 2; write 3 info": 1,
	} {
		c := checkOf(t, script, prepare.Options{Allowed: []verdicts.Kind{verdicts.KindConflict}})
		if !forgetResultsOfAllowedFlaws(c, []order.Flaw{{Kind: verdicts.KindConflict, Ops: []int32{0, model.NoOp, 1, 2}}}) || c.History.Operations[want].Outcome != histories.Unknown {
			t.Errorf("%s: operation %d is not forgotten: %+v", script, want, c.History.Operations)
		}
	}
}

// What is left of a counter around a read has an order if the whole has one.
func TestThePartAroundAReadKeepsItsOrder(t *testing.T) {
	for seed := range 20 {
		r := rand.New(rand.NewPCG(uint64(seed), 37))
		h, _ := modeltest.Game{Model: model.Counter, Clients: 1 + r.IntN(5), Operations: 300, Values: 5, Unknown: float64(seed%2) / 50}.Play(t, r)
		p, err := model.Compile(h, order.NewView(h, order.EveryPath).Keys[0], &model.Spec{Model: model.Counter, NilReads: model.NilAbsent}, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range p.Calls {
			if !c.IsRead() {
				continue
			}
			near := counterGrowth{}.callsNear(p.Calls, 0, c)
			if got := order.NewSearch(p.Machine, near, func(*model.Call) order.Observer { return 0 }).Run(order.Steps); got == linear.Violated || len(near) > 150 || !slices.Contains(near, c) {
				t.Fatalf("seed %d, operation %d: %s with %d calls", seed, c.Op, got, len(near))
			}
		}
	}
}

func TestHowMuchOfAProofIsShown(t *testing.T) {
	for _, c := range []struct{ adds, reads, shown int }{{1, 20, 21}, {1, 21, 6}, {20, 2, 22}, {21, 2, 2}} {
		j := &judgement{Input: checkOf(t, strings.Repeat("add 1; ", c.adds)+strings.Repeat("read 1; ", c.reads)+"final-reads", prepare.Options{}), answers: map[verdicts.Level]verdicts.Answer{}}
		v := order.NewView(j.History, order.EveryPath)
		j.view = &v
		j.reportNoOrder(0, v.Keys[0][c.adds:])
		if len(j.flaws[0].ops) != c.shown {
			t.Errorf("%+v: %d operations are shown", c, len(j.flaws[0].ops))
		}
	}
}

// The read of 4 needs the fourth addition, and those before it were over when that began.
func TestAdditionsBeforeTheNearReadsBecomeOne(t *testing.T) {
	c := checkOf(t, strings.Repeat("add 1; ", 5)+"read 4", prepare.Options{})
	p, err := model.Compile(c.History, []int32{0, 1, 2, 3, 4, 5}, &c.Spec, 0)
	if err != nil {
		t.Fatal(err)
	}
	var added []uint64
	for _, call := range (counterGrowth{}).callsNear(p.Calls, p.Machine.Start(), p.Calls[5]) {
		if !call.IsRead() {
			added = append(added, call.Arg)
		}
	}
	if !slices.Equal(added, []uint64{3, 1, 1}) {
		t.Errorf("got the additions %v, want 3, 1 and 1", added)
	}
}

func TestOnlyTheDefaultEngineSearchesByValuesAlone(t *testing.T) {
	const partly = "write 1 version=1; write 2; write 3 version=3; read 3 version=3"
	for engine, byValue := range map[verdicts.Engine]bool{"": true, verdicts.EngineAuto: true, verdicts.EnginePorcupine: false} {
		c := checkOf(t, partly, prepare.Options{Model: catalog.VersionedRegister.AsModel(), Engine: engine})
		if got := c.SearchedSpec().Model != c.Spec.Model; got != byValue {
			t.Errorf("engine %q searches by values alone: %v", engine, got)
		}
	}
}

func TestFindingsOutliveTheirExplanation(t *testing.T) {
	j, err := runChecks(t.Context(), checkOf(t, "add 1; read 0", prepare.Options{}), order.EveryPath)
	if err != nil {
		t.Fatal(err)
	}
	j.flaws = append(j.flaws, objectFlaw{kind: verdicts.KindStale}) // without operations, so it cannot be shown
	f := j.findings(t.Context(), verdicts.Linearizable)
	if f.Levels[verdicts.Linearizable] != verdicts.Violated || !f.HasInternalError || f.Notes[0].Code != verdicts.CodeInternalError {
		t.Errorf("got %v with the warnings %q", f.Levels, f.Notes)
	}
}
