package judge

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/shell"
	"github.com/stalemate-io/stalemate/policy"
	"github.com/stalemate-io/stalemate/runs"
)

// ErrUnreadable marks the error about a verdict.json that exists but cannot be read.
var ErrUnreadable = errors.New("the stored verdict cannot be read")

// Stored is like Judge for a run, but takes the verdict in its folder unless that is missing or out
// of date.
func Stored(ctx context.Context, s Subject, o Options) Result {
	v, err := s.storedVerdict()
	switch {
	case err != nil:
		return Result{Subject: s, Options: o, Err: err}
	case v == nil, v.Final == nil && o.addsToPromises(s.System()): // earlier releases measured less
		r := Judge(ctx, s, o)
		r.Unkept = nil // it is made again next time
		return r
	}
	stored := v.Final
	r := Rule(ctx, s, v, o)
	r.StoredFinal = stored
	return r
}

func (o *Options) addsToPromises(system string) bool {
	p := cmp.Or(o.Policy, &policy.Policy{})
	return o.MaxOutage > 0 || o.MaxOverlap > 0 || p.OutageLimitOf(system).Limit > 0 || len(o.FailOn)+len(p.FailOn)+len(p.MaxOverlap) > 0
}

// storedVerdict returns the verdict in a run's folder, or nil if the run has to be checked.
func (s *Subject) storedVerdict() (*checker.Verdict, error) {
	outcome := s.Run.Info.Outcome
	if outcome == runs.Running { // its history may have grown since
		return nil, nil
	}
	text, err := s.readFile(runs.VerdictFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	v, err := checker.ParseVerdict(text, s.Run.Path(runs.VerdictFile))
	if outcome == runs.Interrupted && (err != nil || v.Unfinished == nil) { // earlier releases let such a run pass
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%w; run `stalemate check %s` to create it again", err, shell.Word(s.Name))
	}
	return v, nil
}

// Files returns the folder of the subject's run.
func (s *Subject) Files() fs.FS {
	if s.readOnly != nil {
		return s.readOnly
	}
	return os.DirFS(s.Run.Dir)
}

func (s *Subject) readFile(name string) ([]byte, error) {
	if s.readOnly != nil {
		return fs.ReadFile(s.readOnly, name)
	}
	return os.ReadFile(s.Run.Path(name))
}

// ReadRun reads the files of a run as a subject. Judging it reads nothing else, and writes nothing.
func ReadRun(name string, files fs.FS) (Subject, error) {
	s := Subject{Name: name, Run: &runs.Run{}, readOnly: files}
	text, err := fs.ReadFile(files, runs.InfoFile)
	if err != nil {
		return s, err
	}
	if s.Run.Info, err = runs.ParseInfo(text, runs.InfoFile); err != nil {
		return s, err
	}
	history, err := files.Open(runs.HistoryFile)
	if err != nil {
		return s, err
	}
	defer history.Close()
	read := s.Run.Info.ReadOptions()
	read.Name = runs.HistoryFile
	if s.History, err = histories.ReadHistory(history, read); err != nil {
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
