package folder

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/filelock"
	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// CreateClients creates the file of what the clients of a run see. While it is
// open the run counts as in progress.
func CreateClients(run *runs.Run) (*os.File, error) {
	f, err := os.OpenFile(run.Path(runfolder.ClientsFile), os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o666)
	if err != nil {
		return nil, err
	}
	if _, err := filelock.Lock(f); err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", f.Name(), err), f.Close())
	}
	return f, nil
}

// CompleteHistory writes a run's history from what its clients saw and what its
// system committed. It writes either the whole history or none.
func CompleteHistory(run *runs.Run, truth []protocol.Change) (events []histories.Event, err error) {
	saw, err := os.Open(run.Path(runfolder.ClientsFile))
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, saw.Close()) }()
	err = run.WriteWith(runs.HistoryFile, func(w io.Writer) error {
		events, err = writeMergedHistory(saw, truth, w)
		return err
	})
	return events, err
}

// SeenByClients returns what the clients of a run saw.
func SeenByClients(run *runs.Run) ([]histories.Event, error) {
	return readFile(run.Path(runfolder.ClientsFile), readClients)
}

// Events returns the events of a run's history.
func Events(run *runs.Run) ([]histories.Event, error) {
	return readFile(run.Path(runs.HistoryFile), readEvents)
}

// RecordedEvents returns the events that the recorder of a run has written, without those that were merged into them.
func RecordedEvents(run *runs.Run) ([]histories.Event, error) {
	events, err := SeenByClients(run)
	if errors.Is(err, fs.ErrNotExist) {
		return Events(run)
	}
	return events, err
}

// EventsSoFar is like HistorySoFar, but returns the events.
func EventsSoFar(run *runs.Run) ([]histories.Event, error) {
	events, err := Events(run)
	if !errors.Is(err, fs.ErrNotExist) {
		return events, err
	}
	events, err = SeenByClients(run)
	return leadership.SoFar(events), err
}

func readFile(path string, read func(io.Reader) ([]histories.Event, histories.Summary, error)) ([]histories.Event, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	events, _, err := read(file)
	return events, errors.Join(err, file.Close())
}

// ObservedChanges returns the changes that the clients of a run saw, see
// leadership.Observed.
func ObservedChanges(run *runs.Run) ([]protocol.Change, error) {
	events, err := SeenByClients(run)
	return leadership.Observed(events), err
}

// HistorySoFar returns the history of a run that is still in progress. If only the end of the run
// shows what the system committed, the changes that clients saw are used instead.
func HistorySoFar(run *runs.Run) (*histories.History, error) {
	h, err := run.History()
	if !errors.Is(err, fs.ErrNotExist) {
		return h, err
	}
	events, err := EventsSoFar(run)
	if err != nil {
		return nil, err
	}
	return histories.FromEvents(events)
}

// KeepBeginning writes the moment at which a history began into the folder of its
// run.
func KeepBeginning(run *runs.Run, start clock.Moment) error {
	text, err := json.Marshal(startRecord{start})
	if err != nil {
		return err
	}
	return run.WriteFile(BeginningFile, append(text, '\n'))
}

type startRecord struct {
	Start clock.Moment `json:"start"`
}

// BeginningOf reads the moment that KeepBeginning wrote.
func BeginningOf(run *runs.Run) (clock.Moment, error) {
	text, err := os.ReadFile(run.Path(BeginningFile))
	if err != nil {
		return clock.Moment{}, err
	}
	var b startRecord
	if err = json.Unmarshal(text, &b); err == nil && b.Start.Mono == 0 {
		err = errors.New("there is no start")
	}
	if err != nil {
		err = &histories.InputError{File: run.Path(BeginningFile), Message: "expected the JSON of a beginning: " + err.Error()}
	}
	return b.Start, err
}

// writeMergedHistory reads what clients saw, merges what the system committed into it, and
// writes the whole history. If what the clients saw ends early, the history is
// written without the events that end one.
func writeMergedHistory(saw io.Reader, truth []protocol.Change, history io.Writer) ([]histories.Event, error) {
	events, summary, err := readClients(saw)
	if err != nil {
		return nil, err
	}
	events = leadership.Merge(events, truth)
	w, err := histories.NewWriter(history, histories.JSONL)
	if err != nil {
		return nil, err
	}
	for i := range events {
		if err := w.Write(&events[i]); err != nil {
			return nil, errors.Join(err, w.Close())
		}
	}
	if !summary.Whole {
		return events, w.Leave()
	}
	return events, w.Close()
}

// readClients reads what clients saw.
func readClients(saw io.Reader) ([]histories.Event, histories.Summary, error) {
	events, summary, err := readEvents(saw)
	if err != nil {
		err = fmt.Errorf("what clients saw: %w", err)
	}
	return events, summary, err
}

func readEvents(r io.Reader) (events []histories.Event, summary histories.Summary, err error) {
	summary, err = histories.ReadEvents(r, histories.ReadOptions{Format: histories.JSONL}, func(e *histories.Event) error {
		events = append(events, *e)
		return nil
	})
	return events, summary, err
}
