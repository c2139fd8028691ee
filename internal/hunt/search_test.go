package hunt

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// faultsOf returns the faults of some lines.
func faultsOf(t *testing.T, lines []Fault) (faults []nemesis.Fault) {
	t.Helper()
	steps, err := nemesis.ParseSteps([]byte(Trial{Faults: lines}.scheduleText()), "", nemesis.Settings{Signs: systems.Signs{systems.CatchUp: "."}})
	must(t, err)
	for _, s := range steps {
		if s.Awaits() == "" {
			faults = append(faults, s.Fault())
		}
	}
	return faults
}

func TestEachFamilyHitsTheLeaderAndAllNodesFirst(t *testing.T) {
	h := huntOf("zookeeper")
	trial, err := h.generateTrial(t.Context(), 1, 0, scheduleSize{moves: firstMoves}, false)
	must(t, err)
	hit := map[string]bool{}
	for _, f := range faultsOf(t, trial.Faults) {
		hit[fmt.Sprint(f.Family(), " ", f.Target())] = true
	}
	families := []nemesis.Family{nemesis.Network, nemesis.Processes}
	if h.disks {
		families = append(families, nemesis.Disks)
	}
	for _, family := range families {
		if !hit[string(family)+" leader"] || !hit[string(family)+" all"] {
			t.Errorf("%s is not covered by\n%s", family, trial.scheduleText())
		}
	}
	const trials = 14
	var deposing int
	for n := 1; n <= trials; n++ {
		trial, err := h.generateTrial(t.Context(), 1, n, scheduleSize{moves: maxMoves}, true)
		must(t, err)
		for _, f := range faultsOf(t, trial.Faults) {
			if f.Deposes() && !f.Traits().Any(histories.Kills) {
				deposing++
			}
		}
	}
	if deposing < trials*maxMoves/3 {
		t.Errorf("only %d faults in %d moves cut off or pause the leader", deposing, trials*maxMoves)
	}
}

func TestTheLoadVariesUnlessSomebodyHasSetIt(t *testing.T) {
	file := filepath.Join(t.TempDir(), "x.yaml")
	must(t, os.WriteFile(file, []byte("name: x\nprocesses:\n  a: serve ${port}\nclient: ask\nclients: 2\nreads: {get: linearizable}\n"), 0o666))
	h := huntWith(file, func() (experiment.Experiment, error) { return experiment.ReadFile(file) })
	h.Flags, h.spoilt = []Flag{{Name: "op-timeout", Value: "1s"}}, counts{"--keys=30": maxSpoiltTrials}
	drawn := map[string]bool{}
	for n := range 40 {
		trial, err := h.generateTrial(t.Context(), 1, n, scheduleSize{moves: 1}, true)
		must(t, err)
		drawn[formatFlags(trial.Flags[1:])] = true
	}
	if got, want := slices.Sorted(maps.Keys(drawn)), []string{"", " --keys=100", " --keys=100 --rate=100", " --rate=100", formatFlags(writeOnce)}; !slices.Equal(got, want) {
		t.Errorf("drew %q, want %q", got, want)
	}
	h.Parallel = 0
	if h.sideBySide() != 1 {
		t.Error("a node without ${dir} may have a fixed folder, and must run alone")
	}
}

func TestFaultsWithoutEffectAreNamedAndGivenUp(t *testing.T) {
	var paused []bool
	h := fake(t.TempDir(), func(Trial) []Symptom { return nil })
	h.findDisks.Do(func() {}) // without disks, the first trial is no crash trial
	play := h.play
	h.play = func(ctx context.Context, trial Trial, patient bool) (trialOutcome, error) {
		o, err := play(ctx, trial, patient)
		paused = append(paused, strings.Contains(trial.scheduleText(), "pause-"))
		o.covered.addKind("kill", Kind{Effective: 1, Idle: maxIneffectiveFaults})
		o.covered.addKind("pause", Kind{Idle: maxIneffectiveFaults, Why: "it went on"})
		return o, err
	}
	s, err := h.Run(t.Context())
	must(t, err)
	text := s.Summary(reports.TextOptions{})
	if !paused[0] || slices.Contains(paused[1:], true) || !strings.Contains(text, "not tested:\npause, in 20 attempts: it went on.\n\n") {
		t.Errorf("paused: %v\n%s", paused, text)
	}
}

func TestAStallIsRepeatedUnlessDamagedDataExplainsIt(t *testing.T) {
	for other, want := range map[string]bool{lostWrites: false, divergence: false, "not linearizable": true} {
		h := fake(t.TempDir(), func(Trial) []Symptom { return []Symptom{{What: other}, {What: noRecovery}} })
		h.ShrinkFor = 0
		h.Repeat = 0
		s, err := h.Run(t.Context())
		must(t, err)
		if got := s.findingFor(Symptom{What: noRecovery}) != nil; got != want || s.findingFor(Symptom{What: other}) == nil {
			t.Errorf("with %s:\n%s", other, s.Summary(reports.TextOptions{}))
		}
	}
}

func TestNoRecoveryIsReportedOnlyIfAPatientRunAloneShowsIt(t *testing.T) {
	for _, lasting := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			h := fake(t.TempDir(), func(Trial) []Symptom { return nil })
			h.Parallel, h.ShrinkFor, h.Repeat, h.now = 3, 0, 0, time.Now
			var mu sync.Mutex
			play, running, maxRunning, first := h.play, 0, 0, true
			h.play = func(ctx context.Context, trial Trial, patient bool) (trialOutcome, error) {
				mu.Lock()
				o, err := play(ctx, trial, patient)
				running++
				if first || (patient && lasting) {
					o.symptoms, o.result, first = []Symptom{{What: noRecovery}}, found, false
				}
				maxRunning = max(maxRunning, running)
				mu.Unlock()
				time.Sleep(time.Minute)
				mu.Lock()
				defer mu.Unlock()
				if running--; patient && running > 0 {
					t.Error("the patient run had company")
				}
				return o, err
			}
			s, err := h.Run(t.Context())
			must(t, err)
			if maxRunning != 3 || (len(s.Findings) == 1) != lasting || s.Covered.Trials[undecided] != 1 || s.Covered.Time > h.For+time.Minute {
				t.Errorf("lasting %v: %d at once\n%s", lasting, maxRunning, s.Summary(reports.TextOptions{}))
			}
		})
	}
}

func TestStopsAtTheFirstFindingThatIsNotKnown(t *testing.T) {
	h := fake(t.TempDir(), planted)
	h.For, h.StopOnViolation, h.ShrinkFor = time.Hour, true, 0
	s, err := h.Run(t.Context())
	must(t, err)
	if len(s.Findings) != 2 || s.Findings[1].Seen != 1 || s.Findings[1].After != s.Covered.Time || !s.Finished {
		t.Error(s.Summary(reports.TextOptions{}))
	}
	if s, err = h.Run(t.Context()); err != nil || s.Spent < h.For {
		t.Errorf("an earlier finding stopped the next search after %v: %v", s.Spent, err)
	}
}

func TestTheThrottleFollowsTheLoad(t *testing.T) {
	var now machineUsage
	th := throttle{limit: 1, maxLimit: 3, jobs: 1, maxJobs: 8, read: func() (machineUsage, error) { return now, nil }}
	for i, c := range []struct {
		busy   int64 // of 100
		memory float64
		want   int
	}{{30, 0, 2}, {30, 0, 2}, {50, 0, 3}, {70, 0, 3}, {70, 0, 3}, {99, 0, 2}, {10, 0.9, 1}, {99, 0, 1}, {1, 0, 2}, {1, 0, 2}, {1, 0, 3}, {1, 0, 3}, {1, 0, 3}} {
		now = machineUsage{now.busy + c.busy, now.all + 100, c.memory}
		th.adjustLimit(th.limit, 0)
		if th.limit != c.want {
			t.Fatalf("look %d: %d trials, want %d", i, th.limit, c.want)
		}
	}
}

func TestLightRecoveriesDoNotRaiseTheLimitOfTrials(t *testing.T) {
	var now machineUsage
	th := throttle{limit: 2, maxLimit: 6, jobs: 2, maxJobs: 16, read: func() (machineUsage, error) { return now, nil }}
	for i, want := range []int{4, 8, 10, 10} {
		now = machineUsage{busy: now.busy + int64(8*th.jobs), all: now.all + 100}
		th.adjustLimit(0, th.jobs)
		if th.jobs != want || th.limit != 2 {
			t.Fatalf("look %d: %d jobs and %d trials, want %d and 2", i, th.jobs, th.limit, want)
		}
	}
}

func TestOnlyKeepsWhatItsFaultsAwait(t *testing.T) {
	const s = time.Second
	cut, kill := Fault{0, s, "isolate-leader"}, Fault{2 * s, s, "kill-leader"}
	lines := []Fault{{0, s, "await write"}, cut, {timeStep, s, "await failover"}, {2 * s, s, "await pending-write"}, kill, {2*s + timeStep, s, "await election"}, {4 * s, s, "await write"}}
	for _, c := range []struct{ kept, want []Fault }{
		{nil, nil},
		{[]Fault{cut, kill}, lines},
		{[]Fault{cut}, []Fault{lines[0], cut, lines[2], lines[6]}},
		{[]Fault{kill}, lines[3:]},
	} {
		if got := keepOnlyFaults(lines, c.kept); !slices.Equal(got, c.want) {
			t.Errorf("keeping %v leaves %v", c.kept, got)
		}
	}
}

func TestShrinkingSkipsWhatCannotFail(t *testing.T) {
	h := fake(t.TempDir(), func(trial Trial) []Symptom {
		if !strings.Contains(trial.scheduleText(), "kill-") {
			t.Errorf("no node restarts in\n%s", trial.scheduleText())
		}
		return []Symptom{{What: notRestarted}}
	})
	h.For = time.Minute
	s, err := h.Run(t.Context())
	must(t, err)
	if f := s.Findings[0]; f.Trial.faultCount() != 1 || f.Trial.Rounds < 2 || !f.Minimal {
		t.Error(s.Summary(reports.TextOptions{}))
	}
}
