package main

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/reports/html"
)

// watchReports are the report formats for the result of a watch.
var watchReports = reportWriters[*reports.WatchResult]{
	"html":     html.WriteWatch,
	"json":     func(w io.Writer, r *reports.WatchResult) error { return printJSON(w, r) },
	"junit":    reports.WatchJUnit,
	"markdown": reports.WatchMarkdown,
}

// bindReports adds the flags that write the result for a pipeline.
func (f *watching) bindReports(c *cobra.Command) {
	fs := c.Flags()
	fs.BoolVar(&f.json, "json", false, "print the result as JSON, with --once or --time")
	fs.Var(&reportTargets{}, "report", "report to write, such as junit=junit.xml, with --once or --time; repeatable; formats: html, json, junit, markdown")
	setFlagGroup(fs, groupOutput, "json", "report")
}

// validateReportFlags returns what is wrong with those flags.
func (f *watching) validateReportFlags(c *cobra.Command) error {
	if (f.json || len(reportsOf(c)) > 0) && !f.ends() {
		return errors.New("--json and --report need --once or --time, because a watch that never ends has no result")
	}
	if t, refused := watchReports.refuse(c); refused {
		return fmt.Errorf("--report %s=%s: a watch does not support this format; expected html, json, junit or markdown", t.format, t.file)
	}
	return nil
}

// watchVerdict is the result of a watch that ends by itself.
type watchVerdict struct {
	holds, violations, undecided, notChecked []string
	// details has what a report shows besides these sentences.
	details reports.WatchResult
}

// result gives as its reasons what is wrong, else what is unknown, else what holds.
func (v watchVerdict) result() *reports.WatchResult {
	r := v.details
	r.NotChecked = slices.Clone(v.notChecked)
	switch {
	case len(v.violations) > 0:
		r.Answer = checker.Violated
		r.Reasons = v.violations
	case len(v.undecided) > 0:
		r.Answer = checker.Undecided
		r.Reasons = v.undecided
	default:
		r.Answer = checker.Holds
		r.Reasons = []string{strings.Join(v.holds, "; ")}
	}
	r.ExitCode = r.Answer.ExitCode()
	return &r
}

// reportVerdict prints a verdict and writes its reports. It returns the exit code as an error.
func (f *watching) reportVerdict(c *cobra.Command, v watchVerdict) error {
	if c.Context().Err() != nil {
		v.undecided = append(v.undecided, "interrupted before the time was over")
	}
	r := v.result()
	var err error
	if f.json {
		err = printJSON(c.OutOrStdout(), r)
	} else {
		err = reports.WatchText(c.OutOrStdout(), r, textStyle(c.OutOrStdout()))
	}
	if err != nil {
		return &exitError{worse(r.ExitCode, exitFailed), err}
	}
	return watchReports.finish(c, r, r.ExitCode)
}
