package judge

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/runfolder"
	"github.com/stalemate-io/stalemate/internal/shell"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// ErrUnreadable marks the error about a verdict.json that exists but cannot be read.
var ErrUnreadable = errors.New("the stored verdict cannot be read")

// isUpToDate reports whether a run's stored verdict, which may be nil, can be used without a new check.
func (s *Subject) isUpToDate(v *checker.Verdict) bool {
	switch outcome := s.Run.Info.Outcome; {
	case v == nil, outcome == runs.Running: // its history may have grown since
		return false
	case outcome == runs.Interrupted:
		return v.Unfinished != nil // earlier releases let such a run pass
	}
	return true
}

// storedVerdict returns the verdict in a run's folder, or nil if there is none.
func (s *Subject) storedVerdict() (*checker.Verdict, error) {
	text, err := s.readFile(runs.VerdictFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	v, err := checker.ParseVerdict(text, s.Run.Path(runs.VerdictFile))
	if outcome := s.Run.Info.Outcome; err != nil && (outcome == runs.Interrupted || outcome == runs.Running) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%w; run `stalemate check %s` to create it again", err, shell.Word(s.Name))
	}
	return v, nil
}

// DoubtsOfOrphan returns a doubt if a file that was found in a folder is the history of a run that did not pass, and
// has lost its run.json. Nothing else says what was required of it.
func DoubtsOfOrphan(file string) []checker.Note {
	if filepath.Base(file) != runs.HistoryFile {
		return nil
	}
	s := OfRun(&runs.Run{Dir: filepath.Dir(file)})
	v, _ := s.storedVerdict()
	if v == nil || v.Tested == nil || v.Final == nil || v.Final.Answer == checker.Holds {
		return nil
	}
	text := fmt.Sprintf("this is a run with the answer %s, but its %s is missing; to check the history alone, name the file", formatAnswer(v.Final), runs.InfoFile)
	return []checker.Note{{Code: checker.CodeFilesUnread, Text: text}}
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

// ReadRun reads the files of a run as a subject. Judging it reads nothing else, and writes nothing.
func ReadRun(name string, files fs.FS) (Subject, error) {
	s := Subject{Name: name, Run: &runs.Run{}, readOnlyFiles: files}
	text, err := fs.ReadFile(files, runs.InfoFile)
	if err != nil {
		return s, err
	}
	if s.Run.Info, err = runs.ParseInfo(text, runs.InfoFile); err != nil {
		return s, err
	}
	err = s.readHistory()
	if _, statErr := fs.Stat(files, runfolder.ClientsFile); errors.Is(err, fs.ErrNotExist) && statErr == nil {
		err = s.readClientEvents()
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

// readClientEvents makes do without the history of a run that was killed before it learned what the system had
// committed. Only the system's own code can read that from the nodes' disks.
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
	s.AddDoubt(checker.Note{Code: checker.CodeUnfinished, Text: "only what clients saw was checked; `stalemate check` adds what the system committed, from the disks of the nodes"})
	s.History, err = histories.FromEvents(leadership.SoFar(events))
	return err
}
