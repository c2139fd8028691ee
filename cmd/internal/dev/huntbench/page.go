package main

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/median"
)

// tables returns a table for each group that has one of the subjects.
func tables(subjects []subject, all results) string {
	var text strings.Builder
	for _, g := range groups {
		var rows strings.Builder
		var count, tried, found, alarms int
		for _, s := range subjects {
			if s.group != g {
				continue
			}
			tries := all.of(s)
			count++
			if len(tries) > 0 {
				tried++
			}
			if _, ok := timeToFind(tries); ok {
				found++
			}
			for _, t := range tries {
				if t.Symptom != "" {
					alarms++
				}
			}
			rows.WriteString(row(s, tries))
		}
		if count == 0 {
			continue
		}
		sum := fmt.Sprintf("Found: %d of %d.", found, count)
		measure := "median"
		if g.correct {
			sum = fmt.Sprintf("False alarms: %d.", alarms)
			measure = "searched"
		}
		if tried == 0 {
			sum = "Not run."
		} else if tried < count {
			sum += fmt.Sprintf(" Not run: %d of %d.", count-tried, count)
		}
		fmt.Fprintf(&text, "\n## %s\n\n%s\n\n| subject | result | %s | by seed | first symptom | no recovery | faults a minute |\n|---|---|--:|---|---|--:|--:|\n%s",
			g.title, sum, measure, rows.String())
	}
	return text.String() + costs(subjects, all) + samePlays(subjects, all)
}

// timeToFind returns the median time to the finding, if most tries found one. A miss counts as longer
// than any time, and of two middle times the longer one is taken.
func timeToFind(tries []try) (time.Duration, bool) {
	const never = time.Duration(math.MaxInt64)
	times := slices.Repeat([]time.Duration{never}, len(tries))
	for i, t := range tries {
		if t.found() {
			times[i] = t.After
		}
	}
	if middle := median.Of(times); len(tries) > 0 && middle != never {
		return middle, true
	}
	return 0, false
}

// logTime matches the time in a line of the planted store's log, which differs in each try.
var logTime = regexp.MustCompile(`\d{4}/\d\d/\d\d [\d:.]+ `)

func row(s subject, tries []try) string {
	if s.obstacle != "" {
		return fmt.Sprintf("| `%s` | not run: %s | | | | | |\n", s.name, s.obstacle)
	}
	if len(tries) == 0 {
		return fmt.Sprintf("| `%s` | not run | | | | | |\n", s.name)
	}
	var seeds, symptoms []string
	var found, noRecovery, faults int
	var searched time.Duration
	for _, t := range tries {
		seeds = append(seeds, fmt.Sprintf("%d: %s", t.Seed, outcome(s, t)))
		if t.Symptom != "" {
			symptoms = append(symptoms, strings.NewReplacer("|", `\|`, "\n", " ").Replace(logTime.ReplaceAllString(t.Symptom, "")))
		}
		if t.found() {
			found++
		}
		if t.NoRecovery {
			noRecovery++
		}
		faults += t.Faults
		searched += t.Searched
	}
	result := fmt.Sprintf("missed: found with %d of %d seeds", found, len(tries))
	measure := ""
	switch after, ok := timeToFind(tries); {
	case s.group.correct && len(symptoms) > 0:
		result = fmt.Sprintf("**false alarm** with %d of %d seeds", len(symptoms), len(tries))
		measure = seconds(searched)
	case s.group.correct:
		result = fmt.Sprintf("no alarm with %d of %[1]d seeds", len(tries))
		measure = seconds(searched)
	case ok:
		result = fmt.Sprintf("**found** with %d of %d seeds", found, len(tries))
		measure = seconds(after)
	}
	return fmt.Sprintf("| `%s` | %s | %s | %s | %s | %d | %.0f |\n", s.name, result, measure, strings.Join(seeds, "; "),
		cmp.Or(symptoms...), noRecovery, perMinute(faults, searched))
}

// outcome says when a try found something, or how long it searched in vain.
func outcome(s subject, t try) string {
	switch {
	case t.Symptom == "":
		return "none in " + seconds(t.Searched)
	case t.found() || s.group.correct:
		return seconds(t.After)
	}
	return fmt.Sprintf("%s, past the limit of %s", seconds(t.After), seconds(t.Limit))
}

func seconds(d time.Duration) string {
	if d < 5*time.Second {
		return fmt.Sprintf("%.1f s", d.Seconds())
	}
	return fmt.Sprintf("%.0f s", d.Seconds())
}

func perMinute(n int, d time.Duration) float64 { return float64(n) / max(d, time.Second).Minutes() }
