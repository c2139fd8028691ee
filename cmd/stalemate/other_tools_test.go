package main

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// filesThatTestNothing are listed as passes, because they keep their level. But none of their reads could have been stale.
var filesThatTestNothing = []string{"excel-time.csv"}

// A manifest has the arguments of check, and the exit codes that are right.
func testManifest(t *testing.T, folder string) {
	needs.Declare(t, needs.Corpus)
	t.Parallel()
	manifest := filepath.Join(corpus, folder, "MANIFEST.tsv")
	if _, err := os.Stat(manifest); err != nil {
		t.Skip("needs the corpus")
	}
	for _, row := range rowsOf(manifest) {
		if slices.Contains(filesThatTestNothing, filepath.Base(row[0])) {
			row[2] = strconv.Itoa(exitUndecided)
		}
		if code, isKnown := answersWithoutQuestion[filepath.Base(row[0])]; isKnown {
			row[2] += " " + strconv.Itoa(code)
		}
		args := append([]string{"check", filepath.Base(row[0])}, strings.Fields(row[1])...)
		c := program(t, args...)
		c.Dir = filepath.Dir(manifest)
		if out, said, code := outcome(t, c); !slices.Contains(strings.Fields(row[2]), strconv.Itoa(code)) {
			t.Errorf("%s: exit code %d, want %s:\n%.400s", args, code, row[2], out+said)
		}
	}
}

func TestCorpusOfOtherTools(t *testing.T) { testManifest(t, "other-tools") }

func TestCorpusOfReadings(t *testing.T) { testManifest(t, "readings") }

// answersWithoutQuestion has the right answers for files whose manifest expects a refusal, although they need none.
var answersWithoutQuestion = map[string]int{"short-names.jsonl": exitHolds, "quote-field.jsonl": exitFailed}
