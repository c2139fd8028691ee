package checkcmd

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/text/shell"
)

// reportable refuses reports that could not be written later, before anything is
// checked.
func reportable(c *cobra.Command, count int) error {
	for _, t := range cli.ReportsOf(c) {
		if count > 1 && !cli.ReportFormats[t.Format].Several {
			return cli.ExitWith(cli.ExitUsage, fmt.Errorf("--report %s=%s: this format supports only one history, found %d", t.Format, t.File, count))
		}
	}
	return nil
}

// reportedFiles prepares the result for a history in files for every report. For direct, see
// formats.Result.
func (f *checkFlags) reportedFiles(result judge.Result, s source, direct bool) *cli.Reported {
	name := result.Subject.Name
	r := &cli.Reported{Result: result, Again: f.again(name)}
	if name != reports.StandardInput {
		r.File = name
		r.Lines = direct && f.lines(name)
	}
	if len(s.Files) > 1 {
		r.File = s.Files[0]
		r.Again = f.again(s.Files...)
	}
	if s.Folder != "" {
		r.Again = f.again(s.Folder)
	}
	return r
}

// lines reports whether it is certain that line n+1 of a history holds event n.
func (f *checkFlags) lines(name string) bool {
	return f.format == histories.JSONL.String() || f.format == "auto" && strings.HasSuffix(name, ".jsonl")
}

// again returns the command that repeats the check with the same options.
func (f *checkFlags) again(names ...string) string {
	words := []string{"stalemate", "check"}
	for _, name := range names {
		if name == reports.StandardInput {
			name = "-"
		}
		words = append(words, shell.Word(name))
	}
	if f.format != "auto" {
		words = append(words, "--format="+shell.Word(f.format))
	}
	f.eachAsked(func(flag *pflag.Flag) {
		for _, value := range cli.TypedValues(flag) {
			words = append(words, "--"+flag.Name+"="+shell.Word(value))
		}
	})
	return strings.Join(words, " ")
}

// eachAsked calls visit for the flags about the history that were given.
func (f *checkFlags) eachAsked(visit func(*pflag.Flag)) {
	f.asked.VisitAll(func(flag *pflag.Flag) {
		if flag.Changed {
			visit(flag)
		}
	})
}
