package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/internal/judging/judge"
)

// reportTarget is a report to write.
type reportTarget struct{ Format, File string }

// reportTargets is the flag --report, which may be given several times.
type reportTargets []reportTarget

func (r *reportTargets) Type() string { return "format=file" }

func (r *reportTargets) String() string {
	var all []string
	for _, t := range *r {
		all = append(all, t.Format+"="+t.File)
	}
	return strings.Join(all, ",")
}

// Set adds a report.
func (r *reportTargets) Set(s string) error {
	format, file, ok := strings.Cut(s, "=")
	if !ok || file == "" || file == "-" {
		return errors.New("expected a format and a file, such as junit=junit.xml")
	}
	if _, err := formatNamed(format); err != nil {
		return err
	}
	*r = append(*r, reportTarget{format, file})
	return nil
}

// reportsOf returns the reports that a command has to write.
func reportsOf(c *cobra.Command) reportTargets {
	if f := c.Flags().Lookup("report"); f != nil {
		return *f.Value.(*reportTargets)
	}
	return nil
}

const policyUsage = "file with the requirements to check, or none (default: stalemate.yaml if it exists)"

// judging adds the flags of commands that judge: the policy to compare verdicts with,
// and the reports to write.
func judging(c *cobra.Command) *cobra.Command {
	f := c.PersistentFlags()
	f.Var(&policyValue{}, "policy", policyUsage)
	f.Var(&reportTargets{}, "report", "report to write, such as junit=junit.xml; repeatable; formats: "+formatNames())
	setFlagGroup(f, groupCheck, "policy")
	addConditionFlags(c, f)
	setFlagGroup(f, groupOutput, "report")
	return c
}

// errReport reports that everything was judged but a report could not be written.
var errReport = errors.New("a report could not be written")

// writeReports writes the reports that --report names.
func writeReports(c *cobra.Command, all []*reported) error {
	for _, t := range reportsOf(c) {
		f, err := formatNamed(t.Format)
		if err != nil {
			return err
		}
		text, err := f.Of(all)
		if err := t.Save(text, err); err != nil {
			return err
		}
	}
	return nil
}

// Save writes a report to its file. err is why the report could not be created, if
// so.
func (t reportTarget) Save(text []byte, err error) error {
	if err == nil {
		err = os.WriteFile(t.File, text, 0o666)
	}
	if err != nil {
		return fmt.Errorf("%w: %s=%s: %w", errReport, t.Format, t.File, err)
	}
	return nil
}

// reportFailure writes the reports of a run that failed and has no verdict, in the
// formats that support this. Otherwise a pipeline that reads them could take a
// missing run for one that passed.
func reportFailure(c *cobra.Command, err error) error {
	if !withoutVerdict(err) {
		return nil
	}
	return failedReports(c, c.CommandPath(), err)
}

// failedReports writes reports that say why there is no verdict.
func failedReports(c *cobra.Command, name string, why error) error {
	var failed error
	for _, t := range reportsOf(c) {
		if f := reportFormats[t.Format]; f.Several {
			text, err := f.Of([]*reported{{Result: judge.Failed(name, why)}})
			failed = errors.Join(failed, t.Save(text, err))
		}
	}
	return failed
}

// reportWriters are the report formats of a command whose result is not a single
// verdict.
type reportWriters[T any] map[string]func(io.Writer, T) error

// Refuse returns the first requested report whose format is not supported.
func (w reportWriters[T]) Refuse(c *cobra.Command) (t reportTarget, refused bool) {
	for _, t := range reportsOf(c) {
		if w[t.Format] == nil {
			return t, true
		}
	}
	return t, false
}

// Finish writes the reports that --report names. The error has the exit code, which
// is that of the result or of a report that could not be written.
func (w reportWriters[T]) Finish(c *cobra.Command, judged T, code int) error {
	for _, t := range reportsOf(c) {
		var out bytes.Buffer
		err := w[t.Format](&out, judged)
		if err := t.Save(out.Bytes(), err); err != nil {
			return exitWith(worse(code, exitFailed), err)
		}
	}
	if code != exitHolds {
		return exitWith(code, nil)
	}
	return nil
}
