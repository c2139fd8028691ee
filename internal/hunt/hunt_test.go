package hunt

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/internal/hunt/servers"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/reading/serverlog"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func init() {
	writeFile = func(dir, name string, text []byte) error {
		_ = os.Remove(filepath.Join(dir, name)) // overwriting waits for the disk
		return os.WriteFile(filepath.Join(dir, name), text, 0o666)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func huntOf(system string) *Hunt {
	return huntWith(system, func() (experiment.Experiment, error) {
		x := experiment.New(experiment.Named(system))
		x.Place = systems.Processes
		return x, nil
	})
}

func huntWith(target string, create func() (experiment.Experiment, error)) *Hunt {
	return &Hunt{Subject: Subject{Target: target}, Parallel: 1, tried: counts{}, moves: counts{}, Lab: &servers.Lab{New: create}}
}

// prepared returns an experiment as a hunt sees it.
func prepared(t *testing.T, x experiment.Experiment) lab.Experiment {
	t.Helper()
	seen, err := huntWith("", func() (experiment.Experiment, error) { return x, nil }).prepareExperiment(nil)
	must(t, err)
	return seen
}

// fake returns a hunt of five trials, each of which takes a minute and shows what bug returns.
func fake(dir string, bug func(Trial) []Symptom) *Hunt {
	h := huntOf("zookeeper")
	h.Dir, h.Faults, h.Seed, h.Shards, h.For, h.ShrinkFor, h.Repeat = dir, "kill,pause", 1, 1, 5*time.Minute, 5*time.Hour, 4
	var clock time.Time
	h.Say, h.now = func(string, ...any) {}, func() time.Time { return clock }
	h.play = func(_ context.Context, t Trial, _ bool) (o trialOutcome, err error) {
		clock = clock.Add(time.Minute)
		o = trialOutcome{result: passed, symptoms: bug(t), played: t.Faults, evidence: func(Symptom) (string, time.Duration, []Fault) { return "the proof", 0, nil }}
		o.covered.Faults = counts{"any": t.faultCount()}
		scratch := filepath.Join(dir, scratchDir)
		if err = os.MkdirAll(scratch, 0o777); err == nil {
			o.store, err = os.MkdirTemp(scratch, "")
			o.dir = filepath.Join(o.store, "20270101T000000.000Z")
		}
		if err != nil {
			return o, err
		}
		return o, os.MkdirAll(filepath.Join(o.dir, "nodes/n1/data"), 0o777)
	}
	return h
}

// planted always has stale reads, and diverges if the leader is killed and later one is paused.
func planted(t Trial) []Symptom {
	all := []Symptom{{What: "not linearizable", Paths: []string{"sync"}, Known: true}}
	if _, after, _ := strings.Cut(Trial{Faults: t.Faults}.scheduleText(), "kill-leader\n"); strings.Contains(after, "pause-leader\n") {
		all = append(all, Symptom{What: divergence, Paths: []string{"sync"}})
	}
	return all
}

func checkPlanted(t *testing.T, s *State, trials int) {
	t.Helper()
	if len(s.Findings) != 2 || s.Total().Trials.sum() != trials || !s.Finished {
		t.Fatal(s.Summary(reports.TextOptions{}))
	}
	known, f := s.Findings[0], s.Findings[1]
	if known.Seen != trials || known.Repeats != 0 || !f.Minimal || f.Trial.faultCount() != 2 || strings.Contains(formatFlags(f.Trial.Flags), "--set") {
		t.Error(s.Summary(reports.TextOptions{}))
	}
	report, err := os.ReadFile(filepath.Join(s.dir, "findings/divergence-on-sync/report.md"))
	must(t, err)
	for _, want := range []string{"4 of 4 repeats", "kill-leader\n", "pause-leader\n", "stalemate run zookeeper --seed=", "the proof"} {
		if !strings.Contains(string(report), want) {
			t.Errorf("no %q in\n%s", want, report)
		}
	}
	kept, _ := filepath.Glob(s.runDir("*"))
	data, _ := filepath.Glob(s.runDir("*/nodes/*/*"))
	want := s.Decisive()
	for _, f := range s.Findings {
		if f.FirstRun != "" {
			want = append(want, s.runDir(f.FirstRun))
		}
	}
	slices.Sort(want)
	if !slices.Equal(kept, slices.Compact(want)) || data != nil {
		t.Errorf("kept %v and %v, expected %v", kept, data, want)
	}
}

func TestResumesWhereverItWasKilled(t *testing.T) {
	// What is on disk when a trial begins is what kill -9 would leave.
	dir, trials := t.TempDir(), 0
	var copies []string
	s, err := fake(dir, func(trial Trial) []Symptom {
		if trials++; trials%9 == 3 {
			copies = append(copies, t.TempDir())
			must(t, os.CopyFS(copies[len(copies)-1], os.DirFS(dir)))
		}
		return planted(trial)
	}).Run(t.Context())
	must(t, err)
	checkPlanted(t, s, 5)
	for _, left := range copies {
		s, err = fake(left, planted).Run(t.Context())
		must(t, err)
		checkPlanted(t, s, 5)
	}
	s, err = fake(dir, planted).Run(t.Context()) // a finished hunt searches on
	must(t, err)
	checkPlanted(t, s, 10)
}

func TestShrinksAndCountsWhatFailsOnlySometimes(t *testing.T) {
	played := counts{}
	h := fake(t.TempDir(), func(trial Trial) []Symptom {
		key := formatFlags(trial.Flags) + trial.scheduleText()
		if played[key]++; len(trial.Faults) == 0 || (len(played) > 1 && played[key]%2 == 1) {
			return nil
		}
		return []Symptom{{What: lostWrites}}
	})
	h.For = time.Minute
	s, err := h.Run(t.Context())
	must(t, err)
	if f := s.Findings[0]; f.Trial.faultCount() != 1 || f.Failures != 2 || f.Repeats != 4 {
		t.Error(f.Standing())
	}
}

func TestInterruptKeepsOnlyWhatIsProven(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	s, err := fake(t.TempDir(), func(Trial) []Symptom {
		cancel()
		return []Symptom{{What: lostWrites}, {What: noRecovery}}
	}).Run(ctx)
	must(t, err)
	if s.Finished || len(s.Findings) != 1 || s.Findings[0].What != lostWrites || s.Findings[0].Minimal {
		t.Error(s.Summary(reports.TextOptions{}))
	}
}

func TestShardsDivideTheTrialsAndMerge(t *testing.T) {
	dirs, seeds := []string{t.TempDir(), t.TempDir()}, counts{}
	for i, dir := range dirs {
		h := fake(dir, func(trial Trial) []Symptom { seeds[trial.Flags[0].Value]++; return planted(trial) })
		h.Shard, h.Shards = i, 2
		_, err := h.Run(t.Context())
		must(t, err)
	}
	if len(seeds) != 10 {
		t.Errorf("%d different trials, expected 10", len(seeds))
	}
	s, err := Merge(t.TempDir(), dirs)
	must(t, err)
	checkPlanted(t, s, 10)

	refused := func(_ *State, err error) {
		t.Helper()
		if _, ok := errors.AsType[*RefusedError](err); !ok {
			t.Errorf("expected a refusal, found %v", err)
		}
	}
	refused(Merge(t.TempDir(), []string{dirs[0], dirs[0]}))
	refused(Merge(dirs[0], dirs))
	other := fake(dirs[0], planted)
	other.Target = "etcd"
	refused(other.Run(t.Context()))
	refused(fake(filepath.Dir(dirs[0]), planted).Run(t.Context()))
	const head = `{"format":1,"shards":[0],"of":1,`
	for _, text := range []string{"", "null", `{"format":99}`, `{"format":1}`, head + `"findings":[null]}`, head + `"samples":{"passed":"../x"}}`} {
		must(t, os.WriteFile(filepath.Join(dirs[0], StateFile), []byte(text), 0o666))
		refused(Read(dirs[0]))
	}
}

func TestTwoNightsOfOneShardMerge(t *testing.T) {
	huntIn := func(dir string, seed int64) string {
		h := fake(dir, planted)
		h.Seed = seed
		_, err := h.Run(t.Context())
		must(t, err)
		return dir
	}
	first := t.TempDir()
	s, err := Merge(first, []string{huntIn(t.TempDir(), 1), huntIn(t.TempDir(), 2)})
	must(t, err)
	checkPlanted(t, s, 10)

	// The second round has the first in it, which must not count twice.
	second := t.TempDir()
	must(t, os.CopyFS(second, os.DirFS(first)))
	s, err = Merge(t.TempDir(), []string{first, huntIn(second, 3)})
	must(t, err)
	if total := s.Total(); total.Trials.sum() != 15 || s.Covered.Trials.sum() != 5 || len(s.Findings) != 2 || s.Findings[0].Seen != 15 {
		t.Error(s.Summary(reports.TextOptions{}))
	}
}

func TestEverySystemAcceptsItsTrials(t *testing.T) {
	dir := t.TempDir()
	for _, system := range experiment.Systems() {
		d := system.Describe()
		if !slices.Contains(d.Places, systems.Processes) {
			continue
		}
		h, twin := huntOf(d.Name), huntOf(d.Name)
		for n := range scale.Count(t, 30) {
			trial, err := h.generateTrial(t.Context(), 1, n, scheduleSize{moves: firstMoves}, true)
			must(t, err)
			if again, _ := twin.generateTrial(t.Context(), 1, n, scheduleSize{moves: firstMoves}, true); !reflect.DeepEqual(again, trial) {
				t.Fatalf("%s: the seed does not decide trial %d", d.Name, n)
			}
			file := filepath.Join(dir, fmt.Sprint(d.Name, n))
			x := experiment.New(experiment.Named(d.Name))
			x.Place = systems.Processes
			must(t, errors.Join(lab.Apply(x.Settings(), trial.Flags), os.WriteFile(file, []byte(trial.scheduleText()), 0o666)))
			x.Schedule = file
			x.FitLoad()
			if x.Check() != nil {
				t.Fatalf("%s: %v\n%s", d.Name, x.Check(), trial.scheduleText())
			}
			for _, f := range trial.Flags {
				if _, ok := lab.Find(x.Settings(), f.Name); !ok {
					t.Fatalf("%s has no flag %v", d.Name, f)
				}
			}
		}
	}
}

func TestSymptoms(t *testing.T) {
	broken := func(path string, class verdicts.Class, kinds ...verdicts.Kind) policy.Finding {
		return policy.Finding{Path: path, Asked: "linearizable", Level: verdicts.Linearizable, Answer: verdicts.Violated, Kinds: kinds, Basis: policy.WholeOf(verdicttest.OfReads(verdicts.PathResult{Class: class}))}
	}
	stale, fork, lost := broken("sync", verdicts.ClassOrderedLag), broken("get", verdicts.ClassDivergent), broken("", "", verdicts.KindLogLost)
	excused := lost
	excused.Excused = "by design"
	for want, findings := range map[string][]policy.Finding{
		"[]":            {excused},
		"[lost writes]": {fork, lost},
		"[divergence on get not linearizable on sync]":         {stale, fork, excused},
		"[not linearizable on sync not linearizable on write]": {stale, broken("write", verdicts.ClassOrderedLag)},
	} {
		if got := fmt.Sprint(Symptoms("zookeeper", &verdicts.Verdict{}, &policy.Ruling{Findings: findings}, false)); got != want {
			t.Errorf("found %s, expected %s", got, want)
		}
	}
}

func TestASlowRestartIsNotAFailedOne(t *testing.T) {
	for ended, want := range map[bool]string{false: noRecovery, true: notRestarted} {
		v := verdicttest.OfHistory(verdicts.HistoryResult{Tested: &verdicts.Tested{NotRestarted: []verdicts.NotRestarted{{Ended: ended}}}})
		if ended {
			v.Tested.Crashes = []verdicts.Crash{{Fault: "kill"}}
		}
		if got := Symptoms("etcd", v, &policy.Ruling{}, false); len(got) != 1 || got[0].What != want {
			t.Errorf("ended %v: found %v, expected %s", ended, got, want)
		}
	}
}

func TestSymptomsOfLogsAreTheirAnomalies(t *testing.T) {
	for _, kind := range []verdicts.Kind{"poll-skip", "nonmonotonic-poll"} {
		r := &policy.Ruling{Findings: []policy.Finding{{Asked: "exactly-once", Answer: verdicts.Violated, Kinds: []verdicts.Kind{kind}}}}
		if got := Symptoms("etcd", verdicttest.OfReads(verdicts.PathResult{Model: "log"}), r, false); len(got) != 1 || got[0].What != string(kind) {
			t.Errorf("found %v, expected %s", got, kind)
		}
	}
}

func TestWorkloadsAreDrawnUnlessFlagsDecide(t *testing.T) {
	for given, want := range map[Flag]string{
		{Name: "keys", Value: "3"}:            "[--compact=true --workload=log]",
		{Name: "workload", Value: "log"}:      "[--compact=true]",
		{Name: "workload", Value: "register"}: "[]",
		{Name: "read", Value: "any"}:          "[]",
	} {
		h, drawn := huntOf("etcd"), map[string]bool{}
		h.Flags = []Flag{given}
		for n := range 20 {
			trial, err := h.generateTrial(t.Context(), 1, n, scheduleSize{moves: firstMoves}, true)
			must(t, err)
			for _, f := range trial.Flags {
				if f.Name == "workload" || f.Name == "compact" {
					drawn[f.String()] = true
				}
			}
		}
		if got := fmt.Sprint(slices.Sorted(maps.Keys(drawn))); got != want {
			t.Errorf("with %v: drew %s, expected %s", given, got, want)
		}
	}
}

func TestReportsShowTheLogOfTheMoment(t *testing.T) {
	merged := "0.400\tn1\t\tearly\n1.000\tn2\t\tone\n2.000\tn1\t\t```\n3.100\tn1\t\tlate\n"
	log := serverlog.In(fstest.MapFS{runs.ServersFile: {Data: []byte(merged)}}, "run")
	if got := logsBetween(log, 1500*time.Millisecond, 2*time.Second); !strings.HasSuffix(got, "from 0.5 s to 3.0 s\n\n````text\n1.000 n2  one\n2.000 n1  ```\n````\n") {
		t.Error(got)
	}
}

func TestAHuntRemovesOnlyItsOwnRuns(t *testing.T) {
	t.Parallel()
	s := &State{dir: t.TempDir()}
	const obsolete = "20270101T000000.000Z-7"
	for _, name := range []string{obsolete, obsolete + "-copy"} {
		must(t, os.MkdirAll(s.runDir(name), 0o777))
	}
	must(t, s.save())
	if left, _ := os.ReadDir(s.runDir("")); len(left) != 1 || left[0].Name() == obsolete {
		t.Errorf("expected only the user's copy, found %v", left)
	}
}
