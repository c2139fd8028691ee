package comparecmd

import (
	"cmp"
	"fmt"
	"io"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/reports/html"
)

// ReportFormats are the report formats for a comparison of many runs.
var ReportFormats = cli.ReportWriters[*reports.Comparison]{
	"json":  func(w io.Writer, r *reports.Comparison) error { return cli.PrintJSON(w, r) },
	"junit": reports.CompareJUnit, "markdown": reports.CompareMarkdown, "html": html.WriteComparison,
}

// pageFormats are the report formats that tell the story of each trouble.
var pageFormats = cli.ReportWriters[*reports.Comparison]{"html": html.WriteComparison, "markdown": reports.CompareMarkdown}

// comparing adds flags to compare: for a policy to compare runs with, and for reports
// of its table.
func comparing(c *cobra.Command) *cobra.Command {
	c.Flags().Var(&cli.PolicyValue{}, "policy", cli.PolicyUsage)
	c.Flags().Var(&cli.ReportTargets{}, "report", "report to write, such as junit=junit.xml; repeatable; formats: html, json, junit, markdown")
	cli.SetFlagGroup(c.Flags(), cli.GroupCheck, "policy")
	cli.AddConditionFlags(c, c.Flags())
	c.Flags().BoolP("verbose", "v", false, "also print all requirements, the story of each divergence, and the tables of read paths")
	cli.SetFlagGroup(c.Flags(), cli.GroupOutput, "report", "verbose")
	c.PreRunE = func(c *cobra.Command, _ []string) error { return ReportFormats.Validate(c, "compare does") }
	return c
}

// maxBriefReasons is how many unmet requirements precede the table, unless the output is verbose.
const maxBriefReasons = 1

// printSummary prints what precedes the figures of a comparison: the result, what has no result, the
// table of troubles, the requirements and the stories.
func printSummary(w io.Writer, r *reports.Comparison, style reports.TextOptions) error {
	label := "Result: "
	if r.Simulated > 0 {
		label = "Result in the simulator: "
	}
	fmt.Fprint(w, reports.Wrap(label+cmp.Or(r.Opening().Answer, "no run was judged")+".", style))
	if style.Brief { // otherwise the table of requirements has them
		reasons := r.Opening().Reasons
		if more := len(reasons) - maxBriefReasons; more > 1 {
			reasons = append(reasons[:maxBriefReasons], fmt.Sprintf("%d more requirements are not met, which --verbose lists.", more))
		}
		for _, reason := range reasons {
			fmt.Fprint(w, reports.Wrap(reason, style))
		}
	}
	for _, invariant := range r.Invariants {
		fmt.Fprintln(w, "invariant broken:", invariant)
	}
	if err := reports.CompareErrors(w, r, style); err != nil {
		return err
	}
	if err := reports.CompareTroubles(w, r, style); err != nil {
		return err
	}
	if err := reports.CompareConclusion(w, r, style); err != nil {
		return err
	}
	_, err := fmt.Fprintln(w)
	return err
}

// finishComparison prints a comparison, and writes the reports that --report names. printPaths prints
// the tables of read paths, and lastLine says what was run. The error has the exit code.
func finishComparison(c *cobra.Command, r *reports.Comparison, asJSON bool, printPaths func(io.Writer) error, lastLine string) error {
	out := c.OutOrStdout()
	style := cli.RunStyle(c)
	needsPaths := len(r.Troubles) == 0 // only their tables show a comparison without troubles
	var err error
	switch {
	case asJSON:
		err = cli.PrintJSON(out, r)
	case style.Verbose || needsPaths:
		err = cmp.Or(printSummary(out, r, style), printPaths(out))
		fmt.Fprintf(out, "\n%s\n", lastLine)
	default:
		err = printSummary(out, r, style)
		fmt.Fprintf(out, "%s\nAdd --verbose for the stories and the tables of read paths.\n", lastLine)
	}
	if err != nil {
		return cli.ExitWith(cli.ExitFailed, err)
	}
	code := r.Ruling.Answer.ExitCode()
	if len(r.Failed) > 0 && code != cli.ExitViolated {
		code = cli.ExitFailed
	}
	return finishReports(c, ReportFormats, r, code)
}

// finishReports writes the reports that --report names. Each links to the runs from its own folder.
func finishReports(c *cobra.Command, formats cli.ReportWriters[*reports.Comparison], r *reports.Comparison, code int) error {
	return formats.FinishEach(c, code, func(target cli.ReportTarget) *reports.Comparison {
		r.PageDir = filepath.Dir(target.File)
		return r
	})
}
