package comparecmd

import (
	"io"
	"runtime"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// seen is a verdict with so many stale reads of ten on each path.
func seen(stale map[string]int) *verdicts.Verdict {
	v := verdicttest.OfHistory(verdicts.HistoryResult{Paths: map[string]*verdicts.PathResult{}})
	for _, path := range zookeeper.Paths() {
		p := verdicttest.OfReads(verdicts.PathResult{
			Staleness: verdicts.Staleness{StaleReads: stale[path.Name]}, Reads: 10,
			Class: verdicts.ClassLinearizable, Kept: verdicts.Holds, Promise: verdicts.Level(path.Promise),
		})
		if p.StaleReads > 0 {
			p.Class = verdicts.ClassOrderedLag
			p.StalenessMS.Max, p.VersionsBehind.Max = 1503.7, 99
			p.Nodes = []verdicts.Share{{Name: "zk1", Reads: 5}, {Name: "zk3", Reads: 5, StaleReads: p.StaleReads}}
			if path.Promise == string(verdicts.Linearizable) {
				p.Kept = verdicts.Violated
			}
		}
		v.Paths[path.Name] = &p.PathResult
	}
	return v
}

func TestWhatEachSceneIsThereToShow(t *testing.T) {
	t.Parallel()
	tests := []struct {
		rule  string
		scene int
		stale map[string]int
		want  string
	}{
		{"a slow follower shows stale gets", 0, map[string]int{"get": 5}, ""},
		{"a slow follower without stale gets shows nothing", 0, nil, "no stale get"},
		{"a slow follower must not make sync stale", 0, map[string]int{"get": 5, "sync": 1}, "1 stale reads by sync"},
		{"a paused leader shows stale gets and syncs", 2, map[string]int{"get": 5, "sync": 2, "watch": 9}, ""},
		{"a paused leader without stale syncs is tried again", 2, map[string]int{"get": 5}, "no stale sync"},
		{"a paused leader must not make write stale", 2, map[string]int{"get": 5, "sync": 2, "write": 3}, "3 stale reads by write"},
		{"a cut-off leader may step down in time", 3, nil, ""},
		{"a cut-off leader must not make check stale", 3, map[string]int{"check": 1}, "1 stale reads by check"},
	}
	for _, test := range tests {
		t.Run(test.rule, func(t *testing.T) {
			if got := strings.Join(scenes()[test.scene].missing(seen(test.stale)), "; "); got != test.want {
				t.Errorf("missing %q, want %q", got, test.want)
			}
		})
	}
}

func TestASceneThatReadNothingIsNotFresh(t *testing.T) {
	t.Parallel()
	v := seen(map[string]int{"get": 1, "sync": 1})
	v.Paths["check"].Reads = 0
	delete(v.Paths, "write")
	if got := strings.Join(scenes()[2].missing(v), "; "); got != "no write returned; no check returned" {
		t.Errorf("missing %q", got)
	}
}

func TestWhatASceneTells(t *testing.T) {
	t.Parallel()
	s := scenes()[2]
	want := "  Stale: get, sync; never stale: write, check, watch. Through zk3, 4 of 5 gets\n  were stale.\n" + indented(s.why)
	if got := s.told(seen(map[string]int{"get": 4, "sync": 2})); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if got := s.told(seen(nil)); got != "  Nothing was stale.\n"+indented(s.why) {
		t.Errorf("got\n%s", got)
	}
}

func TestTheTableOfAScene(t *testing.T) {
	t.Parallel()
	want := `  path   promise       verdict       held  stale/reads  worst lag
  get    ordered lag   ordered lag   yes          4/10  1504 ms, 99 versions
  sync   linearizable  ordered lag   NO           2/10  1504 ms, 99 versions
  write  linearizable  linearizable  yes          0/10  -
  check  linearizable  linearizable  yes          0/10  -
  watch  ordered lag   linearizable  yes          0/10  -
`
	if got := table(seen(map[string]int{"get": 4, "sync": 2})); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestTheSceneOfPostgresNeedsAContradiction(t *testing.T) {
	t.Parallel()
	s := scenes()[1]
	v := verdicttest.OfHistory(verdicts.HistoryResult{
		Paths: map[string]*verdicts.PathResult{
			"primary": {Reads: 10}, "together": {Reads: 20, Class: verdicts.ClassOrderedLag},
		},
	})
	if got := strings.Join(s.missing(v), "; "); got != "no contradiction" {
		t.Errorf("missing %q", got)
	}
	txn := func(f string) histories.Value {
		return histories.Transaction(histories.TxnStep{F: f, Key: histories.String("k")})
	}
	v.Paths["together"].Class = verdicts.ClassDivergent
	v.Paths["together"].Anomalies = []verdicts.Anomaly{{
		Kind: "long-fork", Cycle: []verdicts.Link{{Text: "T1 appended 1, which T2 read"}, {Text: "T2 read k before T1"}},
		Witness: []verdicts.Witness{{F: "txn", Value: txn("append"), Node: "p1"}, {F: "txn", Value: txn("r"), Node: "p2"}},
	}}
	if got := s.missing(v); len(got) > 0 {
		t.Errorf("missing %q", got)
	}
	want := "    T1 appended 1, which T2 read\n    T2 read k before T1\n  T2 only read, through p2.\n"
	if got := s.told(v); !strings.Contains(got, want) {
		t.Errorf("got\n%s\nwithout\n%s", got, want)
	}
}

// A load as long as the period of faults has room for one.
func TestEverySceneOfZooKeeperHasOneFault(t *testing.T) {
	t.Parallel()
	for _, s := range scenes() {
		if s.fault == "" {
			continue
		}
		x := s.experiment()
		if err := x.Check(); err != nil || x.FaultEvery != x.Load || strings.Contains(x.Faults, ",") {
			t.Errorf("%s: %s every %v in %v, %v", s.title, x.Faults, x.FaultEvery, x.Load, err)
		}
	}
}

func TestAnUndecidedRunShowsNothingAboutDivergence(t *testing.T) {
	t.Parallel()
	for _, run := range simulatedRuns(troubles.WriteThenCrash, 1) {
		if run.missingEvidence(brokersSaw(verdicts.ClassUndecided, true)) == "" {
			t.Errorf("%s accepts it", run.title())
		}
	}
}

func TestOnlyAViolationInAReplacedTryFailsTheDemo(t *testing.T) {
	t.Parallel()
	try := func(class verdicts.Class, linearizable verdicts.Answer, deposed bool) *verdicts.Verdict {
		return verdicttest.OfHistory(verdicts.HistoryResult{
			Episodes: []verdicts.Episode{{Path: "sync", DeposedLeader: deposed}},
			Paths:    map[string]*verdicts.PathResult{"check": {Class: class, Levels: map[verdicts.Level]verdicts.Answer{verdicts.Linearizable: linearizable}}},
		})
	}
	right := try(verdicts.ClassLinearizable, verdicts.Holds, true)
	open := try(verdicts.ClassUndecided, verdicts.Undecided, true)
	for rule, test := range map[string]struct {
		tries []*verdicts.Verdict // nil for a run that fails
		fails bool
	}{
		"undecided, then right": {[]*verdicts.Verdict{open, right}, false},
		"failed, then right":    {[]*verdicts.Verdict{nil, right}, false},
		"always undecided":      {[]*verdicts.Verdict{open, open}, true},
		"stale, then right":     {[]*verdicts.Verdict{try(verdicts.ClassOrderedLag, verdicts.Violated, false), right}, true},
	} {
		d := &demo{report: cli.NewProgress(io.Discard)}
		a := &leaderRun{stalePath: "sync", freshPath: "check"}
		err := d.untilShown(rule, len(test.tries), func(round int) (string, error) {
			if test.tries[round] == nil {
				return "", errRunFailed
			}
			return d.evaluateAttempt(a, experiment.Result{Run: &runs.Run{}, Verdict: test.tries[round]}), nil
		})
		if err != nil || (len(d.missing) > 0) != test.fails {
			t.Errorf("%s: %v, %q", rule, err, d.missing)
		}
	}
}

func TestTheRealTroublesOfTheDemoCanBePlayed(t *testing.T) {
	t.Parallel()
	for _, place := range []systems.Place{systems.Processes, systems.Containers} {
		for _, name := range []string{"push", "kraft", "kafka-zk", "kafka-kraft"} {
			run := newTroubleRun(troubles.ReorderedPush, name, place, 1, nil)
			if err := run.Check(); err != nil && (runtime.GOOS == "linux" || place == systems.Containers) {
				t.Errorf("%s --on %s: %v", name, place, err)
			}
			if run.shouldDiverge() == strings.HasSuffix(name, "kraft") {
				t.Errorf("the wrong verdict is expected of %s", name)
			}
		}
	}
}

func TestTheDemoSaysOnlyWhatItSaw(t *testing.T) {
	t.Parallel()
	if err := kraftLeaderRun(systems.Processes).Check(); err != nil {
		t.Error(err)
	}
	run := zooKeeperLeaderRun(systems.Processes)
	if err := run.Check(); err != nil {
		t.Error(err)
	}
	run.verdict = &verdicts.Verdict{}
	if got := run.describeStaleReads() + run.describeFreshPath(); got != "No deposed leader served a stale read." {
		t.Errorf("without results: %s", got)
	}
	run.verdict = seen(map[string]int{"sync": 3})
	run.verdict.Episodes = []verdicts.Episode{{Path: "get", DeposedLeader: true, Text: "Of get."}, {Path: "sync", DeposedLeader: true, Text: "Of sync."}}
	if got := run.describeStaleReads() + run.describeFreshPath(); !strings.HasPrefix(got, "Of sync. ") || !strings.Contains(got, "check, were never stale") {
		t.Errorf("with results: %s", got)
	}
}
