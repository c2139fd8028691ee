package runcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/cmd/internal/commandline"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/hunt"
	"github.com/stalemate-io/stalemate/internal/hunt/servers"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
)

// This file implements "stalemate hunt", which searches a system for bugs with many short runs
// (trials) that have random faults and settings. Package hunt does the search. This file defines
// the flags, and turns the hunt's final state into output, reports and an exit code.

// huntDescription returns the text of the help page for hunting in a system.
func huntDescription(system string) string {
	return `hunt searches ` + system + ` for bugs. It makes short runs, called trials. Each trial has random faults and settings, and a new cluster unless you name one that is already running. A setting that you give is not varied.

Trials also save what a crash would leave on the disks, and hunt starts new
clusters from these crash images.

When a trial fails, hunt removes the faults that the failure does not need. This
is called shrinking. Then it repeats the failure, and writes a bug report.

A hunt is saved after each trial, and the same command goes on with it. Its result rests only on new runs, since the servers may have changed. So it first replays earlier findings, which count only if they still show.

` + huntCodes
}

var huntCodes = cli.ExitCodesHelp(map[int]string{
	cli.ExitHolds:     "nothing was found",
	cli.ExitViolated:  "a trial diverged, lost a write or broke a requirement",
	cli.ExitUndecided: "undecided, for example because a node did not recover or the hunt is not finished",
	cli.ExitFailed:    "the trials could not run",
})

// NewHunt returns the command hunt, with a subcommand for each system that it can search. If the
// argument is an experiment file instead, WithFile builds a subcommand for that file and parses the
// flags again.
func NewHunt(all []systems.System) *cobra.Command {
	c := &cobra.Command{
		Use:                "hunt SYSTEM | hunt FILE.yaml",
		Short:              "Search a system for bugs with random faults",
		Long:               huntDescription("a system"),
		Example:            "  stalemate hunt etcd --time 1h\n  stalemate hunt zookeeper --server-version 3.9.3 --shard 0/4",
		DisableFlagParsing: true,
		RunE: func(c *cobra.Command, args []string) error {
			return commandline.WithFile(func(x experiment.Experiment) *cobra.Command { return NewHuntOf(x, args[0]) })(c, args)
		},
	}
	for _, s := range all {
		if description := s.Describe(); cli.CanAdopt(s) || slices.ContainsFunc(description.Places, canHuntIn) {
			c.AddCommand(NewHuntOf(experiment.New(s), description.Name))
		}
	}
	c.AddCommand(newHuntMerge())
	return cli.WithJudgingFlags(c)
}

// canHuntIn reports whether a hunt can run in a place (the value of --on). Each trial needs a new
// cluster of real nodes, so stalemate must start them itself, as processes or containers.
func canHuntIn(p systems.Place) bool { return p == systems.Processes || p == systems.Containers }

// NewHuntOf returns the subcommand that hunts in one system. target is the name of a built-in
// system or the path of an experiment file, and x has its default settings.
//
// The command's flags write into x, but x itself is never run. Each trial starts from a fresh
// experiment, and gets the user's settings as a list of flags, h.Flags. The hunt saves that list,
// and begins a new round if the settings change.
func NewHuntOf(x experiment.Experiment, target string) *cobra.Command {
	description := x.System.Describe()
	var trials servers.Lab // runs each trial on real servers
	h := hunt.Hunt{Subject: hunt.Subject{Target: target}, Lab: &trials}
	c := &cobra.Command{
		Use: description.Name, Short: "Search " + description.Name + " for bugs", Long: huntDescription(description.Name), Args: cli.ExpectArguments(0, 0),
		Example: strings.ReplaceAll(`  # Search for an hour, with every fault that the servers should survive.
  stalemate hunt TARGET --time 1h

  # Search only with crashes and pauses.
  stalemate hunt TARGET --faults kill,kill-all,pause`, "TARGET", reports.ShellWord(target)),
	}
	if commandline.IsExperiment(target) {
		c.Use = "FILE.yaml"
	}
	// A hunt needs real nodes, so a system that is simulated by default runs as processes.
	if x.Place == systems.Simulator {
		x.Place = systems.Processes
	}
	settings := huntSettings(&x)
	f := c.Flags()
	cli.BindSettings(f, description.Places, settings)
	if builtIn := experiment.Named(target); builtIn != nil { // an experiment file names its own servers
		addServerVersionFlag(c, builtIn)
	}
	addYesFlag(f, x.System)
	addDryRunFlag(f)
	f.Lookup("on").Usage = "where to run: local (processes on this machine) or docker (containers)"
	_ = c.RegisterFlagCompletionFunc("on", cobra.FixedCompletions([]string{"local", "docker"}, cobra.ShellCompDirectiveNoFileComp))
	shard, asJSON := addSearchFlags(c, &h)
	trials.New = func() (experiment.Experiment, error) {
		if commandline.IsExperiment(target) {
			return experiment.ReadFile(target)
		}
		fresh := experiment.New(experiment.Named(target))
		fresh.Place = x.Place
		err := applyServerVersion(c, &fresh)
		return fresh, err
	}
	c.RunE = func(c *cobra.Command, _ []string) (err error) {
		// Validate the flags, and parse the ones that are still text.
		if err := validateHunt(&h, &x); err != nil {
			return err
		}
		if h.Shard, h.Shards, err = cli.ParseShard(*shard); err != nil {
			return err
		}
		if h.Required, err = cli.JudgeOptions(c, checker.Options{}); err != nil {
			return err
		}
		if err := applyServerVersion(c, &x); err != nil {
			return err
		}
		// Pass the settings that the user gave on to the trials. Also pass on --on if the place is
		// not the system's default, as when it was changed from the simulator above. x.Adopts is
		// true if the nodes are the user's own containers or pods.
		for _, s := range settings {
			isUnusualPlace := s.Name == "on" && x.Place != description.Places[0] && !x.Adopts()
			if f.Changed(s.Name) || isUnusualPlace {
				h.Flags = append(h.Flags, flagsOfTrials(s)...)
			}
		}
		h.Faults = nemesis.Canonical(h.Faults, nemesis.Settings{Own: nemesis.OwnFaultsOf(x.System)})
		// Each trial chooses its own faults.
		x.Faults = "none"
		x.Schedule = ""
		// All trials share the user's pods, which are set up once.
		if x.Pods != "" {
			end, err := prepareHuntInPods(c, &h, &trials, &x)
			if end == nil { // an error, or --dry-run
				return err
			}
			defer end()
		}
		if x.SSH != "" {
			end, err := prepareHuntOnHosts(c, &h, &trials, &x)
			if end == nil {
				return err
			}
			defer end()
		}
		if err := confirmHunt(c, &h, &trials, &x); err != nil {
			return err
		}
		// Choose the hunt's default folder, such as hunts/zookeeper-3.9.3-0-of-4. A shard is the
		// share of the trials that one machine runs.
		name := cmp.Or(x.Name, description.Name)
		if version, _ := f.GetString(serverVersionFlag); version != "" {
			h.Flags = append(h.Flags, hunt.Flag{Name: serverVersionFlag, Value: version})
			name += "-" + version
		}
		if h.Shards > 1 {
			name += fmt.Sprintf("-%d-of-%d", h.Shard, h.Shards)
		}
		h.Dir = cmp.Or(h.Dir, filepath.Join("hunts", name))
		h.Files = testedFiles(c, &h, &x)
		return runHunt(c, &h, &trials, *asJSON)
	}
	return c
}

// testedFiles returns the checksums by which a later command notices that the servers have changed.
func testedFiles(c *cobra.Command, h *hunt.Hunt, x *experiment.Experiment) hunt.Tested {
	paths := cli.InputFiles(c).Files
	for _, flag := range h.Flags {
		paths = append(paths, flag.Value) // such as the program of --etcd
	}
	return hunt.TestedFiles(c.Annotations[cli.ExperimentFileAnnotation], strings.Split(x.Compose, "\n"), paths)
}

// huntSettings returns the settings of an experiment that become flags of hunt. They point into x.
// It leaves out the settings that the hunt controls itself, the ones that only modify the --faults
// of a run, and the ones for places in which a hunt cannot run.
func huntSettings(x *experiment.Experiment) []systems.Setting {
	// To adopt nodes is to test the user's own containers or pods.
	mayAdopt := cli.CanAdopt(x.System) || x.Adopts()
	return slices.DeleteFunc(x.Settings(), func(s systems.Setting) bool {
		isChosenByHunt := slices.Contains([]string{"addr", "faults", "schedule", "crash-image", "trouble", "time", "seed", "stop-on-violation"}, s.Name)
		modifiesFaults := s.Beside == "faults"
		// Places is nil if the setting applies everywhere.
		needsOtherPlace := s.Places != nil && !mayAdopt && !slices.ContainsFunc(s.Places, canHuntIn)
		return isChosenByHunt || modifiesFaults || needsOtherPlace
	})
}

// addSearchFlags adds the flags of the search itself, as opposed to the system's settings. Their
// values are stored in h, except for --shard and --json, which it returns.
func addSearchFlags(c *cobra.Command, h *hunt.Hunt) (shard *string, asJSON *bool) {
	f := c.Flags()
	f.DurationVar(&h.For, "time", 10*time.Minute, "how long to search; shrinking and repeating take extra time")
	cli.AddMaxOutageFlag(f)
	f.DurationVar(&h.ShrinkFor, "shrink-for", 5*time.Minute, "how long to shrink each failure")
	addCheckTimeoutFlag(c, &h.CheckTimeout)
	f.IntVar(&h.Repeat, "repeat", 10, "how often to repeat each shrunk failure")
	f.StringVar(&h.Faults, "faults", "", `faults to choose from, separated by commas; -pause leaves one out, and +clock adds one; see "stalemate help faults" (default: all that the servers should survive)`)
	f.IntVar(&h.Parallel, "parallel", 0, "how many trials run side by side (default: as many as the machine has room for)")
	f.BoolVar(&h.StopOnViolation, "stop-on-violation", false, "stop searching at the first new finding")
	f.Int64Var(&h.Seed, "seed", 0, "seed for the trials (default: random)")
	f.StringVar(&h.Dir, "out", "", "`folder` of the hunt (default: hunts/SYSTEM, with the version and the shard)")
	shard = f.String("shard", "0/1", "share of the trials to run on this machine, as i/n; 0/4 is the first of four")
	asJSON = f.Bool("json", false, "print the result as JSON")
	cli.SetFlagGroup(f, cli.GroupSearch, "time", "faults", "shrink-for", "repeat", "seed", "shard", "parallel", "stop-on-violation")
	cli.ListFirstInGroup(f, "time", "faults")
	cli.SetFlagGroup(f, cli.GroupOutput, "out", "json")
	return shard, asJSON
}

// validateHunt returns an error if the flags ask for a hunt that cannot run.
func validateHunt(h *hunt.Hunt, x *experiment.Experiment) error {
	switch {
	case !canHuntIn(x.Place) && !x.Adopts():
		return fmt.Errorf("hunt breaks the nodes in each trial: expected --on local, --on docker, --compose, --containers, --pods or --ssh, found --on %s; run tests an existing cluster, and lab explore searches the simulator", x.Place)
	case h.Parallel > 1 && x.Adopts():
		return fmt.Errorf("--parallel %d: all trials use your one cluster, so they cannot run side by side", h.Parallel)
	case h.For <= 0:
		return fmt.Errorf("--time %v: expected a positive duration", h.For)
	case h.ShrinkFor < 0 || h.Repeat < 0 || h.CheckTimeout < 0 || h.Parallel < 0:
		return errors.New("--shrink-for, --repeat, --parallel and --timeout: expected 0 or more")
	}
	return nil
}

// runHunt runs a prepared hunt with a progress display, and reports its result.
func runHunt(c *cobra.Command, h *hunt.Hunt, trials *servers.Lab, asJSON bool) error {
	display := cli.NewProgress(c.ErrOrStderr())
	// The guard listens for interrupts. On the second, it kills the clusters of the running trials.
	guard := cli.NewInterruptGuard(display)
	defer guard.Release()
	h.Say = display.Say
	trials.Hold = guard.HoldsFor
	state, err := h.Run(c.Context())
	isComplete := state != nil && state.Finished
	return reportHuntResult(c, state, err, isComplete, asJSON)
}

// flagsOfTrials returns the flags that pass the value of a setting on to each trial. A repeatable
// setting needs one flag for each value.
func flagsOfTrials(s systems.Setting) (flags []hunt.Flag) {
	flags = xslices.ConvertAll(cli.RepeatedValues(s), func(value string) hunt.Flag { return hunt.Flag{Name: s.Name, Value: value} })
	if len(flags) == 0 {
		return []hunt.Flag{{Name: s.Name, Value: s.String()}}
	}
	return flags
}

// addCheckTimeoutFlag adds --timeout. Its default is much shorter than for run, because otherwise
// one history that is hard to check could use up the time of the whole hunt.
func addCheckTimeoutFlag(c *cobra.Command, to *time.Duration) {
	c.Flags().DurationVar(to, "timeout", 5*time.Second, "time limit for the whole check of a trial")
	cli.SetFlagGroup(c.Flags(), cli.GroupCheck, "timeout")
}

func newHuntMerge() *cobra.Command {
	c := &cobra.Command{
		Use: "merge FOLDER...", Short: "Join the shards of a hunt", Args: cli.ExpectArguments(1, -1),
		Long: `merge joins the folders of a hunt that --shard has spread over several machines.
It keeps one example of each failure. The result does not pass if a shard is
missing or not finished, made no trial, or tested other files or versions.

To go on from the result, copy it to the --out of each shard. Their number may change.

` + huntCodes,
		Example: "  stalemate hunt merge hunts/etcd-0-of-2 hunts/etcd-1-of-2",
	}
	out := c.Flags().String("out", filepath.Join("hunts", "merged"), "new `folder` for the result")
	asJSON := c.Flags().Bool("json", false, "print the result as JSON")
	addCheckTimeoutFlag(c, new(time.Duration))
	c.RunE = func(c *cobra.Command, dirs []string) error {
		if _, err := cli.PolicyOf(c); err != nil {
			return err
		}
		s, err := hunt.Merge(*out, dirs)
		isComplete := s != nil && s.Finished && len(s.Shards) == s.Of // Of is the total number of shards
		return reportHuntResult(c, s, err, isComplete, *asJSON)
	}
	return c
}

// reportHuntResult prints the result of a hunt, writes the requested reports, and returns an error
// that carries the exit code. s is nil if the hunt could not start, and failed is the error that
// ended it, if any. A hunt that is not complete, because it was interrupted or a shard is missing,
// cannot pass.
func reportHuntResult(c *cobra.Command, s *hunt.State, failed error, isComplete, asJSON bool) error {
	if s == nil {
		err := cli.ExitWith(cli.FailureCode(failed), failed)
		return errors.Join(err, cli.ReportFailure(c, err))
	}
	// The result is reported even after an interrupt.
	c.SetContext(context.WithoutCancel(c.Context()))
	code := cli.ExitHolds
	var all []*cli.Reported // the results for the reports, the worst first
	// Reports can only show runs, so a few saved runs stand for the whole hunt. Decisive returns
	// one for each finding, which is a failure that the hunt has found. Without findings, it
	// returns one sample run. Check these runs again, and take the worst exit code.
	for _, dir := range s.Decisive() {
		judged, err := judgeKeptRun(c, dir, s.Covered.StaleLeaderTrials > 0)
		if err != nil {
			failed = errors.Join(failed, err)
		} else if next := cli.WorseExitCode(code, judged.Answer().ExitCode()); next != code { // the worst so far
			code = next
			all = slices.Insert(all, 0, judged)
		} else {
			all = append(all, judged)
		}
	}
	if len(all) > 0 {
		warnOfGaps(all[0], s)
	}
	for _, f := range s.Findings {
		if f.Unchecked { // the finding's run has no history that could be checked
			code = cli.WorseExitCode(code, cli.ExitUndecided)
			all = append(all, &cli.Reported{Result: judge.Failed(c.CommandPath(), errors.New(f.String()))})
		}
	}
	for _, f := range s.Uncleared() {
		code = cli.WorseExitCode(code, cli.ExitUndecided)
		all = append(all, &cli.Reported{Result: judge.Failed(c.CommandPath(), fmt.Errorf("found earlier: %v. %s", f.Symptom, f.Status()))})
	}
	// A hunt that failed or is incomplete cannot pass. Add an entry that says so in the reports.
	trials, _ := s.Covered.Totals()
	wouldPassWithoutTrial := code == cli.ExitHolds && trials == 0
	if failed == nil && (all == nil || wouldPassWithoutTrial) {
		failed = errors.New("no trial has a result")
	}
	if failed != nil {
		code = cli.WorseExitCode(code, cli.ExitFailed)
	} else if !isComplete {
		code = cli.WorseExitCode(code, cli.ExitUndecided)
	}
	if failed != nil || !isComplete {
		all = append(all, &cli.Reported{Result: judge.Failed(c.CommandPath(), cmp.Or(failed, errors.New("a part of the hunt is missing")))})
	}
	// Print the summary, and write the files of --report.
	var err error
	out := c.OutOrStdout()
	if asJSON {
		err = cli.PrintJSON(out, s)
	} else {
		_, err = fmt.Fprintf(out, "%s: %s", huntResultWord(code), s.Summary(cli.TextStyle(out))+describeUnmetRequirement(all[0], cli.TextStyle(out)))
	}
	unsaved := cli.SaveReports(c, func(name string) ([]byte, error) {
		format := cli.ReportFormats[name]
		if !format.Several {
			return format.Of(all[:1]) // this format holds only one result, so it gets the worst
		}
		return format.Of(all)
	})
	err = errors.Join(err, unsaved)
	if err != nil {
		code = cli.WorseExitCode(code, cli.ExitFailed)
	}
	return cli.ExitWith(code, errors.Join(failed, err))
}

// huntResultWord returns the word that begins the hunt's summary, such as PASS, for an exit code.
func huntResultWord(code int) string {
	switch code {
	case cli.ExitHolds:
		return reports.Result(verdicts.Holds)
	case cli.ExitViolated:
		return reports.Result(verdicts.Violated)
	}
	return reports.Result(verdicts.Undecided)
}

// describeUnmetRequirement returns a sentence such as "The requirement … is not met" if a
// requirement that the user added decided the hunt's result. Otherwise it returns "".
//
// The hunt's summary alone could be puzzling. For example, with "--fail-on stale-leader", a hunt in
// which no trial tested stale-leader reads does not pass, although the summary lists no failure.
func describeUnmetRequirement(worst *cli.Reported, style reports.TextOptions) string {
	if worst.Err != nil {
		return ""
	}
	f := worst.Ruling.Deciding(worst.Verdict)
	if f == nil || !f.Added() { // Added is false for a consistency level
		return ""
	}
	return "\n" + reports.Wrap(fmt.Sprintf("The requirement %q (%s) is not met: %s.", f.Name(), f.From, f.Why), style)
}

// warnOfGaps adds a warning to r for everything that the hunt could not test. Reports consist of
// runs, so the warnings of the whole hunt are attached to one run.
func warnOfGaps(r *cli.Reported, s *hunt.State) {
	for _, line := range s.Covered.Gaps() {
		text := "the hunt did not test everything. " + line
		r.Verdict.Warn(verdicts.CodeOther, text)
	}
}

// judgeKeptRun checks a run that the hunt has saved in dir. testedStaleLeaders says whether any
// trial of the hunt tested reads at a deposed leader.
func judgeKeptRun(c *cobra.Command, dir string, testedStaleLeaders bool) (*cli.Reported, error) {
	run, err := runs.Open(dir)
	if err != nil {
		return nil, err
	}
	var options checker.Options
	options.Timeout, _ = c.Flags().GetDuration("timeout")
	o, err := cli.JudgeOptions(c, options)
	if err != nil {
		return nil, err
	}
	// "--fail-on stale-leader" normally leaves a run undecided if the run never tested reads at a
	// deposed leader. In a hunt it is enough that some trial tested them, so OneOfMany excuses this
	// run.
	o.OneOfMany = true
	r := judge.Again(c.Context(), judge.OfRun(run), o)
	// If no trial at all tested them, the hunt must not pass either. Apply the requirements to the
	// same verdict again without the excuse, so that this run reports the gap for the whole hunt.
	if !testedStaleLeaders && r.Options.OneOfMany && r.Err == nil && r.RunErr == nil {
		r.Options.OneOfMany = false
		r = judge.Rule(c.Context(), r.Subject, r.Verdict, r.Options)
	}
	return cli.ReportedRun(r), cmp.Or(r.Err, r.RunErr)
}
