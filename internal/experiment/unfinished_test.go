package experiment

import (
	"errors"
	"testing"

	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/runs"
)

func TestRunIsFinishedOnceAndByNobodyWhileItGoesOn(t *testing.T) {
	run, err := runs.Create(t.TempDir(), runs.Info{Name: "r"})
	must(t, err)
	if done, err := finish(t.Context(), run); done || err != nil {
		t.Errorf("without clients: %v, %v", done, err)
	}
	f, err := folder.CreateClients(run)
	must(t, err)
	if _, err := folder.CreateClients(run); err == nil {
		t.Error("what clients saw is written over")
	}
	if _, err := finish(t.Context(), run); !errors.Is(err, errStillRunning) {
		t.Errorf("while it goes on: %v", err)
	}
	must(t, f.Close())
	if _, err := finish(t.Context(), run); errors.Is(err, errStillRunning) || err == nil {
		t.Errorf("after its end: %v", err)
	}
	must(t, run.WriteFile(runs.HistoryFile, nil))
	if done, err := finish(t.Context(), run); done || err != nil {
		t.Errorf("with a history: %v, %v", done, err)
	}
}
