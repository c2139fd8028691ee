package comparecmd

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/troubles"
)

// NewCompare returns the command that compares systems under the same trouble.
func NewCompare() *cobra.Command {
	var s simulatedComparison
	usual := toys.NewPush().Describe().Usual
	var only []string
	var asJSON bool
	var on string
	real := realComparison{}
	c := &cobra.Command{
		Use:   "compare",
		Short: "Run several systems under faults, and compare their verdicts",
		Long: `compare runs several systems with the same clients and seeds. It checks every
read path of every run, and prints the results as tables. To compare two results
that you already have, use "stalemate diff BEFORE AFTER".

By default, it simulates the toys push and kraft, two small control planes that
work like Kafka's. The same flags then give the same table on any machine. The
simulator gives the two toys different faults, aimed at the weak points of each
design. So their verdicts can be compared, but their lags cannot.

--on local runs real servers as processes, and --on docker in containers. Each
system gets its default workload, and each of --faults once. If a run fails, the
others go on. Without --systems, these are compared:

  ` + strings.Join(comparedSystems(systems.Processes), ", ") + `

--on local skips those that are not installed. --on docker pulls missing images,
but Kafka's only if --systems names it.

--trouble selects ways in which Kafka's metadata can diverge; "stalemate help
troubles" lists them. With real nodes, it takes the place of --faults, and
compares push, kraft and, if installed, both modes of Kafka. If a trouble
switches off a guard of push, push also runs with all guards. The first table has
each trouble on each system, and a line for each divergence follows it.
--verbose adds their stories and the tables of read paths, and --report
html=FILE their pictures side by side.

The columns of the tables of read paths:
  linear      runs in which every read returned the newest value
  lag         runs with stale reads that a single order explains
  diverge     runs that no single order explains, or where a node stayed wrong
  stale       share of reads that returned an old value
  p99, worst  how stale they were, in ms: the median of the runs' 99th
              percentiles, and the maximum
  behind      largest number of changes to one partition that a read missed
  offsets     the same in records of the metadata log, which push does not have
  never       runs in which a node was still wrong after all faults had healed

The lines below a row count the runs with each kind of anomaly. Columns that do
not fit the terminal are left out. --json has them all.

` + cli.ExitCodesHelp(map[int]string{
			cli.ExitHolds: "every run passed, and each trouble was triggered", cli.ExitViolated: "a run diverged, lost a write or broke a requirement; --allow accepts that",
			cli.ExitUndecided: "a run is undecided, or a real one did not trigger its trouble", cli.ExitFailed: "a run could not be completed",
		}),
		Example: `  stalemate compare --seeds 10 --report html=troubles.html

  # With a real ZooKeeper, push fails without its guard.
  stalemate compare --on local --trouble write-then-crash`,
		Args: func(c *cobra.Command, given []string) error {
			if len(given) == 0 {
				return nil
			}
			return explainCompareArguments(c, given)
		},
		RunE: func(cmd *cobra.Command, _ []string) error {
			defer cli.CollectLess()()
			if err := validateGuards(s.guardsOn); err != nil {
				return err
			}
			if on != "sim" {
				if err := real.chooseTroubles(cmd, only); err != nil {
					return err
				}
				real.guardsOn = s.guardsOn
				real.on, real.seeds, real.first = on, 1, int64(s.first)
				if cmd.Flags().Changed("seeds") {
					real.seeds = s.seeds
				}
				if on == "docker" && !cmd.Flags().Changed("faults") {
					real.faults = comparedCuts
				}
				real.systems = s.systems
				return real.run(cmd, asJSON)
			}
			families, err := familiesNamed(only)
			if err != nil {
				return err
			}
			s.families = families
			return s.run(cmd, asJSON)
		},
	}
	f := c.Flags()
	cli.AddChoiceFlag(f, &on, "on", "where to run: sim (the simulator), local (processes on this machine) or docker (containers)", "sim", "local", "docker")
	f.IntVar(&s.seeds, "seeds", 20, "runs of each system, for each kind of --trouble (default: 20 simulated, 1 real)")
	f.Uint64Var(&s.first, "first-seed", 1, "seed of the first run")
	f.StringSliceVar(&only, "trouble", nil, "troubles to run, or all: "+strings.Join(familyNames(), ", ")+"; storm is only simulated (default: all with --on sim)")
	f.StringSliceVar(&s.guardsOn, "guards-on", nil, `protections of push or kraft to switch on, whatever the trouble; see "stalemate lab guards"`)
	f.StringSliceVar(&s.systems, "systems", nil, "systems to compare, separated by commas (default: all that can run)")
	f.DurationVar(&s.load, "time", usual.Load, "how long clients run, with --on sim")
	f.DurationVar(&s.settle, "settle", usual.Settle, "how long nodes may take to agree again before the final reads, with --on sim")
	f.IntVar(&s.workers, "workers", 0, "simulated runs at a time (default: one for each core)")
	f.BoolVar(&asJSON, "json", false, "print the table as JSON")
	f.Lookup("seeds").DefValue = "0" // the text has the defaults
	cli.SetFlagGroup(f, systems.GroupCluster, "on", "systems", "guards-on", "workers")
	cli.SetFlagGroup(f, systems.GroupLoad, "time", "settle", "seeds", "first-seed")
	cli.ListFirstInGroup(f, "time")
	cli.SetFlagGroup(f, systems.GroupFaults, "trouble")
	cli.SetFlagGroup(f, cli.GroupOutput, "json")
	real.bind(f)
	return comparing(c)
}

func familyNames() []string {
	return xslices.ConvertAll(toys.Families(), func(f toys.Family) string { return f.Name })
}

func familiesNamed(names []string) ([]toys.Family, error) {
	var out []toys.Family
	for _, name := range names {
		if name == "all" {
			continue
		}
		if name == troubles.LastReplica {
			return nil, fmt.Errorf("--trouble %s does not compare the designs; use: stalemate run kafka-kraft --trouble %[1]s", name)
		}
		i := slices.Index(familyNames(), name)
		if i < 0 {
			return nil, fmt.Errorf("no trouble %q; %s", name, suggest.Among(name, familyNames()))
		}
		out = append(out, toys.Families()[i])
	}
	if len(names) == 0 || slices.Contains(names, "all") {
		return toys.Families(), nil
	}
	return out, nil
}
