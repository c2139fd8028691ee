package main

import (
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/generated"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestTheDocumentsShowTheResults(t *testing.T) {
	t.Chdir("../../../..")
	const advice = "run go run ./cmd/internal/dev/atlas -runs 0"
	done, err := readTallies(resultsFile)
	if err != nil {
		t.Fatal(err)
	}
	html, err := renderPage(done)
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(messagesTable(done)+html, notRun) {
		t.Error("some cells have no results")
	}
	if got, err := os.ReadFile(htmlFile); err != nil || string(got) != html {
		t.Errorf("%s does not show the results (%v): %s", htmlFile, err, advice)
	}
	page, err := os.ReadFile(pageFile)
	if err != nil {
		t.Fatal(err)
	}
	for target, table := range tables {
		if want, err := generated.Replace(string(page), target, table(done)); err != nil || string(page) != want {
			t.Errorf("%s does not show the results of %s (%v): %s", pageFile, target, err, advice)
		}
	}
}

func TestTheOrderOfRunsDoesNotMatter(t *testing.T) {
	verdict := func(class verdicts.Class, stale int, lost int) verdicts.Verdict {
		v := verdicts.Verdict{
			HistoryResult: verdicts.HistoryResult{
				PathResult: verdicts.PathResult{AnomalyCounts: map[verdicts.Kind]int{"lost-write": lost}},
				Paths:      map[string]*verdicts.PathResult{"get": {}},
			},
		}
		v.Paths["get"].Class, v.Paths["get"].Reads, v.Paths["get"].StaleReads = class, 100, stale
		return v
	}
	a := tallyOf(1, "1.0", verdict(verdicts.ClassOrderedLag, 3, 0))
	b := tallyOf(2, "1.1", verdict(verdicts.ClassDivergent, 4, 7))
	c := tallyOf(3, "1.0", verdict(verdicts.ClassDivergent, 0, 2))
	want := tally{
		Seeds: []int{1, 2, 3}, Versions: []string{"1.0", "1.1"},
		Paths: map[string]readTally{"get": {Class: verdicts.ClassDivergent, Runs: 2, Reads: 300, Stale: 7}},
		Harms: map[string]harmTally{"lost": {2, 7}},
	}
	for _, got := range []tally{a.plus(b).plus(c), c.plus(a.plus(b)), tally{}.plus(b).plus(c).plus(a)} {
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}
