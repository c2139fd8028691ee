package main

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/median"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
)

// renderSummary returns the tables of the published page, which have a row for each group.
func renderSummary(subjects []subject, all results) string {
	bugs := "\n| planted bugs | found | median time |\n|---|--:|--:|\n"
	alarms := "\n| hunts | systems | searched | faults | false alarms |\n|---|--:|--:|--:|--:|\n"
	for _, g := range groups {
		tried := all.ofTried(g.membersAmong(subjects))
		if g.correct {
			tries := slices.Concat(tried...)
			faults, searched := totalEffort(tries)
			alarms += fmt.Sprintf("| %s | %d | %.0f min | %d | %d |\n", g.title, len(tried), searched.Minutes(), faults, len(symptomCells(tries)))
		} else {
			times := timesToFind(tried)
			bugs += fmt.Sprintf("| %s | %d of %d | %s |\n", g.title, len(times), len(tried), formatSeconds(median.Of(times)))
		}
	}
	return bugs + alarms
}

// renderTables returns a table for each group that has one of the subjects.
func renderTables(subjects []subject, all results) string {
	var text strings.Builder
	for _, g := range groups {
		members := g.membersAmong(subjects)
		if len(members) == 0 {
			continue
		}
		tried := all.ofTried(members)
		tries := slices.Concat(tried...)
		sum := fmt.Sprintf("Found: %d of %d.", len(timesToFind(tried)), len(members))
		header := bugHeader
		if g.correct {
			sum = fmt.Sprintf("False alarms: %d.", len(symptomCells(tries)))
			header = correctHeader
		}
		if len(tried) == 0 {
			sum = "Not run."
		} else if len(tried) < len(members) {
			sum += fmt.Sprintf(" Not run: %d of %d.", len(members)-len(tried), len(members))
		}
		if unrecovered := slices.DeleteFunc(tries, func(t huntResult) bool { return !t.NoRecovery }); len(unrecovered) > 0 {
			sum += fmt.Sprintf(" Tries with no recovery: %d.", len(unrecovered))
		}
		fmt.Fprintf(&text, "\n## %s\n\n%s\n\n%s", g.title, sum, header)
		for _, s := range members {
			text.WriteString(formatRow(s, all.forSubject(s)))
		}
	}
	return text.String() + renderCostTable(subjects, all) + samePlays(subjects, all)
}

// timesToFind takes the tries of each bug, and returns the timeToFind of those that were found.
func timesToFind(tried [][]huntResult) (times []time.Duration) {
	for _, tries := range tried {
		if after, found := timeToFind(tries); found {
			times = append(times, after)
		}
	}
	return times
}

// timeToFind returns the median time to the finding, if most tries found one. A miss counts as longer
// than any time, and of two middle times the longer one is taken.
func timeToFind(tries []huntResult) (time.Duration, bool) {
	if times := findingTimes(tries); len(times) > len(tries)/2 {
		return times[len(tries)/2], true
	}
	return 0, false
}

// findingTimes returns the times of the findings that came within their limits, the shortest first.
func findingTimes(tries []huntResult) []time.Duration {
	times := xslices.ConvertAll(xslices.Filter(tries, huntResult.foundInTime), func(t huntResult) time.Duration { return t.After })
	slices.Sort(times)
	return times
}

// logTime matches the time in a line of the planted store's log, which differs in each try.
var logTime = regexp.MustCompile(`\d{4}/\d\d/\d\d [\d:.]+ `)

// The columns for subjects with a bug, and for correct ones.
const (
	bugHeader     = "| bug | found by seeds | median | slowest | first symptom |\n|---|--:|--:|--:|---|\n"
	correctHeader = "| subject | seeds with an alarm | searched | faults a minute | first symptom |\n|---|--:|--:|--:|---|\n"
)

func formatRow(s subject, tries []huntResult) string {
	var cells []string
	switch {
	case s.obstacle != "" || len(tries) == 0:
		cells = []string{"not run", "", "", s.obstacle}
	case s.group.correct:
		cells = correctCells(tries)
	default:
		cells = bugCells(tries)
	}
	return fmt.Sprintf("| `%s` | %s |\n", s.name, strings.Join(cells, " | "))
}

func bugCells(tries []huntResult) []string {
	times := findingTimes(tries)
	middle := "**missed**"
	if after, ok := timeToFind(tries); ok {
		middle = formatSeconds(after)
	}
	var slowest string
	switch {
	case len(tries) == 1: // it is the median
	case len(times) < len(tries):
		slowest = "missed"
	default:
		slowest = formatSeconds(slices.Max(times))
	}
	return []string{fmt.Sprintf("%d/%d", len(times), len(tries)), middle, slowest, cmp.Or(symptomCells(tries)...)}
}

func correctCells(tries []huntResult) []string {
	faults, searched := totalEffort(tries)
	alarms := symptomCells(tries)
	return []string{fmt.Sprintf("%d/%d", len(alarms), len(tries)), formatSeconds(searched), fmt.Sprintf("%.0f", perMinute(faults, searched)), cmp.Or(alarms...)}
}

// totalEffort returns how many faults took effect in the tries, and how long they searched.
func totalEffort(tries []huntResult) (faults int, searched time.Duration) {
	for _, t := range tries {
		faults += t.Faults
		searched += t.Searched
	}
	return faults, searched
}

// symptomCells returns what the tries found, also past their limits, as text for a cell.
func symptomCells(tries []huntResult) []string {
	withSymptom := xslices.Filter(tries, func(t huntResult) bool { return t.Symptom != "" })
	return xslices.ConvertAll(withSymptom, func(t huntResult) string {
		return strings.NewReplacer("|", `\|`, "\n", " ").Replace(logTime.ReplaceAllString(t.Symptom, ""))
	})
}

func formatSeconds(d time.Duration) string {
	if d < 5*time.Second {
		return fmt.Sprintf("%.1f s", d.Seconds())
	}
	return fmt.Sprintf("%.0f s", d.Seconds())
}

func perMinute(n int, d time.Duration) float64 { return float64(n) / max(d, time.Second).Minutes() }
