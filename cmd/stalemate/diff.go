package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/diff"
	"github.com/stalemate-io/stalemate/internal/folders"
	"github.com/stalemate-io/stalemate/internal/judge"
	"github.com/stalemate-io/stalemate/reports"
)

func newDiff() *cobra.Command {
	var tolerance float64
	var floor time.Duration
	var asJSON, all bool
	c := &cobra.Command{
		Use:   "diff OLD NEW",
		Short: "Show what got worse between two runs",
		Long: `diff compares two verdicts. Each is the folder of a run or a verdict.json. For each read
path it shows which consistency levels held, how stale reads were, and which anomalies
were found.

Staleness counts as worse if it grew by more than --tolerance plus --floor. A level
that broke or a new kind of anomaly always counts as worse.

` + exitCodes(map[int]string{
			exitHolds: "nothing got worse", exitViolated: "something got worse",
			exitUndecided: "something could not be compared, and nothing else got worse",
			exitFailed:    "the comparison could not be printed",
		}),
		Example: `  stalemate diff main/verdict.json store/latest
  stalemate diff store/zookeeper/20261202T081500.000Z store/latest --tolerance 50 --json`,
		Args: arguments(2, 2),
		RunE: func(c *cobra.Command, args []string) error {
			if tolerance < 0 || floor < 0 {
				return &exitError{exitUsage, errors.New("--tolerance and --floor must not be negative")}
			}
			var verdicts [2]*checker.Verdict
			for i, name := range args {
				v, err := verdictNamed(c, name)
				if err != nil {
					return err
				}
				verdicts[i] = v
			}
			d := diff.Between(verdicts[0], verdicts[1], diff.Tolerance{Share: tolerance / 100, Floor: floor})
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
	if _, err := fmt.Fprintf(out, "%s\n", trendWords[d.Trend]); err != nil {
		return err
	}
	if t.Len() == 0 {
		return nil
	}
	_, err := fmt.Fprintf(out, "\n%s", t)
	return err
}
