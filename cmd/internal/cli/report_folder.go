package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/machine/outfile"
	"github.com/stalemate-io/stalemate/internal/reading/folders"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/text/inert"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file keeps the reports in a run's folder consistent with the run's stored answer (pass, fail
// or undecided). A run can be checked again with other requirements, such as --fail-on, and may
// then get another answer. A report of that check must not replace the reports in the folder.

// usualFolder returns the folder for a report for which the user named no output file.
// The place depends on how the run was judged this time:
//
//	requirements             answer       verdict.json goes to    other reports go to
//	the run's own (IsOwn)    any          the run's folder        the run's folder
//	others (Agrees)          as stored    the working directory   the run's folder
//	others                   different    the working directory   the working directory
//
// A history that is not from a run has no folder, and is treated like the last row.
func (r *Reported) usualFolder(f reportFormat) string {
	if r.IsOwn || (r.Agrees && f.File != runs.VerdictFile) {
		return r.Subject.Run.Dir
	}
	return workingDirectory
}

const workingDirectory = ""

// CheckUsualPlace returns an error with the exit code if a report must not be written to its usual place.
func (r *Reported) CheckUsualPlace(c *cobra.Command, f reportFormat) error {
	if r.isOwnVerdict(f) {
		return nil
	}
	folder := r.usualFolder(f)
	path := filepath.Join(folder, f.File)
	// If the working directory is itself a run's folder, writing there would replace that run's report.
	if folder == workingDirectory && r.Subject.Run != nil && folders.IsRun(".") {
		return ExitWith(ExitUsage, fmt.Errorf("%s would replace the run's own report, which was made for other requirements; name another file with -o", path))
	}
	if err := f.UnnamedFile(path, outfile.Inputs{}).Check(); err != nil {
		return ExitWith(ExitUsage, fmt.Errorf("%w, or name a file with -o", err))
	}
	return CheckOutputFile(c, path)
}

// writeToUsualPlace writes a report for which the user named no output file, and returns its path.
func (r *Reported) writeToUsualPlace(c *cobra.Command, f reportFormat, text []byte) (string, error) {
	path := filepath.Join(r.usualFolder(f), f.File)
	switch {
	case !r.isOwnVerdict(f):
		return path, f.UnnamedFile(path, InputFiles(c)).Write(text)
	case r.hasSameStoredAnswer():
		return path, nil
	}
	return path, runcheck.SaveVerdict(r.Subject.Run, r.Verdict)
}

// isOwnVerdict reports whether a report in a format is the verdict.json of the run's folder.
func (r *Reported) isOwnVerdict(f reportFormat) bool { return r.IsOwn && f.File == runs.VerdictFile }

// hasSameStoredAnswer reports whether the run's verdict.json has the same answer as r.
func (r *Reported) hasSameStoredAnswer() bool {
	text, _ := os.ReadFile(r.Subject.Run.Path(runs.VerdictFile))
	v, err := migrate.ParseVerdict(text, runs.VerdictFile)
	return err == nil && v.Final != nil && v.Final.Answer == r.Answer()
}

// PrintNotice prints the result's notice, if it has one. The notice says how the result relates to
// the answer that is stored in the run's folder.
func (r *Reported) PrintNotice(c *cobra.Command) error {
	if r.Notice == "" {
		return nil
	}
	return PrintMessage(c.ErrOrStderr(), r.Subject.Name+": "+r.Notice)
}

// RewriteReports regenerates stalemate's reports in a run's folder, after a check has changed
// the run's stored answer. That happens only if the run is checked again by its own requirements,
// for example with a newer release that corrects the answer.
func RewriteReports(c *cobra.Command, run *runs.Run) error {
	r := ReportedRun(judge.Stored(c.Context(), judge.OfRun(run), judge.Options{}))
	var failed error
	for _, format := range ReportFormats {
		old, err := os.ReadFile(run.Path(format.File))
		if err != nil || !format.isOurs(old) {
			continue
		}
		text, err := format.Of([]*Reported{r})
		if err == nil {
			_, err = r.writeToUsualPlace(c, format, text)
		}
		failed = errors.Join(failed, err)
	}
	return failed
}

// WriteTo writes a report to a file, to its default place or to the standard output.
func (r *Reported) WriteTo(c *cobra.Command, f reportFormat, out string) error {
	text, err := f.Of([]*Reported{r})
	if err != nil {
		return err
	}
	switch out {
	case "-":
		_, err = inert.Raw(c.OutOrStdout()).Write(text)
	case "":
		var file string
		file, err = r.writeToUsualPlace(c, f, text)
		if err != nil {
			return fmt.Errorf("%w; name another file with -o", err)
		}
		_, err = fmt.Fprintln(c.OutOrStdout(), file)
	default:
		err = saveOutputFile(c, out, text)
	}
	return err
}

// LeavePage writes report.html to the folder of a run that has been judged, and
// prints where it is. If the page cannot be written, the verdict stays the same.
func LeavePage(c *cobra.Command, r *Reported, quiet bool) {
	f := ReportFormats["html"]
	text, err := f.Of([]*Reported{r})
	if err == nil {
		err = r.Subject.Run.WriteFile(f.File, text)
	}
	switch {
	case err != nil:
		fmt.Fprintln(c.ErrOrStderr(), "the report could not be written:", err)
	case !quiet:
		r.close(c.OutOrStdout(), f.File, serveCommand(c), RunStyle(c))
	}
}

// close writes the end of the text on a run: where the report is, and which command to type next.
// It repeats the result after a long text.
func (r *Reported) close(out io.Writer, file, serve string, style reports.TextOptions) {
	next := serve
	if r.Answer() != verdicts.Holds && style.Brief {
		next = r.againCommand() + " --verbose"
	}
	if r.Next != "" && r.Answer() == verdicts.Holds {
		next = r.Next
	} else if r.Next != "" {
		next += "\n        " + r.Next
	}
	fmt.Fprintln(out)
	if !style.Brief {
		fmt.Fprintln(inert.Raw(out), r.named().Ending(style))
	}
	fmt.Fprintf(out, "report  %s\nnext    %s\n", r.Subject.Run.Path(file), next)
}
