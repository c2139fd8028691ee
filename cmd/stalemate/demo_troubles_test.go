package main

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/toys"
)

func TestEachCommandOfTheDivergenceDemoRepeatsItsCell(t *testing.T) {
	scale.Long(t)
	t.Parallel()
	store := runtest.Store(t)
	out, code := stalemate(t, "", "demo", divergenceScene, "--store", store, "--report", "html="+filepath.Join(store, "page.html"))
	if code != exitHolds || !strings.HasSuffix(out, "page.html\n") || strings.Contains(out, "not triggered") {
		t.Fatalf("exit code %d:\n%s", code, out)
	}
	// The sentences of each trouble must name the cause that the traces show.
	causes := map[string]string{
		troubles.WriteThenCrash: toys.CauseNeverSent, troubles.LostPush: toys.CauseLost, troubles.ReorderedPush: toys.CauseOutOfOrder,
		troubles.FailoverSkew: toys.CauseSnapshot, troubles.ZombieController: toys.CauseSuperseded,
	}
	page := fileIn(t, store, "page.html")
	for _, name := range troubles.Names() {
		for _, run := range simulatedRuns(name, divergenceSeeds[name]) {
			args := strings.Fields(run.command("stalemate"))[1:]
			if line := strings.Join(args, " "); !strings.Contains(out, line+"\n") || !strings.Contains(page, line+"<") {
				t.Errorf("%s is not shown", line)
			}
			kept := filepath.Join(store, "demo-"+run.title(), "latest")
			again := filepath.Join(t.TempDir(), "latest")
			stalemate(t, "", append(args, "--store", filepath.Dir(again))...)
			if fileIn(t, again, runs.HistoryFile) != fileIn(t, kept, runs.HistoryFile) {
				t.Errorf("%s: another history than in the demo", args)
			}
			if !strings.Contains(fileIn(t, kept, reportFormats["html"].file), run.title()) {
				t.Errorf("%s: the report does not name its run", run.title())
			}
			v := readVerdict(t, again)
			if v.Warns(checker.CodeGuardsOff) != (len(run.guardsOff) > 0) {
				t.Errorf("%s: warnings %q", args, v.Warnings)
			}
			caused := func(a checker.Anomaly) bool { return a.Kind.Divergent() && toys.CauseOf(&a) == causes[name] }
			if run.shouldDiverge() && !slices.ContainsFunc(v.Paths[brokerPath].Anomalies, caused) {
				t.Errorf("%s: no divergence has the cause %q", args, causes[name])
			}
		}
	}
	if !regexp.MustCompile(`(?m)^write-then-crash +ordered lag +divergent +ordered lag$`).MatchString(out) {
		t.Errorf("the table is missing:\n%s", out)
	}
}

func TestAnUndecidedRunShowsNothingAboutDivergence(t *testing.T) {
	t.Parallel()
	for _, run := range simulatedRuns(troubles.WriteThenCrash, 1) {
		if run.missingEvidence(brokersSaw(checker.ClassUndecided, true)) == "" {
			t.Errorf("%s accepts it", run.title())
		}
	}
}

func TestOnlyAViolationInAReplacedTryFailsTheDemo(t *testing.T) {
	t.Parallel()
	try := func(class checker.Class, linearizable checker.Answer, deposed bool) *checker.Verdict {
		return &checker.Verdict{
			Episodes: []checker.Episode{{Path: "sync", DeposedLeader: deposed}},
			Paths:    map[string]*checker.Verdict{"check": {Verdict: class, Levels: map[checker.Level]checker.Answer{checker.Linearizable: linearizable}}},
		}
	}
	right := try(checker.ClassLinearizable, checker.Holds, true)
	open := try(checker.ClassUndecided, checker.Undecided, true)
	for rule, test := range map[string]struct {
		tries []*checker.Verdict // nil for a run that fails
		fails bool
	}{
		"undecided, then right": {[]*checker.Verdict{open, right}, false},
		"failed, then right":    {[]*checker.Verdict{nil, right}, false},
		"always undecided":      {[]*checker.Verdict{open, open}, true},
		"stale, then right":     {[]*checker.Verdict{try(checker.ClassOrderedLag, checker.Violated, false), right}, true},
	} {
		d := &demo{report: newProgress(io.Discard)}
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

func TestTheDemoRefusesReportsThatItCannotWrite(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{"demo --report junit=x": "expected html or markdown", "demo kraft --report html=x": "needs one of the scenes"} {
		if out, code := stalemate(t, "", strings.Fields(line)...); code != exitUsage || !strings.Contains(out, want) {
			t.Errorf("%s: exit code %d: %s", line, code, out)
		}
	}
}

func TestTheSceneOfKafkaOnRealServers(t *testing.T) {
	if os.Getenv("STALEMATE_KAFKA") == "" {
		t.Skip("needs Kafka: make test-kafka")
	}
	if out, code := stalemate(t, "", "demo", "kafka", "--store", runtest.Store(t)); code != exitHolds || !strings.Contains(out, "divergent") {
		t.Errorf("exit code %d: %s", code, out)
	}
}
