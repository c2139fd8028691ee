package main

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
)

// fakeProgram returns a shell script that stands in for stalemate.
func fakeProgram(t *testing.T, script string) string {
	t.Helper()
	if runtime.GOOS == "windows" {
		t.Skip("needs a shell")
	}
	program := filepath.Join(t.TempDir(), "stalemate")
	if err := os.WriteFile(program, []byte("#!/bin/sh\n"+script+"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	return program
}

func TestAStoredRunInTheCorpusIsNotChanged(t *testing.T) {
	dir := writeFiles(t, map[string]string{"store/run/run.json": "{}", "store/run/verdict.json": `{"old":1}`})
	program := fakeProgram(t, "cat store/run/verdict.json; echo rewritten >store/run/verdict.json; exit 1")
	r := runner{scratch: t.TempDir(), checkTimeout: time.Hour}
	cases := []testCase{{kind: corpusRow, name: "run", dir: dir, args: []string{"store"}}}
	for range 2 {
		results, err := r.runAll(t.Context(), program, cases)
		got := results["run"]
		hasOldField := string(got.output) == `{"old":1}`
		if err != nil || got.exitCode != cli.ExitViolated || !hasOldField || got.mayBeIncomplete {
			t.Fatalf("got %+v, %v", got, err)
		}
	}
}

func TestASearchThatGaveUpIsMarked(t *testing.T) {
	program := fakeProgram(t, `echo '{"doubts":[{"code":"search-limit"}]}'; exit 2`)
	r := runner{scratch: t.TempDir(), checkTimeout: time.Hour}
	got, err := r.runCase(t.Context(), program, testCase{kind: corpusRow, dir: t.TempDir()})
	if err != nil || !got.mayBeIncomplete {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestAProgramThatDoesNotStartIsAnError(t *testing.T) {
	r := runner{scratch: t.TempDir()}
	if _, err := r.runAll(t.Context(), filepath.Join(r.scratch, "missing"), simulatedCases(1)); err == nil {
		t.Error("no error")
	}
}
