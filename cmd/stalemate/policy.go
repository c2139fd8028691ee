package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/policy"
)

// noPolicy is the value of --policy for no policy.
const noPolicy = "none"

// policyValue is the flag --policy: the file's name, and its policy once it was read.
type policyValue struct {
	name   string
	policy *policy.Policy
	read   bool
}

func (p *policyValue) String() string     { return p.name }
func (p *policyValue) Type() string       { return "file" }
func (p *policyValue) Set(s string) error { p.name = s; return nil }

// now returns the current time, which decides whether allowances have expired.
var now = time.Now

// load reads the policy: the named one, else stalemate.yaml in the working directory,
// else none.
func (p *policyValue) load() error {
	if p.read {
		return nil
	}
	var err error
	switch p.name {
	case noPolicy:
	case "":
		p.policy, err = policy.Read(policy.File)
		if errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
	default:
		p.policy, err = policy.Read(p.name)
	}
	if err != nil {
		return &exitError{exitUsage, fmt.Errorf("the policy: %w", err)}
	}
	p.read = true
	return nil
}

// policyOf returns the policy of a command; nil if there is none.
func policyOf(c *cobra.Command) (*policy.Policy, error) {
	f := c.Flags().Lookup("policy")
	if f == nil {
		return nil, nil
	}
	p := f.Value.(*policyValue)
	err := p.load()
	return p.policy, err
}

// boundsStaleness reports whether the command's policy limits the staleness of any history.
func boundsStaleness(c *cobra.Command) bool {
	if p, _ := policyOf(c); p != nil {
		for _, r := range p.Require["*"] {
			if r.MaxStaleness > 0 || r.P99Staleness > 0 {
				return true
			}
		}
	}
	return false
}

// rule compares a verdict with the policy of the command, or with its own promises.
func rule(c *cobra.Command, r *checked) (*policy.Ruling, error) {
	p, err := policyOf(c)
	if err != nil {
		return nil, err
	}
	if f := c.Flags().Lookup("require"); p != nil && f != nil && f.Changed {
		p = p.WithoutLevels() // the command line wins over files
	}
	ctx := c.Context()
	if !r.deadline.IsZero() {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, r.deadline)
		defer cancel()
	}
	return p.JudgeWith(r.verdict, r.system(), now(), r.recheck(ctx)), nil
}

// recheck returns what checks the history again for a policy. Each of its verdicts has the doubts
// from outside the history, so that none passes where the first could not.
func (r *checked) recheck(ctx context.Context) policy.Recheck {
	check := r.recheckHistory(ctx)
	return func(paths []string, level checker.Level, allowed []checker.Kind) (*checker.Verdict, error) {
		v, err := check(paths, level, allowed)
		if err != nil {
			return nil, err
		}
		for _, doubt := range r.doubts {
			v.Doubt(doubt.Code, doubt.Text)
		}
		return v, nil
	}
}

// recheckHistory returns what checks the history or the run alone.
func (r *checked) recheckHistory(ctx context.Context) policy.Recheck {
	if r.run != nil {
		return experiment.Recheck(ctx, r.run, r.options)
	}
	return func(paths []string, level checker.Level, allowed []checker.Kind) (*checker.Verdict, error) {
		h, err := r.history()
		if err != nil {
			return nil, err
		}
		o := r.options
		o.Paths, o.Promise, o.Allowed = paths, level, allowed
		o.MaxStaleness = 0 // only the level is asked for
		return experiment.Check(ctx, h, r.log, o)
	}
}

// retry makes commands repeat a run that itself failed, as often as the policy says.
// A run with a result is never repeated: a violation that only shows in one run of
// three still is one.
func retry(runs ...*cobra.Command) {
	for _, run := range runs {
		once := run.RunE
		run.RunE = func(c *cobra.Command, args []string) error {
			p, err := policyOf(c)
			if err != nil {
				return err
			}
			tries := 1
			if p != nil {
				tries += p.Retries
			}
			for n := 1; ; n++ {
				err = once(c, args)
				if n == tries || !withoutVerdict(err) || c.Context().Err() != nil {
					return errors.Join(err, reportFailure(c, err))
				}
				fmt.Fprintf(c.ErrOrStderr(), "the run failed: %v\ntrying again, as allowed by the policy %s (%d of %d)\n", err, p.Name, n+1, tries)
			}
		}
	}
}

// withoutVerdict reports whether a run failed before it had a verdict. After a
// verdict, an error may only have an exit code: for a verdict that could not be
// written.
func withoutVerdict(err error) bool {
	var exit *exitError
	return errors.As(err, &exit) && exit.code == exitFailed && exit.err != nil && !errors.Is(err, errReport)
}
