package checkcmd

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/judging/diff"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/text/inert"
	"github.com/stalemate-io/stalemate/internal/text/junit"
)

// This file formats the result of the command diff as text, JSON, Markdown or JUnit. A diff.Diff
// has a Change for each thing that was compared, such as a consistency level or the staleness of
// reads. The Trend of a change is Worse, Better, Same, Open (it could not be compared) or
// Unpromised (it changed, but does not count).

// diffReports are the formats of diff --report.
var diffReports = cli.ReportWriters[*diff.Diff]{
	"json":     func(w io.Writer, d *diff.Diff) error { return cli.PrintJSON(w, d) },
	"junit":    writeDiffJUnit,
	"markdown": writeDiffMarkdown,
}

// trendWords has the headline for each overall trend.
var trendWords = map[diff.Trend]string{
	diff.Worse:  "worse",
	diff.Open:   "nothing is known to be worse, yet not all could be compared",
	diff.Better: "better",
	diff.Same:   "the same",
}

func diffHeadline(d *diff.Diff) string {
	if d.Runs > 1 {
		return fmt.Sprintf("%s (baseline: %d runs)", trendWords[d.Trend], d.Runs)
	}
	return trendWords[d.Trend]
}

// diffTable returns a table with a row for each change. Things that stayed the same are included
// only if includeSame is set.
func diffTable(changes []diff.Change, includeSame bool) *reports.Table {
	t := reports.NewTable("path", "what", "old", "new", "")
	for _, change := range changes {
		if includeSame || change.Trend != diff.Same {
			t.Row(cmp.Or(change.Path, "all"), change.What, change.Old, change.New, string(change.Trend))
		}
	}
	return t
}

func printDiff(out io.Writer, d *diff.Diff, asJSON, all bool) error {
	if asJSON {
		return cli.PrintJSON(out, d)
	}
	text := diffHeadline(d) + "\n"
	if t := diffTable(d.Changes, all); t.Len() > 0 {
		text += "\n" + t.String() + diffAdvice(d)
	}
	_, err := io.WriteString(out, text)
	return err
}

// diffAdvice returns a hint to print below the table, or "".
func diffAdvice(d *diff.Diff) string {
	isUnpromised := func(c diff.Change) bool { return c.Trend == diff.Unpromised }
	isWorseBeyondStaleness := func(c diff.Change) bool { return c.Trend == diff.Worse && !c.OfStaleness() }
	switch {
	case slices.ContainsFunc(d.Changes, isUnpromised):
		return "\nWhat is unpromised varies from run to run, and does not count.\n"
	case d.Trend == diff.Worse && !slices.ContainsFunc(d.Changes, isWorseBeyondStaleness):
		return "\nOnly staleness got worse, and it varies between real runs. To leave it out, use\n--levels-only.\n"
	}
	return ""
}

// changesWorstFirst returns all changes in this order: worse, could not be compared, better or
// unpromised, and the same.
func changesWorstFirst(d *diff.Diff) []diff.Change {
	rank := map[diff.Trend]int{diff.Worse: -2, diff.Open: -1, diff.Better: 0, diff.Unpromised: 0, diff.Same: 1}
	return slices.SortedStableFunc(slices.Values(d.Changes), func(a, b diff.Change) int { return rank[a.Trend] - rank[b.Trend] })
}

// maxChangesInMarkdown keeps the Markdown report far below the size limit of a GitHub job summary.
const maxChangesInMarkdown = 100

func writeDiffMarkdown(w io.Writer, d *diff.Diff) error {
	changes := slices.DeleteFunc(changesWorstFirst(d), func(c diff.Change) bool { return c.Trend == diff.Same })
	shown := min(len(changes), maxChangesInMarkdown)
	const includeSame = false
	text := fmt.Sprintf("## %s: compared with earlier runs\n\nResult: %s.\n\n%s", reports.Result(d.Answer()), diffHeadline(d), diffTable(changes[:shown], includeSame).Markdown())
	if shown < len(changes) {
		text += fmt.Sprintf("%d more changes are left out.\n", len(changes)-shown)
	}
	_, err := io.WriteString(w, text+strings.TrimPrefix(diffAdvice(d), "\n"))
	return err
}

// writeDiffJUnit writes a test case for each thing that was compared. A change for the worse is a
// failure, and something that could not be compared is an error. Changes that do not count become
// properties of the suite instead of test cases.
func writeDiffJUnit(w io.Writer, d *diff.Diff) error {
	const name = "stalemate diff"
	const includeSame = false
	suite := junit.Suite{Name: name, Out: diffHeadline(d) + "\n" + diffTable(d.Changes, includeSame).String()}
	facts := []junit.Property{{Name: "trend", Value: string(d.Trend)}, {Name: "baseline_runs", Value: fmt.Sprint(d.Runs)}}
	for _, change := range changesWorstFirst(d) {
		c := junit.Case{Class: name, Name: inert.Text(cmp.Or(change.Path, "all") + ": " + change.Title())}
		result := &junit.Result{Type: string(change.Trend), Message: inert.Text(fmt.Sprintf("before: %s; now: %s", change.Old, change.New))}
		switch change.Trend {
		case diff.Worse:
			c.Failure = result
		case diff.Open:
			c.Error = result
		case diff.Unpromised:
			facts = append(facts, junit.Property{Name: c.Name, Value: "unpromised; " + result.Message})
			continue
		}
		suite.Add(c)
	}
	suite.Properties = junit.NewProperties(facts)
	return junit.Write(w, name, []junit.Suite{suite})
}
