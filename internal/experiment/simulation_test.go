package experiment

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func shortSimulation(system, trouble string, seed int64, settle time.Duration) Experiment {
	x := New(Named(system))
	x.Trouble = trouble
	x.Seed = seed
	x.Load = 5 * time.Second
	x.Settle = settle
	return x
}

func mustSimulate(t *testing.T, x Experiment) Simulation {
	t.Helper()
	s, err := Simulate(t.Context(), x)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestAShortTimeToSettleMakesNoNodeLookStuck(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	settles := []time.Duration{0, 20 * time.Millisecond, time.Second, 5 * time.Second}
	families := toys.Families()
	for n := range max(2, scale.Count(t, 56)) {
		system := []string{"push", "kraft"}[n%2]
		x := shortSimulation(system, families[n%len(families)].Name, int64(n), settles[n/2%len(settles)])
		patient := x
		patient.Settle = x.System.Describe().Usual.Settle
		want := mustSimulate(t, patient).Verdict
		for name, path := range mustSimulate(t, x).Verdict.Paths {
			if path.Class == verdicts.ClassDivergent && want.Paths[name].Class != verdicts.ClassDivergent {
				t.Errorf("%s under %s, seed %d: the path %s is divergent only with --settle %v", system, x.Trouble, n, name, x.Settle)
			}
		}
	}
}

func TestASimulationThatSettlesLateIsUndecided(t *testing.T) {
	t.Parallel()
	x := shortSimulation("kraft", troubles.ReorderedPush, 1, 0)
	x.Store = runtest.Store(t)
	r, err := Run(t.Context(), x, Watch{})
	if err != nil {
		t.Fatal(err)
	}
	v := r.Verdict
	isUnsettled := slices.ContainsFunc(v.Doubts, func(n verdicts.Note) bool { return n.Code == verdicts.CodeUnsettled })
	if v.Answer() != verdicts.Undecided || !isUnsettled || !v.Warns(verdicts.CodeSettledLate) {
		t.Errorf("%s, with the doubts %v and the warnings %v", v.Answer(), v.Doubts, v.Notes)
	}
	if v.Warns(verdicts.CodeCausesUnchecked) {
		t.Errorf("the run cannot be repeated from its folder: %v", v.Warnings())
	}
	if got := r.Run.Info.Settings["settle"]; got != "0s" {
		t.Errorf("run.json has the time to settle %s", got)
	}
}

func TestAStuckNodeIsFoundWithAShortTimeToSettle(t *testing.T) {
	t.Parallel()
	for settle, wantAttempts := range map[time.Duration]int{0: 2, 8 * time.Second: 1} {
		s := mustSimulate(t, shortSimulation("push", troubles.ReorderedPush, 1, settle))
		if s.Verdict.Paths["broker"].AnomalyCounts[verdicts.KindStuck] == 0 || s.Verdict.Warns(verdicts.CodeUnsettled) {
			t.Errorf("--settle %v: %s, with the warnings %v", settle, s.Verdict.Class, s.Verdict.Notes)
		}
		attempts := slices.DeleteFunc(slices.Clone(s.History.Faults), func(e histories.Event) bool { return e.F != "final-reads" })
		if len(attempts) != wantAttempts {
			t.Errorf("--settle %v: %d attempts at final reads, want %d", settle, len(attempts), wantAttempts)
		}
	}
}

func TestSimulateRefusesRealNodes(t *testing.T) {
	t.Parallel()
	x := New(Named("kraft"))
	x.Place = systems.Processes
	if _, err := Simulate(t.Context(), x); !errors.As(err, new(*RefusedError)) {
		t.Errorf("got %v", err)
	}
}
