package checkcmd

import (
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/judging/diff"
	"github.com/stalemate-io/stalemate/internal/runs"
)

func NewDiff() *cobra.Command {
	var tolerance float64
	var floor time.Duration
	var asJSON, all, levelsOnly bool
	c := &cobra.Command{
		Use:   "diff OLD... NEW",
		Short: "Compare two runs or histories, and show what got worse",
		Long: `diff compares a new result with earlier ones, and fails if it got worse.

  stalemate diff before.jsonl after.jsonl

Each side is a history, the folder of a run, or a verdict.json. OLD may also be
a folder with several runs or verdicts. For each way to read, such as from the
leader or from any replica, diff shows which consistency levels held, how stale
the reads were, and which anomalies were found.

These count as worse, if they are worse than in every old run:

  - a required consistency level that no longer holds, or a new divergence
  - a new kind of anomaly, or the first lost write
  - a limit or a condition of --fail-on that held and is now broken, whether
    one of the runs or the policy set it

Staleness varies between real runs, so it counts only with --levels-only=false,
--tolerance or --floor. The levels that are not required then count too.

A new run cannot be compared if it is undecided, or tested less than the old
ones.

` + cli.ExitCodesHelp(map[int]string{
			cli.ExitHolds: "nothing got worse", cli.ExitViolated: "something got worse",
			cli.ExitUndecided: "something could not be compared, and nothing else got worse",
			cli.ExitFailed:    "the comparison or a report could not be written",
		}),
		Example: `  stalemate diff main/verdict.json store/latest
  stalemate diff baseline store/latest
  stalemate diff store/zookeeper/20261202T081500.000Z store/latest --tolerance 50 --json`,
		Annotations: map[string]string{cli.ReadsVerdictsAnnotation: "true"},
		Args:        cli.ExpectArguments(2, -1),
		RunE: func(c *cobra.Command, args []string) error {
			if tolerance < 0 || floor < 0 {
				return cli.ExitWith(cli.ExitUsage, errors.New("--tolerance and --floor must not be negative"))
			}
			if err := diffReports.Validate(c, "diff does"); err != nil {
				return cli.ExitWith(cli.ExitUsage, err)
			}
			if c.Flags().Changed("tolerance") || c.Flags().Changed("floor") {
				if levelsOnly && c.Flags().Changed("levels-only") {
					return cli.ExitWith(cli.ExitUsage, errors.New("--tolerance and --floor are about staleness, which --levels-only ignores"))
				}
				levelsOnly = false
			}
			d, err := compareNamed(c, args, diff.Options{Tolerance: diff.Tolerance{Share: tolerance / 100, Floor: floor}, LevelsOnly: levelsOnly})
			if err != nil {
				return errors.Join(err, cli.FailedReports(c, c.CommandPath(), err))
			}
			if err := printDiff(c.OutOrStdout(), d, asJSON, all); err != nil {
				return cli.ExitWith(cli.ExitFailed, err)
			}
			return diffReports.Finish(c, d, d.Answer().ExitCode())
		},
	}
	f := c.Flags()
	f.Float64Var(&tolerance, "tolerance", 25, "also compare staleness, which may grow by this percentage")
	f.DurationVar(&floor, "floor", 5*time.Millisecond, "also compare staleness, which may always grow by this much")
	f.BoolVar(&levelsOnly, "levels-only", true, "compare only the required levels and the anomalies that break them")
	f.BoolVar(&all, "all", false, "also show what did not change")
	f.BoolVar(&asJSON, "json", false, "print the comparison as JSON")
	f.Var(&cli.PolicyValue{}, "policy", "file whose limits are compared too, or none (default: none, but stalemate.yaml with --levels-only=false)")
	f.Var(&cli.ReportTargets{}, "report", "report to write, such as junit=junit.xml; repeatable; formats: json, junit, markdown")
	return c
}

// compareNamed compares the last of some runs or verdicts with the others.
func compareNamed(c *cobra.Command, names []string, o diff.Options) (*diff.Diff, error) {
	withoutPolicy := o.LevelsOnly && !c.Flags().Changed("policy")
	if withoutPolicy {
		// Otherwise a history would be checked with stalemate.yaml, and its limits would be compared.
		if err := c.Flag("policy").Value.Set("none"); err != nil {
			return nil, err
		}
	}
	last := len(names) - 1
	baseline, err := readBaseline(c, names[:last], names[last])
	if err != nil {
		return nil, err
	}
	v, err := LoadVerdict(c, names[last])
	if err != nil {
		return nil, err
	}
	if withoutPolicy {
		return diff.Against(baseline, v, o), nil
	}
	p, err := cli.PolicyOf(c)
	if err != nil {
		return nil, err
	}
	var system string
	if run, err := runs.Open(names[last]); err == nil {
		system = run.Info.System
	}
	o.Limits = p.Judge(v, system, cli.Now()).Requirements()
	return diff.Against(baseline, v, o), nil
}
