package judge

import (
	"context"
	"embed"
	"errors"
	"io/fs"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/reading/folders"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Subject is what gets judged: a history, together with everything else that is known about it. The
// history comes from a run (Run is set), or from the user's files.
type Subject struct {
	// Name identifies the subject in messages, and is usually a path.
	Name string
	// History is the history as it was read. For a run it may be nil, and is then read when needed.
	History *histories.History
	// Reread returns the history of files once more, after Result.Release has dropped it. It may be nil.
	Reread func() (*histories.History, error)
	// Log is the system's own record of what it committed, or nil. A run's log is read when needed.
	Log *histories.Log
	// Run is the run to which the history belongs, or nil.
	Run *runs.Run
	// Test is what Jepsen or Maelstrom recorded about the history.
	Test folders.Test
	// FolderNotes and Input are notes for the user. FolderNotes says which files were taken from
	// folders, and Input what was detected while reading them.
	FolderNotes, Input []string
	// Doubts are reasons not to trust a pass that the history itself cannot show, such as an unread
	// file next to it. They turn a pass into undecided.
	Doubts []verdicts.Note

	// readOnlyFiles is the folder of a run that must not be changed, and is otherwise nil. See
	// ReadRun.
	readOnlyFiles fs.FS
	// hasUnixTimes is set if the times in the subject's files count from 1970, and so can be
	// compared between files.
	hasUnixTimes bool
}

// OfRun returns a run as a subject.
func OfRun(run *runs.Run) Subject { return Subject{Name: run.Dir, Run: run} }

// OfUnstoredRun returns a run that has no folder as a subject.
func OfUnstoredRun(info runs.Info, h *histories.History) Subject {
	var noFiles embed.FS
	return Subject{Name: info.Name, Run: &runs.Run{Info: info}, History: h, readOnlyFiles: noFiles}
}

// System returns the system that was tested, or "" if that is not known.
func (s *Subject) System() string {
	if s.Run == nil {
		return ""
	}
	return s.Run.Info.System
}

// ReadHistory returns the history, which for a run may have to be read first.
func (s *Subject) ReadHistory() (*histories.History, error) {
	switch {
	case s.History != nil:
		return s.History, nil
	case s.Run != nil:
		return s.Run.History()
	case s.Reread != nil:
		return s.Reread()
	}
	return histories.FromEvents(nil)
}

// load reads the history and the log of a run, unless that has been done.
func (s *Subject) load() (err error) {
	if s.History, err = s.ReadHistory(); err != nil {
		return err
	}
	if s.Run == nil || s.Log != nil || s.readOnlyFiles != nil {
		return nil
	}
	s.Log, err = s.Run.Log()
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// checkRun runs the checker on the subject's run, and reads from its folder whatever is not loaded
// yet.
func (s *Subject) checkRun(ctx context.Context, o checker.Options, save savePolicy) (v *verdicts.Verdict, err error) {
	switch {
	case s.readOnlyFiles != nil:
		return runcheck.JudgeHistory(ctx, &s.Run.Info, s.History, s.Log, o)
	case s.History != nil:
		return runcheck.JudgeRead(ctx, s.Run, s.History, o)
	case save == saveNever:
		s.History, v, err = runcheck.JudgeWithoutWriting(ctx, s.Run, o)
	default:
		s.History, v, err = runcheck.RecoverAndJudge(ctx, s.Run, o)
	}
	return v, err
}

// AddDoubt adds a doubt. It does not affect other copies of the subject.
func (s *Subject) AddDoubt(doubt verdicts.Note) { s.Doubts = append(slices.Clip(s.Doubts), doubt) }

// addDoubtsTo adds the subject's doubts to a verdict. Calling it twice does not duplicate them.
func (s *Subject) addDoubtsTo(v *verdicts.Verdict) {
	for _, doubt := range s.Doubts {
		v.Doubt(doubt.Code, doubt.Text)
	}
}

// hasReads reports whether the history has a read or a compare-and-set, successful or not.
func hasReads(h *histories.History) bool {
	return slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
		return op.F == histories.Read || op.F == histories.CAS
	})
}
