package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// subject is a system in a place.
type subject struct{ title, system, place string }

var (
	push       = subject{"push, processes", "push", "local"}
	kraft      = subject{"kraft, processes", "kraft", "local"}
	kafkaZK    = subject{"kafka-zk", "kafka-zk", "local"}
	kafkaKRaft = subject{"kafka-kraft", "kafka-kraft", "local"}
	subjects   = []subject{{"push, simulated", "push", "sim"}, push, kafkaZK, {"kraft, simulated", "kraft", "sim"}, kraft, kafkaKRaft}
)

// run returns result.Run for a cell, or "" if the subject cannot run without a guard.
func (s subject) run(t troubles.Trouble, guarded bool) string {
	run := s.system + " --on " + s.place + " --trouble " + t.Name
	switchable := s.system == push.system && t.Guard != ""
	switch {
	case guarded && switchable:
		return run + " --guards-on " + t.Guard
	case guarded || switchable:
		return run
	}
	return ""
}

func allRuns() (runs []string) {
	for _, t := range troubles.OfMetadata() {
		for _, s := range subjects {
			runs = append(runs, s.run(t, true), s.run(t, false))
		}
	}
	return slices.DeleteFunc(runs, func(run string) bool { return run == "" })
}

// cell sums up the results of one command.
type cell struct {
	runs, moments, worstLagMS int
	classes                   map[verdicts.Class]int
}

func cellOf(results []result, run string) cell {
	c := cell{classes: map[verdicts.Class]int{}}
	for _, r := range results {
		if r.Run != run {
			continue
		}
		c.runs++
		c.classes[r.Broker]++
		c.worstLagMS = max(c.worstLagMS, r.WorstLagMS)
		if r.MomentCame {
			c.moments++
		}
	}
	return c
}

// worstVerdict returns the worst class among the decided runs.
func (c cell) worstVerdict() string {
	switch {
	case c.runs == 0:
		return "-"
	case c.classes[verdicts.ClassDivergent] > 0:
		return "**divergent**"
	case c.classes[verdicts.ClassOrderedLag] > 0:
		return "lag"
	case c.classes[verdicts.ClassLinearizable] > 0:
		return "linearizable"
	}
	return "undecided"
}

func (c cell) String() string {
	text := c.worstVerdict()
	if c.runs == 0 {
		return text
	}
	if n := c.classes[verdicts.ClassDivergent]; n > 0 {
		text += fmt.Sprint(" in ", n)
	}
	lag := fmt.Sprintf("%.1f s", float64(c.worstLagMS)/1000)
	if c.worstLagMS < 100 {
		lag = "under 0.1 s"
	}
	return text + fmt.Sprintf(", %s, %d/%d", lag, c.moments, c.runs)
}

func formatRow(cells ...string) string { return "| " + strings.Join(cells, " | ") + " |\n" }

func formatHeader(titles ...string) string {
	return "\n" + formatRow(titles...) + strings.Repeat("|---", len(titles)) + "|\n"
}

func wholeTable(results []result) string {
	titles := []string{"trouble"}
	for _, s := range subjects {
		titles = append(titles, s.title)
	}
	text := formatHeader(titles...)
	add := func(title string, t troubles.Trouble, guarded bool) {
		cells := []string{title}
		for _, s := range subjects {
			cells = append(cells, cellOf(results, s.run(t, guarded)).String())
		}
		text += formatRow(cells...)
	}
	for _, t := range troubles.OfMetadata() {
		add("`"+t.Name+"`", t, true)
		if t.Guard != "" {
			add("… without its guard", t, false)
		}
	}
	return text
}
