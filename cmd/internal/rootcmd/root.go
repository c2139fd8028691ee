package rootcmd

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/checkcmd"
	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/cmd/internal/commandline"
	"github.com/stalemate-io/stalemate/cmd/internal/comparecmd"
	"github.com/stalemate-io/stalemate/cmd/internal/labcmd"
	"github.com/stalemate-io/stalemate/cmd/internal/runcmd"
	"github.com/stalemate-io/stalemate/cmd/internal/watchcmd"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/inert"
)

// New returns the command tree for a command line.
func New(args []string) *cobra.Command {
	// The flags of all systems take a tenth of the start-up time, so they are only built
	// if they may be needed.
	systemsOf := func(command string) []systems.System {
		if !slices.ContainsFunc(args, func(word string) bool { return word == command || commandline.MayMeanCommand(word, command) }) {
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
  ordered lag    some reads were stale, but one order of writes explains them
  divergent      no single order explains what clients saw

It names stale leaders: replaced leaders that still answered with old values.
It fails if the system broke its promise, the consistency that it should keep.`,
		Version:       fullVersion(),
		SilenceUsage:  true,
		SilenceErrors: true,
		// For all commands.
		PersistentPreRunE: func(c *cobra.Command, args []string) error {
			if c.Name() == cobra.ShellCompRequestCmd {
				complete(c.Root())
				c.Root().SetOut(inert.Raw(c.OutOrStdout())) // shells split the answer at tabs
			}
			if err := runcmd.DropRealDefaults(c.Flags()); err != nil {
				return err
			}
			if cli.WritesFiles(c) {
				cli.SurviveClosedPipes()
			}
			if err := refuseMisplacedNames(c, args); err != nil {
				return err
			}
			if err := runcmd.RestrictSimulatorOnlyTrouble(c); err != nil {
				return err
			}
			if err := cli.CheckReportFiles(c); err != nil {
				return err
			}
			for _, report := range cli.ReportsOf(c) {
				report.WarnOfMisleadingName(c)
			}
			return cli.ValidateFlags(c.Flags())
		},
	}
	root.AddCommand(
		runcmd.NewInit(),
		cli.WithJudgingFlags(runcmd.NewRun(systemsOf("run"))),
		runcmd.NewHunt(systemsOf("hunt")),
		cli.WithJudgingFlags(checkcmd.NewCheck()),
		checkcmd.NewReport(),
		checkcmd.NewLogs(),
		checkcmd.NewDiff(),
		checkcmd.NewServe(),
		watchcmd.NewWatch(systemsOf("watch")),
		comparecmd.NewDemo(),
		comparecmd.NewCompare(),
		labcmd.NewLab(),
		checkcmd.NewConvert(),
		runcmd.NewClean(runcmd.NewCleanDataCommands(systemsOf("clean"))...),
		runcmd.NewDoctor(systemsOf("doctor")),
		checkcmd.NewPolicy(),
		newVersion(),
		newFaultsHelp(systemsOf("faults")),
	)
	root.SetFlagErrorFunc(cli.FlagError)
	cli.RequireSubcommands(root)
	arrange(root)
	return root
}
