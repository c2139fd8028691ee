package histories

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/outfile"
	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
)

// This file keeps the deprecated API for the folder in which a run is stored. Its replacement is
// package runs. That package imports this one, so the names here cannot be aliases for the new
// names. Instead, both packages call internal/machine/runfolder for the work on files.

// The files of a run's folder.
//
// Deprecated: Use the constants of package runs.
const (
	RunFile     = "run.json"
	HistoryFile = "history.jsonl"
	VerdictFile = "verdict.json"
	LogFile     = "log.jsonl"
)

// RunVersion is the version of run.json that CreateRun writes.
//
// Deprecated: Use runs.Version.
const RunVersion = 1

// RunOutcome is how far a run got.
//
// Deprecated: Use runs.Outcome.
type RunOutcome string

// The outcomes of runs.
//
// Deprecated: Use the constants of package runs.
const (
	Running     RunOutcome = "running"
	Finished    RunOutcome = "finished"
	Interrupted RunOutcome = "interrupted"
	Broken      RunOutcome = "failed"
)

// InitialValue is what a key held before the first operation.
//
// Deprecated: Use runs.InitialValue.
type InitialValue struct {
	Key   Value `json:"key"`
	Value Value `json:"value"`
}

// RunInfo has the fields of version 1 of run.json.
//
// Deprecated: Use runs.Info.
type RunInfo struct {
	Version    int               `json:"version"`
	Name       string            `json:"name"`
	System     string            `json:"system"`
	Deployment string            `json:"deployment"`
	Settings   map[string]string `json:"settings,omitempty"`
	Seed       int64             `json:"seed"`
	Versions   map[string]string `json:"versions,omitempty"`
	Command    []string          `json:"command,omitempty"`
	Model      string            `json:"model,omitempty"`
	Initial    []InitialValue    `json:"initial,omitempty"`
	Promises   map[string]string `json:"promises,omitempty"`
	Started    time.Time         `json:"started"`
	Ended      time.Time         `json:"ended,omitzero"`
	Outcome    RunOutcome        `json:"outcome"`
	Error      string            `json:"error,omitempty"`
}

// ParseRunInfo parses the content of run.json.
//
// Deprecated: Use runs.ParseInfo.
func ParseRunInfo(text []byte, name string) (info RunInfo, err error) {
	if err := runfolder.ParseInfo(text, &info, &info.Version); err != nil {
		return info, &InputError{File: name, Message: err.Error()}
	}
	return info, nil
}

// Run is a run's folder.
//
// Deprecated: Use runs.Run.
type Run struct {
	Dir  string
	Info RunInfo
}

// CreateRun creates the folder of a new run in a store.
//
// Deprecated: Use runs.Create.
func CreateRun(store string, info RunInfo) (*Run, error) {
	info.Started = runfolder.Start(info.Started)
	info.Outcome = Running
	dir, err := runfolder.Create(store, info.Name, info.Started)
	if err != nil {
		return nil, err
	}
	r := &Run{Dir: dir}
	if err := r.SetInfo(info); err != nil {
		return nil, err
	}
	return r, runfolder.MarkLatest(dir)
}

// OpenRun opens the folder of a run, or a link to one.
//
// Deprecated: Use runs.Open.
func OpenRun(path string) (*Run, error) {
	dir, err := filepath.EvalSymlinks(path)
	if err != nil {
		return nil, err
	}
	r := &Run{Dir: dir}
	text, err := os.ReadFile(r.Path(RunFile))
	if err != nil {
		return nil, fmt.Errorf("%s: expected the folder of a run: %w", path, err)
	}
	if r.Info, err = ParseRunInfo(text, r.Path(RunFile)); err != nil {
		return nil, err
	}
	return r, nil
}

// Path returns the path of a file in the run's folder.
func (r *Run) Path(name string) string { return filepath.Join(r.Dir, name) }

// SetInfo rewrites run.json. It keeps the file's version, and any fields that RunInfo does not
// have.
func (r *Run) SetInfo(info RunInfo) error {
	info.Version = cmp.Or(r.Info.Version, RunVersion)
	text, err := json.Marshal(info)
	if err != nil {
		return err
	}
	fields := r.unknownFields()
	if err := json.Unmarshal(text, &fields); err != nil {
		return err
	}
	if text, err = json.MarshalIndent(fields, "", "  "); err != nil {
		return err
	}
	if err := r.WriteFile(RunFile, append(text, '\n')); err != nil {
		return err
	}
	r.Info = info
	return nil
}

// unknownFields returns the fields of the stored run.json that RunInfo does not have, such as
// fields that package runs has written. It returns nil if the file cannot be read.
func (r *Run) unknownFields() (fields map[string]json.RawMessage) {
	if text, err := os.ReadFile(r.Path(RunFile)); err != nil || json.Unmarshal(text, &fields) != nil {
		return nil
	}
	for f := range reflect.TypeFor[RunInfo]().Fields() {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		delete(fields, name)
	}
	return fields
}

// End records how and when the run ended. If failure is not nil the outcome is Broken.
func (r *Run) End(outcome RunOutcome, failure error) error {
	info := r.Info
	info.Ended = time.Now().UTC()
	info.Outcome = outcome
	if failure != nil {
		info.Outcome = Broken
		info.Error = failure.Error()
	}
	return r.SetInfo(info)
}

// CreateHistory creates the run's history file, which must not exist.
func (r *Run) CreateHistory() (*os.File, error) {
	return os.OpenFile(r.Path(HistoryFile), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
}

// History reads the run's history.
func (r *Run) History() (*History, error) {
	return ReadFile(r.Path(HistoryFile), ReadOptions{Format: JSONL, Answered: r.Info.Version == 1})
}

// Log reads what the system of the run recorded.
func (r *Run) Log() (*Log, error) { return ReadLogFile(r.Path(LogFile)) }

// WriteFile writes a file of the run atomically.
func (r *Run) WriteFile(name string, content []byte) error {
	return outfile.Owned(r.Path(name)).Write(content)
}

// WriteWith is like WriteFile, with the content that write produces.
func (r *Run) WriteWith(name string, write func(io.Writer) error) error {
	return outfile.Owned(r.Path(name)).WriteWith(write)
}
