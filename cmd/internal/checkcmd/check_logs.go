package checkcmd

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"runtime"
	"slices"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/sync/errgroup"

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
		case flag.Name == "timeout" || flag.Name == "memory":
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
	defer cli.SetGCPercent(25)() // the facts are large, and are all needed until the end
	facts, files, err := readLogs(in, names)
	if err != nil {
		return nil, err
	}
	report, err := forensics.Judge(facts, append(files, unread...))
	if err != nil {
		return nil, cli.ExitWith(cli.ExitFailed, err)
	}
	return report, nil
}

// readLogs reads several files at a time, and returns their facts in the order of the files.
func readLogs(in *inputs, names []string) ([]kafkalogs.Fact, []kafkalogs.Reading, error) {
	facts := make([]factChunks, len(names))
	files := make([]*kafkalogs.Reading, len(names))
	errs := make([]error, len(names))
	var readers errgroup.Group
	readers.SetLimit(runtime.GOMAXPROCS(0))
	for i, name := range names {
		text, err := in.take(name)
		if errors.Is(err, fs.ErrNotExist) {
			err = fmt.Errorf("%s: no such file", name)
		}
		if errs[i] = err; err != nil {
			break
		}
		readers.Go(func() error {
			files[i], errs[i] = readLog(text, facts[i].add)
			return nil
		})
	}
	_ = readers.Wait() // the error of the first file counts, and not the first in time
	if err := cmp.Or(errs...); err != nil {
		return nil, nil, err
	}
	readings := xslices.ConvertAll(files, func(r *kafkalogs.Reading) kafkalogs.Reading { return *r })
	return slices.Concat(slices.Concat(facts...)...), readings, nil
}

// factChunks is a list of facts that grows without copying them.
type factChunks [][]kafkalogs.Fact

func (all *factChunks) add(fact *kafkalogs.Fact) {
	const factsPerChunk = 64
	if count := len(*all); count == 0 || len((*all)[count-1]) == factsPerChunk {
		*all = append(*all, make([]kafkalogs.Fact, 0, factsPerChunk))
	}
	last := &(*all)[len(*all)-1]
	*last = append(*last, *fact)
}

func readLog(text *cli.Input, keep func(*kafkalogs.Fact)) (*kafkalogs.Reading, error) {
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
