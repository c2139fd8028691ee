package checkcmd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/machine/outfile"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/text/inert"
	"github.com/stalemate-io/stalemate/internal/text/shell"
)

// This file implements "check --explain-input" and "check --save-mapping". A history may come from
// any program, so stalemate infers what its fields and words mean. That interpretation is called a
// mapping. These flags show the mapping, or save it for --mapping, instead of checking the history.

// explainInput prints how each history would be read. A source is one history that the arguments
// name (see check_folders.go). If one history cannot be read, the rest are still explained.
func (f *checkFlags) explainInput(in *inputs, sources []source, parse convert.Options) error {
	if f.saveMapping != "" && len(sources) > 1 {
		return cli.ExitWith(cli.ExitUsage, fmt.Errorf("--save-mapping applies to one history, found %d", len(sources)))
	}
	if err := outfile.New(f.saveMapping).Check(); err != nil {
		return cli.ExitWith(cli.ExitUsage, fmt.Errorf("--save-mapping: %w", err))
	}
	var failed error
	for i, s := range sources {
		own := in.forSource(i, s)
		followsAnother := i > 0
		if err := f.explainSource(own, s, parse, followsAnother); err != nil {
			failed = errors.Join(failed, errors.New(cli.PrefixWithName(s.Name, err)))
		}
		own.Close()
	}
	return cli.ExitOnError(cli.ExitUsage, failed)
}

// explainSource prints how one history would be read, and saves its mapping if --save-mapping is
// set. If followsAnother is set, an empty line separates the text from the previous history's.
func (f *checkFlags) explainSource(in *inputs, s source, parse convert.Options, followsAnother bool) error {
	switch {
	case s.err != nil:
		return s.err
	case len(s.Files) == 0:
		return errors.New("--explain-input applies to a history in a file; a run is in stalemate's own format")
	}
	files, done, err := in.openSources(s.Files)
	if err != nil {
		return err
	}
	defer done()
	// Explain may return both an explanation and an error. The explanation is then printed anyway,
	// but the mapping is not saved.
	explanation, readErr := cli.UnlessInterrupted(in.Context(), func() (*convert.Explanation, error) {
		return convert.Explain(s.readOptions(parse), files...)
	})
	if explanation == nil {
		return readErr
	}
	out := in.c.OutOrStdout()
	switch {
	case f.json:
		err = cli.PrintJSON(out, explanation)
	case followsAnother:
		_, err = io.WriteString(out, "\n"+explanationText(files[0].Name, explanation))
	default:
		_, err = io.WriteString(out, explanationText(files[0].Name, explanation))
	}
	if err := cmp.Or(readErr, err); err != nil || f.saveMapping == "" {
		return err
	}
	text, err := explanation.MappingFile()
	if err != nil {
		return err
	}
	if err := outfile.New(f.saveMapping).Write(text); err != nil {
		return fmt.Errorf("--save-mapping: %w", err)
	}
	return cli.PrintMessage(in.c.ErrOrStderr(), "saved the mapping, and checked nothing; to check, use --mapping "+shell.Word(f.saveMapping))
}

// explanationText formats the explanation of the file with the given name as tables for a terminal.
// Names and values come from the user's file, so inert.Line escapes their control characters.
func explanationText(name string, explanation *convert.Explanation) string {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	row := func(cells ...string) {
		for i, cell := range cells {
			cells[i] = inert.Line(cell)
		}
		fmt.Fprintf(table, "  %s\n", strings.Join(cells, "\t"))
	}
	heading := func(title string) { fmt.Fprintf(table, "\n%s\n", title) }

	fmt.Fprintf(table, "%s\n", inert.Line(name))
	row("format", explanation.Format+", one record for each "+strings.TrimSuffix(explanation.Records, "s"))
	row("times", explanation.Times)
	if explanation.Operations > 0 {
		row("operations", fmt.Sprint(explanation.Operations))
	}
	heading("Fields and their roles")
	for _, field := range explanation.Fields {
		row(field.Name, field.Role)
	}
	if len(explanation.Words) > 0 {
		heading("Words and their meanings")
	}
	for _, w := range explanation.Words {
		meaning := w.Meaning
		if w.Function != "" {
			meaning += ", for " + w.Function
		}
		row(w.Field, cmp.Or(w.Value, "(empty)"), meaning)
	}
	if len(explanation.Examples) > 0 {
		heading("Records and what they became")
	}
	for _, example := range explanation.Examples {
		row(fmt.Sprintf("line %d", example.Line), example.Record)
		row("", "→ "+example.Became)
	}
	if len(explanation.Notes) > 0 {
		heading("Notes")
	}
	for _, note := range explanation.Notes {
		row(note)
	}
	if len(explanation.Questions) > 0 {
		heading("Open questions: check answers only if all choices agree. The first is shown above.")
	}
	for _, q := range explanation.Questions {
		row(q.Text)
		for _, c := range q.Choices {
			row("  if " + c.Text + ": " + c.Flags)
		}
	}
	_ = table.Flush() // a strings.Builder does not fail
	return text.String()
}
