package labcmd

import (
	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/toys/keyvalue"
)

// newStore returns the command that runs a node of the key-value store for trying out
// experiment files.
func newStore() *cobra.Command {
	var o keyvalue.Options
	c := &cobra.Command{
		Use:   "store --port PORT",
		Short: "Run one node of a small key-value database, to try experiments",
		Long: `This command serves a key-value database over HTTP: GET /KEY gives a value, PUT /KEY
sets it. It sends every write to its followers, in order. "stalemate init" creates an experiment that uses this database.`,
		Args: cli.ExpectArguments(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			return cli.ExitOnError(cli.ExitFailed, keyvalue.Serve(c.Context(), o))
		},
	}
	c.Flags().StringVar(&o.Host, "host", "127.0.0.1", "address to listen on")
	c.Flags().IntVar(&o.Port, "port", 0, "port to listen on")
	c.Flags().StringSliceVar(&o.Followers, "followers", nil, "host:port of the nodes that receive every write, separated by commas")
	c.Flags().BoolVar(&o.Reorder, "reorder", false, "simulate a bug: followers may receive writes in a different order")
	_ = c.MarkFlagRequired("port")
	return c
}
