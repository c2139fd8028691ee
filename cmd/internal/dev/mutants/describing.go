package main

import (
	"path"
	"path/filepath"
	"slices"
)

// describing lists the files that only word or draw a result that is already decided. A mistake in
// them changes no answer, class or exit code. Each has the names of its functions that do decide
// something, and are mutated like any other. So is every file that is not listed.
var describing = map[string][]string{
	"checker/cause.go":           nil, // says which faults may be a cause
	"checker/cause_proof.go":     nil, // does so for anomalies
	"checker/cause_text.go":      nil, // words those faults
	"checker/onset.go":           nil, // finds when a node went wrong
	"checker/replay.go":          nil, // tells a replay from a loss, for texts and warnings
	"checker/episode.go":         nil, // groups wrong reads by node and time
	"checker/episode_periods.go": nil, // collects the reads of each group
	"checker/deposed.go":         nil, // finds the reads of deposed leaders
	"checker/stranded.go":        nil, // finds who is to blame for writes that were rolled back
	"checker/incident.go":        nil, // chooses the episode that reports begin with
	"checker/failover.go":        nil, // measures overlaps
	"checker/episode_text.go":    nil, // words those groups
	"checker/explain.go":         nil, // words anomalies that have been found and counted
	"checker/explain_brief.go":   nil, // words long proofs
	"checker/leader_change.go":   nil, // counts the reads around a change of leader
	"checker/leaders.go":         nil, // says who led when, for episodes
	"checker/timeline.go":        nil, // arranges operations for a picture
	"checker/visualize.go":       nil, // draws a history
	// Describes faults.
	"checker/faults.go": {"finalReads"},
	// Suggests other options in warnings. The command can take the first values as initial ones.
	"checker/hints.go": {"FirstValues"},
	// Words anomalies of transactions. Their kinds decide what a policy allows.
	"checker/isolation/explain.go": {"kind", "explain", "tellCircles"},
}

// onlyDescribes reports whether a mutant is in code that decides nothing.
func (m *mutant) onlyDescribes() bool {
	deciding, listed := describing[m.file]
	return listed && !slices.Contains(deciding, m.function)
}

// named reports whether a file is itself among some arguments.
func named(file string, names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return path.Clean(filepath.ToSlash(name)) == file })
}
