package comparecmd

import (
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestADivergenceThatTheTableLeavesOutGetsANote(t *testing.T) {
	t.Parallel()
	run := newTroubleRun(troubles.ZombieController, "kafka-zk", systems.Processes, 1, nil)
	r := experiment.Result{Run: &runs.Run{Dir: "the-run"}, Verdict: brokersSaw(verdicts.ClassOrderedLag, true)}
	if notes := notesOnOtherDivergentPaths(run, r); notes != nil {
		t.Errorf("without a divergence, got %q", notes)
	}
	r.Verdict.Paths["role"] = &verdicts.PathResult{Class: verdicts.ClassDivergent}
	if notes := notesOnOtherDivergentPaths(run, r); len(notes) != 1 || !strings.HasSuffix(notes[0], "the path role diverged; see the-run") {
		t.Errorf("got %q", notes)
	}
}

func TestAComparisonNamesTheFaultsThatARunDidNotGet(t *testing.T) {
	t.Parallel()
	l := realComparison{faults: comparedCuts}
	got := l.gaps(&verdicts.Tested{Faults: []verdicts.TestedFault{
		{Fault: verdicts.Fault{Name: "pause-leader"}, TookEffect: true}, {Fault: verdicts.Fault{Name: "isolate-leader"}, Why: "no traffic"},
	}})
	if want := "kill-leader was not injected before the run ended|isolate-leader had no effect: no traffic"; strings.Join(got, "|") != want {
		t.Errorf("got %q", got)
	}
}

func TestTheTableOfALocalComparison(t *testing.T) {
	t.Parallel()
	l := realComparison{on: "local", faults: "pause-leader,slow-link", store: "store", first: 7}
	verdict := func(class verdicts.Class, promise verdicts.Level, holds verdicts.Answer, stale int, worst float64) *verdicts.Verdict {
		return verdicttest.OfReads(verdicts.PathResult{
			Staleness: verdicts.Staleness{
				StaleReads: stale, StalenessMS: verdicts.Spread{P99: worst, Max: worst},
				VersionsBehind: verdicts.Spread{P99: 3, Max: 3},
			},
			Class: class, Promise: promise, Kept: holds, Reads: 200,
		})
	}
	one := verdicttest.OfHistory(verdicts.HistoryResult{
		Paths: map[string]*verdicts.PathResult{
			"quorum": &verdict(verdicts.ClassLinearizable, verdicts.Linearizable, verdicts.Holds, 0, 0).PathResult,
			"broker": &verdict(verdicts.ClassOrderedLag, verdicts.OrderedLag, verdicts.Holds, 20, 310).PathResult,
		},
	})
	two := verdicttest.OfHistory(verdicts.HistoryResult{
		Paths: map[string]*verdicts.PathResult{
			"quorum": &verdict(verdicts.ClassOrderedLag, verdicts.Linearizable, verdicts.Violated, 2, 40).PathResult,
			"broker": &verdict(verdicts.ClassOrderedLag, verdicts.OrderedLag, verdicts.Holds, 0, 0).PathResult,
		},
	})
	kraft := troubleRun{Experiment: experiment.New(experiment.Named("kraft"))}
	rows := l.add(nil, kraft, experiment.Result{Verdict: one, OffsetsBehind: map[string]int64{"broker": 5}})
	rows = l.add(rows, kraft, experiment.Result{Verdict: two, OffsetsBehind: map[string]int64{"broker": 2}})
	var b strings.Builder
	c := NewCompare()
	c.SetOut(&b)
	broken := reports.CompareAnswer{
		Trouble: "pause-leader", System: "kraft", Path: "quorum", Asked: "linearizable", From: policy.Promise, Runs: 2, Broken: 1, Seed: 8, Why: "a read was stale",
	}
	ruling := &reports.CompareRuling{Answer: verdicts.Violated, Answers: []reports.CompareAnswer{broken}}
	r := &reports.Comparison{Seeds: 2, First: 7, Rows: rows, Ruling: ruling}
	printPaths := func(w io.Writer) error { return l.printPaths(w, r) }
	err := finishComparison(c, r, false, printPaths, l.describeRuns(r, 100*time.Second))
	if exit, _ := errors.AsType[*cli.ExitError](err); exit == nil || exit.Code != cli.ExitViolated {
		t.Fatalf("got %v, want the exit code of a failure", err)
	}
	const want = `Result: FAIL, kraft breaks “quorum: linearizable” under pause-leader.
That is required by the promise (1 violated of 2). With seed 8: a read was
stale.

pause-leader, slow-link: each for 4.5s, in one order for all
  system  path    promise       linear  lag  diverge  stale  worst ms  never
  kraft   broker  ordered lag        0    2        0  5.0%        310      0
          up to 5 records behind the metadata log
  kraft   quorum  linearizable       1    1        0  0.5%         40      0
          promise broken in 1 of 2 runs

2 runs of each system as processes on this machine, seeds from 7, in 1m40s; kept in store/compare-*.
`
	if b.String() != want {
		t.Errorf("got\n%swant\n%s", b.String(), want)
	}
}

func TestASystemWithOneReadPathHasARowToo(t *testing.T) {
	t.Parallel()
	for _, system := range experiment.Systems() {
		d := system.Describe()
		paths := d.Workloads[0].Paths
		v := verdicttest.OfReads(verdicts.PathResult{Reads: 7})
		if len(paths) > 1 {
			v.Paths = map[string]*verdicts.PathResult{paths[0].Name: {Reads: 7}}
		}
		rows := (&realComparison{}).add(nil, troubleRun{Experiment: experiment.New(system)}, experiment.Result{Verdict: v})
		if len(rows) != 1 || rows[0].Path != paths[0].Name || rows[0].Reads != 7 {
			t.Errorf("%s: %+v", d.Name, rows)
		}
	}
}

func TestTheSystemsOwnLogDecidesWhatClientsLeaveOpenAndNothingElse(t *testing.T) {
	t.Parallel()
	verdict := func(seen, logged verdicts.Class) *verdicts.Verdict {
		return verdicttest.OfHistory(verdicts.HistoryResult{
			Paths:   map[string]*verdicts.PathResult{"get": {Class: seen}},
			WithLog: &verdicts.WithLog{Judgement: &verdicts.HistoryResult{Paths: map[string]*verdicts.PathResult{"get": {Class: logged}}}},
		})
	}
	toldNothing := verdict(verdicts.ClassUndecided, "")
	toldNothing.WithLog.Judgement = nil
	for _, test := range []struct {
		rule string
		of   *verdicts.Verdict
		want verdicts.Class
	}{
		{"undecided without it", verdict(verdicts.ClassUndecided, verdicts.ClassOrderedLag), verdicts.ClassOrderedLag},
		{"undecided without it and with it", verdict(verdicts.ClassUndecided, verdicts.ClassUndecided), verdicts.ClassUndecided},
		{"a log that hides a divergence", verdict(verdicts.ClassDivergent, verdicts.ClassLinearizable), verdicts.ClassDivergent},
		{"a log that tells no outcome", toldNothing, verdicts.ClassUndecided},
		{"no log", verdicttest.OfHistory(verdicts.HistoryResult{Paths: map[string]*verdicts.PathResult{"get": {Class: verdicts.ClassUndecided}}}), verdicts.ClassUndecided},
	} {
		t.Run(test.rule, func(t *testing.T) {
			if got := comparedVerdict(test.of, "get", false).Class; got != test.want {
				t.Errorf("%q, want %q", got, test.want)
			}
		})
	}
}

func brokersSaw(class verdicts.Class, momentCame bool) *verdicts.Verdict {
	return verdicttest.OfHistory(verdicts.HistoryResult{
		Paths:  map[string]*verdicts.PathResult{BrokerPath: {Class: class}},
		Tested: &verdicts.Tested{Trouble: &verdicts.TestedTrouble{MomentCame: momentCame}},
	})
}

func TestAComparisonNeedsOneSeedThatTriggersTheRace(t *testing.T) {
	t.Parallel()
	resultOf := func(answer verdicts.Answer, doubts ...verdicts.Note) judge.Result {
		ruling := &policy.Ruling{Answer: answer, Findings: []policy.Finding{{Asked: "ordered-lag", Answer: answer}}}
		return judge.Result{Verdict: verdicttest.OfHistory(verdicts.HistoryResult{Doubts: doubts}), Ruling: ruling}
	}
	triggered := resultOf(verdicts.Holds)
	missed := resultOf(verdicts.Undecided, verdicts.Note{Code: verdicts.CodeMomentMissed})
	unsettled := resultOf(verdicts.Undecided, verdicts.Note{Code: verdicts.CodeMomentMissed}, verdicts.Note{Code: verdicts.CodeUnsettled})
	for n, test := range []struct {
		runs []judge.Result
		want verdicts.Answer
	}{
		{[]judge.Result{missed, triggered}, verdicts.Holds},
		{[]judge.Result{missed, missed}, verdicts.Undecided},
		{[]judge.Result{unsettled, triggered}, verdicts.Undecided},
	} {
		c, err := newCompared(NewCompare())
		if err != nil {
			t.Fatal(err)
		}
		for seed, r := range test.runs {
			c.addSimulated(contender{system: "kraft"}, uint64(seed), r)
		}
		if got := c.ruling(nil).Answer; got != test.want {
			t.Errorf("case %d: the answer is %s, want %s", n, got, test.want)
		}
	}
}

func TestAComparisonShowsTheSeedWithADivergenceAndBothMoments(t *testing.T) {
	t.Parallel()
	var table troubleTable
	add := func(system string, seed int, v *verdicts.Verdict) {
		table.addRun(newTroubleRun(troubles.LostPush, system, systems.Simulator, int64(seed), nil), experiment.Result{Verdict: v})
	}
	for seed, class := range []verdicts.Class{verdicts.ClassOrderedLag, verdicts.ClassDivergent, verdicts.ClassDivergent, verdicts.ClassDivergent} {
		add("push", seed, brokersSaw(class, true))
		add("kraft", seed, brokersSaw(verdicts.ClassOrderedLag, seed != 1))
	}
	for _, c := range table.cells() {
		if c.Example.Seed != 2 {
			t.Errorf("%s shows seed %d", c.System, c.Example.Seed)
		}
	}
}

func TestAComparisonGoesOnWithoutASystemThatRefusesTheTrouble(t *testing.T) {
	t.Parallel()
	l := realComparison{on: "local", systems: []string{"etcd", "kraft"}, troubles: []string{troubles.CutOffLeader}, report: cli.NewProgress(io.Discard)}
	all, err := l.planTroubles(t.Context())
	if err != nil || len(all) != 1 || len(l.skipped) != 1 || l.table.cells()[0].Refused == "" {
		t.Errorf("%d runs, skipped %v, %v", len(all), l.skipped, err)
	}
}

func TestAComparisonCountsOnlyRunsThatTestedTheTrouble(t *testing.T) {
	t.Parallel()
	var table troubleTable
	add := func(system string, class verdicts.Class, wasTriggered bool) {
		v := brokersSaw(class, wasTriggered)
		v.Paths[BrokerPath].StalenessMS.Max = 7000
		table.addRun(newTroubleRun(troubles.ReorderedPush, system, systems.Simulator, 1, nil), experiment.Result{Verdict: v})
	}
	add("push", verdicts.ClassDivergent, true)
	add("push", verdicts.ClassDivergent, false) // a divergence counts, whatever caused it
	add("push", verdicts.ClassOrderedLag, true)
	add("push", verdicts.ClassOrderedLag, false)
	add("kraft", verdicts.ClassOrderedLag, false)
	var out strings.Builder
	if err := reports.CompareTroubles(&out, &reports.Comparison{Troubles: table.cells()}, reports.TextOptions{}); err != nil {
		t.Fatal(err)
	}
	text := strings.Join(strings.Fields(out.String()), " ")
	if !strings.Contains(text, "reordered-push divergent 2/3 not triggered 1 not triggered A cell") {
		t.Errorf("the table is wrong, or shows a simulated lag:\n%s", out.String())
	}
}

func TestARunWithoutAStaleReadLooksNoBetterThanLag(t *testing.T) {
	t.Parallel()
	var table troubleTable
	add := func(system string, class verdicts.Class) {
		table.addRun(newTroubleRun(troubles.CutOffLeader, system, systems.Processes, 1, nil), experiment.Result{Verdict: brokersSaw(class, true)})
	}
	add("push", verdicts.ClassLinearizable)
	add("kraft", verdicts.ClassLinearizable)
	add("kraft", verdicts.ClassOrderedLag)
	comparison := &reports.Comparison{Troubles: table.cells()}
	inTerminal := func(w io.Writer, c *reports.Comparison) error {
		return reports.CompareTroubles(w, c, reports.TextOptions{})
	}
	for format, write := range map[string]func(io.Writer, *reports.Comparison) error{
		"text": inTerminal, "markdown": pageFormats["markdown"], "html": pageFormats["html"],
	} {
		var out strings.Builder
		if err := write(&out, comparison); err != nil {
			t.Fatal(err)
		}
		text := out.String()
		if _, body, isPage := strings.Cut(text, "</style>"); isPage {
			text = body
		}
		text = strings.ReplaceAll(text, "no linearizable read", "")
		if strings.Contains(text, "linearizable") || !strings.Contains(text, "ordered lag 2/2") || strings.Count(text, "missed by chance") != 1 {
			t.Errorf("%s:\n%s", format, text)
		}
	}
	if comparison.Troubles[0].Verdicts[verdicts.ClassLinearizable] != 1 {
		t.Errorf("JSON would lack the run's own verdict: %v", comparison.Troubles[0].Verdicts)
	}
}

func TestAComparisonDoesNotPassARunInDoubt(t *testing.T) {
	t.Parallel()
	p, err := policy.Parse(policy.File, []byte("version: 1\nrequire: {'*': {'*': none}}\n"))
	if err != nil {
		t.Fatal(err)
	}
	stored, err := os.ReadFile("../../stalemate/testdata/stored/b33a7ff/zookeeper/verdict.json")
	if err != nil {
		t.Fatal(err)
	}
	v, err := migrate.ParseVerdict(stored, runs.VerdictFile)
	if err != nil {
		t.Fatal(err)
	}
	c, err := newCompared(NewCompare())
	if err != nil {
		t.Fatal(err)
	}
	c.add(contender{trouble: "storm", system: "zookeeper"}, 1, p.Judge(v, "zookeeper", cli.Now()))
	if got := c.ruling(nil).Answer; got != verdicts.Holds {
		t.Errorf("without a doubt the answer is %s", got)
	}
	v.Doubt(verdicts.CodeRunFailed, "the run failed")
	c.add(contender{trouble: "storm", system: "zookeeper"}, 2, p.Judge(v, "zookeeper", cli.Now()))
	if got := c.ruling(nil).Answer; got != verdicts.Undecided {
		t.Errorf("with a doubt the answer is %s", got)
	}
}
