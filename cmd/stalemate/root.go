package main

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/systems"
)

// newRootFor returns the command tree for a command line. Each command has its own file.
func newRootFor(args []string) *cobra.Command {
	// The flags of all systems take a tenth of the start-up time, so they are only built
	// if they may be needed.
	systemsOf := func(command string) []systems.System {
		if !slices.Contains(args, command) {
			return nil
		}
		return experiment.Systems()
	}
	root := &cobra.Command{
		Use:   "stalemate",
		Short: "Test whether the nodes of a cluster agree",
		Long: `stalemate tests whether the nodes of a cluster agree. It runs clients against a
system while it injects faults, records what every client saw, and reports one
of three results:

  linearizable   every read returned the newest acknowledged write
  ordered lag    some reads were old, but every node moved forward through
                 the same order; the lag is measured
  divergent      no single order explains what clients saw

Exit codes: 0 every promise was kept, 1 a promise was broken, 2 undecided, 3 the run
failed, 254 bad usage or bad input.`,
		Version:       fullVersion(),
		SilenceUsage:  true,
		SilenceErrors: true,
		// For all commands.
		PersistentPreRunE: func(c *cobra.Command, _ []string) error {
			if c.Name() == cobra.ShellCompRequestCmd {
				complete(c.Root())
			}
			tolerate(c)
			return effective(c.Flags())
		},
	}
	runs := judging(newRun(systemsOf("run")))
	retry(runs.Commands()...)
	root.AddCommand(
		newInit(),
		runs,
		newHunt(systemsOf("hunt")),
		judging(newCheck()),
		newReport(),
		newDiff(),
		newServe(),
		newWatch(systemsOf("watch")),
		newDemo(),
		newCompare(),
		newLab(),
		newConvert(),
		newRoutes(),
		newClean(),
		newDoctor(),
		newPolicy(),
		newVersion(),
	)
	root.AddCommand(formerNames()...)
	root.SetFlagErrorFunc(flagError)
	demand(root)
	arrange(root)
	return root
}

// labCommands returns the commands about the simulated control planes.
func labCommands() []*cobra.Command {
	return []*cobra.Command{newScenario(), newGuards(), newExplore(), newReplay(), newMerge(), newNode(), newStore()}
}

func newLab() *cobra.Command {
	c := &cobra.Command{
		Use:   "lab",
		Short: "Simulate two Kafka control planes and search them for failures",
		Long: `lab simulates two control planes: push, which works like Kafka's controller with
ZooKeeper, and kraft, a replicated metadata log.`,
	}
	c.AddCommand(labCommands()...)
	return c
}

// formerNames makes the commands of lab available without lab, as in earlier
// versions.
func formerNames() []*cobra.Command {
	commands := labCommands()
	for _, c := range commands {
		c.Hidden = true
	}
	return commands
}
