package runcmd

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/own"
)

// NewInit returns the command that writes an experiment file to start from.
func NewInit() *cobra.Command {
	return &cobra.Command{
		Use:   "init LANGUAGE | init election",
		Short: "Create an experiment file and a client to test your own cluster",
		Long: `init helps you to test your own system. It creates two things in the working
directory: experiment.yaml, which says how to start the nodes, and a client that
reads and writes.

At first they test a small key-value database, so you can run them at once. Then
change them to use your system. See docs/own-system.md.

LANGUAGE is ` + systems.Either(own.Languages()) + `.

"init election" creates the experiment of an application that elects its leader,
and a sample of such an application. It needs no client. See docs/own-system.md#test-an-election.`,
		Example: `  stalemate init python
  stalemate run experiment.yaml --try
  stalemate run experiment.yaml`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return fmt.Errorf("expected one language: %s; or the word election", systems.Either(own.Languages()))
			}
			return nil
		},
		ValidArgs: append(own.Languages(), systems.ElectionWorkload),
		RunE: func(c *cobra.Command, args []string) error {
			files, err := own.Init(".", args[0])
			if err != nil {
				return cli.ExitWith(cli.ExitUsage, err)
			}
			tried := "do one write, and read it on every node"
			if args[0] == systems.ElectionWorkload {
				tried = "start the instances, and show which one leads"
			}
			fmt.Fprintf(c.OutOrStdout(), `Written: %s

Next:
  stalemate run %s --try    %s
  stalemate run %[2]s          run the experiment
`, strings.Join(files, ", "), own.ExperimentFile, tried)
			return nil
		},
	}
}
