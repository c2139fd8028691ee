package cli

import (
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/internal/machine/outfile"
	"github.com/stalemate-io/stalemate/internal/reading/folders"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/text/inert"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file decides where a report goes if the user has named no file. The reports in a run's folder must
// be consistent with the run's stored answer, and none of them is ever replaced.

// UsualPlace returns the path for a report with some content, or an error with the exit code if it must not
// be written there. The path is in the run's folder if the report agrees with the run's verdict and
// replaces nothing. Otherwise, and for a history that is not from a run, it is in the working directory.
func (r *Reported) UsualPlace(c *cobra.Command, f reportFormat, content []byte) (string, error) {
	// Later commands would take a verdict for other requirements for the run's own.
	fitsRun := r.Agrees && (r.IsOwn || f.File != runs.VerdictFile)
	if fitsRun && !replacesOtherContent(r.Subject.Run.Path(f.File), content) {
		return r.Subject.Run.Path(f.File), nil
	}
	if r.Subject.Run != nil && folders.IsRun(".") {
		return "", ExitWith(ExitUsage, fmt.Errorf("%s would take the place of the run's own report; name another file with -o", f.File))
	}
	return f.File, f.CheckWorkingDirectory(c)
}

// CheckWorkingDirectory returns an error with the exit code if a report must not be written there.
func (f reportFormat) CheckWorkingDirectory(c *cobra.Command) error {
	if err := f.UnnamedFile(f.File, outfile.Inputs{}).Check(); err != nil {
		return ExitWith(ExitUsage, fmt.Errorf("%w, or name a file with -o", err))
	}
	return CheckOutputFile(c, f.File)
}

// WriteToUsualPlace writes a report to a path that UsualPlace has returned, and prints that path.
func (f reportFormat) WriteToUsualPlace(c *cobra.Command, path string, content []byte) error {
	if !hasContent(path, content) {
		if err := f.UnnamedFile(path, InputFiles(c)).Write(content); err != nil {
			return fmt.Errorf("%w; name another file with -o", err)
		}
	}
	_, err := fmt.Fprintln(c.OutOrStdout(), path)
	return err
}

func replacesOtherContent(path string, content []byte) bool {
	_, err := os.Lstat(path)
	return err == nil && !hasContent(path, content)
}

// PrintNotice prints the result's notice, if it has one. The notice says how the result relates to
// the answer that is stored in the run's folder.
func (r *Reported) PrintNotice(c *cobra.Command) error {
	if r.Notice == "" {
		return nil
	}
	return PrintMessage(c.ErrOrStderr(), r.Subject.Name+": "+r.Notice)
}

// WriteTo writes a report to a file, or to the standard output if out is "-".
func (r *Reported) WriteTo(c *cobra.Command, f reportFormat, out string) error {
	text, err := f.Of([]*Reported{r})
	if err != nil {
		return err
	}
	if out != "-" {
		return saveOutputFile(c, out, text)
	}
	_, err = inert.Raw(c.OutOrStdout()).Write(text)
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
