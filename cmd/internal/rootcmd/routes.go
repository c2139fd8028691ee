package rootcmd

import (
	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/text/inert"
)

// newRoutes returns the command that released versions ran in containers. It is not for users.
func newRoutes() *cobra.Command {
	return &cobra.Command{
		Use:    docker.RoutesCommand,
		Short:  "Cut and heal links from inside a container, with commands from standard input",
		Hidden: true,
		Args:   cli.ExpectArguments(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			//lint:ignore SA1019 The command was released, so it stays.
			return cli.ExitOnError(cli.ExitFailed, docker.ServeRoutes(c.InOrStdin(), inert.Raw(c.OutOrStdout())))
		},
	}
}
