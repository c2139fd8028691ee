package main

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/internal/text/inert"
	"github.com/stalemate-io/stalemate/systems"
)

// newRootFor returns the command tree for a command line. Each command has its own file.
func newRootFor(args []string) *cobra.Command {
	// The flags of all systems take a tenth of the start-up time, so they are only built
	// if they may be needed.
	systemsOf := func(command string) []systems.System {
		if !slices.ContainsFunc(args, func(word string) bool { return word == command || mayMeanCommand(word, command) }) {
			return nil
		}
		return experiment.Systems()
	}
	root := &cobra.Command{
		Use:   "stalemate",
		Short: "Show when stale-leader reads occur",
		Long: `stalemate finds stale reads and split brain in replicated systems. It runs
clients while it injects faults such as network partitions, and checks what the
clients saw. It also checks logs that you recorded yourself.

  stalemate check history.jsonl                    check your own log
  stalemate run zookeeper --faults isolate-leader  test a real system
  stalemate run kafka --compose compose.yml        test your Compose project
  stalemate serve                                  list earlier runs
  stalemate demo                                   watch an example

A result says how consistent the reads were:

  linearizable   every read returned the newest acknowledged write
  ordered lag    some reads were stale, but all nodes showed the writes in
                 the same order
  divergent      no single order explains what clients saw

It also names stale leaders: nodes that were replaced as leader, and still
answered with old values. A result fails if it breaks a promise: the consistency
that the system is expected to keep, or that you ask for with --require.

` + runCodes,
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
			if writesFiles(c) {
				surviveClosedPipes()
			}
			if err := refuseMisplacedNames(c, args); err != nil {
				return err
			}
			if err := tolerateIneffectiveFlags(c); err != nil {
				return err
			}
			return effective(c.Flags())
		},
	}
	runs := judging(newRun(systemsOf("run")))
	retry(runs.Commands()...)
	report := newReport()
	setFlagGroup(report.Flags(), groupInput, "history-format")
	setFlagGroup(report.Flags(), groupCheck, "policy")
	addConditionFlags(report, report.Flags())
	setFlagGroup(report.Flags(), groupOutput, "format", "output")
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
		newClean(newCleanDataCommands(systemsOf("clean"))...),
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
