package labcmd

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/toys/scenarios"
)

// newScenario returns the command that shows the named divergences step by step.
func newScenario() *cobra.Command {
	var on, store string
	c := &cobra.Command{
		Use:   "scenario NAME",
		Short: "Replay a known divergence, step by step",
		Long: `scenario replays a known divergence in a simulated cluster, step by step. Time runs down the page,
and each node has a column.

  W t-0=b2/1   the controller writes leader b2, epoch 1, to ZooKeeper
  A, C         a record is appended to the log (A) or committed (C)
  t-0=b2/1     a broker updates its metadata cache to that
  MISSES b3    the controller's push to b3 gets no answer
  !            a fault      >  a client's request      ?  a client's question

Each act has one cluster. push and kraft meet the same faults, and are read at the same moments.
Every act is kept as a run below --store, which "stalemate check" and "stalemate serve" open.

With --on local, the nodes are real processes, and push has a real ZooKeeper.
This takes about a minute. With --on docker, the nodes are containers.

` + cli.ExitCodesHelp(map[int]string{cli.ExitHolds: "the scenario happened as described", cli.ExitFailed: "it did not"}),
		Args:      cli.ExpectArguments(1, 1),
		ValidArgs: scenarios.Names(),
		RunE: func(cmd *cobra.Command, args []string) error {
			s, err := scenarios.Load(args[0])
			if err != nil {
				return err
			}
			o := keepActs(cmd, store)
			if on == "sim" {
				err = s.PlayWith(cmd.Context(), cmd.OutOrStdout(), o)
			} else {
				err = playReal(cmd, s, o, on == "docker")
			}
			return cli.ExitOnError(cli.ExitFailed, err)
		},
	}
	cli.AddChoiceFlag(c.Flags(), &on, "on", "where to run: sim (the simulator), local (processes on this machine) or docker (containers)", "sim", "local", "docker")
	c.Flags().StringVar(&store, "store", "store", "`folder` in which runs are kept")
	c.AddCommand(&cobra.Command{
		Use:   "list",
		Short: "List the scenarios",
		Args:  cli.ExpectArguments(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			for _, name := range scenarios.Names() {
				s, err := scenarios.Load(name)
				if err != nil {
					return err
				}
				const column = 22
				fmt.Fprintf(cmd.OutOrStdout(), "%-*s%s\n", column, name, cli.HangingIndent(column, s.About))
			}
			return nil
		},
	})
	return c
}

// keepActs returns the options that keep each act as a run. If the store cannot be written and nobody
// asked for it, the story is told all the same.
func keepActs(c *cobra.Command, store string) scenarios.Options {
	var warning sync.Once
	return scenarios.Options{
		CreateRun: func(info runs.Info) (*runs.Run, error) {
			info.Command = os.Args
			run, err := runs.Create(store, info)
			if err == nil || c.Flags().Changed("store") {
				return run, err
			}
			warning.Do(func() {
				fmt.Fprintf(c.ErrOrStderr(), "warning: the runs are not kept: %v; choose a folder with --store\n", err)
			})
			return nil, nil
		},
		Ended: func(run *runs.Run) {
			if run.Info.Outcome == runs.Finished {
				leaveActPage(c, run)
			}
			fmt.Fprintf(c.OutOrStdout(), "\n  run: %s\n", run.Dir)
		},
	}
}

// leaveActPage completes the verdict of an act as "stalemate check" would, and writes report.html.
func leaveActPage(c *cobra.Command, run *runs.Run) {
	result := judge.Judge(c.Context(), judge.OfRun(run), judge.Options{})
	if result.Err != nil {
		fmt.Fprintln(c.ErrOrStderr(), "the report could not be written:", result.Err)
		return
	}
	cli.LeavePage(c, cli.ReportedRun(result), true)
}

// playReal plays a scenario with processes or containers. Their files are in the runs. Without those, they
// are kept only if the scenario did not show what it should.
func playReal(c *cobra.Command, s *scenarios.Scenario, o scenarios.Options, containers bool) error {
	report := cli.NewProgress(c.ErrOrStderr())
	guard := cli.NewInterruptGuard(report)
	defer guard.Release()
	dir, err := os.MkdirTemp("", "stalemate-"+s.Name+"-")
	if err != nil {
		return err
	}
	o.Local = &scenarios.Local{Dir: dir, Containers: containers, Started: func(system *processes.Cluster) {
		guard.Holds(system)
		var brokers []string
		for _, b := range system.Options().BrokerIDs() {
			brokers = append(brokers, string(b)+" "+system.ClientAddr(string(b)))
		}
		report.Say("%s is up: %s", system.Options().System, strings.Join(brokers, ", "))
	}}
	o.Local.Starting = func(title string) func() { return sayStarting(report, title) }
	err = s.PlayWith(c.Context(), c.OutOrStdout(), o)
	if err == nil {
		return os.RemoveAll(dir)
	}
	if os.Remove(dir) == nil { // it was empty
		return err
	}
	return fmt.Errorf("%w\n(the files of the nodes are in %s)", err, dir)
}

// sayStarting says that a cluster is starting, and repeats that until done is called.
func sayStarting(report *cli.Progress, title string) (done func()) {
	report.Say("starting %s", title)
	return sleep.Every(10*time.Second, func(waited time.Duration) { report.Say("still waiting for its nodes after %v", waited) })
}
