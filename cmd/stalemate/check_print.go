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

// printResult writes the result for one history. If there are several, each takes one line;
// the details of those that did not hold follow the last.
func (f *checkFlags) printResult(c *cobra.Command, r *reported, several bool, style reports.TextOptions) error {
	if err := f.printVerdict(c, r, several, style); err != nil {
		return err
	}
	if failed := cmp.Or(r.Err, r.RunErr); failed != nil {
		return printMessage(c.ErrOrStderr(), prefixWithName(r.Subject.Name, failed))
	}
	return r.printNotice(c)
}

func (f *checkFlags) printVerdict(c *cobra.Command, r *reported, several bool, style reports.TextOptions) error {
	out := c.OutOrStdout()
	switch {
	case r.Err != nil:
		return nil
	case f.json:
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

// printFullText writes everything about one history.
func (r *reported) printFullText(out io.Writer, style reports.TextOptions) error {
	if err := r.named().Text(out, style); err != nil {
		return err
	}
	if !reports.ListsRequirements(r.Ruling) {
		return nil
	}
	return reports.Policy(out, r.Ruling, style)
}

// printDetails writes more about those of several histories that did not hold.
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

// prefixWithName prefixes an error with the name of a history, unless it already begins with
// it.
func prefixWithName(name string, err error) string {
	var path *fs.PathError
	text := err.Error()
	if (errors.As(err, &path) && path.Path == name) || strings.HasPrefix(text, name+":") {
		return text
	}
	return name + ": " + text
}

// textStyle returns how text is formatted for an output.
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

// printMessage writes an error. On a terminal it breaks long lines between words.
func printMessage(w io.Writer, text string) error {
	lines := strings.Split("stalemate: "+text, "\n")
	if o := textStyle(w); o.Width > 0 {
		for i, line := range lines {
			if !strings.HasPrefix(line, " ") { // an indented line may be one to copy
				lines[i] = strings.TrimSuffix(reports.Wrap(line, o), "\n")
			}
		}
	}
	_, err := fmt.Fprintln(w, strings.Join(lines, "\n"))
	return err
}
