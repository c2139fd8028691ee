package runcmd

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/hunt"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// addDryRunFlag adds --dry-run to a command that has --pods or --ssh.
func addDryRunFlag(set *pflag.FlagSet) {
	places := slices.DeleteFunc([]string{"--pods", "--ssh"}, func(flag string) bool { return set.Lookup(flag[2:]) == nil })
	if len(places) == 0 {
		return
	}
	either := strings.Join(places, " or ")
	set.Bool("dry-run", false, "with "+either+", check the permissions and print the plan, but change nothing")
	cli.SetFlagGroup(set, systems.GroupFaults, "dry-run")
	cli.OnlyWith(set, either, "", "dry-run")
}

func isDryRun(c *cobra.Command) bool {
	dry, _ := c.Flags().GetBool("dry-run")
	return dry
}

// planOutput returns where the plan is printed. It is the result of a dry run, and otherwise part of the progress.
func planOutput(c *cobra.Command) io.Writer {
	if isDryRun(c) {
		return c.OutOrStdout()
	}
	return c.ErrOrStderr()
}

func printHuntFaults(w io.Writer, h *hunt.Hunt, faults []nemesis.Fault) error {
	var kinds []string
	for _, f := range faults {
		kind := f.Name()
		// By default there are hundreds of combinations of action and target, so list only the actions.
		if h.Faults == "" && f.Target() != "" {
			kind = f.Action()
		}
		kinds = xslices.AppendNew(kinds, kind)
	}
	_, err := fmt.Fprintf(w, "for %v, trials choose from these faults, as far as the cluster can have them: %s\n", h.For, strings.Join(kinds, ", "))
	return err
}
