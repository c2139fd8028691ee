package main

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/folders"
	"github.com/stalemate-io/stalemate/internal/formats"
	"github.com/stalemate-io/stalemate/policy"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/runs"
)

// checkFlags are the command line's settings for the checks.
type checkFlags struct {
	model, initial, format, require, engine string
	log                                     string
	merge, json, verbose                    bool
	maxStaleness, timeout                   time.Duration
	memory                                  int
	read                                    readFlags
	// found has what is in each argument that is a folder, but not a run.
	found map[string]*folders.Found
	// asked are the flags about the history and what is required of it.
	asked *pflag.FlagSet
}

func newCheck() *cobra.Command {
	var f checkFlags
	c := &cobra.Command{
		Use:   "check HISTORY|RUN|FOLDER...",
		Short: "Check recorded histories and runs for consistency",
		Long: `check tests recorded histories and runs for consistency.

A history is a file that records what clients did and saw. It may be JSONL, JSON
or CSV, or the history or log of Jepsen or Maelstrom. It may be compressed with
gzip or Zstandard. "-" reads standard input. See docs/check-a-history.md.

A run is a folder that "stalemate run" wrote. It contains the model and the
promises to check. check updates its verdict.json.

Any other folder is searched for histories, runs and Kafka's logs. The output
says what was taken and what was left. Of a store, check takes the latest run,
with the model and the level that Jepsen or Maelstrom recorded.

check also reads logs and dumps from Apache Kafka's brokers and controllers:
state-change.log, controller.log, server.log, partition states from ZooKeeper,
and the output of kafka-dump-log --cluster-metadata-decoder and kafka-topics
--describe. Pass the files of all nodes together. The result lists the
partitions and epochs on which nodes disagreed, and updates that never arrived.
See docs/production.md.

For several histories, check prints one line each, then the details of those that
failed.

` + exitCodes(map[int]string{
			exitHolds: "every promise was kept", exitViolated: "a history broke a promise",
			exitUndecided: "undecided", exitFailed: "nothing could be checked",
		}) + "\n\nFor several histories, the most severe code wins, in the order 1, 254, 2, 3, 0.",
		Example: `  stalemate check store/latest
  stalemate check history.edn --model cas-register --initial 0
  stalemate check history.jsonl --require ordered-lag --max-staleness 500ms
  stalemate check client-*.jsonl --merge --clock-error 5ms
  stalemate check store/*/latest --json
  stalemate check broker-*/state-change.log controller.log`,
		Args: arguments(1, -1),
		RunE: func(c *cobra.Command, args []string) error { return f.check(c, args) },
	}
	flags := c.Flags()
	f.bind(flags)
	flags.StringVar(&f.format, "format", "auto", "format of the histories: "+historyFormats+" or kafka-logs")
	f.asked.BoolVar(&f.merge, "merge", false, "merge the files, such as one per client, into one history by time")
	flags.AddFlagSet(f.asked)
	flags.BoolVarP(&f.verbose, "verbose", "v", false, "show every anomaly in the verdict")
	flags.BoolVar(&f.json, "json", false, "print verdict.json instead of text")
	inGroup(flags, groupInput, "format", "merge")
	usual(flags, "format", "merge")
	inGroup(flags, groupOutput, "verbose", "json")
	return c
}

// historyFormats are the formats that histories may have.
const historyFormats = "auto, jsonl, json, edn, text, csv"

// bind adds the flags that describe a history and what is required of it.
func (f *checkFlags) bind(command *pflag.FlagSet) {
	flags := pflag.NewFlagSet("history", pflag.ContinueOnError)
	flags.StringVar(&f.model, "model", "", "data model of the history: "+strings.Join(modelNames(), ", ")+" (default: detected)")
	flags.StringVar(&f.initial, "initial", "nil", "initial value of every key, as EDN; "+firstRead+" takes the first value read before any write")
	flags.StringVar(&f.log, "log", "", "the system's own log of writes, as JSONL (not for runs, which include it)")
	f.read.bind(flags)
	flags.StringVar(&f.require, "require", "", "consistency level to require, such as ordered-lag or serializable; see docs/verdict.md (default: linearizable, or the promises of the run)")
	flags.DurationVar(&f.maxStaleness, "max-staleness", 0, "maximum staleness of a read, such as 500ms")
	flags.StringVar(&f.engine, "engine", "auto", "search engine for linearizability: auto, fast, windowed or porcupine")
	flags.DurationVar(&f.timeout, "timeout", 0, "time limit for the whole check of a history (default: 5m)")
	flags.IntVar(&f.memory, "memory", 0, "memory limit of the search, in MB (default: 2048)")
	inGroup(flags, groupInput, "model", "initial", "log")
	inGroup(flags, groupCheck, "require", "max-staleness", "engine", "timeout", "memory")
	usual(flags, "model", "require", "max-staleness")
	f.asked = flags
	command.AddFlagSet(flags)
}

// checked is the result for one argument.
type checked struct {
	name    string
	verdict *checker.Verdict
	err     error // why there is no verdict
	unkept  error // why a run's verdict is not in its folder
	// What reports also need: the run or the history, as it was read, and the options of
	// the verdict.
	run      *runs.Run
	history  func() (*histories.History, error)
	log      *histories.Log
	options  checker.Options
	ruling   *policy.Ruling
	deadline time.Time // of --timeout, which also limits what a policy checks again
	direct   bool      // see formats.Result
	files    []string  // of the history
	folder   string    // see folders.History
	// doubts are those of the verdict that no check of the history can find.
	doubts []checker.Note
}

func (f *checkFlags) check(c *cobra.Command, args []string) error {
	in := &inputs{c: c}
	if err := f.search(c, args); err != nil {
		return err
	}
	if f.logs(in, args) {
		return f.checkLogs(in, args)
	}
	subjects := f.subjects(args)
	several := len(subjects) > 1
	o, read, err := f.options(several)
	if err != nil {
		return &exitError{exitUsage, err}
	}
	if err := f.reportable(c, len(subjects)); err != nil {
		return err
	}
	// Histories are large, are needed until the end and have few pointers: collecting
	// garbage at twice their size would only cost memory.
	defer debug.SetGCPercent(debug.SetGCPercent(50))
	style := textStyle(c.OutOrStdout())
	style.Verbose = f.verbose
	code := exitHolds
	all := make([]checked, 0, len(subjects))
	hint := f.mergeHint(in, subjects, o, read)
	for _, s := range subjects {
		if err := c.Context().Err(); err != nil {
			return &exitError{worse(code, exitUndecided), fmt.Errorf("interrupted before %s was checked", s.Name)}
		}
		r := f.one(in, s, o, read)
		hint.add(&r, s.searched)
		if r.err == nil {
			if r.ruling, r.err = hint.rule(c, &r, s.searched); r.err != nil {
				return r.err
			}
		}
		if several {
			r.history, r.log = nil, nil // a report of several does not need them
		}
		code = worse(code, r.code())
		if err := f.print(c, r, several, style); err != nil {
			return &exitError{worse(code, exitFailed), err}
		}
		all = append(all, r)
	}
	if err := f.details(c, all, style); err != nil {
		return &exitError{worse(code, exitFailed), err}
	}
	if err := f.report(c, all); err != nil {
		return &exitError{worse(code, exitFailed), err}
	}
	if code != exitHolds {
		return &exitError{code: code}
	}
	return nil
}

// options converts the flags to the checker's options.
func (f *checkFlags) options(several bool) (checker.Options, formats.Options, error) {
	o := checker.Options{
		MaxStaleness: f.maxStaleness,
		Engine:       checker.Engine(f.engine), Timeout: f.timeout, MemoryMB: f.memory,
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
		if o.Promise, err = checker.ParseLevel(f.require); err != nil {
			return o, read, fmt.Errorf("--require: %w", err)
		}
	}
	if f.maxStaleness < 0 || f.timeout < 0 || f.memory < 0 {
		return o, read, errors.New("--max-staleness, --timeout and --memory must not be negative")
	}
	if f.log != "" && several {
		return o, read, errors.New("--log applies to one history, found several")
	}
	if f.merge && read.Order == formats.ByFile {
		return o, read, errors.New("--merge orders by time, and cannot be used with --order file")
	} else if f.merge {
		read.Order = formats.ByTime
	}
	return o, read, nil
}

// firstRead means that the initial value comes from the history itself.
const firstRead = "first-read"

// one checks a history or a run.
func (f *checkFlags) one(in *inputs, s subject, o checker.Options, read formats.Options) (r checked) {
	began := time.Now()
	switch {
	case s.err != nil:
		r = checked{name: s.Name, err: s.err}
	case s.Test.Stateless && o.Model == (checker.Model{}):
		r = checked{name: s.Name, err: fmt.Errorf("%w: this is %s, which keeps no state", checker.ErrNothingChecked, s.Test.Workload)}
	case len(s.Files) == 0:
		r = f.oneRun(in, s.Name, o, read)
	default:
		r = f.oneHistory(in, s, o, read)
	}
	if o.Timeout > 0 {
		r.deadline = began.Add(o.Timeout)
	}
	s.amend(&r)
	return r
}

// oneRun checks a run.
func (f *checkFlags) oneRun(in *inputs, name string, o checker.Options, read formats.Options) checked {
	if f.merge {
		return checked{name: name, err: errMergedRun}
	}
	run, err := runs.Open(name)
	if err != nil {
		return checked{name: name, err: err}
	}
	if f.log != "" {
		return checked{name: name, err: errors.New("--log applies to a history in a file; the folder of a run already contains this setting")}
	}
	for _, flag := range []string{"format", "keyed"} {
		if in.c.Flags().Changed(flag) {
			warnIgnored(in.c, flag, name+" is a run, whose history is JSONL and names its keys")
		}
	}
	if read.Unit != 0 || read.Order != "" || read.ClockError != 0 || read.IsSet() {
		return checked{name: name, err: errors.New("--time-unit, --order, --clock-error, --field and the other flags of a mapping apply to a history in a file, not to a run")}
	}
	if f.initial == firstRead || !o.Default.IsNil() && len(run.Info.Initial) > 0 {
		return checked{name: name, err: errors.New("--initial " + f.initial + " applies to a history in a file; the folder of a run already has the initial values")}
	}
	v, err := checkRun(in.c.Context(), run, o)
	if v == nil {
		return checked{name: name, err: err}
	}
	return checked{name: name, verdict: v, unkept: err, run: run, options: o}
}

// oneHistory checks a history that does not belong to a run.
func (f *checkFlags) oneHistory(in *inputs, s subject, o checker.Options, read formats.Options) checked {
	var log *histories.Log
	if f.log != "" {
		text, err := in.take(f.log)
		if err == nil {
			defer text.Close()
			log, err = histories.ReadLog(text.Plaintext, text.name)
		}
		if err != nil {
			return checked{name: f.log, err: err}
		}
	}
	name, notes := s.Name, s.promised(&o, &read)
	if name == "-" {
		name = reports.StandardInput
	}
	read.Initial = o.Default
	read.Timed = o.MaxStaleness > 0 || boundsStaleness(in.c)
	got, err := in.history(s.Files, read)
	if err != nil {
		return checked{name: name, err: err}
	}
	h := got.History
	notes = slices.Concat(notes, got.Notes, s.markFinal(h))
	if f.initial == firstRead {
		if !slices.ContainsFunc(h.Operations, func(op histories.Operation) bool { return op.F == histories.Read || op.F == histories.CAS }) {
			return checked{name: name, err: errors.New("--initial first-read needs operations called read or cas, and the history has none")}
		}
		o.Initial = checker.FirstValues(h)
	}
	defer limitMemory(o)()
	v, err := experiment.Check(in.c.Context(), h, log, o)
	if err == nil {
		v.Input = notes
	}
	return checked{name: name, direct: got.Direct, verdict: v, err: err, options: o, log: log, history: func() (*histories.History, error) { return h, nil }}
}

// checkRun judges a run again, see experiment.Judge. The error has the exit code if
// the run is not complete.
func checkRun(ctx context.Context, run *runs.Run, o checker.Options) (*checker.Verdict, error) {
	defer limitMemory(o)()
	v, err := experiment.Judge(ctx, run, o)
	var unfinished *experiment.UnfinishedError
	if errors.As(err, &unfinished) {
		err = &exitError{exitFailed, err}
	}
	return v, err
}

// doubt adds a doubt from outside the history to the verdict, and keeps it for later checks.
func (r *checked) doubt(code checker.Code, text string) {
	r.doubts = append(r.doubts, checker.Note{Code: code, Text: text})
	r.verdict.Doubt(code, text)
}

// code returns the exit code for one history.
func (r *checked) code() int {
	var exit *exitError
	switch {
	case errors.As(r.err, &exit):
		return exit.code
	case errors.Is(r.err, checker.ErrNothingChecked):
		return exitFailed
	case r.err != nil:
		return exitUsage
	}
	if r.unkept != nil {
		return worse(answerCode(r.answer()), exitFailed)
	}
	return answerCode(r.answer())
}

// answerCode returns the exit code for an answer.
func answerCode(a checker.Answer) int {
	switch a {
	case checker.Violated:
		return exitViolated
	case checker.Undecided:
		return exitUndecided
	}
	return exitHolds
}

// answer returns the policy's answer if there is a policy.
func (r *checked) answer() checker.Answer {
	if r.ruling != nil {
		return r.ruling.Answer
	}
	return r.verdict.Answer()
}

// system returns the system that a run tested.
func (r *checked) system() string {
	if r.run == nil {
		return ""
	}
	return r.run.Info.System
}

// severity orders exit codes: a violation has priority over bad input, that over
// undecided, and that over nothing checked.
var severity = map[int]int{exitHolds: 0, exitFailed: 1, exitUndecided: 2, exitUsage: 3, exitViolated: 4}

func worse(a, b int) int {
	if severity[b] > severity[a] {
		return b
	}
	return a
}
