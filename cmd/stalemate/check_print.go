package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/reports"
)

// This file prints the results of check and run. A result (the type reported) has a Verdict, which
// is what the checker found, and a Ruling, which says whether each of the user's requirements was
// met. Verdicts go to stdout, and errors and notices to stderr.

// print prints the verdict on one history, followed by its error or notice, if any. If
// several histories are being checked, the verdict takes only one line, and the caller ends with
// printDetails.
func (r *reported) print(c *cobra.Command, asJSON, several bool, style reports.TextOptions) error {
	if err := r.printVerdict(c, asJSON, several, style); err != nil {
		return err
	}
	if failed := cmp.Or(r.Err, r.RunErr); failed != nil {
		return printMessage(c.ErrOrStderr(), prefixWithName(r.Subject.Name, failed))
	}
	return r.printNotice(c)
}

// printVerdict prints a verdict as JSON, as one line or in full. With --json, the list of
// requirements goes to stderr, so that stdout contains only JSON.
func (r *reported) printVerdict(c *cobra.Command, asJSON, several bool, style reports.TextOptions) error {
	out := c.OutOrStdout()
	switch {
	case r.Err != nil:
		return nil
	case asJSON:
		err := printJSON(out, r.Verdict)
		if err == nil && reports.ListsRequirements(r.Ruling) {
			err = reports.Policy(c.ErrOrStderr(), r.Ruling, reports.TextOptions{})
		}
		return err
	case several:
		return r.named().Line(out, style)
	}
	return r.printFullText(out, style)
}

// printFullText prints the verdict on one history, and then the list of requirements if there is
// one to show.
func (r *reported) printFullText(out io.Writer, style reports.TextOptions) error {
	if err := r.named().Text(out, style); err != nil {
		return err
	}
	if !reports.ListsRequirements(r.Ruling) {
		return nil
	}
	return reports.Policy(out, r.Ruling, style)
}

// printDetails prints the full text for each history that did not pass. It is only needed after the
// one-line results for several histories, and does nothing otherwise.
func (f *checkFlags) printDetails(c *cobra.Command, all []*reported, style reports.TextOptions) error {
	if f.json || len(all) < 2 {
		return nil
	}
	for _, r := range all {
		if r.Err != nil || r.Answer() == checker.Holds {
			continue
		}
		if _, err := fmt.Fprintln(c.OutOrStdout()); err != nil {
			return err
		}
		if err := r.printFullText(c.OutOrStdout(), style); err != nil {
			return err
		}
	}
	return nil
}

// prefixWithName returns the text of an error as "name: error", unless the error already names the
// file.
func prefixWithName(name string, err error) string {
	var path *fs.PathError
	text := err.Error()
	if (errors.As(err, &path) && path.Path == name) || strings.HasPrefix(text, name+":") {
		return text
	}
	return name + ": " + text
}

// textStyle returns the color setting and line width for an output. Only a terminal gets either.
func textStyle(out io.Writer) reports.TextOptions {
	fd, ok := terminalDescriptor(out)
	if !ok {
		return reports.TextOptions{}
	}
	o := reports.TextOptions{Color: os.Getenv("NO_COLOR") == ""}
	if width, _, err := term.GetSize(fd); err == nil {
		o.Width = min(width, 100)
	}
	return o
}

// printMessage prints an error, a warning or a notice with the prefix "stalemate: ". On a terminal,
// it wraps long lines between words.
func printMessage(w io.Writer, text string) error {
	lines := strings.Split("stalemate: "+text, "\n")
	if o := textStyle(w); o.Width > 0 {
		for i, line := range lines {
			if !strings.HasPrefix(line, " ") { // an indented line may be a command to copy
				lines[i] = strings.TrimSuffix(reports.Wrap(line, o), "\n")
			}
		}
	}
	_, err := fmt.Fprintln(w, strings.Join(lines, "\n"))
	return err
}
