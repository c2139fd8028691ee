package cli

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/policy"
)

// PolicyValue is the flag --policy: the file's name, and its policy once it was read.
type PolicyValue struct {
	name    string
	options judge.Options
	read    bool
}

func (p *PolicyValue) String() string     { return p.name }
func (p *PolicyValue) Type() string       { return "file" }
func (p *PolicyValue) Set(s string) error { p.name = s; return nil }

// Now returns the current time, which decides whether allowances have expired.
var Now = time.Now

// PolicyOf returns the policy of a command; nil if there is none.
func PolicyOf(c *cobra.Command) (*policy.Policy, error) {
	o, err := JudgeOptions(c, checker.Options{})
	return o.Policy, err
}

// JudgeOptions returns the options for judging with the policy of a command.
func JudgeOptions(c *cobra.Command, check checker.Options) (o judge.Options, err error) {
	if f := c.Flags().Lookup("policy"); f != nil {
		p := f.Value.(*PolicyValue)
		if !p.read {
			p.options, err = judge.WithPolicy(p.name)
			p.read = err == nil
		}
		o = p.options
	}
	o.Check = check
	o.Allow = AllowancesOf(c)
	o.FailOn, o.MaxOverlap = conditionsOf(c)
	o.MaxOutage, _ = c.Flags().GetDuration(MaxOutageFlag) // 0 if it is missing or empty
	o.ByWork, _ = c.Flags().GetBool(byWorkFlag)
	o.Now = Now()
	return o, ExitOnError(ExitUsage, err)
}

// RunFunc is the function with which cobra runs a command.
type RunFunc = func(c *cobra.Command, args []string) error

// WithRetries returns a function that repeats a run that itself failed, as often as the policy says.
// A run with a result is never repeated: a violation that only shows in one run of
// three still is one.
func WithRetries(once RunFunc) RunFunc {
	return func(c *cobra.Command, args []string) error {
		p, err := PolicyOf(c)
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
				return errors.Join(err, ReportFailure(c, err))
			}
			fmt.Fprintf(c.ErrOrStderr(), "the run failed: %v\ntrying again, as allowed by the policy %s (%d of %d)\n", err, p.Name, n+1, tries)
		}
	}
}

// withoutVerdict reports whether a run failed before it had a verdict. After a
// verdict, an error may only have an exit code: for a verdict that could not be
// written.
func withoutVerdict(err error) bool {
	var exit *ExitError
	return errors.As(err, &exit) && exit.Code == ExitFailed && exit.Err != nil && !errors.Is(err, ErrReport)
}
