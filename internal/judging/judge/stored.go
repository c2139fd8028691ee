package judge

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/text/shell"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// This file reads the folder of a stored run: its settings (run.json), its history, and the verdict
// of an earlier check (verdict.json).

// ErrUnreadable is wrapped by the error for a verdict.json that exists but cannot be read.
var ErrUnreadable = errors.New("the stored verdict cannot be read")

// isUpToDate reports whether the run's stored verdict v, which may be nil, can be used without a
// new check.
func (s *Subject) isUpToDate(v *verdicts.Verdict) bool {
	if v == nil || s.Run.Info.VerdictOutdated {
		return false
	}
	return s.Run.Info.Outcome != runs.Running // otherwise the history may have grown since v was stored
}

// storedVerdict returns the verdict in the run's folder, or nil if there is none. A damaged verdict
// is an error, except in a run that did not finish.
func (s *Subject) storedVerdict() (*verdicts.Verdict, error) {
	text, err := s.readFile(runs.VerdictFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	v, err := migrate.ParseVerdict(text, s.Run.Path(runs.VerdictFile))
	isUnfinished := s.Run.Info.Outcome == runs.Interrupted || s.Run.Info.Outcome == runs.Running
	if err != nil && isUnfinished {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%w; delete that file, and run `stalemate check %s` to create it again", err, shell.Word(s.Name))
	}
	return v, nil
}

// Files returns the folder of the subject's run.
func (s *Subject) Files() fs.FS {
	if s.readOnlyFiles != nil {
		return s.readOnlyFiles
	}
	return os.DirFS(s.Run.Dir)
}

func (s *Subject) readFile(name string) ([]byte, error) {
	if s.readOnlyFiles != nil {
		return fs.ReadFile(s.readOnlyFiles, name)
	}
	return os.ReadFile(s.Run.Path(name))
}

// ReadRun loads a run from a file system, and returns it as a read-only subject. Judging that
// subject reads only from files, and writes nothing.
func ReadRun(name string, files fs.FS) (Subject, error) {
	s := Subject{Name: name, Run: &runs.Run{}, readOnlyFiles: files}
	text, err := fs.ReadFile(files, runs.InfoFile)
	if err != nil {
		return s, err
	}
	if s.Run.Info, err = runs.ParseInfo(text, runs.InfoFile, s.readFile); err != nil {
		return s, err
	}
	err = s.readHistory()
	if errors.Is(err, fs.ErrNotExist) {
		if _, statErr := fs.Stat(files, runfolder.ClientsFile); statErr == nil {
			err = s.readClientEvents()
		}
	}
	if err != nil {
		return s, err
	}
	log, err := files.Open(runs.LogFile)
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	if err != nil {
		return s, err
	}
	defer log.Close()
	s.Log, err = histories.ReadLog(log, runs.LogFile)
	return s, err
}

func (s *Subject) readHistory() error {
	file, err := s.readOnlyFiles.Open(runs.HistoryFile)
	if err != nil {
		return err
	}
	defer file.Close()
	read := s.Run.Info.ReadOptions()
	read.Name = runs.HistoryFile
	s.History, err = histories.ReadHistory(file, read)
	return err
}

// readClientEvents is the fallback for a run that was killed before it wrote its history. It uses
// the events that the clients recorded. They lack what the system committed, which only the
// system's own code can read from the nodes' disks. So it also adds a doubt.
func (s *Subject) readClientEvents() error {
	file, err := s.readOnlyFiles.Open(runfolder.ClientsFile)
	if err != nil {
		return err
	}
	defer file.Close()
	var events []histories.Event
	_, err = histories.ReadEvents(file, histories.ReadOptions{Format: histories.JSONL, Name: runfolder.ClientsFile}, func(e *histories.Event) error {
		events = append(events, *e)
		return nil
	})
	if err != nil {
		return err
	}
	s.AddDoubt(verdicts.Note{Code: verdicts.CodeUnfinished, Text: "only what clients saw was checked; `stalemate check` adds what the system committed, from the disks of the nodes"})
	s.History, err = histories.FromEvents(leadership.SoFar(events))
	return err
}
