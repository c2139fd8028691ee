package experiment

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/machine/filelock"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// Files in a run's folder: when its history began, what the clients saw, as they saw it,
// and what the nodes left. Together with run.json they are all that is needed to complete
// the history of a run that was killed.
const (
	BeginningFile = folder.BeginningFile
	ClientsFile   = folder.ClientsFile
	NodesDir      = folder.NodesDir
)

// ScheduleFile is the file in a run's folder with the faults that were injected, in the form of
// Experiment.Schedule.
const ScheduleFile = folder.ScheduleFile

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
	saw, err := os.Open(run.Path(ClientsFile))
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
		return false, fmt.Errorf("%s: the run ended before its history was complete, and the rest could not be recovered (%s contains what clients saw): %w", run.Dir, ClientsFile, err)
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
	changes, err := left(ctx, run.Path(NodesDir), began)
	return protocol.Since(changes, began.Mono), err
}
