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

// This file keeps the reports in a run's folder consistent with the run's stored answer (pass, fail
// or undecided). A run can be checked again with other requirements, such as --fail-on, and may
// then get another answer. A report of that check must not replace the reports in the folder.

// writeToUsualPlace writes a report for which the user named no output file, and returns its path.
// The place depends on how the run was judged this time:
//
//	requirements             answer       verdict.json goes to    other reports go to
//	the run's own (IsOwn)    any          the run's folder        the run's folder
//	others (Agrees)          as stored    the working directory   the run's folder
//	others                   different    the working directory   the working directory
//
// A history that is not from a run has no folder, and is treated like the last row.
func (r *reported) writeToUsualPlace(file string, text []byte) (string, error) {
	run := r.Subject.Run
	switch {
	case r.IsOwn && file == runs.VerdictFile && r.hasSameStoredAnswer():
		return run.Path(file), nil // the stored verdict is up to date
	case r.IsOwn || (r.Agrees && file != runs.VerdictFile):
		return run.Path(file), run.WriteFile(file, text)
	// The working directory is itself a run's folder, so writing there would replace that run's
	// report.
	case run != nil && folders.IsRun("."):
		return "", fmt.Errorf("%s would replace the run's own report, which was made for other requirements; name another file with -o", file)
	}
	return file, os.WriteFile(file, text, 0o666)
}

// hasSameStoredAnswer reports whether the run's verdict.json has the same answer as r.
func (r *reported) hasSameStoredAnswer() bool {
	text, _ := os.ReadFile(r.Subject.Run.Path(runs.VerdictFile))
	v, err := checker.ParseVerdict(text, runs.VerdictFile)
	return err == nil && v.Final != nil && v.Final.Answer == r.Answer()
}

// printNotice prints the result's notice, if it has one. The notice says how the result relates to
// the answer that is stored in the run's folder.
func (r *reported) printNotice(c *cobra.Command) error {
	if r.Notice == "" {
		return nil
	}
	return printMessage(c.ErrOrStderr(), r.Subject.Name+": "+r.Notice)
}

// rewriteReports regenerates the reports that exist in a run's folder, after a check has changed
// the run's stored answer. That happens only if the run is checked again by its own requirements,
// for example with a newer release that corrects the answer.
func rewriteReports(c *cobra.Command, run *runs.Run) error {
	r := reportedRun(judge.Stored(c.Context(), judge.OfRun(run), judge.Options{}))
	var failed error
	for _, format := range reportFormats {
		if _, statErr := os.Stat(run.Path(format.file)); statErr != nil {
			continue
		}
		text, err := format.of([]*reported{r})
		if err == nil {
			_, err = r.writeToUsualPlace(format.file, text)
		}
		failed = errors.Join(failed, err)
	}
	return failed
}
