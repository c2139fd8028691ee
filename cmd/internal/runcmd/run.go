package runcmd

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/cmd/internal/commandline"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/own"
	"github.com/stalemate-io/stalemate/internal/troubles"
)

// NewRun returns the command that groups the systems that can be run; each is a
// separate command, since each has its own settings.
func NewRun(all []systems.System) *cobra.Command {
	c := &cobra.Command{
		Use:   "run SYSTEM | run FILE.yaml",
		Short: "Test a system: run clients, inject faults, check what clients saw",
		Long: `run starts a system, runs clients against it while it injects faults, and checks
what the clients saw. It saves each run in a folder below ./store.

Name the system first. These flags are the most common, and "stalemate run
SYSTEM --help-all" explains all:

  --time 20s                how long clients run
  --faults kill,pause       what goes wrong; see "stalemate help faults"
  --faults none             no faults; the default is to partition the leader
  --size 5                  number of servers
  --compose compose.yml     test the cluster of your Docker Compose file
  --ssh zk1,zk2,zk3         test the cluster on your hosts
  --on connect --addr HOST:PORT
                            test a cluster that already runs, without faults
  --allow lost-writes       accept a weakness; see "stalemate help exit-codes"
  --report junit=junit.xml  write a report

"stalemate doctor" says which servers are installed, and how to get the others.
push and kraft are simulated, and need nothing.

FILE.yaml describes your own system, and "stalemate init" creates one. Like a
Makefile, it contains commands that are executed, so only run files you trust.

Press Ctrl-C once to stop the clients, heal all faults and check what was
recorded. Press it twice to kill everything at once. A simulation stops at once,
without a result.`,
		Example: `  stalemate run zookeeper
  stalemate run kafka --compose compose.yml
  stalemate run etcd --on connect --addr etcd1:2379,etcd2:2379,etcd3:2379
  stalemate run experiment.yaml`,
		// The flags after a file belong to the system that it describes.
		DisableFlagParsing: true,
		RunE: commandline.WithFile(func(x experiment.Experiment) *cobra.Command {
			of := NewRunOfFile(x)
			of.RunE = cli.WithRetries(of.RunE)
			return of
		}),
	}
	for _, s := range all {
		x := experiment.New(s)
		of := newRunOf(&x)
		of.RunE = cli.WithRetries(of.RunE)
		c.AddCommand(of)
	}
	return c
}

// NewRunOfFile returns the command that runs the system of a file, or prints what it
// would do.
func NewRunOfFile(x experiment.Experiment) *cobra.Command {
	c := newRunOf(&x)
	c.Use = "FILE.yaml"
	of, ok := x.System.(*own.System)
	if !ok { // the file uses the client of a built-in system
		return c
	}
	var try bool
	f := c.Flags()
	f.BoolVar(&try, "try", false, "only start the nodes, check each operation, and print one write and one read on each read path; of an election, show who leads")
	if f.Lookup("dry-run") == nil { // for pods and hosts, newRunOf has added it
		f.Bool("dry-run", false, "print the planned faults without injecting them")
	}
	if of.IsElection() {
		f.Lookup("time").Usage = "repeat the faults for this long; without this flag, the run ends when each has been injected once"
	}
	cli.SetFlagGroup(f, systems.GroupCluster, "try")
	cli.SetFlagGroup(f, systems.GroupFaults, "dry-run")
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		x.AdjustFileToGiven(f.Changed)
		required, err := cli.JudgeOptions(c, checker.Options{})
		if err != nil {
			return err
		}
		x.Required = required.Required() // a dry run shows that these can lengthen the faults
		if _, err := x.FindPods(c.Context()); err != nil {
			return cli.ExitWith(cli.FailureCode(err), err)
		}
		switch {
		case x.Adopts() && (!try || isDryRun(c)):
			return run(c, args)
		case try:
			x.GiveHostsToFile()
			return cli.ExitOnError(cli.ExitFailed, of.TryWith(c.Context(), x.Place, x.Workload, x.Preflight(), c.OutOrStdout()))
		case isDryRun(c):
			return cli.ExitOnError(cli.ExitUsage, x.Rehearse(c.Context(), of.Nodes(), c.OutOrStdout()))
		}
		return run(c, args)
	}
	return c
}

// newRunOf returns the command that runs one system. Its flags only change the
// experiment.
func newRunOf(x *experiment.Experiment) *cobra.Command {
	var asJSON bool
	var maxStaleness cli.LimitValue
	d := x.System.Describe()
	c := &cobra.Command{
		Use: d.Name, Short: d.About, Long: cmp.Or(d.Long, d.About+".") + readPaths(d.Workloads[0].Paths, x.Keys), Example: d.Example,
		Args: cli.ExpectArguments(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			if err := applyServerVersion(c, x); err != nil {
				return err
			}
			if ignored := x.IgnoredByTrouble(c.Flags().Changed); len(ignored) > 0 {
				return fmt.Errorf("--%s has no effect, because a trouble has its own faults and times; edit the %s of its run, and add --schedule",
					ignored[0], runs.ScheduleFile)
			}
			x.AdjustToGiven(c.Flags().Changed)
			o, err := cli.JudgeOptions(c, checker.Options{MaxStaleness: time.Duration(maxStaleness)})
			if err != nil {
				return err
			}
			x.Required = o.Required()
			if goOn, err := prepareRunInPods(c, x); !goOn {
				return err
			}
			if x.SSH != "" {
				end, err := prepareRunOnHosts(c, x)
				if end == nil {
					return err
				}
				defer end()
			}
			if err := confirmHarm(c, x); err != nil {
				return err
			}
			if x.Place == systems.Simulator {
				return simulateAndAnnounce(c, *x, o, asJSON)
			}
			r, err := Conduct(c.Context(), cli.NewProgress(c.ErrOrStderr()), *x)
			return announce(c, *x, o, r, err, asJSON)
		},
	}
	f := c.Flags()
	cli.BindSettings(f, d.Places, x.Settings())
	markFaultsDefaultAsReal(f, d.Places)
	addServerVersionFlag(c, x.System)
	addYesFlag(f, x.System)
	addDryRunFlag(f)
	cli.AddMaxOutageFlag(f)
	f.BoolP("verbose", "v", false, cli.VerboseUsage)
	cli.SetFlagGroup(f, cli.GroupOutput, "verbose")
	if f.Lookup("schedule") != nil {
		for _, random := range []string{"faults", "fault-every", "fault-for", "fault-rest", "faults-at-once", "depose-within"} {
			c.MarkFlagsMutuallyExclusive("schedule", random)
		}
	}
	for _, replaced := range append([]string{"faults", "time", "stop-on-violation"}, faultPlanFlags...) {
		if f.Lookup("crash-image") != nil && f.Lookup(replaced) != nil {
			c.MarkFlagsMutuallyExclusive("crash-image", replaced)
		}
	}
	f.StringVar(&x.Store, "store", x.Store, "`folder` in which runs are kept")
	f.StringVar(&x.Name, "name", x.Name, "name of the run and its folder in the store (default: made from the system and its settings)")
	f.DurationVar(&x.CheckTimeout, "timeout", 0, "time limit for the whole check of the history (default: 5m)")
	f.StringVar((*string)(&x.Engine), "engine", "auto", "search engine for linearizability: auto, fast, windowed or porcupine")
	f.BoolVar(&asJSON, "json", false, "print the verdict as JSON")
	f.Var(&maxStaleness, "max-staleness", "maximum staleness of a read, such as 500ms")
	cli.Annotate(f.Lookup("max-staleness"), cli.RareAnnotation, "true")
	if f.Lookup("trouble") != nil { // the help of such a command shows --fail-on instead
		cli.Annotate(f.Lookup("require"), cli.RareAnnotation, "true")
	}
	cli.SetFlagGroup(f, cli.GroupCheck, "max-staleness", "timeout", "engine")
	cli.SetFlagGroup(f, cli.GroupOutput, "store", "name", "json")
	return c
}

// readPaths lists the values of --read: what each path promises to clients of this many keys, and
// what it does.
func readPaths(paths []systems.Path, keys int) string {
	promises := systems.Promises(paths, keys)
	t := reports.NewTable("--read", "promise", "how clients read")
	for _, p := range paths {
		if p.Text != "" {
			t.Row(p.Name, promises[p.Name], p.Text)
		}
	}
	if t.Len() == 0 {
		return ""
	}
	t.Indent = "  "
	return "\n\nThe read paths, and the consistency level that each is checked for:\n\n" + strings.TrimSuffix(t.String(), "\n")
}

// Conduct runs an experiment, prints its progress and ends everything on a second
// interrupt.
func Conduct(ctx context.Context, report *cli.Progress, x experiment.Experiment) (experiment.Result, error) {
	report.WithoutClients = x.Workload == systems.ElectionWorkload
	_, report.MayEndEarly = troubles.Named(x.Trouble)
	guard := cli.NewInterruptGuard(report)
	defer guard.Release()
	return experiment.Run(ctx, x, experiment.Watch{
		Say:   func(text string) { report.Step("%s", text) },
		Fault: report.Fault, Awaiting: report.Awaiting, Load: report.Load, Started: guard.Holds,
	})
}
