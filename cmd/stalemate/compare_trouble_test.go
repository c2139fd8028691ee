package main

import (
	"encoding/json"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/systems"
)

// compareCrash simulates write-then-crash, and returns a folder with a report in each format, named after it.
func compareCrash(t *testing.T, want int, flags ...string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	args := strings.Fields("compare --seeds 1 --time 12s --trouble write-then-crash --fail-on divergence")
	for format := range comparisonFormats {
		args = append(args, "--report", format+"="+filepath.Join(dir, format))
	}
	if out, code := stalemate(t, "", append(args, flags...)...); code != want || !strings.Contains(out, "moment 1/1") {
		t.Fatalf("exit code %d: %s", code, out)
	}
	return dir
}

func TestAComparisonSaysWhyPushFailsWithoutItsGuard(t *testing.T) {
	t.Parallel()
	dir := compareCrash(t, exitViolated)
	top, _, _ := strings.Cut(fileIn(t, dir, "markdown"), "###")
	for _, want := range []string{"FAIL, push without its guard resend-on-failover breaks", "Cause: never sent", "push with all guards did not diverge", "no linearizable read"} {
		if !strings.Contains(top, want) || !strings.Contains(fileIn(t, dir, "html"), want) {
			t.Errorf("the page or the top of the summary lacks %q:\n%s", want, top)
		}
	}
	if n := strings.Count(fileIn(t, dir, "junit"), "<failure "); n != 1 {
		t.Errorf("%d failures", n)
	}
	var r reports.Comparison
	if err := json.Unmarshal([]byte(fileIn(t, dir, "json")), &r); err != nil || len(r.Troubles) != 3 || len(r.Rows) != 5 {
		t.Fatalf("%d cells, %d rows, %v", len(r.Troubles), len(r.Rows), err)
	}
	for _, cell := range r.Troubles {
		store := t.TempDir()
		stalemate(t, "", append(strings.Fields(cell.Example.Command)[1:], "--store", store)...)
		if p := readVerdict(t, filepath.Join(store, "latest")).Paths[brokerPath]; p.Verdict != cell.Example.Verdict || p.StalenessMS.Max != cell.LagWorstMS {
			t.Errorf("%s gives %s and %v ms, and the table has %+v", cell.Example.Command, p.Verdict, p.StalenessMS.Max, cell)
		}
	}
}

func TestAComparisonPassesWithTheGuard(t *testing.T) {
	t.Parallel()
	dir := compareCrash(t, exitHolds, "--guards-on", "resend-on-failover,tie-break")
	for format, unwanted := range map[string]string{"junit": "<failure ", "markdown": "without guard", "json": "guards_off"} {
		if strings.Contains(fileIn(t, dir, format), unwanted) {
			t.Errorf("%s has %q", format, unwanted)
		}
	}
}

func brokersSaw(class checker.Class, momentCame bool) *checker.Verdict {
	return &checker.Verdict{
		Paths:  map[string]*checker.Verdict{brokerPath: {Verdict: class}},
		Tested: &checker.Tested{Trouble: &checker.TestedTrouble{MomentCame: momentCame}},
	}
}

func TestAComparisonDoesNotPassARealRunThatMissedItsMoment(t *testing.T) {
	t.Parallel()
	for came, want := range map[bool]checker.Answer{true: checker.Holds, false: checker.Undecided} {
		c := &compared{asked: map[request]*reports.CompareAnswer{}}
		c.addMoment(newTroubleRun(troubles.LostPush, "kraft", systems.Processes, 1, nil), brokersSaw(checker.ClassOrderedLag, came))
		if got := c.ruling(nil).Answer; got != want {
			t.Errorf("the answer is %s, want %s", got, want)
		}
	}
}

func TestAComparisonShowsTheSeedWithADivergenceAndBothMoments(t *testing.T) {
	t.Parallel()
	var table troubleTable
	add := func(system string, seed int, v *checker.Verdict) {
		table.add(newTroubleRun(troubles.LostPush, system, systems.Simulator, int64(seed), nil), experiment.Result{Verdict: v})
	}
	for seed, class := range []checker.Class{checker.ClassOrderedLag, checker.ClassDivergent, checker.ClassDivergent, checker.ClassDivergent} {
		add("push", seed, brokersSaw(class, true))
		add("kraft", seed, brokersSaw(checker.ClassOrderedLag, seed != 1))
	}
	for _, c := range table.cells() {
		if c.Example.Seed != 2 {
			t.Errorf("%s shows seed %d", c.System, c.Example.Seed)
		}
	}
}

func TestAComparisonGoesOnWithoutASystemThatRefusesTheTrouble(t *testing.T) {
	t.Parallel()
	l := realComparison{on: "local", systems: []string{"etcd", "kraft"}, troubles: []string{troubles.CutOffLeader}, report: newProgress(io.Discard)}
	all, err := l.planTroubles(t.Context())
	if err != nil || len(all) != 1 || len(l.skipped) != 1 || l.table.cells()[0].Refused == "" {
		t.Errorf("%d runs, skipped %v, %v", len(all), l.skipped, err)
	}
}
