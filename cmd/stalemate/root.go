package main

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/internal/inert"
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
		Short: "Show when stale-leader reads occur",
		Long: `stalemate shows when stale-leader reads occur: a leader has been replaced, and
still answers with old values. It runs clients against a system while it injects
faults. Then it checks what the clients saw, and reports one of three results:

  linearizable   every read returned the newest acknowledged write
  ordered lag    some reads were stale, but all nodes showed the writes in
                 the same order
  divergent      no single order explains what clients saw

A read path is one way to read, such as from the leader or from any replica.
Its promise is the consistency level that it is expected to keep.

` + runCodes,
		Example: `  stalemate doctor --get java,zookeeper
  stalemate demo
  stalemate run zookeeper --faults isolate-leader`,
		Version:       fullVersion(),
		SilenceUsage:  true,
		SilenceErrors: true,
		// For all commands.
		PersistentPreRunE: func(c *cobra.Command, args []string) error {
			if c.Name() == cobra.ShellCompRequestCmd {
				complete(c.Root())
				c.Root().SetOut(inert.Raw(c.OutOrStdout())) // shells split the answer at tabs
			}
			if err := dropRealDefaults(c.Flags()); err != nil {
				return err
			}
			if leavesFiles(c) {
				outlivePipes()
			}
			if err := refuseMisplacedNames(c, args); err != nil {
				return err
			}
			if err := tolerate(c); err != nil {
				return err
			}
			return effective(c.Flags())
		},
	}
	runs := judging(newRun(systemsOf("run")))
	retry(runs.Commands()...)
	report := newReport()
	inGroup(report.Flags(), groupInput, "history-format")
	inGroup(report.Flags(), groupCheck, "policy")
	offerConditions(report, report.Flags())
	inGroup(report.Flags(), groupOutput, "format", "output")
	root.AddCommand(
		newInit(),
		runs,
		newHunt(systemsOf("hunt")),
		judging(newCheck()),
		report,
		newLogs(),
		newDiff(),
		newServe(),
		newWatch(systemsOf("watch")),
		newDemo(),
		newCompare(),
		newLab(),
		newConvert(),
		newRoutes(),
		newClean(newCleansOfData(systemsOf("clean"))...),
		newDoctor(systemsOf("doctor")),
		newPolicy(),
		newVersion(),
		newFaultsHelp(systemsOf("faults")),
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
		Long: `lab simulates two small models of Kafka's control plane. In push, a controller
sends changes to the brokers, as Kafka does with ZooKeeper. In kraft, the brokers
follow a replicated metadata log.`,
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
