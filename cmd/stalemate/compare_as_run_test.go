package main

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/cmd/internal/comparecmd"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
)

// simulationFlags describes one simulation. flags has what run and compare spell alike.
type simulationFlags struct {
	system, trouble string
	seed            int
	flags           string
}

// answerOfRunAndCompare does a simulation with both commands, and returns their exit code. It fails
// the test if their exit codes or their results on a read path differ.
func answerOfRunAndCompare(t *testing.T, s simulationFlags) int {
	t.Helper()
	store := runtest.Store(t)
	report := filepath.Join(t.TempDir(), "comparison.json")
	run := fmt.Sprintf("run %s --trouble %s --seed %d %s", s.system, s.trouble, s.seed, s.flags)
	compare := fmt.Sprintf("compare --systems %s --trouble %s --first-seed %d --seeds 1 %s", s.system, s.trouble, s.seed, s.flags)
	runOutput, runCode := stalemate(t, "", append(strings.Fields(run), "--store", store)...)
	compareOutput, compareCode := stalemate(t, "", append(strings.Fields(compare), "--report", "json="+report)...)
	if runCode != compareCode {
		t.Fatalf("%s exits with %d:\n%s\n%s exits with %d:\n%s", run, runCode, runOutput, compare, compareCode, compareOutput)
	}
	if runCode == exitUsage || runCode == exitFailed {
		return runCode
	}
	var comparison reports.Comparison
	if err := json.Unmarshal([]byte(fileIn(t, filepath.Dir(report), filepath.Base(report))), &comparison); err != nil {
		t.Fatal(err)
	}
	paths := readVerdict(t, filepath.Join(store, "latest")).Paths
	for _, row := range comparison.Rows {
		want := reports.CompareRow{Trouble: row.Trouble, System: row.System, Path: row.Path, Off: row.Off, Promise: row.Promise, OffsetsBehind: row.OffsetsBehind}
		want.Add(uint64(s.seed), paths[row.Path])
		if gotJSON, wantJSON := jsonOfRow(t, row), jsonOfRow(t, want); gotJSON != wantJSON {
			t.Errorf("%s gives\n%s\nbut compare has\n%s", run, wantJSON, gotJSON)
		}
	}
	if !slices.ContainsFunc(comparison.Rows, func(row reports.CompareRow) bool { return row.Path == comparecmd.BrokerPath }) {
		t.Errorf("%s has no row for the brokers", compare)
	}
	return runCode
}

func jsonOfRow(t *testing.T, row reports.CompareRow) string {
	t.Helper()
	text, err := json.Marshal(row)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestRunAndCompareGiveTheExpectedAnswer(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		simulationFlags
		want int
	}{
		"no time for a fault":       {simulationFlags{"push", "write-then-crash", 1, "--time 2s --fail-on divergence"}, exitUndecided},
		"no time":                   {simulationFlags{"push", "storm", 1, "--time 0s --fail-on divergence"}, exitUsage},
		"a negative time":           {simulationFlags{"push", "storm", 1, "--time -5s --fail-on divergence"}, exitUsage},
		"a negative time to settle": {simulationFlags{"kraft", "cut-off-leader", 1, "--settle -5s"}, exitUsage},
		"no time to settle":         {simulationFlags{"kraft", "reordered-push", 1, "--time 3s --settle 0s --fail-on divergence"}, exitUndecided},
		"a lasting divergence":      {simulationFlags{"push", "reordered-push", 1, "--time 3s --settle 0s --fail-on divergence"}, exitViolated},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := answerOfRunAndCompare(t, test.simulationFlags); got != test.want {
				t.Errorf("both exit with %d, want %d", got, test.want)
			}
		})
	}
}

func TestRunAndCompareAgreeOnRandomSettings(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 1))
	oneOf := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	families := toys.Families()
	for n := range max(2, scale.Count(t, 70)) {
		s := simulationFlags{system: oneOf(processes.Systems()...), trouble: families[n%len(families)].Name, seed: 1 + random.IntN(1000)}
		s.flags = strings.Join([]string{
			"--time", oneOf("1s", "3s", "7s", "14s"),
			"--settle", oneOf("0s", "300ms", "3s", "12s"),
			oneOf("--fail-on=divergence", "--fail-on=lost-writes", "--fail-on=stale-leader", "--fail-on=untested", "--fail-on=divergence,lost-writes", "--max-overlap=1s"),
		}, " ")
		t.Run(fmt.Sprint(s), func(t *testing.T) {
			t.Parallel()
			answerOfRunAndCompare(t, s)
		})
	}
}

func TestAComparisonSaysWhyRunsAreUndecided(t *testing.T) {
	t.Parallel()
	out, code := stalemate(t, "", strings.Fields("compare --systems= --seeds 1 --trouble cut-off-leader --time 1s")...)
	const want = "Some runs are undecided: no fault was injected, although --trouble cut-off-leader was requested; raise --time. " +
		"For example: stalemate run kraft --trouble cut-off-leader --seed 1 --time 1s"
	if code != exitUndecided || !strings.Contains(strings.Join(strings.Fields(out), " "), want) {
		t.Errorf("exit code %d: %s", code, out)
	}
}
