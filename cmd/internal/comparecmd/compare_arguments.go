package comparecmd

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/text/shell"
)

// explainCompareArguments returns the error for arguments to compare, which takes none. The error
// has the command that the user probably meant: compare with --systems if all arguments name
// systems, and otherwise diff, which compares two recorded results.
func explainCompareArguments(c *cobra.Command, given []string) error {
	isUnknownSystem := func(name string) bool { return experiment.Named(name) == nil }
	if !slices.ContainsFunc(given, isUnknownSystem) {
		return fmt.Errorf("compare takes its systems as a flag:\n  %s --systems %s", c.CommandPath(), strings.Join(given, ","))
	}
	subjects := "BEFORE AFTER"
	if len(given) == 2 {
		subjects = shell.Word(given[0]) + " " + shell.Word(given[1])
	}
	return fmt.Errorf("compare starts new runs, and takes no arguments. To compare two histories or runs that you have:\n  %s diff %s", c.Root().Name(), subjects)
}
