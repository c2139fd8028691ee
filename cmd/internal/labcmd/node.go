package labcmd

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
)

// newNode returns the command that runs one node of a toy system.
func newNode() *cobra.Command {
	var file string
	c := &cobra.Command{
		Use:   "node ROLE --config FILE",
		Short: "Run one node of push or kraft",
		Long: fmt.Sprintf(`node runs one node of a toy system until it is terminated: a %s.
It speaks Kafka's protocol on the address in its configuration, a JSON file with

  self        the node's name: c1, c2, … for controllers, b1, b2, … for brokers
  cluster     system, controllers, brokers, partitions, session_timeout (ns),
              guards_off and guards_on, the same for all nodes
  listen      the host:port where it is reached
  peers       the host:port at which this node reaches each other node
  advertised  the host:port of each node that clients are told
  store       the host:port of each ZooKeeper server, for push
  disk        the folder for its data
  trace       the file to write a trace of internal events to (optional)

run --on local writes such files, nodes/*/node.json, and starts the nodes itself.
SIGTERM shuts the node down cleanly. After SIGKILL, it resumes from its disk when it is started again.`,
			strings.Join(processes.Roles(), ", ")),
		Args:      cli.ExpectArguments(1, 1),
		ValidArgs: processes.Roles(),
		RunE: func(c *cobra.Command, args []string) error {
			config, err := processes.ReadConfig(file)
			if err != nil {
				return cli.ExitWith(cli.ExitUsage, err)
			}
			if role, err := config.Role(); err != nil || role != args[0] {
				return cli.ExitWith(cli.ExitUsage, fmt.Errorf("%s in %s is a %s: expected a %s", config.Self, file, role, args[0]))
			}
			return cli.ExitOnError(cli.ExitFailed, processes.Run(c.Context(), config))
		},
	}
	c.Flags().StringVar(&file, "config", "", "the node's configuration")
	_ = c.MarkFlagRequired("config")
	return c
}
