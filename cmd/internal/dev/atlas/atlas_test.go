package main

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
)

const root = "../../../.."

func TestTheDocumentsShowTheResults(t *testing.T) {
	done, err := readTallies(filepath.Join(root, results))
	if err != nil {
		t.Fatal(err)
	}
	texts, err := renderDocuments(done, root)
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(messagesTable(done)+texts["docs/results/atlas.html"], notRun) {
		t.Error("some cells have no results")
	}
	for file, want := range texts {
		if got, err := os.ReadFile(filepath.Join(root, file)); err != nil || string(got) != want {
			t.Errorf("%s does not show the results (%v): run go run ./cmd/internal/dev/atlas -runs 0", file, err)
		}
	}
}

func TestTheOrderOfRunsDoesNotMatter(t *testing.T) {
	verdict := func(class checker.Class, stale int, lost int) checker.Verdict {
		v := checker.Verdict{Paths: map[string]*checker.Verdict{"get": {}}, AnomalyCounts: map[checker.Kind]int{"lost-write": lost}}
		v.Paths["get"].Verdict, v.Paths["get"].Reads, v.Paths["get"].StaleReads = class, 100, stale
		return v
	}
	a := tallyOf(1, "1.0", verdict(checker.ClassOrderedLag, 3, 0))
	b := tallyOf(2, "1.1", verdict(checker.ClassDivergent, 4, 7))
	c := tallyOf(3, "1.0", verdict(checker.ClassDivergent, 0, 2))
	want := tally{
		Seeds: []int{1, 2, 3}, Versions: []string{"1.0", "1.1"},
		Paths: map[string]readTally{"get": {Class: checker.ClassDivergent, Runs: 2, Reads: 300, Stale: 7}},
		Harms: map[string]harmTally{"lost": {2, 7}},
	}
	for _, got := range []tally{a.plus(b).plus(c), c.plus(a.plus(b)), tally{}.plus(b).plus(c).plus(a)} {
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}
