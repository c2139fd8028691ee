package labcmd

import "github.com/spf13/cobra"

// NewLab returns the command lab, which groups the commands about the simulated control planes.
func NewLab() *cobra.Command {
	c := &cobra.Command{
		Use:   "lab",
		Short: "Simulate two Kafka control planes and search them for failures",
		Long: `lab simulates two toys: small control planes that work like Kafka's. In push, a controller
sends changes to the brokers, as Kafka does with ZooKeeper. In kraft, the brokers
follow a replicated metadata log.`,
	}
	c.AddCommand(newScenario(), newGuards(), newExplore(), newReplay(), newMerge(), newNode(), newStore())
	return c
}
