package main

import (
	"errors"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/text/shell"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/policy"
)

// This file defines the flags with which the user requires more than the consistency level that a
// system promises. For example, "--fail-on stale-leader" fails a run in which a deposed leader
// served stale reads, even if the promised level allows stale reads. The values of --fail-on are
// called conditions, and have the type checker.About.

// The names of these flags.
const (
	failOnFlag     = "fail-on"
	byWorkFlag     = "by-work"
	maxOutageFlag  = "max-outage"
	maxOverlapFlag = "max-overlap"
)

// addConditionFlags adds --fail-on, --max-overlap and --by-work to f, which is one of the flag sets
// of c.
func addConditionFlags(c *cobra.Command, f *pflag.FlagSet) {
	f.Var(&conditionsValue{}, failOnFlag, "also fail on any of these, separated by commas: "+suggest.Either(policy.Conditions()))
	f.Var(new(limitValue), maxOverlapFlag, "longest time for which an old leader may answer after its successor's first write, or two instances may lead, such as 2s; a run keeps each fault until that is decided")
	f.Bool(byWorkFlag, false, "judge an election by work alone: an old leader may keep its role if it does no work; a run keeps each fault until that leader's next job was due, for up to 3m")
	setFlagGroup(f, groupCheck, failOnFlag, maxOverlapFlag, byWorkFlag)
	var names []string
	for _, about := range policy.Conditions() {
		names = append(names, string(about))
	}
	_ = c.RegisterFlagCompletionFunc(failOnFlag, cobra.FixedCompletions(names, cobra.ShellCompDirectiveNoFileComp))
}

const maxOutageUsage = "longest time in which no write, or no read, may succeed, or no instance may lead, such as 10s"

// addMaxOutageFlag adds --max-outage to a command that runs experiments.
func addMaxOutageFlag(f *pflag.FlagSet) {
	f.Var(new(limitValue), maxOutageFlag, maxOutageUsage)
	setFlagGroup(f, groupCheck, maxOutageFlag)
}

// conditionsOf returns the values of --fail-on and --max-overlap, or zero values if the command
// does not have these flags.
func conditionsOf(c *cobra.Command) (failOn []checker.About, maxOverlap time.Duration) {
	if c.Flags().Lookup(failOnFlag) == nil {
		return nil, 0
	}
	return *c.Flag(failOnFlag).Value.(*conditionsValue), time.Duration(*c.Flag(maxOverlapFlag).Value.(*limitValue))
}

// formatConditionFlags returns --policy, --fail-on, --max-overlap and --by-work as text to append
// to a suggested command. Flags that are not set are left out, and each flag has a leading space.
func formatConditionFlags(o judge.Options) (text string) {
	if name := o.NamedPolicy(); name != "" {
		text += " --policy " + shell.Word(name)
	}
	if len(o.FailOn) > 0 {
		text += " --" + failOnFlag + " " + new(conditionsValue(o.FailOn)).String()
	}
	if o.MaxOverlap > 0 {
		text += " --" + maxOverlapFlag + " " + o.MaxOverlap.String()
	}
	if o.ByWork {
		text += " --" + byWorkFlag
	}
	return text
}

// conditionsValue is the pflag.Value of --fail-on. Repeating the flag adds to the list.
type conditionsValue []checker.About

func (v *conditionsValue) Type() string { return "list" }

func (v *conditionsValue) String() string {
	var names []string
	for _, about := range *v {
		names = append(names, string(about))
	}
	return strings.Join(names, ",")
}

// Set adds the conditions in a comma-separated list.
func (v *conditionsValue) Set(list string) (err error) {
	*v, err = judge.AddConditions(*v, list)
	return err
}

// limitValue is the pflag.Value of a time limit such as --max-overlap. It refuses 0, because 0
// means "no limit" internally, while a user who types it may mean "none allowed".
type limitValue time.Duration

func (v *limitValue) Type() string { return "duration" }

func (v *limitValue) String() string {
	if *v == 0 {
		return ""
	}
	return time.Duration(*v).String()
}

func (v *limitValue) Set(text string) error {
	limit, err := time.ParseDuration(text)
	if err != nil || limit <= 0 {
		return errors.New("expected a duration above zero, such as 1ms or 2s")
	}
	*v = limitValue(limit)
	return nil
}
