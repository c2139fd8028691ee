package experiment

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/machine/filelock"
	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// errStillRunning reports a run that another process has not ended yet.
var errStillRunning = errors.New("the run is still in progress; its history is complete when it ends")

// finish completes the history of a run that ended before it did so itself: one
// that was killed, or whose end failed. What the system committed is read from what
// its nodes left in the run's folder. It returns false if there is nothing to
// complete: the run has its history, or never had clients.
func finish(ctx context.Context, run *runs.Run) (bool, error) {
	if _, err := os.Stat(run.Path(runs.HistoryFile)); !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}
	saw, err := os.Open(run.Path(runfolder.ClientsFile))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer saw.Close()
	ended, err := filelock.Lock(saw)
	if err == nil && !ended {
		err = errStillRunning
	}
	if err != nil {
		return false, err
	}
	truth, err := leftTruth(ctx, run)
	if err == nil {
		_, err = folder.CompleteHistory(run, truth)
	}
	if err != nil {
		return false, fmt.Errorf("%s: the run ended before its history was complete, and the rest could not be recovered (%s contains what clients saw): %w", run.Dir, runfolder.ClientsFile, err)
	}
	return true, nil
}

// leftTruth reads what the system of a run committed from what it left behind.
func leftTruth(ctx context.Context, run *runs.Run) ([]protocol.Change, error) {
	began, err := folder.BeginningOf(run)
	if err != nil {
		return nil, err
	}
	if run.Info.Deployment == string(systems.Connected) {
		return folder.ObservedChanges(run)
	}
	x, err := Repeat(run.Info)
	if err != nil {
		return nil, err
	}
	left := systems.SystemAbilitiesOf(x.System).Left
	if left == nil {
		return nil, fmt.Errorf("it is not known what %s committed", run.Info.System)
	}
	changes, err := left(ctx, run.Path(runs.NodesDir), began)
	return protocol.Since(changes, began.Mono), err
}
