package run

import (
	"errors"
	"os"

	"github.com/stalemate-io/stalemate/experiment/internal/folder"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/runs"
)

// confirmTrouble records whether the moment of the run's trouble came, if it has one. The history must be complete.
func (r *recording) confirmTrouble() error {
	trouble, ok := r.RealTrouble()
	if !ok {
		return nil
	}
	file, err := os.Open(r.run.Path(runs.HistoryFile))
	if err != nil {
		return err
	}
	var events []histories.Event
	_, err = histories.ReadEvents(file, histories.ReadOptions{Format: histories.JSONL}, func(e *histories.Event) error {
		events = append(events, *e)
		return nil
	})
	if err := errors.Join(err, file.Close()); err != nil {
		return err
	}
	return folder.KeepTrouble(r.run, new(trouble.Confirm(events, troubles.FaultsIn(events), r.run.Info.Topic)))
}
