package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/forensics"
	"github.com/stalemate-io/stalemate/cmd/internal/diff"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/reading/folders"
	"github.com/stalemate-io/stalemate/runs"
)

func newDiff() *cobra.Command {
	var tolerance float64
	var floor time.Duration
	var asJSON, all, levelsOnly bool
	c := &cobra.Command{
		Use:   "diff OLD... NEW",
		Short: "Show what got worse since earlier runs",
		Long: `diff compares a new run with a baseline of old ones. Each is the folder of a run or a
verdict.json. OLD may also be a folder with several of them. For each read path diff shows which
consistency levels held, how stale reads were, and which anomalies were found.

Something is worse only if it is worse than in every old run. Staleness counts as worse if it grew
by more than --tolerance plus --floor. So does a level that broke, a new kind of anomaly, and
the first lost write. So does a limit, or a condition of --fail-on, that was kept and is broken
now. It may come from any of the runs, or from the policy.

Real runs are never alike. In a pipeline, use five old runs and --levels-only. That leaves out
staleness. Beyond what a path promises, it counts only that the path begins to diverge.

A new run cannot be compared if it is undecided, or tested less than the old ones.

` + exitCodes(map[int]string{
			exitHolds: "nothing got worse", exitViolated: "something got worse",
			exitUndecided: "something could not be compared, and nothing else got worse",
			exitFailed:    "the comparison or a report could not be written",
		}),
		Example: `  stalemate diff main/verdict.json store/latest
  stalemate diff baseline store/latest --levels-only
  stalemate diff store/zookeeper/20261202T081500.000Z store/latest --tolerance 50 --json`,
		Args: arguments(2, -1),
		RunE: func(c *cobra.Command, args []string) error {
			if tolerance < 0 || floor < 0 {
				return &exitError{exitUsage, errors.New("--tolerance and --floor must not be negative")}
			}
			if t, refused := diffReports.refuse(c); refused {
				return &exitError{exitUsage, fmt.Errorf("--report %s=%s: diff does not support this format; expected json, junit or markdown", t.format, t.file)}
			}
			d, err := compareNamed(c, args, diff.Options{Tolerance: diff.Tolerance{Share: tolerance / 100, Floor: floor}, LevelsOnly: levelsOnly})
			if err != nil {
				return errors.Join(err, failedReports(c, c.CommandPath(), err))
			}
			if err := printDiff(c.OutOrStdout(), d, asJSON, all); err != nil {
				return &exitError{exitFailed, err}
			}
			return diffReports.finish(c, d, d.Answer().ExitCode())
		},
	}
	f := c.Flags()
	f.Float64Var(&tolerance, "tolerance", 25, "percent by which staleness may grow")
	f.DurationVar(&floor, "floor", 5*time.Millisecond, "growth of staleness that never counts as worse")
	f.BoolVar(&levelsOnly, "levels-only", false, "compare only levels and kinds of anomaly, as far as they are promised")
	c.MarkFlagsMutuallyExclusive("levels-only", "tolerance")
	c.MarkFlagsMutuallyExclusive("levels-only", "floor")
	f.BoolVar(&all, "all", false, "also show what did not change")
	f.BoolVar(&asJSON, "json", false, "print the comparison as JSON")
	f.Var(&policyValue{}, "policy", "file whose limits are compared too, or none (default: stalemate.yaml if it exists, but none with --levels-only)")
	f.Var(&reportTargets{}, "report", "report to write, such as junit=junit.xml; repeatable; formats: json, junit, markdown")
	return c
}

// compareNamed compares the last of some runs or verdicts with the others.
func compareNamed(c *cobra.Command, names []string, o diff.Options) (*diff.Diff, error) {
	last := len(names) - 1
	baseline, err := baselineNamed(c, names[:last], names[last])
	if err != nil {
		return nil, err
	}
	v, err := verdictNamed(c, names[last])
	if err != nil {
		return nil, err
	}
	if o.LevelsOnly && !c.Flags().Changed("policy") {
		return diff.Against(baseline, v, o), nil
	}
	p, err := policyOf(c)
	if err != nil {
		return nil, err
	}
	var system string
	if run, err := runs.Open(names[last]); err == nil {
		system = run.Info.System
	}
	o.Limits = p.Judge(v, system, now()).Requirements()
	return diff.Against(baseline, v, o), nil
}

// verdictNamed reads the verdict of a run's folder or of a file.
func verdictNamed(c *cobra.Command, name string) (*checker.Verdict, error) {
	if folders.IsFolder(name) {
		r, err := storedRun(c, judge.Subject{Name: name}, judge.Options{})
		return r.Verdict, err
	}
	text, err := readSmall(c, name)
	if err != nil {
		return nil, err
	}
	var ofLogs forensics.Report
	if json.Unmarshal(text, &ofLogs) == nil && ofLogs.Verdict != "" && ofLogs.Files != nil {
		return nil, &exitError{exitUsage, fmt.Errorf("%s: this is a report on servers' logs, and diff compares only runs and histories; "+
			"to fail on what logs show, use `stalemate check LOGS --fail-on divergence`", name)}
	}
	v, err := checker.ParseVerdict(text, name)
	if err != nil {
		return nil, &exitError{exitUsage, err}
	}
	return v, nil
}
