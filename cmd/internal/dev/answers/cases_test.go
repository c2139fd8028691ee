package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

const manifestHead = "file\tflags\tright exit codes\n"

// writeFiles returns a new folder with the files.
func writeFiles(t *testing.T, files map[string]string) string {
	t.Helper()
	tree := fstest.MapFS{}
	for name, text := range files {
		tree[name] = &fstest.MapFile{Data: []byte(text)}
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, tree); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestTheSampleLeavesOutSlowRows(t *testing.T) {
	corpus := writeFiles(t, map[string]string{
		"MANIFEST.tsv":    "path\tmodel\nlogs/server.log\tkafka\n",
		"logs/server.log": "",
		"a/MANIFEST.tsv":  manifestHead + "small\t--keyed\t0\nsmall\t--timeout 1s\t0\nlarge\t\t1\n",
		"a/small":         "",
		"a/large/history": strings.Repeat("x", maxSampleFileSize+1),
	})
	cases, isComplete, err := options{corpus: corpus, sample: true, only: "check *"}.selectedCases()
	if err != nil || isComplete {
		t.Fatalf("got isComplete %v, %v", isComplete, err)
	}
	var names []string
	for _, c := range cases {
		names = append(names, c.name)
	}
	if want := []string{"check a/small --keyed", "check logs/server.log"}; !slices.Equal(names, want) {
		t.Errorf("got %q, want %q", names, want)
	}
}

func TestTheSampleThinsOnlyLargeFolders(t *testing.T) {
	small := slices.Repeat([]testCase{{folder: "small"}}, maxSampleRowsPerFolder)
	large := slices.Repeat([]testCase{{folder: "large"}}, 3*maxSampleRowsPerFolder)
	counts := map[string]int{}
	for _, row := range thinLargeFolders(slices.Concat(small, large)) {
		counts[row.folder]++
	}
	if counts["small"] != maxSampleRowsPerFolder || counts["large"] != maxSampleRowsPerFolder {
		t.Errorf("got %v rows, want %d of each folder", counts, maxSampleRowsPerFolder)
	}
}

func TestWhatIsMissingIsNoted(t *testing.T) {
	missing := []release{{name: "no-such-commit"}}
	t.Setenv(leftOutVariable, "")
	if _, err := dropMissingReleases(t.Context(), missing); err == nil {
		t.Errorf("no error for a missing commit without %s", leftOutVariable)
	}

	dir := t.TempDir()
	leftOut := filepath.Join(dir, "left-out.txt")
	t.Setenv(leftOutVariable, leftOut)
	if present, err := dropMissingReleases(t.Context(), missing); err != nil || len(present) > 0 {
		t.Errorf("got %v, %v, want no release", present, err)
	}
	corpus := filepath.Join(dir, "corpus")
	if cases, isComplete, err := (options{corpus: corpus}).selectedCases(); err != nil || isComplete || len(cases) == 0 {
		t.Errorf("got %d cases, isComplete %v, %v, want the simulated runs", len(cases), isComplete, err)
	}
	want := fmt.Sprintf("the comparison with the answers of no-such-commit: this clone lacks that commit\n"+
		"the answers for the corpus: %s is missing\n", corpus)
	if got, err := os.ReadFile(leftOut); err != nil || string(got) != want {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}
