package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// ReportTarget is a report to write.
type ReportTarget struct{ Format, File string }

// ReportTargets is the flag --report, which may be given several times.
type ReportTargets []ReportTarget

func (r *ReportTargets) Type() string { return "format=file" }

func (r *ReportTargets) String() string {
	all := xslices.ConvertAll(*r, func(t ReportTarget) string { return t.Format + "=" + t.File })
	return strings.Join(all, ",")
}

// Set adds a report.
func (r *ReportTargets) Set(s string) error {
	format, file, ok := strings.Cut(s, "=")
	if !ok || file == "" || file == "-" {
		return errors.New("expected a format and a file, such as junit=junit.xml")
	}
	if _, err := FormatNamed(format); err != nil {
		return err
	}
	*r = append(*r, ReportTarget{format, file})
	return nil
}

// ReportsOf returns the reports that a command has to write.
func ReportsOf(c *cobra.Command) ReportTargets {
	if f := c.Flags().Lookup("report"); f != nil {
		return *f.Value.(*ReportTargets)
	}
	return nil
}

const PolicyUsage = "file with the requirements to check, or none (default: stalemate.yaml if it exists)"

// WithJudgingFlags adds the flags of commands that judge: the policy to compare verdicts with,
// and the reports to write.
func WithJudgingFlags(c *cobra.Command) *cobra.Command {
	f := c.PersistentFlags()
	f.Var(&PolicyValue{}, "policy", PolicyUsage)
	f.Var(&ReportTargets{}, "report", "report to write, such as junit=junit.xml; repeatable; formats: "+FormatNames())
	SetFlagGroup(f, GroupCheck, "policy")
	AddConditionFlags(c, f)
	SetFlagGroup(f, GroupOutput, "report")
	return c
}

// ErrReport reports that everything was judged but a report could not be written.
var ErrReport = errors.New("a report could not be written")

// WriteReports writes the reports that --report names.
func WriteReports(c *cobra.Command, all []*Reported) error {
	for _, t := range ReportsOf(c) {
		if err := t.Save(ReportFormats[t.Format].Of(all)); err != nil {
			return err
		}
	}
	return nil
}

// Save writes a report to its file. err is why the report could not be created, if
// so.
func (t ReportTarget) Save(text []byte, err error) error {
	if err == nil {
		err = os.WriteFile(t.File, text, 0o666)
	}
	if err != nil {
		return fmt.Errorf("%w: %s=%s: %w", ErrReport, t.Format, t.File, err)
	}
	return nil
}

// ReportFailure writes the reports of a run that failed and has no verdict, in the
// formats that support this. Otherwise a pipeline that reads them could take a
// missing run for one that passed.
func ReportFailure(c *cobra.Command, err error) error {
	if !withoutVerdict(err) {
		return nil
	}
	return FailedReports(c, c.CommandPath(), err)
}

// FailedReports writes reports that say why there is no verdict.
func FailedReports(c *cobra.Command, name string, why error) error {
	var failed error
	for _, t := range ReportsOf(c) {
		if f := ReportFormats[t.Format]; f.Several {
			text, err := f.Of([]*Reported{{Result: judge.Failed(name, why)}})
			failed = errors.Join(failed, t.Save(text, err))
		}
	}
	return failed
}

// ReportWriters are the report formats of a command whose result is not a single
// verdict.
type ReportWriters[T any] map[string]func(io.Writer, T) error

// Validate returns an error if --report names another format. subject begins the sentence that says so, as in
// "diff does".
func (w ReportWriters[T]) Validate(c *cobra.Command, subject string) error {
	for _, t := range ReportsOf(c) {
		if w[t.Format] == nil {
			return fmt.Errorf("--report %s=%s: %s not support this format; expected %s", t.Format, t.File, subject, suggest.Either(slices.Sorted(maps.Keys(w))))
		}
	}
	return nil
}

// Finish writes the reports that --report names. The error has the exit code, which
// is that of the result or of a report that could not be written.
func (w ReportWriters[T]) Finish(c *cobra.Command, judged T, code int) error {
	for _, t := range ReportsOf(c) {
		var out bytes.Buffer
		err := w[t.Format](&out, judged)
		if err := t.Save(out.Bytes(), err); err != nil {
			return ExitWith(WorseExitCode(code, ExitFailed), err)
		}
	}
	return ExitWith(code, nil)
}
