package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/machine/outfile"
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

// CheckReportFiles refuses reports that would replace an input or each other. The error has the exit code.
func CheckReportFiles(c *cobra.Command) error {
	all := ReportsOf(c)
	for i, t := range all {
		if err := CheckOutputFile(c, t.File); err != nil {
			return ExitWith(ExitUsage, fmt.Errorf("--report %s=%s: %w", t.Format, t.File, err))
		}
		for _, earlier := range all[:i] {
			if earlier.Format != t.Format && outfile.Collide(earlier.File, t.File) {
				return ExitWith(ExitUsage, fmt.Errorf("--report %s=%s and --report %s=%s name the same file; give each its own", earlier.Format, earlier.File, t.Format, t.File))
			}
		}
	}
	return nil
}

// WriteReports writes the reports that --report names.
func WriteReports(c *cobra.Command, all []*Reported) error {
	return SaveReports(c, func(format string) ([]byte, error) { return ReportFormats[format].Of(all) })
}

// SaveReports writes what render returns for each report that --report names. One that fails does not prevent
// the others.
func SaveReports(c *cobra.Command, render func(format string) ([]byte, error)) error {
	return ReportsOf(c).save(c, func(t ReportTarget) ([]byte, error) { return render(t.Format) })
}

func (r ReportTargets) save(c *cobra.Command, render func(ReportTarget) ([]byte, error)) (failed error) {
	for _, t := range r {
		text, err := render(t)
		if err == nil {
			err = saveOutputFile(c, t.File, text)
		}
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("%w: %s=%s: %w", ErrReport, t.Format, t.File, err))
		}
	}
	return failed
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
	targets := slices.DeleteFunc(slices.Clone(ReportsOf(c)), func(t ReportTarget) bool { return !ReportFormats[t.Format].Several })
	return targets.save(c, func(t ReportTarget) ([]byte, error) {
		return ReportFormats[t.Format].Of([]*Reported{{Result: judge.Failed(name, why)}})
	})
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
	return w.FinishEach(c, code, func(ReportTarget) T { return judged })
}

// FinishEach is like Finish, for a result that depends on where its report is written.
func (w ReportWriters[T]) FinishEach(c *cobra.Command, code int, judgedFor func(ReportTarget) T) error {
	err := ReportsOf(c).save(c, func(t ReportTarget) ([]byte, error) {
		var out bytes.Buffer
		err := w[t.Format](&out, judgedFor(t))
		return out.Bytes(), err
	})
	if err != nil {
		return ExitWith(WorseExitCode(code, ExitFailed), err)
	}
	return ExitWith(code, nil)
}
