package cli

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/internal/reports"
)

// This file prints the results of check and run. A result (the type Reported) has a Verdict, which
// is what the checker found, and a Ruling, which says whether each of the user's requirements was
// met. Verdicts go to stdout, and errors and notices to stderr.

// Print prints the verdict on one history, followed by its error or notice, if any. If
// several histories are being checked, the verdict takes only one line, and the caller ends with
// printDetails.
func (r *Reported) Print(c *cobra.Command, asJSON, several bool, style reports.TextOptions) error {
	if err := r.printVerdict(c, asJSON, several, style); err != nil {
		return err
	}
	if failed := cmp.Or(r.Err, r.RunErr); failed != nil {
		return PrintMessage(c.ErrOrStderr(), PrefixWithName(r.Subject.Name, failed))
	}
	return r.PrintNotice(c)
}

// printVerdict prints a verdict as JSON, as one line or in full. With --json, the list of
// requirements goes to stderr, so that stdout contains only JSON.
func (r *Reported) printVerdict(c *cobra.Command, asJSON, several bool, style reports.TextOptions) error {
	out := c.OutOrStdout()
	switch {
	case r.Err != nil:
		return nil
	case asJSON:
		err := PrintJSON(out, r.Verdict)
		if err == nil && reports.ListsRequirements(r.Ruling) {
			err = reports.Policy(c.ErrOrStderr(), r.Ruling, reports.TextOptions{})
		}
		return err
	case several:
		return r.named().Line(out, style)
	}
	return r.PrintFullText(out, style)
}

// PrintFullText prints the verdict on one history, and then the list of requirements if there is
// one to show.
func (r *Reported) PrintFullText(out io.Writer, style reports.TextOptions) error {
	if err := r.named().Text(out, style); err != nil {
		return err
	}
	if !reports.ListsRequirements(r.Ruling) {
		return nil
	}
	return reports.Policy(out, r.Ruling, style)
}

// PrefixWithName returns the text of an error as "name: error", unless the error already names the
// file.
func PrefixWithName(name string, err error) string {
	var path *fs.PathError
	text := err.Error()
	if (errors.As(err, &path) && path.Path == name) || strings.HasPrefix(text, name+":") {
		return text
	}
	return name + ": " + text
}
