package main

import (
	"os"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestThePagesShowTheStoredResults(t *testing.T) {
	t.Chdir("../../../..")
	results, err := readResults(resultsFile)
	if err != nil {
		t.Fatal(err)
	}
	for _, run := range allRuns() {
		if n := cellOf(results, run).runs; n < 3 {
			t.Errorf("%s has %d runs", run, n)
		}
	}
	if text, err := os.ReadFile(resultsPage); err != nil || !strings.Contains(string(text), wholeTable(results)) {
		t.Errorf("%s is out of date, and make troubles writes it: %v", resultsPage, err)
	}
}

func TestACellHasTheWorstOfItsRuns(t *testing.T) {
	got := cellOf([]result{
		{Run: "a", Broker: verdicts.ClassOrderedLag, WorstLagMS: 2500, MomentCame: true},
		{Run: "a", Broker: verdicts.ClassDivergent, WorstLagMS: 300, MomentCame: true},
		{Run: "a", Broker: verdicts.ClassUndecided},
		{Run: "b", Broker: verdicts.ClassDivergent, WorstLagMS: 9000},
	}, "a").String()
	if want := "**divergent** in 1, 2.5 s, 2/3"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
