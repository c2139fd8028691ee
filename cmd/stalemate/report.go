package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/text/inert"
	"github.com/stalemate-io/stalemate/internal/text/shell"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/reports/html"
	"github.com/stalemate-io/stalemate/runs"
)

// reportFormat is one format of reports.
type reportFormat struct {
	file  string // its name in a run's folder
	about string
	// several reports whether one report can contain several histories, including those
	// that could not be judged.
	several bool
	write   func([]*reported) ([]byte, error)
}

// reportFormats are the formats by name.
var reportFormats = map[string]reportFormat{
	"html":     {file: "report.html", about: "one self-contained page to look at", write: one((*reported).html)},
	"json":     {file: runs.VerdictFile, about: "the verdict, for programs", write: one((*reported).json)},
	"svg":      {file: "incident.svg", about: "a picture of the incident, such as for a bug report", write: one((*reported).svg)},
	"junit":    {file: "junit.xml", about: "test results, as Jenkins and GitLab read them", several: true, write: junitReport},
	"markdown": {file: "report.md", about: "text for an issue, or a job summary for GitHub", several: true, write: markdown},
	"sarif":    {file: "report.sarif", about: "results for code scanning", several: true, write: sarif},
}

// formatNamed returns the format with a name.
func formatNamed(name string) (reportFormat, error) {
	f, ok := reportFormats[name]
	if !ok {
		return f, fmt.Errorf("no format %q; %s", name, suggest.Among(name, slices.Sorted(maps.Keys(reportFormats))))
	}
	return f, nil
}

// formatOfFile returns the name of the format that a file's extension stands for, or "".
func formatOfFile(file string) string {
	return formatsByExtension[strings.ToLower(filepath.Ext(file))]
}

var formatsByExtension = map[string]string{
	".html": "html", ".htm": "html", ".json": "json", ".svg": "svg",
	".xml": "junit", ".md": "markdown", ".markdown": "markdown", ".sarif": "sarif",
}

func formatNames() string { return strings.Join(slices.Sorted(maps.Keys(reportFormats)), ", ") }

// of returns a report on what was judged.
func (f reportFormat) of(all []*reported) ([]byte, error) {
	if !f.several && len(all) != 1 {
		return nil, fmt.Errorf("this format supports only one history, found %d", len(all))
	}
	return f.write(all)
}

// reported is a result, and what only reports need beside it.
type reported struct {
	judge.Result
	again string // the command that judges it again
	next  string // the command that tests what its run did not, if any
	// file has the history unless that belongs to a run. lines means that its line n+1 holds event n.
	file  string
	lines bool
}

// reportedRun prepares the result for a run for every report.
func reportedRun(r judge.Result) *reported {
	return &reported{Result: r, again: "stalemate check " + shell.Word(r.Subject.Run.Dir)}
}

// judged returns the result as the reports for pipelines take it.
func (r *reported) judged() reports.Judged {
	j := reports.Judged{Name: r.Subject.Name, Source: r.file, Lines: r.lines, Again: r.againCommand(), Verdict: r.Verdict, Ruling: r.Ruling, Err: r.Err}
	if run := r.Subject.Run; run != nil && r.Err == nil {
		j.Name = run.Dir
		j.Title = run.Info.Name
		j.System = run.Info.System
		j.Source = run.Path(runs.HistoryFile)
		j.Lines = true
	}
	return j
}

// againCommand returns the command that judges the result again, with the conditions that flags set.
// A run knows its own.
func (r *reported) againCommand() string {
	if r.again == "" || r.IsOwn {
		return r.again
	}
	return r.again + formatConditionFlags(r.Options)
}

// named returns the result under the name that the user gave it.
func (r *reported) named() *reports.Judged {
	j := r.judged()
	j.Name = r.Subject.Name
	return &j
}

// one turns a function for one history into a format's function.
func one(write func(*reported) ([]byte, error)) func([]*reported) ([]byte, error) {
	return func(all []*reported) ([]byte, error) {
		if all[0].Err != nil {
			return nil, all[0].Err
		}
		return write(all[0])
	}
}

func junitReport(all []*reported) ([]byte, error) { return text(all, reports.JUnit) }
func markdown(all []*reported) ([]byte, error)    { return text(all, reports.Markdown) }

func sarif(all []*reported) ([]byte, error) {
	return text(all, func(w io.Writer, j []reports.Judged) error { return reports.SARIF(w, j, experiment.Version()) })
}

// text returns what a report writes.
func text(all []*reported, write func(io.Writer, []reports.Judged) error) ([]byte, error) {
	var out bytes.Buffer
	var judged []reports.Judged
	for _, r := range all {
		judged = append(judged, r.judged())
	}
	err := write(&out, judged)
	return out.Bytes(), err
}

func (r *reported) json() ([]byte, error) {
	text, err := experiment.VerdictJSON(r.Verdict)
	return inert.JSON(text), err
}

func newReport() *cobra.Command {
	var formats []string
	var out string
	var f checkFlags
	c := &cobra.Command{
		Use:   "report RUN|HISTORY",
		Short: "Write a report of a run or a history, as HTML or for a pipeline",
		Long: `report writes the result of a check to a file, for people or for other tools.

  stalemate report store/latest              an HTML page in the run's folder
  stalemate report history.jsonl -o out.md   Markdown, as the name says

Without --format, the ending of the name after -o chooses the format. With any
other ending, or without -o, it is HTML. The formats and their usual files are:

` + formatTable() + `
Without -o, a run's reports go to its folder. They go to the working directory
for a history, and for a run whose result is changed by the flags. "-o -" writes
to standard output, and "-" reads a history from standard input.

For a history, report takes the same options as "stalemate check". For a run, it
uses the stored result. It checks the run first if there is none, or if
--fail-on or --policy require something else. To change other options of a run,
such as --require, use "stalemate check RUN --report html=FILE".

The exit code is 0 if the reports were written, even if a promise was broken.`,
		Example: `  stalemate report store/latest --format html,junit,markdown
  stalemate report store/latest --format markdown -o - >> "$GITHUB_STEP_SUMMARY"
  stalemate report history.edn --model cas-register -o report.html`,
		Args: arguments(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			if format := formatOfFile(out); format != "" && !c.Flags().Changed("format") {
				formats = []string{format}
			}
			return f.reportOf(c, args[0], formats, out)
		},
	}
	f.bind(c.Flags())
	c.Flags().StringVar(&f.format, "history-format", "auto", "format of the history: "+historyFormats)
	c.Flags().StringSliceVar(&formats, "format", []string{"html"}, "formats to write, separated by commas: "+formatNames())
	c.Flags().StringVarP(&out, "output", "o", "", `file to write, "-" for standard output`)
	c.Flags().Var(&policyValue{}, "policy", `policy file, "none" for none (default: stalemate.yaml if it exists)`)
	return c
}

// formatTable lists what each format is for and the name of its file.
func formatTable() string {
	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(reportFormats)) {
		fmt.Fprintf(&b, "  %-10s%-14s%s\n", name, reportFormats[name].file, reportFormats[name].about)
	}
	return b.String()
}

// reportOf writes reports of a run or a history.
func (f *checkFlags) reportOf(c *cobra.Command, name string, formats []string, out string) error {
	for _, name := range formats {
		if _, err := formatNamed(name); err != nil {
			return exitWith(exitUsage, fmt.Errorf("--format: %w", err))
		}
	}
	if out != "" && len(formats) != 1 {
		return exitWith(exitUsage, fmt.Errorf("-o takes only one --format, found %d", len(formats)))
	}
	r, err := f.reportedArgument(c, name)
	if err != nil {
		return err
	}
	for _, name := range formats {
		if err := r.writeTo(c, reportFormats[name], out); err != nil {
			return exitWith(exitFailed, err)
		}
	}
	return nil
}

// reportedArgument returns the one run or history that an argument stands for, with its verdict.
func (f *checkFlags) reportedArgument(c *cobra.Command, name string) (*reported, error) {
	in := newInputs(c, f.timeout)
	defer in.close()
	if err := f.searchFolders(in, []string{name}); err != nil {
		return nil, err
	}
	s, err := singleSource(f.sources([]string{name}), name)
	if err != nil {
		return nil, err
	}
	if len(s.Files) > 0 {
		return f.reportedHistory(in, s)
	}
	r, err := f.reportedFolder(c, s)
	if err == nil && s.foundInFolder {
		err = printMessage(c.ErrOrStderr(), s.folderSummaries[0]) // its reports show the stored verdict
	}
	return r, err
}

// reportedFolder returns the run in a folder with its verdict.
func (f *checkFlags) reportedFolder(c *cobra.Command, s source) (*reported, error) {
	dir := s.Name
	var err error
	refuse := func(flag *pflag.Flag) {
		err = exitWith(exitUsage, fmt.Errorf("--%s applies only to a history in a file, and %s is a folder with a verdict; use `stalemate check %s` with that option and --report", flag.Name, dir, shell.Word(dir)))
	}
	f.eachAsked(refuse)
	if flag := c.Flag("history-format"); flag.Changed {
		refuse(flag)
	}
	if err != nil {
		return nil, err
	}
	o, err := judgeOptions(c, checker.Options{})
	if err != nil {
		return nil, err
	}
	r, err := storedRun(c, judge.Subject{Name: dir, Doubts: s.doubts}, o)
	if err != nil {
		return nil, err
	}
	told := reportedRun(r)
	return told, told.printNotice(c)
}

// reportedHistory checks a history that does not belong to a run.
func (f *checkFlags) reportedHistory(in *inputs, s source) (*reported, error) {
	if f.format == "auto" && !s.foundInFolder && in.isLog(s.Name) {
		return nil, exitWith(exitUsage, fmt.Errorf("%s is a Kafka log; use `stalemate check --report` with the logs of all nodes", s.Name))
	}
	o, read, err := f.options(in.c, false)
	if err != nil {
		return nil, err
	}
	r := f.judgeSource(in, s, o, read)
	if r.Err != nil {
		return nil, exitWith(r.code(), errors.New(prefixWithName(r.Subject.Name, r.Err)))
	}
	return r, nil
}

// writeTo writes a report to a file, to its default place or to the standard output.
func (r *reported) writeTo(c *cobra.Command, f reportFormat, out string) error {
	text, err := f.of([]*reported{r})
	if err != nil {
		return err
	}
	switch out {
	case "-":
		_, err = inert.Raw(c.OutOrStdout()).Write(text)
	case "":
		var file string
		file, err = r.writeToUsualPlace(f.file, text)
		if err == nil {
			_, err = fmt.Fprintln(c.OutOrStdout(), file)
		}
	default:
		err = os.WriteFile(out, text, 0o666)
	}
	return err
}

func (r *reported) html() ([]byte, error) { return r.Render(html.Write) }
func (r *reported) svg() ([]byte, error)  { return r.Render(html.WriteSVG) }

// leavePage writes report.html to the folder of a run that has been judged, and
// prints where it is. If the page cannot be written, the verdict stays the same.
func leavePage(c *cobra.Command, r *reported, quiet bool) {
	f := reportFormats["html"]
	text, err := f.of([]*reported{r})
	if err == nil {
		err = r.Subject.Run.WriteFile(f.file, text)
	}
	switch {
	case err != nil:
		fmt.Fprintln(c.ErrOrStderr(), "the report could not be written:", err)
	case !quiet:
		r.close(c.OutOrStdout(), f.file, serveCommand(c), runStyle(c))
	}
}

// close writes the end of the text on a run: where the report is, and which command to type next.
// It repeats the result after a long text, and for a pass with a finding, such as a divergence.
func (r *reported) close(out io.Writer, file, serve string, style reports.TextOptions) {
	next := serve
	if r.Answer() != checker.Holds && style.Brief {
		next = r.againCommand() + " --verbose"
	}
	if r.next != "" && r.Answer() == checker.Holds {
		next = r.next
	} else if r.next != "" {
		next += "\n        " + r.next
	}
	fmt.Fprintln(out)
	if !style.Brief || r.named().PassesBut() != "" {
		fmt.Fprintln(inert.Raw(out), r.named().Ending(style))
	}
	fmt.Fprintf(out, "report  %s\nnext    %s\n", r.Subject.Run.Path(file), next)
}
