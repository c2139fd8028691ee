package cli

import (
	"errors"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/text/shell"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file defines the flags with which the user requires more or less than stalemate does
// by default. For example, "--fail-on stale-leader" fails a run in which a deposed leader
// served stale reads, even if the promised level allows stale reads. The values of --fail-on are
// called conditions, and have the type verdicts.About.

// The names of these flags.
const (
	AllowFlag      = "allow"
	FailOnFlag     = "fail-on"
	byWorkFlag     = "by-work"
	MaxOutageFlag  = "max-outage"
	MaxOverlapFlag = "max-overlap"
)

// AddConditionFlags adds --allow, --fail-on, --max-overlap and --by-work to f, which is one of the flag sets
// of c.
func AddConditionFlags(c *cobra.Command, f *pflag.FlagSet) {
	AddAllowFlag(c, f)
	f.Var(&ConditionsValue{}, FailOnFlag, "pass only with evidence against these, separated by commas: "+suggest.Either(policy.Conditions()))
	f.Var(new(LimitValue), MaxOverlapFlag, "longest time for which an old leader may answer after its successor's first write, or two instances may lead, such as 2s; a run keeps each fault until that is decided")
	f.Bool(byWorkFlag, false, "judge an election by work alone: an old leader may keep its role if it does no work; a run keeps each fault until that leader's next job was due, for up to 3m")
	SetFlagGroup(f, GroupCheck, FailOnFlag, MaxOverlapFlag, byWorkFlag)
	names := xslices.ConvertAll(policy.Conditions(), func(about verdicts.About) string { return string(about) })
	_ = c.RegisterFlagCompletionFunc(FailOnFlag, cobra.FixedCompletions(names, cobra.ShellCompDirectiveNoFileComp))
}

const MaxOutageUsage = "longest time in which no write, or no read, may succeed, or no instance may lead, such as 10s"

// AddMaxOutageFlag adds --max-outage to a command that runs experiments.
func AddMaxOutageFlag(f *pflag.FlagSet) {
	f.Var(new(LimitValue), MaxOutageFlag, MaxOutageUsage)
	SetFlagGroup(f, GroupCheck, MaxOutageFlag)
}

// conditionsOf returns the values of --fail-on and --max-overlap, or zero values if the command
// does not have these flags.
func conditionsOf(c *cobra.Command) (failOn []verdicts.About, maxOverlap time.Duration) {
	if c.Flags().Lookup(FailOnFlag) == nil {
		return nil, 0
	}
	return *c.Flag(FailOnFlag).Value.(*ConditionsValue), time.Duration(*c.Flag(MaxOverlapFlag).Value.(*LimitValue))
}

// formatConditionFlags returns --policy, --allow, --fail-on, --max-overlap and --by-work as text to append
// to a suggested command. Flags that are not set are left out, and each flag has a leading space.
func formatConditionFlags(o judge.Options) (text string) {
	if name := o.NamedPolicy(); name != "" {
		text += " --policy " + shell.Word(name)
	}
	if len(o.Allow) > 0 {
		text += " --" + AllowFlag + " " + shell.Word(new(allowancesValue(o.Allow)).String())
	}
	if len(o.FailOn) > 0 {
		text += " --" + FailOnFlag + " " + new(ConditionsValue(o.FailOn)).String()
	}
	if o.MaxOverlap > 0 {
		text += " --" + MaxOverlapFlag + " " + o.MaxOverlap.String()
	}
	if o.ByWork {
		text += " --" + byWorkFlag
	}
	return text
}

// ConditionsValue is the pflag.Value of --fail-on. Repeating the flag adds to the list.
type ConditionsValue []verdicts.About

func (v *ConditionsValue) Type() string { return "list" }

func (v *ConditionsValue) String() string {
	names := xslices.ConvertAll(*v, func(about verdicts.About) string { return string(about) })
	return strings.Join(names, ",")
}

// Set adds the conditions in a comma-separated list.
func (v *ConditionsValue) Set(list string) (err error) {
	*v, err = judge.AddConditions(*v, list)
	return err
}

// LimitValue is the pflag.Value of a time limit such as --max-overlap. It refuses 0, because 0
// means "no limit" internally, while a user who types it may mean "none allowed".
type LimitValue time.Duration

func (v *LimitValue) Type() string { return "duration" }

func (v *LimitValue) String() string {
	if *v == 0 {
		return ""
	}
	return time.Duration(*v).String()
}

func (v *LimitValue) Set(text string) error {
	limit, err := time.ParseDuration(text)
	if err != nil || limit <= 0 {
		return errors.New("expected a duration above zero, such as 1ms or 2s")
	}
	*v = LimitValue(limit)
	return nil
}
