package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"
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
}

// tally counts runs. Those that neither show the symptom nor pass are undecided, or fail otherwise.
type tally struct {
	Runs   int `json:"runs"`
	Shown  int `json:"shown"`
	Passed int `json:"passed"`
}

// attributed reports whether the bug explains the result: the schedule shows its symptom, and the
// fixed version never does and passes most runs.
func (r result) attributed() bool {
	return r.Affected.Shown > 0 && r.Fixed.Shown == 0 && 2*r.Fixed.Passed > r.Fixed.Runs
}

// results has the result of each attempt by its name.
type results map[string]result

func readResults(file string) (results, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	all, n := results{}, 0
	for line := range bytes.Lines(text) {
		var r result
		if n++; len(bytes.TrimSpace(line)) == 0 {
			continue
		}
		if err := json.Unmarshal(line, &r); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", file, n, err)
		}
		all[r.Attempt] = r
	}
	return all, nil
}

func (all results) write(file string) error {
	var text bytes.Buffer
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if err := json.NewEncoder(&text).Encode(all[name]); err != nil {
			return err
		}
	}
	return os.WriteFile(file, text.Bytes(), 0o644)
}
