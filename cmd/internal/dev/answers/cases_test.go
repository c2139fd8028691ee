package main

import (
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
	cases, err := options{corpus: corpus, sample: true, only: "check *"}.selectedCases()
	if err != nil {
		t.Fatal(err)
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

func TestAMissingCommitIsAnError(t *testing.T) {
	_, err := buildCommit(t.Context(), "no-such-commit", t.TempDir())
	if err == nil || !strings.Contains(err.Error(), "git fetch --unshallow") {
		t.Errorf("got %v, want advice on shallow clones", err)
	}
}

func TestWithoutTheCorpusTheSimulatedRunsRemain(t *testing.T) {
	corpus := filepath.Join(t.TempDir(), "corpus")
	if cases, err := (options{corpus: corpus}).selectedCases(); err != nil || len(cases) == 0 {
		t.Errorf("got %d cases, %v, want the simulated runs", len(cases), err)
	}
}
