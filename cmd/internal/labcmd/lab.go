package labcmd

import "github.com/spf13/cobra"

// labCommands returns the commands about the simulated control planes.
func labCommands() []*cobra.Command {
	return []*cobra.Command{newScenario(), newGuards(), newExplore(), newReplay(), newMerge(), newNode(), newStore()}
}

func NewLab() *cobra.Command {
	c := &cobra.Command{
		Use:   "lab",
		Short: "Simulate two Kafka control planes and search them for failures",
		Long: `lab simulates two small models of Kafka's control plane. In push, a controller
sends changes to the brokers, as Kafka does with ZooKeeper. In kraft, the brokers
follow a replicated metadata log.`,
	}
	c.AddCommand(labCommands()...)
	return c
}

// FormerNames makes the commands of lab available without lab, as in earlier
// versions.
func FormerNames() []*cobra.Command {
	commands := labCommands()
	for _, c := range commands {
		c.Hidden = true
	}
	return commands
}
