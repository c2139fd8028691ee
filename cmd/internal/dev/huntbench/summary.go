package main

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/median"
)

// renderSummary returns the tables of the published page, which have a row for each group.
func renderSummary(subjects []subject, all results) string {
	bugs := "\n| planted bugs | found | median time |\n|---|--:|--:|\n"
	alarms := "\n| hunts | systems | searched | faults | false alarms |\n|---|--:|--:|--:|--:|\n"
	for _, g := range groups {
		var tried [][]huntResult
		for _, s := range subjects {
			if tries := all.forSubject(s); s.group == g && len(tries) > 0 {
				tried = append(tried, tries)
			}
		}
		if g.correct {
			alarms += alarmsRow(g, tried)
		} else {
			bugs += bugsRow(g, tried)
		}
	}
	return bugs + alarms
}

// bugsRow sums up the tries of each bug of a group.
func bugsRow(g subjectGroup, tried [][]huntResult) string {
	var times []time.Duration
	for _, tries := range tried {
		if after, found := timeToFind(tries); found {
			times = append(times, after)
		}
	}
	return fmt.Sprintf("| %s | %d of %d | %s |\n", g.title, len(times), len(tried), formatSeconds(median.Of(times)))
}

// alarmsRow sums up the tries of each correct system of a group.
func alarmsRow(g subjectGroup, tried [][]huntResult) string {
	tries := slices.Concat(tried...)
	faults, searched := totalEffort(tries)
	return fmt.Sprintf("| %s | %d | %.0f min | %d | %d |\n", g.title, len(tried), searched.Minutes(), faults, len(symptomCells(tries)))
}
