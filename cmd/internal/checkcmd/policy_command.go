package checkcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/machine/outfile"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/reading/folders"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/text/shell"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func NewPolicy() *cobra.Command {
	c := &cobra.Command{
		Use:   "policy",
		Short: "Create and check " + policy.File + ", the requirements of a CI pipeline",
		Long: `A policy is a file that says what must hold, so that CI needs no flags. run,
check and report read ` + policy.File + ` in the working directory, or the file
that --policy names. To create one from what held in a run:

  stalemate policy init store/latest

This one allows 200 ms of lag, but not at a replaced leader:

  version: 1
  require:
    "*":       # any system
      "*": {level: ordered-lag, max-staleness: 200ms}  # any way to read
  fail-on: [stale-leader]

fail-on, like --fail-on, passes only with evidence that this did not happen:

  stale-leader  a replaced leader answered with an old value
  divergence    no single order of the writes explains what clients saw
  lost-writes   an acknowledged write disappeared
  untested      the run could not have shown a stale leader`,
	}
	c.AddCommand(newPolicyInit(), newPolicyCheck())
	return c
}

func newPolicyInit() *cobra.Command {
	return &cobra.Command{
		Use:   "init RUN",
		Short: "Create " + policy.File + " from what held in a run",
		Long: `init creates ` + policy.File + ` in the working directory. For each read path, it
requires the consistency level that the path kept in this run, so later runs that are worse
fail. Edit it as needed.`,
		Example: `  stalemate policy init store/latest`,
		Args:    cli.ExpectArguments(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			file := outfile.New(policy.File)
			if err := file.Check(); err != nil {
				return cli.ExitWith(cli.ExitUsage, err)
			}
			stored, err := cli.StoredRun(c, judge.Subject{Name: args[0]}, judge.Options{})
			if err != nil {
				return err
			}
			h, _ := stored.Subject.Run.History() // a run may be kept without it
			text := policy.FirstWithHistory(stored.Verdict, h, stored.Subject.System())
			p, err := policy.Parse(policy.File, []byte(text))
			if err != nil {
				return err
			}
			if err := file.Write([]byte(text)); err != nil {
				return cli.ExitWith(cli.ExitFailed, err)
			}
			fmt.Fprintf(c.OutOrStdout(), "%s\nWritten to %s. ", text, policy.File)
			ruled := asChecked(c.Context(), &stored, p)
			if ruled.Answer() == verdicts.Holds {
				fmt.Fprintln(c.OutOrStdout(), "The run passes with it.")
			} else {
				fmt.Fprintf(c.OutOrStdout(), "The run does not pass with it; see why:\n  stalemate check %s\n", shell.Word(args[0]))
			}
			return nil
		},
	}
}

// asChecked judges a run with a policy as check would, but writes nothing. The stored verdict may
// differ, if another version of the checker made it, or if that check ran out of time. It stands in
// only if the run cannot be read.
func asChecked(ctx context.Context, stored *judge.Result, p *policy.Policy) judge.Result {
	o := judge.Options{Policy: p, Now: cli.Now()}
	defer cli.LimitMemory(o.Check)()
	if s, err := judge.ReadRun(stored.Subject.Name, os.DirFS(stored.Subject.Run.Dir)); err == nil {
		if r := judge.Judge(ctx, s, o); r.Err == nil {
			return r
		}
	}
	return judge.Rule(ctx, stored.Subject, stored.Verdict, o)
}

func newPolicyCheck() *cobra.Command {
	return &cobra.Command{
		Use:   "check [FILE] [RUN]",
		Short: "Check a policy file, and show what it requires and allows",
		Long: `check reads a policy file (default: ` + policy.File + `) and shows what it requires of each read
path, and which anomalies it allows until which date. It exits with 254 if the file is invalid.

With the folder of a run, it also shows what becomes of each requirement. It warns of entries
that have no effect on that run. Neither changes the exit code.`,
		Example: "  stalemate policy check\n  stalemate policy check store/latest",
		Args:    cli.ExpectArguments(0, 2),
		RunE: func(c *cobra.Command, args []string) error {
			var run string
			if last := len(args) - 1; last == 1 || (last == 0 && folders.IsFolder(args[0])) {
				run = args[last]
				args = args[:last]
			}
			name := policy.File
			if len(args) > 0 {
				name = args[0]
			}
			p, err := policy.Read(name)
			if errors.Is(err, fs.ErrNotExist) && len(args) == 0 {
				err = fmt.Errorf("%w; create it with `stalemate policy init RUN`", err)
			}
			if err != nil {
				return cli.ExitWith(cli.ExitUsage, err)
			}
			printPolicy(c.OutOrStdout(), p)
			if run == "" {
				return nil
			}
			return tryPolicy(c, p, run)
		},
	}
}

func printPolicy(out io.Writer, p *policy.Policy) {
	t := reports.NewTable("system", "path", "required", "max staleness", "p99")
	for _, system := range slices.Sorted(maps.Keys(p.Require)) {
		for _, path := range slices.Sorted(maps.Keys(p.Require[system])) {
			r := p.Require[system][path]
			t.Row(system, path, string(r.Level), bound(r.MaxStaleness), bound(r.P99Staleness))
		}
	}
	fmt.Fprintf(out, "%s is valid.\n\n%s", p.Name, t)
	for _, system := range slices.Sorted(maps.Keys(p.MaxOutage)) {
		fmt.Fprintf(out, "\nAn outage may last %v (system %s).\n", p.MaxOutage[system].Limit, system)
	}
	for _, system := range slices.Sorted(maps.Keys(p.MaxOverlap)) {
		fmt.Fprintf(out, "\nThe overlap of a failover may last %v (system %s).\n", p.MaxOverlap[system].Limit, system)
	}
	if p.ByWork {
		fmt.Fprintln(out, "\nAn election is judged by work alone.")
	}
	conditions := map[string]cli.ConditionsValue{}
	for _, c := range p.FailOn {
		conditions[c.System] = append(conditions[c.System], c.About)
	}
	for _, system := range slices.Sorted(maps.Keys(conditions)) {
		fmt.Fprintf(out, "\nA run fails on %s (system %s).\n", new(conditions[system]), system)
	}
	if p.StrictInput {
		fmt.Fprint(out, "\nRecorded histories are read as with --strict-input.\n")
	}
	for _, a := range p.Allow {
		until := "until " + a.Expires.Format(time.DateOnly)
		if a.Expired(cli.Now()) {
			until = "no longer, since it expired on " + a.Expires.Format(time.DateOnly)
		}
		fmt.Fprintf(out, "\n%s is allowed %s (system %s, path %s): %s\n", a.Kind, until, a.System, a.Path, a.Reason)
	}
}

// tryPolicy prints the ruling of a policy on a run, and warns of the entries that have no effect on it.
func tryPolicy(c *cobra.Command, p *policy.Policy, run string) error {
	stored, err := cli.StoredRun(c, judge.Subject{Name: run}, judge.Options{})
	if err != nil {
		return err
	}
	checked := asChecked(c.Context(), &stored, p)
	out := c.OutOrStdout()
	if err := reports.Policy(out, checked.Ruling, cli.TextStyle(out)); err != nil {
		return cli.ExitWith(cli.ExitFailed, err)
	}
	idle := p.Idle(checked.Subject.System(), func(less *policy.Policy) *policy.Ruling {
		return judge.Rule(c.Context(), checked.Subject, checked.Verdict, judge.Options{Policy: less, Now: cli.Now()}).Ruling
	})
	fmt.Fprintln(out)
	for _, warning := range idle {
		fmt.Fprintln(out, "warning:", warning)
	}
	if len(idle) == 0 {
		fmt.Fprintln(out, "Every entry for this system has an effect on this run.")
	}
	return nil
}

func bound(d time.Duration) string {
	if d == 0 {
		return "-"
	}
	return d.String()
}
