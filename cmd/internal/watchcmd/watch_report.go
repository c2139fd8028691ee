package watchcmd

import (
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/driving/kafkacompare"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/reports/html"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file produces the final result of "stalemate watch", which monitors a live cluster. A watch
// has a result only if it ends by itself, with --once or --time. The type watching has the flags
// that all watches share.

// watchReports are the report formats for the result of a watch.
var watchReports = cli.ReportWriters[*reports.WatchResult]{
	"html":     html.WriteWatch,
	"json":     func(w io.Writer, r *reports.WatchResult) error { return cli.PrintJSON(w, r) },
	"junit":    reports.WatchJUnit,
	"markdown": reports.WatchMarkdown,
}

// bindReports adds --json and --report.
func (f *watching) bindReports(c *cobra.Command) {
	fs := c.Flags()
	fs.BoolVar(&f.json, "json", false, "print the result as JSON, with --once or --time")
	fs.Var(&cli.ReportTargets{}, "report", "report to write, such as junit=junit.xml, with --once or --time; repeatable; formats: html, json, junit, markdown")
	cli.SetFlagGroup(fs, cli.GroupOutput, "json", "report")
}

// validateReportFlags returns an error if --json or --report cannot be used as given.
func (f *watching) validateReportFlags(c *cobra.Command) error {
	if (f.json || len(cli.ReportsOf(c)) > 0) && !f.hasVerdict() {
		return errors.New("--json and --report need --once or --time, because a watch that never ends has no result")
	}
	return watchReports.Validate(c, "a watch does")
}

// watchVerdict collects what a watch has found, as sentences for the user.
type watchVerdict struct {
	// The sentences say what was confirmed, what is wrong, what could not be decided, and what the
	// watch did not look at. notChecked does not affect the answer.
	holds, violations, undecided, notChecked []string
	// compared lists what holds is about.
	compared []string
	// details has what a report shows besides these sentences.
	details   reports.WatchResult
	migration kafkacompare.Migration
}

// result decides the answer. Any violation fails the watch. Otherwise anything undecided makes it
// undecided, and otherwise it passes. The reasons are the sentences of the deciding kind.
func (v watchVerdict) result() *reports.WatchResult {
	r := v.details
	r.NotChecked = slices.Clone(v.notChecked)
	switch {
	case len(v.violations) > 0:
		r.Answer = verdicts.Violated
		r.Reasons = v.violations
	case len(v.undecided) > 0:
		r.Answer = verdicts.Undecided
		r.Reasons = v.undecided
	default:
		r.Answer = verdicts.Holds
		r.Reasons = []string{strings.Join(v.holds, "; ")}
		r.Compared = v.compared
	}
	r.ExitCode = r.Answer.ExitCode()
	addMigration(&r, v.migration)
	return &r
}

// reportVerdict prints the result and writes the requested reports. A watch that was interrupted
// before its end cannot pass. The returned error carries the exit code.
func (f *watching) reportVerdict(c *cobra.Command, v watchVerdict) error {
	if c.Context().Err() != nil && f.ends() {
		v.undecided = append(v.undecided, "interrupted before the time was over")
	}
	r := v.result()
	var err error
	if f.json {
		err = cli.PrintJSON(c.OutOrStdout(), r)
	} else {
		err = reports.WatchText(c.OutOrStdout(), r, cli.TextStyle(c.OutOrStdout()))
	}
	if err != nil {
		return cli.ExitWith(cli.WorseExitCode(r.ExitCode, cli.ExitFailed), err)
	}
	return watchReports.Finish(c, r, r.ExitCode)
}
