package cli

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/text/shell"
)

// Reported is a result, and what only reports need beside it.
type Reported struct {
	judge.Result
	Again string // the command that judges it again
	Next  string // the command that tests what its run did not, if any
	// File has the history unless that belongs to a run. lines means that its line n+1 holds event n.
	File  string
	Lines bool
}

// ReportedRun prepares the result for a run for every report.
func ReportedRun(r judge.Result) *Reported {
	return &Reported{Result: r, Again: "stalemate check " + shell.Word(r.Subject.Run.Dir)}
}

// judged returns the result as the reports for pipelines take it.
func (r *Reported) judged() reports.Judged {
	j := reports.Judged{Name: r.Subject.Name, Source: r.File, Lines: r.Lines, Again: r.againCommand(), Verdict: r.Verdict, Ruling: r.Ruling, Err: r.Err}
	if run := r.Subject.Run; run != nil && r.Err == nil {
		j.Name = run.Dir
		j.Title = run.Info.Name
		j.System = run.Info.System
		j.Run = &run.Info
		j.Source = run.Path(runs.HistoryFile)
		j.Lines = true
	}
	return j
}

// againCommand returns the command that judges the result again, with the conditions that flags set.
// A run knows its own.
func (r *Reported) againCommand() string {
	if r.Again == "" || r.IsOwn {
		return r.Again
	}
	return r.Again + formatConditionFlags(r.Options)
}

// named returns the result under the name that the user gave it.
func (r *Reported) named() *reports.Judged {
	j := r.judged()
	j.Name = r.Subject.Name
	return &j
}

// ExitCode returns the exit code for one history.
func (r *Reported) ExitCode() int { return resultCode(&r.Result) }

// resultCode returns the exit code for a result.
func resultCode(r *judge.Result) int {
	var exit *ExitError
	var unfinished *experiment.UnfinishedError
	switch {
	case errors.As(r.Err, &exit):
		return exit.Code
	case errors.Is(r.Err, judge.ErrInterrupted):
		return ExitUndecided
	case errors.Is(r.Err, checker.ErrNothingChecked), errors.Is(r.Err, judge.ErrUnreadable), errors.As(r.Err, &unfinished):
		return ExitFailed
	case errors.As(r.Err, new(*runs.StoppedError)):
		return ExitFailed
	case r.Err != nil:
		return ExitUsage
	case r.RunErr != nil:
		return WorseExitCode(r.Answer().ExitCode(), ExitFailed)
	}
	return r.Answer().ExitCode()
}

// ErrorOfResult returns why a result has no verdict, with the exit code. It is nil if there is a verdict.
func ErrorOfResult(r *judge.Result) error {
	return ExitOnError(resultCode(r), r.Err)
}

// StoredRun opens the run that a subject names, and judges it by its stored verdict. The error has
// the exit code.
func StoredRun(c *cobra.Command, s judge.Subject, o judge.Options) (r judge.Result, err error) {
	if s.Run, err = runs.Open(s.Name); err != nil {
		return r, ExitWith(ExitUsage, err)
	}
	defer LimitMemory(o.Check)()
	r = judge.Stored(c.Context(), s, o)
	return r, ErrorOfResult(&r)
}
