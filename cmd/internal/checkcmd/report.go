package checkcmd

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/text/shell"
)

func NewReport() *cobra.Command {
	var formats []string
	var out string
	var f checkFlags
	c := &cobra.Command{
		Use:   "report RUN|HISTORY",
		Short: "Write a report of a run or a history, as HTML or for a pipeline",
		Long: `report writes the result of a check to a file, for people or for other tools.

  stalemate report store/latest --format junit   junit.xml in the run's folder
  stalemate report history.jsonl -o out.md       Markdown, as the name says

Without --format, the ending of the name after -o chooses the format. With any
other ending, or without -o, it is HTML. The formats and their usual files are:

` + cli.FormatTable() + `
Without -o, a run's reports go to its folder, where they never replace a file.
They go to the working directory if the folder has a different report of that
name, if the result differs from the run's, and for a history. There they
replace only earlier reports. report prints each path. "-o -" writes to standard
output, and "-" reads a history from standard input.

For a history, report takes the same options as "stalemate check". For a run, it
uses the stored result. It checks the run first if there is none, or if
--allow, --fail-on or --policy change what is required. To change other options,
such as --require, use "stalemate check RUN --report html=FILE".

The exit code is 0 if the reports were written, even if a promise was broken.`,
		Example: `  stalemate report store/latest --format html,junit,markdown
  stalemate report store/latest --format markdown -o - >> "$GITHUB_STEP_SUMMARY"
  stalemate report history.edn --model cas-register -o report.html`,
		Args: cli.ExpectArguments(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			if format := cli.FormatOfFile(out); format != "" && !c.Flags().Changed("format") {
				formats = []string{format}
			}
			return f.reportOf(c, args[0], formats, out)
		},
	}
	f.bind(c.Flags())
	c.Flags().StringVar(&f.format, "history-format", "auto", "format of the history: "+historyFormats)
	c.Flags().StringSliceVar(&formats, "format", []string{"html"}, "formats to write, separated by commas: "+cli.FormatNames())
	c.Flags().StringVarP(&out, "output", "o", "", `file to write, "-" for standard output`)
	c.Flags().Var(&cli.PolicyValue{}, "policy", `policy file, "none" for none (default: stalemate.yaml if it exists)`)
	cli.SetFlagGroup(c.Flags(), cli.GroupInput, "history-format")
	cli.SetFlagGroup(c.Flags(), cli.GroupCheck, "policy")
	cli.AddConditionFlags(c, c.Flags())
	cli.SetFlagGroup(c.Flags(), cli.GroupOutput, "format", "output")
	return c
}

// reportOf writes reports of a run or a history.
func (f *checkFlags) reportOf(c *cobra.Command, name string, formats []string, out string) error {
	for _, name := range formats {
		if _, err := cli.FormatNamed(name); err != nil {
			return cli.ExitWith(cli.ExitUsage, fmt.Errorf("--format: %w", err))
		}
	}
	if out != "" && len(formats) != 1 {
		return cli.ExitWith(cli.ExitUsage, fmt.Errorf("-o takes only one --format, found %d", len(formats)))
	}
	if out != "-" {
		if err := cli.CheckOutputFile(c, out); err != nil {
			return err
		}
	}
	r, err := f.reportedArgument(c, name, formats, out)
	if err != nil {
		return err
	}
	if out == "" {
		return writeToUsualPlaces(c, r, formats)
	}
	if err := r.WriteTo(c, cli.ReportFormats[formats[0]], out); err != nil {
		return cli.ExitWith(cli.ExitFailed, err)
	}
	cli.ReportTarget{Format: formats[0], File: out}.WarnOfMisleadingName(c)
	return nil
}

// writeToUsualPlaces writes nothing if one of the reports has no place. One that fails for another reason does
// not prevent the others.
func writeToUsualPlaces(c *cobra.Command, r *cli.Reported, formats []string) error {
	type report struct {
		format, path string
		content      []byte
	}
	var all []report
	var failed error
	for _, format := range formats {
		content, err := cli.ReportFormats[format].Of([]*cli.Reported{r})
		if err != nil {
			failed = errors.Join(failed, err)
			continue
		}
		path, err := r.UsualPlace(c, cli.ReportFormats[format], content)
		if err != nil {
			return err
		}
		all = append(all, report{format: format, path: path, content: content})
	}
	for _, one := range all {
		failed = errors.Join(failed, cli.ReportFormats[one.format].WriteToUsualPlace(c, one.path, one.content))
	}
	return cli.ExitOnError(cli.ExitFailed, failed)
}

// checkWorkingDirectory returns an error if one of the reports would replace a file that is not an earlier report.
func checkWorkingDirectory(c *cobra.Command, formats []string) error {
	for _, name := range formats {
		if err := cli.ReportFormats[name].CheckWorkingDirectory(c); err != nil {
			return err
		}
	}
	return nil
}

// reportedArgument returns the one run or history that an argument stands for, with its verdict. It does not
// begin to check a history whose reports could not be written.
func (f *checkFlags) reportedArgument(c *cobra.Command, name string, formats []string, out string) (*cli.Reported, error) {
	in := newInputs(c, f.timeout, f.memory)
	defer in.Close()
	if err := f.searchFolders(in, []string{name}); err != nil {
		return nil, err
	}
	s, err := singleSource(f.sources([]string{name}), name)
	if err != nil {
		return nil, err
	}
	if len(s.Files) > 0 && out == "" {
		if err := checkWorkingDirectory(c, formats); err != nil {
			return nil, err
		}
	}
	if len(s.Files) > 0 {
		return f.reportedHistory(in, s)
	}
	r, err := f.reportedFolder(c, s)
	if err == nil && s.foundInFolder {
		err = cli.PrintMessage(c.ErrOrStderr(), s.folderSummaries[0]) // its reports show the stored verdict
	}
	return r, err
}

// reportedFolder returns the run in a folder with its verdict.
func (f *checkFlags) reportedFolder(c *cobra.Command, s source) (*cli.Reported, error) {
	dir := s.Name
	var err error
	refuse := func(flag *pflag.Flag) {
		err = cli.ExitWith(cli.ExitUsage, fmt.Errorf("--%s applies only to a history in a file, and %s is a folder with a verdict; use `stalemate check %s` with that option and --report", flag.Name, dir, shell.Word(dir)))
	}
	f.eachAsked(refuse)
	if flag := c.Flag("history-format"); flag.Changed {
		refuse(flag)
	}
	if err != nil {
		return nil, err
	}
	o, err := cli.JudgeOptions(c, checker.Options{})
	if err != nil {
		return nil, err
	}
	r, err := cli.StoredRun(c, judge.Subject{Name: dir, Doubts: s.doubts}, o)
	if err != nil {
		return nil, err
	}
	told := cli.ReportedRun(r)
	return told, told.PrintNotice(c)
}

// reportedHistory checks a history that does not belong to a run.
func (f *checkFlags) reportedHistory(in *inputs, s source) (*cli.Reported, error) {
	isDetected := f.format == "auto" && !f.read.explainsLines()
	if isDetected && !s.foundInFolder && in.beginsLike(s.Name, kafkalogs.Detect) {
		return nil, cli.ExitWith(cli.ExitUsage, fmt.Errorf("%s is a Kafka log; use `stalemate check --report` with the logs of all nodes", s.Name))
	}
	o, read, err := f.options(in.c, false)
	if err != nil {
		return nil, err
	}
	r := f.judgeSource(in, s, o, read)
	if r.Err != nil {
		return nil, cli.ExitWith(r.ExitCode(), errors.New(cli.PrefixWithName(r.Subject.Name, r.Err)))
	}
	return r.Reported, nil
}
