package runs

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/outfile"
	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
)

// The files of a run's folder.
const (
	InfoFile    = "run.json"
	HistoryFile = "history.jsonl"
	VerdictFile = "verdict.json"
	// LogFile has what the system itself recorded, if that is known.
	LogFile = "log.jsonl"
	// ServersFile has the lines that the nodes printed, merged, with their times in the history.
	ServersFile = "servers.tsv"
	// ScheduleFile has the faults that were injected, in the form of a schedule.
	ScheduleFile = "schedule.txt"
	// NodesDir has a folder for each node.
	NodesDir = "nodes"
)

// Run is a run's folder, <store>/<name>/<start>, which contains run.json, history.jsonl,
// verdict.json, reports and the logs of the nodes. The links <store>/latest and
// <store>/<name>/latest point to the newest run.
type Run struct {
	Dir  string
	Info Info
	// lock is the locked run.json of a run that this process has created, until the run has a verdict or has failed.
	lock *os.File
}

// Create creates the folder of a new run in a store (and the store if it is missing),
// writes run.json, and points the links "latest" to it. It sets Version and Outcome of
// info, and Started if that is zero.
func Create(store string, info Info) (*Run, error) {
	info.Started, info.Outcome = runfolder.Start(info.Started), Running
	dir, err := runfolder.Create(store, info.Name, info.Started)
	if err != nil {
		return nil, err
	}
	r := &Run{Dir: dir}
	if err := r.SetInfo(info); err != nil {
		return nil, err
	}
	r.lockInfo()
	return r, runfolder.MarkLatest(dir)
}

// Open opens the folder of a run, or a link to one (store/latest).
func Open(path string) (*Run, error) {
	dir, err := filepath.EvalSymlinks(path)
	if err != nil {
		return nil, err
	}
	file := filepath.Join(dir, InfoFile)
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%s: expected the folder of a run, found no %s in it", path, InfoFile)
		for _, meant := range []string{"latest/" + InfoFile, "history.edn", "history.txt"} { // the last two are Jepsen's
			if _, failed := os.Stat(filepath.Join(path, meant)); failed == nil {
				return nil, fmt.Errorf("%w; did you mean %s?", err, filepath.Join(path, strings.TrimSuffix(meant, "/"+InfoFile)))
			}
		}
		return nil, err
	}
	if errors.Is(err, syscall.ENOTDIR) {
		return nil, fmt.Errorf("%s: expected the folder of a run, found a file", path)
	}
	if err != nil {
		return nil, err
	}
	info, err := ParseInfo(text, file, func(name string) ([]byte, error) { return os.ReadFile(filepath.Join(dir, name)) })
	if err != nil {
		return nil, err
	}
	return &Run{Dir: dir, Info: info}, nil
}

// Path returns the path of a file in the run's folder.
func (r *Run) Path(name string) string { return filepath.Join(r.Dir, name) }

// SetInfo rewrites run.json.
func (r *Run) SetInfo(info Info) error {
	info.Version = Version
	text, err := json.MarshalIndent(info, "", "  ")
	if err != nil {
		return err
	}
	if r.lock != nil { // the file is replaced, so the lock moves to the new one
		r.Unlock()
		defer r.lockInfo()
	}
	if err := r.WriteFile(InfoFile, append(text, '\n')); err != nil {
		return err
	}
	r.Info = info
	return nil
}

// End records in run.json how and when the run ended. If failure is not nil the outcome
// is Broken.
func (r *Run) End(outcome Outcome, failure error) error {
	info := r.Info
	info.Ended = time.Now().UTC().Round(0)
	info.Outcome = outcome
	if failure != nil {
		info.Outcome, info.Error = Broken, failure.Error()
	}
	if info.Outcome == Broken {
		defer r.Unlock()
	}
	return r.SetInfo(info)
}

// CreateHistory creates the run's history file for recording. It returns an error if the
// file exists.
func (r *Run) CreateHistory() (*os.File, error) {
	return os.OpenFile(r.Path(HistoryFile), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
}

// History reads the run's history.
func (r *Run) History() (*histories.History, error) {
	h, err := histories.ReadFile(r.Path(HistoryFile), r.Info.ReadOptions())
	if !errors.Is(err, fs.ErrNotExist) || r.Info.Outcome == Finished {
		return h, err
	}
	if r.Info.Outcome == Broken {
		return nil, fmt.Errorf("the run failed before clients started: %s", r.Info.Error)
	}
	return nil, &StoppedError{err}
}

// StoppedError says that a run has no history, because it was interrupted or killed, or has not got that far yet.
type StoppedError struct{ Err error }

func (e *StoppedError) Error() string {
	return "the run was stopped before it had saved a history, so there is nothing to check"
}

func (e *StoppedError) Unwrap() error { return e.Err }

// Log reads what the system of the run recorded. The error is fs.ErrNotExist if that was
// not kept.
func (r *Run) Log() (log *histories.Log, err error) {
	path := r.Path(LogFile)
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	return histories.ReadLog(f, path)
}

// WriteFile writes a file of the run atomically: readers see the old content or the new,
// and after a crash one of the two is complete.
func (r *Run) WriteFile(name string, content []byte) error {
	return outfile.Owned(r.Path(name)).Write(content)
}

// WriteWith is like WriteFile but for content that is too large to keep in memory. If
// write returns an error the old file stays.
func (r *Run) WriteWith(name string, write func(io.Writer) error) error {
	return outfile.Owned(r.Path(name)).WriteWith(write)
}
