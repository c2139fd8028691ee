package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// AddAllowFlag adds --allow to f, which is one of the flag sets of c.
func AddAllowFlag(c *cobra.Command, f *pflag.FlagSet) {
	f.Var(&allowancesValue{}, AllowFlag, `accept known weaknesses, each as KIND or KIND:PATH, such as lost-writes or stale:sync; see "stalemate help anomalies"`)
	SetFlagGroup(f, GroupCheck, AllowFlag)
	names := xslices.ConvertAll(policy.Allowable(), func(kind verdicts.Kind) string { return string(kind) })
	_ = c.RegisterFlagCompletionFunc(AllowFlag, cobra.FixedCompletions(names, cobra.ShellCompDirectiveNoFileComp))
}

// AllowancesOf returns the value of --allow, or nil if the command does not have that flag.
func AllowancesOf(c *cobra.Command) []policy.Allowance {
	if c.Flags().Lookup(AllowFlag) == nil {
		return nil
	}
	return *c.Flag(AllowFlag).Value.(*allowancesValue)
}

// allowancesValue is the pflag.Value of --allow. Repeating the flag adds to the list.
type allowancesValue []policy.Allowance

func (v *allowancesValue) Type() string { return "list" }

func (v *allowancesValue) String() string {
	return strings.Join(xslices.ConvertAll(*v, policy.Allowance.String), ",")
}

// Set adds the allowances in a comma-separated list.
func (v *allowancesValue) Set(list string) (err error) {
	*v, err = judge.AddAllowances(*v, list)
	return err
}
