package main

import (
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/jsonl"
)

// result is what one attempt showed.
type result struct {
	Attempt string `json:"attempt"`
	// Affected and Fixed count the runs of a schedule, which is written or from a hunt.
	Affected tally `json:"affected,omitzero"`
	Fixed    tally `json:"fixed,omitzero"`
	// A hunt searched for so long. If Seen, it stopped at a trial with the bug's symptom.
	Searched time.Duration `json:"searched_ns,omitempty"`
	Seen     bool          `json:"seen,omitempty"`
	Trials   int           `json:"trials,omitempty"`
	Faults   int           `json:"faults,omitempty"`
	Findings []string      `json:"findings,omitempty"`
	// Its trials passed so many crash points, and crashed a node at some of them.
	Points        int `json:"points,omitempty"`
	CrashedPoints int `json:"crashed_points,omitempty"`
	// Earlier counts the hunts that this one replaced, and how many of them saw the symptom.
	Earlier tally `json:"earlier,omitzero"`
}

// tally counts runs. Runs that neither show the symptom nor pass are undecided, or fail otherwise.
type tally struct {
	Runs   int `json:"runs"`
	Shown  int `json:"shown"`
	Passed int `json:"passed"`
}

// isExplainedByBug reports whether the bug explains the result: the schedule shows its symptom, and the
// fixed version never does and passes most runs.
func (r result) isExplainedByBug() bool {
	return r.Affected.Shown > 0 && r.Fixed.Shown == 0 && 2*r.Fixed.Passed > r.Fixed.Runs
}

// results has the result of each attempt by its name.
type results map[string]result

// add replaces the result of an attempt, and keeps count of the hunts before it.
func (all results) add(r result) {
	if old := all[r.Attempt]; old.Trials > 0 {
		r.Earlier = old.Earlier
		r.Earlier.Runs++
		if old.Seen {
			r.Earlier.Shown++
		}
	}
	all[r.Attempt] = r
}

func readResults(file string) (results, error) {
	all := results{}
	return all, jsonl.Read(file, func(r result) { all[r.Attempt] = r })
}
