package checkcmd

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/folders"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/text/inert"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// checkFlags are the command line's settings for the checks.
type checkFlags struct {
	model, initial, format, require, engine string
	log                                     string
	saveMapping                             string
	merge, json, verbose, explain, strict   bool
	unrelated                               bool
	maxStaleness, maxOutage, timeout        time.Duration
	memory                                  int
	read                                    readFlags
	// found has what is in each argument that is a folder, but not a run.
	found map[string]*folders.Found
	// asked are the flags about the history and what is required of it.
	asked *pflag.FlagSet
}

func NewCheck() *cobra.Command {
	var f checkFlags
	c := &cobra.Command{
		Use:   "check HISTORY|RUN|FOLDER...",
		Short: "Check recorded histories and runs for consistency",
		Long: `check reads what clients did and saw, and tells whether it is consistent.

A history is a log in JSON, CSV or Jepsen's EDN, with a line for each operation:

  {"client":1,"op":"read","value":7,"start_ms":10,"end_ms":15,"node":"db2"}

By default, such a history fails on a stale read or a lost write. These flags
change that:

  --require ordered-lag                         allow replicas to lag
  --require ordered-lag --max-staleness 200ms   but only by this much
  --require ordered-lag --fail-on stale-leader  but not a replaced leader
  --allow lost-writes                           accept a known weakness

check also reads runs, folders and Kafka's logs: see "stalemate help inputs".
For scripts, see "stalemate help exit-codes".`,
		Example: `  stalemate check history.jsonl
  stalemate check store/latest --report html=report.html
  stalemate check history.edn --model cas-register --initial 0
  stalemate check client-*.jsonl --merge --clock-error 5ms
  stalemate check broker-*/state-change.log controller.log`,
		Args: cli.ExpectArguments(1, -1),
		RunE: func(c *cobra.Command, args []string) error { return f.check(c, args) },
	}
	flags := c.Flags()
	f.bind(flags)
	f.read.otherFormats = []string{kafkaLogs}
	flags.StringVar(&f.format, "format", "auto", "format of the input: "+historyFormats+" or kafka-logs")
	f.asked.BoolVar(&f.merge, "merge", false, "merge the files, such as one per client, into one history by time")
	flags.AddFlagSet(f.asked)
	flags.BoolVar(&f.unrelated, "unrelated", false, "check each file alone, even if the files look like parts of one history")
	c.MarkFlagsMutuallyExclusive("merge", "unrelated")
	flags.BoolVarP(&f.verbose, "verbose", "v", false, cli.VerboseUsage)
	flags.BoolVar(&f.json, "json", false, "print the result as JSON instead of text")
	flags.BoolVar(&f.explain, "explain-input", false, "print how the history is read, and do not check it")
	flags.StringVar(&f.saveMapping, "save-mapping", "", "like --explain-input, and write a new file for --mapping")
	cli.SetFlagGroup(flags, cli.GroupInput, "format", "merge", "unrelated", "explain-input", "save-mapping")
	cli.ListFirstInGroup(flags, "format", "merge", "explain-input")
	cli.SetFlagGroup(flags, cli.GroupOutput, "verbose", "json")
	cli.Annotate(flags.Lookup("json"), cli.CommonAnnotation, "true")
	return c
}

// checkWithoutFlags checks a history as check does by default. It is for commands that lack the flags of check.
func checkWithoutFlags(in *inputs, name string) (*cli.Reported, error) {
	f := checkFlags{format: "auto"}
	f.bind(pflag.NewFlagSet("defaults", pflag.ContinueOnError))
	return f.reportedHistory(in, f.sources([]string{name})[0])
}

// historyFormats are the formats that histories may have.
const historyFormats = "auto, jsonl, json, edn, text, csv"

// bind adds the flags that describe a history and what is required of it.
func (f *checkFlags) bind(command *pflag.FlagSet) {
	flags := pflag.NewFlagSet("history", pflag.ContinueOnError)
	flags.StringVar(&f.model, "model", "", `data model of the history, such as cas-register; see "stalemate help models" (default: detected)`)
	flags.StringVar(&f.initial, "initial", "nil", "initial value of every key, as EDN; "+firstRead+" takes the first value read before any write")
	flags.StringVar(&f.log, "log", "", "`file` with the system's own log of writes, as JSONL (not for runs, which include it)")
	f.read.bind(flags)
	flags.BoolVar(&f.strict, "strict-input", false, "guess nothing: refuse fields, words and files that have no standard name and are not in the mapping")
	flags.StringVar(&f.require, "require", "", "consistency level to require, such as ordered-lag or serializable; see \"stalemate help levels\" (default: linearizable, or the promises of the run)")
	flags.DurationVar(&f.maxStaleness, "max-staleness", 0, "maximum staleness of a read, such as 500ms")
	flags.Var((*cli.LimitValue)(&f.maxOutage), cli.MaxOutageFlag, cli.MaxOutageUsage)
	flags.StringVar(&f.engine, "engine", "auto", "search engine for linearizability: auto, fast, windowed or porcupine")
	flags.DurationVar(&f.timeout, "timeout", 0, "time limit for reading and checking a history or logs (default: 5m for the check of a history, else none)")
	flags.IntVar(&f.memory, "memory", 0, "memory limit for reading and checking, in MB (default: what the machine has, and 2048 for a search)")
	cli.SetFlagGroup(flags, cli.GroupInput, "model", "initial", "log", "strict-input")
	cli.SetFlagGroup(flags, cli.GroupCheck, "require", "max-staleness", "max-outage", "engine", "timeout", "memory")
	cli.ListFirstInGroup(flags, "model", "strict-input", "require", "max-staleness")
	f.asked = flags
	command.AddFlagSet(flags)
}

func (f *checkFlags) check(c *cobra.Command, args []string) error {
	in := newInputs(c, f.timeout, f.memory)
	defer in.Close()
	if err := f.searchFolders(in, args); err != nil {
		return err
	}
	explains := f.explain || f.saveMapping != ""
	if f.areKafkaLogs(in, args) && explains {
		return cli.ExitWith(cli.ExitUsage, errors.New("--explain-input applies to histories, and these are logs of Kafka"))
	}
	if f.areKafkaLogs(in, args) {
		return f.checkLogs(in, args)
	}
	sources := f.sources(args)
	several := len(sources) > 1
	o, read, err := f.options(c, several)
	if err != nil {
		return err
	}
	if explains {
		return f.explainInput(in, sources, read)
	}
	if err := reportable(c, len(sources)); err != nil {
		return err
	}
	// Histories are large, are needed until the end and have few pointers: collecting
	// garbage at twice their size would only cost memory.
	defer cli.SetGCPercent(50)()
	style := cli.RunStyle(c)
	code := cli.ExitHolds
	all := make([]*cli.Reported, 0, len(sources))
	results := &sourceResults{flags: f, in: in, sources: sources, options: o, read: read}
	together := &fileGroups{sourceResults: results}
	for i, s := range sources {
		if !results.isJudged(i) && in.commandCtx.Err() != nil {
			return cli.ExitWith(cli.WorseExitCode(code, cli.ExitUndecided), fmt.Errorf("interrupted before %s was checked", s.Name))
		}
		r := together.adjustedResult(i)
		if !several {
			r.Again = f.again(args...) // a folder may have doubts that its one history lacks
		}
		code = cli.WorseExitCode(code, r.ExitCode())
		if err := r.Print(c, f.json, several, style); err != nil {
			return cli.ExitWith(cli.WorseExitCode(code, cli.ExitFailed), err)
		}
		if !several && !f.json && !f.verbose {
			r.SuggestVerbose(c.OutOrStdout())
		}
		all = append(all, r)
	}
	if err := f.printDetails(c, all, style); err != nil {
		return cli.ExitWith(cli.WorseExitCode(code, cli.ExitFailed), err)
	}
	if err := cli.WriteReports(c, all); err != nil {
		return cli.ExitWith(cli.WorseExitCode(code, cli.ExitFailed), err)
	}
	return cli.ExitWith(code, nil)
}

// options converts the flags and the policy to options for judging and for reading. The error has
// the exit code.
func (f *checkFlags) options(c *cobra.Command, several bool) (judge.Options, convert.Options, error) {
	check, read, err := f.checkOptions(several)
	if err != nil {
		return judge.Options{}, read, cli.ExitWith(cli.ExitUsage, err)
	}
	o, err := cli.JudgeOptions(c, check)
	o.FirstValues = f.initial == firstRead
	o.MaxOutage = f.maxOutage
	read.Strict = f.strict
	return o, o.Reading(read), err
}

// checkOptions converts the flags to the checker's options.
func (f *checkFlags) checkOptions(several bool) (checker.Options, convert.Options, error) {
	o := checker.Options{
		MaxStaleness: f.maxStaleness,
		Engine:       verdicts.Engine(f.engine), Timeout: f.timeout, MemoryMB: f.memory,
	}
	read, err := f.read.options(f.format)
	if err != nil {
		return o, read, err
	}
	if o.Model, err = checker.ParseModel(f.model); err != nil {
		return o, read, fmt.Errorf("--model: %w", err)
	}
	if f.initial != firstRead {
		if o.Default, err = histories.ParseEDN(f.initial); err != nil {
			return o, read, fmt.Errorf("--initial: %w", err)
		}
	}
	if f.require != "" {
		if o.Promise, err = verdicts.ParseLevel(f.require); err != nil {
			return o, read, fmt.Errorf("--require: %w", err)
		}
	}
	if f.maxStaleness < 0 || f.timeout < 0 || f.memory < 0 {
		return o, read, errors.New("--max-staleness, --timeout and --memory must not be negative")
	}
	if f.maxStaleness == 0 && f.asked.Changed("max-staleness") {
		o.MaxStaleness = time.Nanosecond // in the options, 0 stands for no limit
	}
	if f.log != "" && several {
		return o, read, errors.New("--log applies to one history, found several")
	}
	if f.merge && read.Order == mapping.ByFile {
		return o, read, errors.New("--merge orders by time, and cannot be used with --order file")
	} else if f.merge {
		read.Order = mapping.ByTime
	}
	return o, read, nil
}

// firstRead means that the initial value comes from the history itself.
const firstRead = "first-read"

func ModelNames() []string {
	return xslices.ConvertAll(checker.Models(), checker.Model.String)
}

// printDetails prints the full text for each history that did not pass. It is only needed after the
// one-line results for several histories, and does nothing otherwise.
func (f *checkFlags) printDetails(c *cobra.Command, all []*cli.Reported, style reports.TextOptions) error {
	if f.json || len(all) < 2 {
		return nil
	}
	for _, r := range all {
		if r.Err != nil || r.Answer() == verdicts.Holds {
			continue
		}
		if _, err := fmt.Fprintf(c.OutOrStdout(), "\n--- %s\n", inert.Text(r.Subject.Name)); err != nil {
			return err
		}
		if err := r.PrintFullText(c.OutOrStdout(), style); err != nil {
			return err
		}
	}
	return nil
}
