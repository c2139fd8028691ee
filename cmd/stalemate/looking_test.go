package main

import (
	"os"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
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

func TestAnotherAnswerTodayLeavesTheRunAsItIs(t *testing.T) {
	t.Chdir(t.TempDir())
	expectOutcome(t, deposingRun, exitHolds, "PASS")
	replaceInFile(t, "store/latest", runs.InfoFile, `"leader": "ordered-lag"`, `"leader": "linearizable"`)
	const bothAnswers = "the run's stored answer is PASS, but today's is FAIL"
	expectNoChange(t, "check store/latest", exitViolated, bothAnswers)
	expectNoChange(t, "check store", exitViolated, bothAnswers)
	expectOutcome(t, "check store/latest --report markdown=today.md", exitViolated, bothAnswers)
	if !strings.Contains(fileIn(t, ".", "today.md"), "stored answer is PASS") {
		t.Error("the report does not give the stored answer")
	}
}

func TestNoCommandReplacesAFileOfARun(t *testing.T) {
	t.Chdir(t.TempDir())
	expectOutcome(t, briefRun, exitHolds, "PASS")
	if err := os.MkdirAll("store/latest/nodes/n1", 0o777); err != nil {
		t.Fatal(err)
	}
	write(t, "store/latest", "nodes/n1/server.log", "started\n")
	write(t, "store/latest", "report.md", "my notes")
	write(t, ".", "h.jsonl", lagging)
	for _, file := range []string{"report.html", "report.md", "faults.txt", "nodes/n1/server.log"} {
		for _, command := range []string{"check h.jsonl --report html=", "report h.jsonl -o ", "convert h.jsonl -o "} {
			expectNoChange(t, command+"store/latest/"+file, exitUsage, "is a part of a stored run")
		}
	}
	expectOutcome(t, "report store/latest --format markdown,junit", exitHolds, "junit.xml")
	if fileIn(t, "store/latest", "report.md") != "my notes" || firstAnswerIn(fileIn(t, ".", "report.md")) != verdicts.Holds {
		t.Error("expected the notes in the run, and the report in the working directory")
	}
	expectNoChange(t, "report store/latest --format junit", exitHolds, "junit.xml")

	write(t, "store/latest", runs.VerdictFile, `{"format": 2, "verd`)
	expectNoChange(t, "check store/latest", exitHolds, "PASS")
}
