package checker_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// These tests are about the rules that spare a register its search. Some of them are used only on long
// histories, so they are called directly to compare them with the definitions.

// eachTinyRegister makes random histories of one register, with few enough operations to try every order.
func eachTinyRegister(t *testing.T, stream uint64, do func(seed int, h *histories.History, view *order.View)) {
	for seed := range scale.Count(t, 30_000) {
		r := rand.New(rand.NewPCG(uint64(seed), stream))
		m := reference.RandomMixture(r)
		m.Keys, m.Paths, m.Operations = 1, 1, 3+r.IntN(8)
		events, _ := m.Events(r)
		h := built(t, events)
		view := order.NewView(h, order.EveryPath)
		do(seed, h, &view)
	}
}

func built(t *testing.T, events []histories.Event) *histories.History {
	t.Helper()
	h, err := reference.Build(events)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func callsOf(t *testing.T, view *order.View, s *model.Spec) []model.Call {
	t.Helper()
	calls, err := model.CompileCalls(view.History, view.Keys[0], s)
	if err != nil {
		t.Fatal(err)
	}
	return calls
}

// withoutTime returns a context in which no search gets anywhere.
func withoutTime(t *testing.T) context.Context {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	return ctx
}

func TestWhatIsRefutedWithoutASearchHasNoOrder(t *testing.T) {
	s := &model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}
	var phantoms, stale int
	eachTinyRegister(t, 51, func(seed int, h *histories.History, view *order.View) {
		r := model.Refute(h, view.Keys[0], callsOf(t, view, s), model.NilDatum)
		if r == nil {
			return
		}
		phantom := r.Overwriter == nil
		if reference.Holds(h, reference.Question{Lag: phantom, Path: -1}) {
			t.Fatalf("seed %d: %s in operation %d, but there is an order:\n%s", seed, r.Kind, r.Read.Op, modeltest.Show(h))
		}
		if phantom {
			phantoms++
		} else {
			stale++
		}
	})
	if min(phantoms, stale) < scale.Floor(t, 300) {
		t.Errorf("only %d phantoms and %d stale reads", phantoms, stale)
	}
}

func TestOrderedLagIsDecidedWithoutASearchIfAValueHasNoSource(t *testing.T) {
	s := &model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}
	phantoms := 0
	eachTinyRegister(t, 52, func(seed int, h *histories.History, view *order.View) {
		found := order.FindContext(withoutTime(t), view, s, histories.Open)
		holds := reference.Holds(h, reference.Question{Lag: true, Path: -1})
		if found.Answer != linear.Undecided && holds != (found.Answer == linear.Holds) {
			t.Fatalf("seed %d: ordered lag is said to be %s, trying every order says %v:\n%s", seed, found.Answer, holds, modeltest.Show(h))
		}
		r := model.Refute(h, view.Keys[0], callsOf(t, view, s), model.NilDatum)
		if r == nil || r.Overwriter != nil || recorded.HasVersions(h) {
			return
		}
		phantoms++
		if found.Answer != linear.Violated {
			t.Fatalf("seed %d: operation %d has no source, and ordered lag is %s:\n%s", seed, r.Read.Op, found.Answer, modeltest.Show(h))
		}
	})
	if phantoms < scale.Floor(t, 30) {
		t.Errorf("only %d phantoms", phantoms)
	}
}

func TestTheOrderByVersionsIsFoundOnlyAndNearlyAlwaysIfThereIsOne(t *testing.T) {
	var found, missed int
	eachTinyRegister(t, 53, func(seed int, h *histories.History, view *order.View) {
		for _, m := range []*model.Model{model.RisingRegister, model.VersionedRegister} {
			s := &model.Spec{Model: m, NilReads: model.NilAbsent}
			_, err := model.Rule(t.Context(), h, callsOf(t, view, s), s, 0)
			holds := reference.Holds(h, reference.Question{Counted: m.CountsVersions, Path: -1})
			switch {
			case err == nil && !holds:
				t.Fatalf("seed %d: the rule orders a %s that has no order:\n%s", seed, m, modeltest.Show(h))
			case err == nil:
				found++
			case holds:
				missed++
			}
		}
	})
	if found < scale.Floor(t, 10_000) || missed*100 > found {
		t.Errorf("%d orders were found, and %d missed", found, missed)
	}
}

// crowd describes the long history of a correct register that many clients use at once.
type crowd struct {
	operations int
	values     int     // how many different ones are written; 0 if none repeats
	unknown    float64 // share of the changes; half of these happen
	versions   bool
	silent     string // the function of which one call in twenty returns no version
}

func (c crowd) events(r *rand.Rand) (events []histories.Event) {
	type register struct {
		value   histories.Value
		version int64
	}
	var state register
	pending := make([]*histories.Event, 30)
	for begun, open := 0, 0; begun < c.operations || open > 0; {
		client := r.IntN(len(pending))
		e := pending[client]
		switch {
		case e == nil && begun < c.operations:
			e = &histories.Event{Type: histories.Invoke, Process: histories.Process{Client: begun}, Key: histories.Int(0), Time: histories.UnknownTime}
			e.F = []string{"read", "write", "cas"}[r.IntN(3)]
			written := histories.Int(int64(begun))
			if c.values > 0 {
				written = histories.Int(int64(r.IntN(c.values)))
			}
			e.Value = map[string]histories.Value{"write": written, "cas": histories.List(state.value, written)}[e.F]
			events = append(events, *e)
			pending[client] = e
			begun++
			open++
		case e == nil:
		case e.Type == histories.Invoke:
			unknown := e.F != "read" && r.Float64() < c.unknown
			expected, written, _ := e.Value.AsPair()
			e.Type = histories.OK
			switch {
			case unknown && r.IntN(2) == 0:
			case e.F == "read":
				e.Value = state.value
			case e.F == "write":
				state = register{e.Value, state.version + 1}
			case expected == state.value:
				state = register{written, state.version + 1}
			default:
				e.Type = histories.Fail
			}
			silent := e.F == c.silent && r.IntN(20) == 0
			if unknown {
				e.Type = histories.Info
			} else if e.Type == histories.OK && c.versions && !silent {
				e.Version = histories.At(state.version)
			}
		default:
			events = append(events, *e)
			pending[client] = nil
			open--
		}
	}
	return events
}

// alone returns the events of one client that runs operations one after another, by default on the key 0.
func alone(t *testing.T, client int, operations ...string) []histories.Event {
	t.Helper()
	return script.Events(t, script.Untimed, fmt.Sprint("default key=0 process=", client), strings.Join(operations, "; "))
}

func TestAFewMissingVersionsNeedNoSearch(t *testing.T) {
	for seed := range uint64(scale.Count(t, 10)) {
		for _, silent := range []string{"write", "cas", "read"} {
			for _, values := range []int{0, 50} {
				c := crowd{operations: 2000, values: values, unknown: 0.2, versions: true, silent: silent}
				events := c.events(rand.New(rand.NewPCG(seed, 54)))
				for _, m := range []checker.Model{checker.CASRegister, checker.VersionedRegister} {
					v, _ := judgedEvents(t, events, checker.Options{Model: m})
					if v.Class != checker.ClassLinearizable || v.Engine != verdicts.EngineFast {
						t.Fatalf("seed %d, %s of %+v: %s by %s: %s", seed, m, c, v.Class, v.Engine, v.Reason)
					}
				}
			}
		}
	}
}

func TestOneWrongReadInACrowdNeedsNoSearch(t *testing.T) {
	const client = 1 << 20
	for _, c := range []struct {
		wrong   []string
		lag     checker.Answer
		witness int
		kind    string
	}{
		{wrong: []string{"read 7"}, lag: checker.Violated, witness: 1, kind: "value that was never written"},
		{wrong: []string{"read 7", "write 7"}, lag: checker.Violated, witness: 1, kind: "value that had not been written"},
		{wrong: []string{"write 1", "write 2", "read 1"}, witness: 2, kind: model.ViolationStale},
	} {
		before := crowd{operations: 400, values: 5}.events(rand.New(rand.NewPCG(1, 55)))
		v, _ := judgedEvents(t, slices.Concat(before, alone(t, client, c.wrong...)), checker.Options{})
		proof := v.Anomalies[len(v.Anomalies)-1]
		if v.Kept != checker.Violated || v.Engine != verdicts.EngineFast || v.ConfirmedBy != verdicts.EnginePorcupine {
			t.Errorf("%v: %s by %s, confirmed by %q", c.wrong, v.Kept, v.Engine, v.ConfirmedBy)
		}
		if len(proof.Witness) != c.witness || !strings.HasPrefix(proof.Text, c.kind) {
			t.Errorf("%v: %d operations show %q", c.wrong, len(proof.Witness), proof.Text)
		}
		if c.lag == checker.Violated && (v.Levels[checker.OrderedLag] != checker.Violated || v.AnomalyCounts[verdicts.KindPhantom] != 1) {
			t.Errorf("%v: ordered lag is %s, with %v", c.wrong, v.Levels[checker.OrderedLag], v.AnomalyCounts)
		}
	}
}

func TestAStaleTransactionHidesNoValueThatNobodyWrote(t *testing.T) {
	var events []histories.Event
	for _, step := range []struct {
		f     string
		value int64
	}{{"w", 1}, {"w", 2}, {"r", 1}, {"r", 7}} {
		txn := histories.List(histories.List(histories.Keyword(step.f), histories.Int(0), histories.Int(step.value)))
		events = append(events, histories.Event{Type: histories.Invoke, F: "txn", Value: txn}, histories.Event{Type: histories.OK, F: "txn", Value: txn})
	}
	v, _ := judgedEvents(t, events, checker.Options{Model: checker.Registers})
	if v.Class != checker.ClassDivergent || v.AnomalyCounts[verdicts.KindPhantom] != 1 {
		t.Errorf("%s with %v: %s", v.Class, v.AnomalyCounts, v.Reason)
	}
}

// With many compare-and-sets at once, the order that the relation suggests is seldom a legal one.
func TestALinearizableKeyNeedsNoSearchForOrderedLag(t *testing.T) {
	s := &model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}
	for seed := range uint64(scale.Count(t, 30)) {
		h := built(t, crowd{operations: 5000, unknown: 0.05}.events(rand.New(rand.NewPCG(seed, 56))))
		view := order.NewView(h, order.EveryPath)
		if found := order.FindContext(withoutTime(t), &view, s, histories.Open); found.Answer != linear.Holds {
			t.Fatalf("seed %d: %s: %s", seed, found.Answer, found.Reason)
		}
	}
}

func TestAForkIsShownHoweverMuchFollowsIt(t *testing.T) {
	events := slices.Concat(
		alone(t, 1, "write 1 key=0", "write 1 key=1", "write 2 key=0", "write 2 key=1"),
		alone(t, 2, "read 2 key=1", "read 1 key=0"),
	)
	for value := range 5000 {
		events = append(events, alone(t, 1, fmt.Sprint("write ", 3+value))...)
	}
	v, _ := judgedEvents(t, events, checker.Options{Model: checker.Register})
	if v.AnomalyCounts[verdicts.KindFork] != 1 || len(v.Anomalies[0].Witness) > 6 {
		t.Errorf("%v: %+v", v.AnomalyCounts, v.Anomalies)
	}
}
