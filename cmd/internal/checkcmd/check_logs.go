package checkcmd

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/forensics"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
	"github.com/stalemate-io/stalemate/internal/reading/folders"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// kafkaLogs is the format of files that are not histories but logs and dumps of
// Kafka.
const kafkaLogs = "kafka-logs"

// logReports are the report formats for Kafka's logs.
var logReports = cli.ReportWriters[*reports.JudgedLogs]{
	"json":     func(w io.Writer, j *reports.JudgedLogs) error { return cli.PrintJSON(w, j.Report) },
	"junit":    reports.ForensicsJUnit,
	"markdown": reports.ForensicsMarkdown,
	"sarif": func(w io.Writer, j *reports.JudgedLogs) error {
		return reports.ForensicsSARIF(w, j, experiment.Version())
	},
}

// checkLogs judges Kafka's logs, all files together.
func (f *checkFlags) checkLogs(in *inputs, args []string) error {
	c := in.c
	if err := f.fitForLogs(c); err != nil {
		return cli.ExitWith(cli.ExitUsage, err)
	}
	o, err := cli.JudgeOptions(c, checker.Options{Promise: verdicts.Level(f.require)})
	if err != nil {
		return err
	}
	report, doubts, err := f.judgeFoundLogs(in, args)
	if err != nil {
		return errors.Join(err, cli.FailedReports(c, "Kafka's logs", err))
	}
	j := &reports.JudgedLogs{Report: report, Ruling: judge.Logs(report, doubts, o), Again: f.again(args...)}
	if err := f.printLogs(c, j); err != nil {
		return cli.ExitWith(cli.ExitFailed, err)
	}
	return logReports.Finish(c, j, j.Ruling.Answer.ExitCode())
}

// fitForLogs returns an error for flags that do not apply to logs.
func (f *checkFlags) fitForLogs(c *cobra.Command) error {
	if err := logReports.Validate(c, "Kafka logs do"); err != nil {
		return err
	}
	var err error
	f.eachAsked(func(flag *pflag.Flag) {
		switch {
		case flag.Name == "timeout":
		case flag.Name == "require" && verdicts.Level(f.require) == verdicts.None:
		default:
			err = fmt.Errorf("--%s applies only to histories, not to Kafka logs", flag.Name)
		}
	})
	return err
}

// unreadFilesIn returns the files of a folder that count although they were not read: each may be a server's lack of an answer.
func unreadFilesIn(found *folders.Found) (files []kafkalogs.Reading) {
	files = xslices.ConvertAll(found.Empty(), func(name string) kafkalogs.Reading { return kafkalogs.Reading{File: name} })
	for _, name := range found.Unrecognized() {
		files = append(files, kafkalogs.Reading{File: name, Transcript: &logfact.Transcript{IsUnrecognized: true}})
	}
	return files
}

// judgeLogs reads and judges the named files. unread is the result of unreadFilesIn. The error has the exit code.
func judgeLogs(in *inputs, names []string, unread []kafkalogs.Reading) (*forensics.Report, error) {
	return cli.UnlessInterrupted(in.Context(), func() (*forensics.Report, error) { return readAndJudgeLogs(in, names, unread) })
}

func readAndJudgeLogs(in *inputs, names []string, unread []kafkalogs.Reading) (*forensics.Report, error) {
	var facts []kafkalogs.Fact
	var files []kafkalogs.Reading
	for _, name := range names {
		r, err := readLog(in, name, func(fact *kafkalogs.Fact) {
			if len(facts) == cap(facts) {
				facts = slices.Grow(facts, len(facts)) // facts are large, and append would copy them far more often
			}
			facts = append(facts, *fact)
		})
		if errors.Is(err, fs.ErrNotExist) {
			err = fmt.Errorf("%s: no such file", name)
		}
		if err != nil {
			return nil, err
		}
		files = append(files, *r)
	}
	report, err := forensics.Judge(facts, append(files, unread...))
	if err != nil {
		return nil, cli.ExitWith(cli.ExitFailed, err)
	}
	return report, nil
}

func readLog(in *inputs, name string, keep func(*kafkalogs.Fact)) (*kafkalogs.Reading, error) {
	text, err := in.take(name)
	if err != nil {
		return nil, err
	}
	defer text.Close()
	head := text.Head()
	binary, endless := bytes.IndexByte(head, 0) >= 0 && !utf8.Valid(head), len(head) >= 1<<16 && bytes.IndexByte(head, '\n') < 0 && head[0] != 0
	if (binary || endless) && !kafkalogs.Detect(head) {
		why := "it is no text of lines"
		if !binary {
			why = "its first line is unlike Kafka's and longer than 64 KB, the limit for such a line"
		}
		return &kafkalogs.Reading{File: text.Name, Skipped: why}, nil
	}
	return kafkalogs.Read(text.Plaintext, text.Name, keep)
}

func (f *checkFlags) printLogs(c *cobra.Command, j *reports.JudgedLogs) error {
	style := cli.RunStyle(c)
	hasRequirements := j.Ruling.Policy != "" || c.Flags().Changed(cli.FailOnFlag) || c.Flags().Changed(cli.MaxOverlapFlag)
	if f.json {
		if err := cli.PrintJSON(c.OutOrStdout(), j.Report); err != nil || !hasRequirements {
			return err
		}
		return reports.Policy(c.ErrOrStderr(), j.Ruling, reports.TextOptions{})
	}
	if err := reports.Forensics(c.OutOrStdout(), j.Report, style); err != nil || !hasRequirements {
		return err
	}
	return reports.Policy(c.OutOrStdout(), j.Ruling, style)
}
