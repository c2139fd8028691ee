// Package grid arranges and words the table of troubles by systems, so that the terminal, Markdown and HTML say the same.
package grid

import (
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Cell is what the brokers of one system answered under one trouble, over all runs.
type Cell struct {
	Trouble string        `json:"trouble"`
	System  string        `json:"system"`
	Place   systems.Place `json:"on"`
	Off     []string      `json:"guards_off,omitempty"`
	// Refused says why the system cannot have the trouble.
	Refused string `json:"refused,omitempty"`
	// Runs counts the runs with a verdict. Moments counts how many of these runs triggered the
	// trouble.
	Runs       int                    `json:"runs"`
	Moments    int                    `json:"moments"`
	Verdicts   map[verdicts.Class]int `json:"verdicts,omitempty"`
	LagWorstMS float64                `json:"lag_worst_ms"`
	// Untested counts the verdicts of the runs that neither triggered the trouble nor diverged.
	// Verdicts includes these runs, but the table does not count them.
	Untested map[verdicts.Class]int `json:"untested_verdicts,omitempty"`
	// Example is the run that reports tell. It is nil if there is no run.
	Example *Run `json:"example,omitempty"`
}

// Run is one run of a cell.
type Run struct {
	Seed    int64          `json:"seed"`
	Verdict verdicts.Class `json:"verdict"`
	// Moment is nil if the trouble has none.
	Moment *verdicts.TestedTrouble `json:"moment,omitempty"`
	// Command repeats the run, and Dir is its folder if it was kept.
	Command string `json:"command"`
	Dir     string `json:"run,omitempty"`
	// Episode is the worst of the brokers, or nil.
	Episode *verdicts.Episode `json:"-"`
	// DeposedLeader is the worst episode of a deposed leader on another read path, or nil.
	DeposedLeader *verdicts.Episode `json:"-"`
}

// Column returns the head of the column of a system.
func Column(system string, withoutGuard bool) string {
	if withoutGuard {
		return system + " without guard"
	}
	return system
}

// Subject is like Column, but names the guard that is off, if one is.
func Subject(system, guardOff string) string {
	if guardOff != "" {
		return system + " without its guard " + guardOff
	}
	return system
}

// Entry words a cell. Its Cell is nil where nothing was to be run.
type Entry struct{ *Cell }

func (e Entry) untestedRuns() int {
	runs := 0
	for _, n := range e.Untested {
		runs += n
	}
	return runs
}

func (e Entry) testedRuns() int { return e.Runs - e.untestedRuns() }

// ShownClass returns the class under which the table counts a run. Every broker's cache can lag, so a
// run without a stale read was only lucky. As linearizable, it would look like a better design.
func ShownClass(class verdicts.Class) verdicts.Class {
	if class == verdicts.ClassLinearizable {
		return verdicts.ClassOrderedLag
	}
	return class
}

func (e Entry) testedRunsWith(class verdicts.Class) (runs int) {
	for verdict, n := range e.Verdicts {
		if ShownClass(verdict) == class {
			runs += n - e.Untested[verdict]
		}
	}
	return runs
}

// sawNoStaleRead reports whether all runs that tested the trouble were linearizable.
func (e Entry) sawNoStaleRead() bool {
	return e.testedRuns() > 0 && e.testedRuns() == e.Verdicts[verdicts.ClassLinearizable]-e.Untested[verdicts.ClassLinearizable]
}

// Class returns the worst verdict of the runs that tested the trouble, or "" if no run did.
func (e Entry) Class() verdicts.Class {
	for _, class := range []verdicts.Class{verdicts.ClassDivergent, verdicts.ClassUndecided, verdicts.ClassOrderedLag} {
		if e.Cell != nil && e.testedRunsWith(class) > 0 {
			return class
		}
	}
	return ""
}

// ClassWord returns the name of a class in a readable form.
func ClassWord(c verdicts.Class) string { return strings.ReplaceAll(string(c), "-", " ") }

// Verdict returns the worst verdict, and how many runs had it.
func (e Entry) Verdict() string {
	switch {
	case e.Cell == nil:
		return "-"
	case e.Refused != "":
		return "refused"
	case e.Runs == 0:
		return "no result"
	case e.testedRuns() == 0:
		return "not triggered"
	case e.Runs == 1:
		return ClassWord(e.Class())
	}
	return fmt.Sprintf("%s %d/%d", ClassWord(e.Class()), e.testedRunsWith(e.Class()), e.testedRuns())
}

// Figures returns what stands below the verdict: the worst lag of real runs, and how many runs
// did not trigger the trouble.
func (e Entry) Figures() string {
	if e.Cell == nil || e.testedRuns() == 0 {
		return ""
	}
	var figures []string
	if e.sawNoStaleRead() {
		figures = append(figures, "missed by chance")
	} else if e.Place != systems.Simulator { // see DifferentFaults
		figures = append(figures, "up to "+timetext.CompactLag(timetext.FromMS(e.LagWorstMS))+" old")
	}
	if n := e.untestedRuns(); n > 0 {
		figures = append(figures, fmt.Sprintf("%d not triggered", n))
	}
	return strings.Join(figures, ", ")
}

// Guards names the guards that were off, if any were.
func (e Entry) Guards() string {
	if e.Cell == nil || len(e.Off) == 0 {
		return ""
	}
	return english.List(e.Off) + " off"
}
