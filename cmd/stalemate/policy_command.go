package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/judge"
	"github.com/stalemate-io/stalemate/internal/shell"
	"github.com/stalemate-io/stalemate/policy"
	"github.com/stalemate-io/stalemate/reports"
)

func newPolicy() *cobra.Command {
	c := &cobra.Command{
		Use:   "policy",
		Short: "Create and check " + policy.File + ", the requirements of a CI pipeline",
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
		Args:    arguments(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			stored, err := storedRun(c, judge.Subject{Name: args[0]}, judge.Options{})
			if err != nil {
				return err
			}
			text := policy.First(stored.Verdict, stored.Subject.System())
			p, err := policy.Parse(policy.File, []byte(text))
			if err != nil {
				return err
			}
			err = writeNew(policy.File, []byte(text))
			if errors.Is(err, fs.ErrExist) {
				return &exitError{exitUsage, fmt.Errorf("%s already exists; move it away to create another", policy.File)}
			}
			if err != nil {
				return &exitError{exitFailed, err}
			}
			fmt.Fprintf(c.OutOrStdout(), "%s\nWritten to %s. ", text, policy.File)
			ruled := asChecked(c.Context(), &stored, p)
			if ruled.Answer() == checker.Holds {
				fmt.Fprintln(c.OutOrStdout(), "The run passes with it.")
			} else {
				fmt.Fprintf(c.OutOrStdout(), "The run does not pass with it; see why:\n  stalemate check %s\n", shell.Word(args[0]))
			}
			return nil
		},
	}
}

// asChecked judges a run with a policy as check would, but writes nothing. The stored verdict may
// differ, if an earlier release made it or ran out of time. It stands in only if the run cannot be read.
func asChecked(ctx context.Context, stored *judge.Result, p *policy.Policy) judge.Result {
	o := judge.Options{Policy: p, Now: now()}
	defer limitMemory(o.Check)()
	if s, err := judge.ReadRun(stored.Subject.Name, os.DirFS(stored.Subject.Run.Dir)); err == nil {
		if r := judge.Judge(ctx, s, o); r.Err == nil {
			return r
		}
	}
	return judge.Rule(ctx, stored.Subject, stored.Verdict, o)
}

func newPolicyCheck() *cobra.Command {
	return &cobra.Command{
		Use:   "check [FILE]",
		Short: "Check a policy file, and show what it requires and allows",
		Long: `check reads a policy file (default: ` + policy.File + `) and shows what it requires of each read
path, and which anomalies it allows until which date. It exits with 254 if the file is invalid.`,
		Args: arguments(0, 1),
		RunE: func(c *cobra.Command, args []string) error {
			name := policy.File
			if len(args) > 0 {
				name = args[0]
			}
			p, err := policy.Read(name)
			if errors.Is(err, fs.ErrNotExist) && len(args) == 0 {
				err = fmt.Errorf("%w; create it with `stalemate policy init RUN`", err)
			}
			if err != nil {
				return &exitError{exitUsage, err}
			}
			t := reports.NewTable("system", "path", "required", "max staleness", "p99")
			for _, system := range slices.Sorted(maps.Keys(p.Require)) {
				for _, path := range slices.Sorted(maps.Keys(p.Require[system])) {
					r := p.Require[system][path]
					t.Row(system, path, string(r.Level), bound(r.MaxStaleness), bound(r.P99Staleness))
				}
			}
			fmt.Fprintf(c.OutOrStdout(), "%s is valid.\n\n%s", name, t)
			for _, system := range slices.Sorted(maps.Keys(p.MaxOutage)) {
				fmt.Fprintf(c.OutOrStdout(), "\nAn outage may last %v (system %s).\n", p.MaxOutage[system].Limit, system)
			}
			for _, a := range p.Allow {
				until := "until " + a.Expires.Format(time.DateOnly)
				if a.Expired(now()) {
					until = "no longer, since it expired on " + a.Expires.Format(time.DateOnly)
				}
				fmt.Fprintf(c.OutOrStdout(), "\n%s is allowed %s (system %s, path %s): %s\n", a.Kind, until, a.System, a.Path, a.Reason)
			}
			return nil
		},
	}
}

func bound(d time.Duration) string {
	if d == 0 {
		return "-"
	}
	return d.String()
}
