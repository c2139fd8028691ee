package main

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/reports/html"
)

// comparisonFormats are the report formats for a comparison of many runs.
var comparisonFormats = reportWriters[*reports.Comparison]{
	"json":  func(w io.Writer, r *reports.Comparison) error { return printJSON(w, r) },
	"junit": reports.CompareJUnit, "markdown": reports.CompareMarkdown, "html": html.WriteComparison,
}

// pageFormats are those of them that tell the story of each trouble.
var pageFormats = reportWriters[*reports.Comparison]{"html": html.WriteComparison, "markdown": reports.CompareMarkdown}

// comparing adds flags to compare: for a policy to compare runs with, and for reports
// of its table.
func comparing(c *cobra.Command) *cobra.Command {
	c.Flags().Var(&policyValue{}, "policy", policyUsage)
	c.Flags().Var(&reportTargets{}, "report", "report to write, such as junit=junit.xml; repeatable; formats: html, json, junit, markdown")
	setFlagGroup(c.Flags(), groupCheck, "policy")
	addConditionFlags(c, c.Flags())
	setFlagGroup(c.Flags(), groupOutput, "report")
	c.PreRunE = func(c *cobra.Command, _ []string) error {
		if t, refused := comparisonFormats.Refuse(c); refused {
			return fmt.Errorf("--report %s=%s: compare does not support this format; expected html, json, junit or markdown", t.Format, t.File)
		}
		return nil
	}
	return c
}

// finishComparison prints the table of troubles, the stories and the ruling, and writes the reports that
// --report names. The error has the exit code.
func finishComparison(c *cobra.Command, r *reports.Comparison, asJSON bool) error {
	if !asJSON {
		if err := reports.CompareTroubles(c.OutOrStdout(), r, textStyle(c.OutOrStdout())); err != nil {
			return exitWith(exitFailed, err)
		}
		if err := reports.CompareConclusion(c.OutOrStdout(), r, textStyle(c.OutOrStdout())); err != nil {
			return exitWith(exitFailed, err)
		}
	}
	code := exitHolds
	if r.Ruling != nil {
		code = r.Ruling.Answer.ExitCode()
	}
	if len(r.Failed) > 0 && code != exitViolated {
		code = exitFailed
	}
	return comparisonFormats.Finish(c, r, code)
}
