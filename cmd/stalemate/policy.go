package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/policy"
)

// policyValue is the flag --policy: the file's name, and its policy once it was read.
type policyValue struct {
	name    string
	options judge.Options
	read    bool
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
	p.options, err = judge.WithPolicy(p.name)
	if err != nil {
		return exitWith(exitUsage, err)
	}
	p.read = true
	return nil
}

// policyOf returns the policy of a command; nil if there is none.
func policyOf(c *cobra.Command) (*policy.Policy, error) {
	o, err := judgeOptions(c, checker.Options{})
	return o.Policy, err
}

// judgeOptions returns the options for judging with the policy of a command.
func judgeOptions(c *cobra.Command, check checker.Options) (o judge.Options, err error) {
	if f := c.Flags().Lookup("policy"); f != nil {
		p := f.Value.(*policyValue)
		err = p.load()
		o = p.options
	}
	o.Check = check
	o.FailOn, o.MaxOverlap = conditionsOf(c)
	o.MaxOutage, _ = c.Flags().GetDuration(maxOutageFlag) // 0 if it is missing or empty
	o.ByWork, _ = c.Flags().GetBool(byWorkFlag)
	o.Now = now()
	return o, err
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
	return errors.As(err, &exit) && exit.Code == exitFailed && exit.Err != nil && !errors.Is(err, errReport)
}
