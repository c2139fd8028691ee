package main

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/cmd/internal/comparecmd"
	"github.com/stalemate-io/stalemate/internal/reports"
)

// compareCrash simulates write-then-crash, and returns a folder with a report in each format, named after it.
func compareCrash(t *testing.T, want int, flags ...string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	args := strings.Fields("compare --seeds 1 --time 12s --trouble write-then-crash")
	for format := range comparecmd.ReportFormats {
		args = append(args, "--report", format+"="+filepath.Join(dir, format))
	}
	if out, code := stalemate(t, "", append(args, flags...)...); code != want || strings.Contains(out, "not triggered") {
		t.Fatalf("exit code %d: %s", code, out)
	}
	return dir
}

func TestAComparisonSaysWhyPushFailsWithoutItsGuard(t *testing.T) {
	t.Parallel()
	dir := compareCrash(t, exitViolated)
	top, _, _ := strings.Cut(fileIn(t, dir, "markdown"), "###")
	for _, want := range []string{"FAIL, push without its guard resend-on-failover breaks", "With seed 1: ", "KRaft removes divergence", "no linearizable read"} {
		if !strings.Contains(top, want) || !strings.Contains(fileIn(t, dir, "html"), want) {
			t.Errorf("the page or the top of the summary lacks %q:\n%s", want, top)
		}
	}
	if n := strings.Count(top, "resend-on-failover breaks"); n != 1 {
		t.Errorf("the summary names the failure %d times:\n%s", n, top)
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
		if p := readVerdict(t, filepath.Join(store, "latest")).Paths[comparecmd.BrokerPath]; p.Class != cell.Example.Verdict || p.StalenessMS.Max != cell.LagWorstMS {
			t.Errorf("%s gives %s and %v ms, and the table has %+v", cell.Example.Command, p.Class, p.StalenessMS.Max, cell)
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

func TestAComparisonTellsTheDivergenceInTheTerminalAndInJUnit(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	out, code := stalemate(t, "", "compare", "--seeds", "1", "--time", "12s", "--trouble", "write-then-crash", "--verbose",
		"--fail-on", "divergence", "--report", "junit="+filepath.Join(dir, "junit"))
	if code != exitViolated {
		t.Fatalf("exit code %d: %s", code, out)
	}
	text := strings.Join(strings.Fields(out), " ")
	summary, _, _ := strings.Cut(text, "p99 ms")
	if !strings.HasPrefix(summary, "Result in the simulator: FAIL, push without its guard") || !strings.Contains(summary, "write-then-crash ordered lag divergent") {
		t.Errorf("the result and the table of troubles do not precede the figures:\n%s", out)
	}
	for _, want := range []string{"Cause: never sent", "To repeat it: stalemate run push --trouble write-then-crash --seed 1"} {
		if strings.Count(text, want) != 1 || strings.Count(fileIn(t, dir, "junit"), want) != 1 {
			t.Errorf("the text or the JUnit report does not say %q once:\n%s", want, out)
		}
	}
	if !strings.Contains(text, "The simulator gives push and kraft different faults") {
		t.Errorf("nothing warns against comparing the lags:\n%s", out)
	}
}

func TestABriefComparisonHasOneTableAndALineForEachDivergence(t *testing.T) {
	t.Parallel()
	out, code := stalemate(t, "", strings.Fields("compare --seeds 1 --time 12s --trouble write-then-crash,reordered-push")...)
	if code != exitViolated {
		t.Fatalf("exit code %d: %s", code, out)
	}
	text := strings.Join(strings.Fields(out), " ")
	for phrase, want := range map[string]int{
		"write-then-crash, push without guard, seed 1: ": 1, "reordered-push, push, seed 1: ": 1, ", seed 1: ": 2,
		"required by the promise": 2, "A dash means": 1, "Add --verbose": 1, "p99 ms": 0, "To repeat it": 0, "Requirements:": 0,
	} {
		if got := strings.Count(text, phrase); got != want {
			t.Errorf("%q occurs %d times, want %d:\n%s", phrase, got, want, out)
		}
	}
}

func TestCompareWithArgumentsNamesTheRightCommand(t *testing.T) {
	t.Parallel()
	for arguments, want := range map[string]string{
		"a.jsonl b.jsonl": "stalemate diff a.jsonl b.jsonl",
		"push kraft":      "stalemate compare --systems push,kraft",
	} {
		out, code := stalemate(t, "", strings.Fields("compare "+arguments)...)
		if code != exitUsage || !strings.Contains(out, want) {
			t.Errorf("compare %s: exit code %d: %s", arguments, code, out)
		}
	}
}
