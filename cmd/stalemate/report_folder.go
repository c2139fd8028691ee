package main

import (
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/reading/folders"
	"github.com/stalemate-io/stalemate/runs"
)

// This file sees to it that all reports in a run's folder have the run's own answer.

// writeToUsualPlace writes a report to the folder of its run, or else to the working directory. It returns the path.
func (r *reported) writeToUsualPlace(file string, text []byte) (string, error) {
	run := r.Subject.Run
	switch {
	case r.IsOwn && file == runs.VerdictFile && r.hasSameStoredAnswer():
		return run.Path(file), nil
	case r.IsOwn, r.Agrees && file != runs.VerdictFile:
		return run.Path(file), run.WriteFile(file, text)
	case run != nil && folders.IsRun("."):
		return "", fmt.Errorf("%s would replace that of the run, of which something else was required; name another file with -o", file)
	}
	return file, os.WriteFile(file, text, 0o666)
}

// hasSameStoredAnswer reports whether the folder of the run has a verdict with the same answer.
func (r *reported) hasSameStoredAnswer() bool {
	text, _ := os.ReadFile(r.Subject.Run.Path(runs.VerdictFile))
	v, err := checker.ParseVerdict(text, runs.VerdictFile)
	return err == nil && v.Final != nil && v.Final.Answer == r.Answer()
}

// printNotice prints how a result relates to the answer in the folder of its run, if the user should know.
func (r *reported) printNotice(c *cobra.Command) error {
	if r.Notice == "" {
		return nil
	}
	return printMessage(c.ErrOrStderr(), r.Subject.Name+": "+r.Notice)
}

// rewriteReports writes the reports in a run's folder again, after a check has revised its answer.
func rewriteReports(c *cobra.Command, run *runs.Run) error {
	r := reportedRun(judge.Stored(c.Context(), judge.OfRun(run), judge.Options{}))
	var failed error
	for _, f := range reportFormats {
		if _, statErr := os.Stat(run.Path(f.file)); statErr != nil {
			continue
		}
		text, err := f.of([]*reported{r})
		if err == nil {
			_, err = r.writeToUsualPlace(f.file, text)
		}
		failed = errors.Join(failed, err)
	}
	return failed
}
