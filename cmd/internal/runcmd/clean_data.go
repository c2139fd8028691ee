package runcmd

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file implements "clean SYSTEM NAME". A run or watch against a cluster that the user operates
// writes test data into that cluster. If it is killed, the data stays behind, and this command
// removes it.

// connectionSettings are the names of the settings that say how to connect and log in to an
// existing cluster.
var connectionSettings = []string{"addr", "user", "password-file", "tls", "tls-ca", "tls-cert", "tls-key", "creds", "command-config", "property"}

// NewCleanDataCommands returns a subcommand of clean for each system that can connect to an
// existing cluster. Its flags are the connection settings of that system's watch, which
// CanarySettings lists.
func NewCleanDataCommands(candidates []systems.System) (all []*cobra.Command) {
	for _, s := range candidates {
		x := experiment.New(s)
		settings := slices.DeleteFunc(x.CanarySettings(), func(s systems.Setting) bool { return !slices.Contains(connectionSettings, s.Name) })
		if len(settings) == 0 {
			continue
		}
		c := &cobra.Command{
			Use:   s.Describe().Name + " NAME --addr HOST:PORT,…",
			Short: "Remove the data of one run or watch from an existing cluster",
			Long: `Remove the data of one run or watch from an existing cluster.

NAME is the name that a watch prints at its start, or the name of the data in
the cluster, which begins with "stalemate". The data is removed even if its run
or watch is still in progress.`,
			Args: cli.ExpectArguments(1, 1),
			RunE: func(c *cobra.Command, args []string) error {
				err := experiment.RemoveData(c.Context(), s, args[0], c.OutOrStdout())
				return cli.ExitOnError(cli.FailureCode(err), err)
			},
		}
		cli.BindSettings(c.Flags(), nil, settings)
		all = append(all, c)
	}
	return all
}
