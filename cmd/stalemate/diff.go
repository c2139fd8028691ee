package main

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/diff"
	"github.com/stalemate-io/stalemate/cmd/internal/folders"
	"github.com/stalemate-io/stalemate/cmd/internal/judge"
	"github.com/stalemate-io/stalemate/reports"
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
the first lost write.

Real runs are never alike. In a pipeline, use five old runs and --levels-only. That leaves out
staleness. Beyond what a path promises, it counts only that the path begins to diverge.

A new run cannot be compared if it is undecided, or tested less than the old ones.

` + exitCodes(map[int]string{
			exitHolds: "nothing got worse", exitViolated: "something got worse",
			exitUndecided: "something could not be compared, and nothing else got worse",
			exitFailed:    "the comparison could not be printed",
		}),
		Example: `  stalemate diff main/verdict.json store/latest
  stalemate diff baseline store/latest --levels-only
  stalemate diff store/zookeeper/20261202T081500.000Z store/latest --tolerance 50 --json`,
		Args: arguments(2, -1),
		RunE: func(c *cobra.Command, args []string) error {
			if tolerance < 0 || floor < 0 {
				return &exitError{exitUsage, errors.New("--tolerance and --floor must not be negative")}
			}
			last := len(args) - 1
			baseline, err := baselineNamed(c, args[:last], args[last])
			if err != nil {
				return err
			}
			v, err := verdictNamed(c, args[last])
			if err != nil {
				return err
			}
			d := diff.Against(baseline, v, diff.Options{Tolerance: diff.Tolerance{Share: tolerance / 100, Floor: floor}, LevelsOnly: levelsOnly})
			if err := printDiff(c, d, asJSON, all); err != nil {
				return &exitError{exitFailed, err}
			}
			switch d.Trend {
			case diff.Worse:
				return &exitError{code: exitViolated}
			case diff.Open:
				return &exitError{code: exitUndecided}
			}
			return nil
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
	return c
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
	v, err := checker.ParseVerdict(text, name)
	if err != nil {
		return nil, &exitError{exitUsage, err}
	}
	return v, nil
}

// trendWords describes each trend.
var trendWords = map[diff.Trend]string{
	diff.Worse:  "worse",
	diff.Open:   "nothing is known to be worse, yet not all could be compared",
	diff.Better: "better",
	diff.Same:   "the same",
}

func printDiff(c *cobra.Command, d *diff.Diff, asJSON, all bool) error {
	out := c.OutOrStdout()
	if asJSON {
		return printJSON(out, d)
	}
	t := reports.NewTable("path", "what", "old", "new", "")
	for _, change := range d.Changes {
		if all || change.Trend != diff.Same {
			path := change.Path
			if path == "" {
				path = "all"
			}
			t.Row(path, change.What, change.Old, change.New, string(change.Trend))
		}
	}
	headline := trendWords[d.Trend]
	if d.Runs > 1 {
		headline += fmt.Sprintf(" (baseline: %d runs)", d.Runs)
	}
	if _, err := fmt.Fprintln(out, headline); err != nil {
		return err
	}
	if t.Len() == 0 {
		return nil
	}
	_, err := fmt.Fprintf(out, "\n%s%s", t, diffAdvice(d))
	return err
}

// diffAdvice returns what follows the table, or "".
func diffAdvice(d *diff.Diff) string {
	has := func(is func(diff.Change) bool) bool { return slices.ContainsFunc(d.Changes, is) }
	switch {
	case has(func(c diff.Change) bool { return c.Trend == diff.Unpromised }):
		return "\nWhat is unpromised varies from run to run, and does not count.\n"
	case d.Trend == diff.Worse && !has(func(c diff.Change) bool { return c.Trend == diff.Worse && !c.OfStaleness() }):
		return "\nOnly staleness got worse, and it varies between real runs. To leave it out, use\n--levels-only.\n"
	}
	return ""
}
