package main

import (
	"os"
	"testing"

	"github.com/stalemate-io/stalemate/internal/runs"
)

func TestLookingAtARunChangesNothing(t *testing.T) {
	t.Chdir(t.TempDir())
	expectOutcome(t, briefRun, exitHolds, "PASS")
	for _, flags := range []string{"", "--timeout 1m", "--engine porcupine", "--require none", "--policy none", "--json"} {
		expectNoChange(t, "check store/latest "+flags, exitHolds, "")
	}
	expectNoChange(t, "report store/latest --format json", exitHolds, runs.VerdictFile)
	if err := os.Remove("store/latest/" + runs.VerdictFile); err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{"report store/latest -o -", "diff store/latest store/latest", "convert store/latest"} {
		expectNoChange(t, line, exitHolds, "")
	}
}

func TestACorrectedAnswerSparesTheUsersOwnFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	expectOutcome(t, deposingRun, exitHolds, "PASS")
	write(t, "store/latest", "report.md", "my notes")
	replaceInFile(t, "store/latest", runs.InfoFile, `"leader": "ordered-lag"`, `"leader": "linearizable"`)
	expectOutcome(t, "check store/latest", exitViolated, "this check replaces it")
	if fileIn(t, "store/latest", "report.md") != "my notes" {
		t.Error("report.md was replaced")
	}
}
