package main

import (
	"fmt"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/text/english"
)

func renderTables(all results) string { return bugTable(all) + otherHuntsNote(all) + surveyTable(all) }

func bugTable(all results) string {
	var rows strings.Builder
	reproduced := 0
	hunts := 0
	found := 0
	for _, b := range bugs {
		written, hunted := all[b.scheduleName()], all[b.huntName()]
		if written.isExplainedByBug() || hunted.isExplainedByBug() {
			reproduced++
		}
		if hunted.Attempt != "" {
			hunts++
		}
		if hunted.isExplainedByBug() {
			found++
		}
		fmt.Fprintf(&rows, "| [%s](%s) | %s | %s | %s | %s | %s |\n",
			b.id, b.source, b.effect, b.affected, huntCell(hunted), scheduleCell(b, written), fixedCell(b, written, hunted))
	}
	return fmt.Sprintf("\nOf %d bugs, %d are reproduced. An unaided hunt was run for %d, and found %d of these.\n\n", len(bugs), reproduced, hunts, found) +
		"| bug | effect | affected | unaided hunt | written schedule | fixed version |\n|---|---|---|---|---|---|\n" + rows.String()
}

func (t tally) formatShown() string { return fmt.Sprintf("%d of %d", t.Shown, t.Runs) }

func huntCell(r result) string {
	after := ""
	if r.Searched > 0 {
		after = fmt.Sprintf(" after %v", r.Searched.Round(time.Second))
	}
	switch {
	case r.Attempt == "":
		return "not run"
	case !r.Seen:
		return fmt.Sprintf("missed%s, in %d trials", after, r.Trials)
	case r.isExplainedByBug():
		return fmt.Sprintf("**found**%s; repeats %s", after, r.Affected.formatShown())
	}
	return fmt.Sprintf("symptom%s, not attributed; repeats %s", after, r.Affected.formatShown())
}

func scheduleCell(b bug, r result) string {
	word := "missed"
	switch {
	case r.Attempt == "":
		return "none"
	case r.isExplainedByBug():
		word = "**reproduced**"
	case r.Affected.Shown > 0:
		word = "symptom, not attributed"
	}
	if b.schedule == "" {
		return fmt.Sprintf("%s without faults: %s with `%s`", word, r.Affected.formatShown(), b.flags)
	}
	return fmt.Sprintf("%s: [%s](../../%s)", word, r.Affected.formatShown(), b.scheduleFile())
}

func fixedCell(b bug, written, hunted result) string {
	t := tally{written.Fixed.Runs + hunted.Fixed.Runs, written.Fixed.Shown + hunted.Fixed.Shown, written.Fixed.Passed + hunted.Fixed.Passed}
	if t.Runs == 0 {
		return b.fixed + ": not run"
	}
	text := fmt.Sprintf("%s: %d of %d pass", b.fixed, t.Passed, t.Runs)
	if t.Passed < t.Runs {
		text += fmt.Sprintf(", %d with the symptom", t.Shown)
	}
	return text
}

// otherHuntsNote names the bugs that the table shows as found, although an earlier hunt missed them. Without it,
// repeating a hunt until it succeeds would make the table look better.
func otherHuntsNote(all results) string {
	var missed []string
	for _, b := range bugs {
		if r := all[b.huntName()]; r.isExplainedByBug() && r.Earlier.Shown < r.Earlier.Runs {
			missed = append(missed, b.id)
		}
	}
	if len(missed) == 0 {
		return ""
	}
	return "\nNot every hunt finds " + english.List(missed) + ".\n"
}

func surveyTable(all results) string {
	text := ""
	for _, s := range surveys {
		if r, ok := all[s.name()]; ok {
			text += fmt.Sprintf("| %s | %v | %d | %d of %d | %d |\n", s.system+" "+s.version, r.Searched.Round(time.Second), r.Faults,
				r.CrashedPoints, r.Points, len(r.Findings))
		}
	}
	if text == "" {
		return ""
	}
	return "\n### Current versions\n\n| hunt | time | faults | crash points tried | findings |\n|---|---|---:|---:|---:|\n" + text
}
