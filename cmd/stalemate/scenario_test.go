package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/runs"
)

func TestScenarioKeepsItsActsAsRuns(t *testing.T) {
	t.Parallel()
	store := t.TempDir()
	story, err := runLine(t, "lab", "scenario", "write-then-crash", "--store", store)
	if err != nil {
		t.Fatal(err)
	}
	for act, class := range map[string]string{"1-push": "ordered lag", "2-push": "divergent", "3-kraft": "ordered lag"} {
		run, err := runs.Open(filepath.Join(store, "write-then-crash-"+act, "latest"))
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(story, filepath.Join(run.Info.Name, filepath.Base(run.Dir))) {
			t.Errorf("the story does not name %s:\n%s", run.Dir, story)
		}
		if page, err := os.ReadFile(run.Path("report.html")); err != nil || !bytes.Contains(page, []byte(class)) {
			t.Errorf("%s: the report does not say %s: %v", act, class, err)
		}
		out, err := runLine(t, "check", run.Dir)
		if (err != nil) != (class == "divergent") || !strings.Contains(out, class) || !strings.Contains(strings.ToLower(out), "cause:") || strings.Contains(out, "causes of anomalies") {
			t.Errorf("%s: expected %s with its cause: %v\n%s", act, class, err, out)
		}
	}
}

func TestScenarioNeedsOnlyAStoreThatWasAskedFor(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("store", nil, 0o666); err != nil { // unlike permissions, this stops root too
		t.Fatal(err)
	}
	out, err := runLine(t, "lab", "scenario", "lost-push")
	if err != nil || strings.Count(out, "the runs are not kept") != 1 {
		t.Errorf("expected one warning: %v\n%s", err, out)
	}
	if _, err := runLine(t, "lab", "scenario", "lost-push", "--store", "store"); err == nil {
		t.Error("a store that was asked for could not be written, and the command passed")
	}
}
