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
	"checker/episode.go":              {"setEpisodes", "gatherEpisodes"}, // turns the results of package incident into episodes
	"checker/incident_proof.go":       nil,                               // chooses the anomaly that illustrates an episode
	"checker/incident.go":             nil,                               // chooses the episode that reports begin with
	"checker/divergences.go":          nil,                               // adds the stories of divergences
	"checker/divergences_narrator.go": nil,                               // says what these need of a model
	"checker/records_behind.go":       nil,                               // measures lag in records
	"checker/leaders.go":              nil,                               // says who led when
	"checker/explain.go":              nil,                               // words anomalies that have been found and counted
	"checker/explain_brief.go":        nil,                               // words long proofs
	"checker/explain_cause.go":        nil,                               // adds their causes
	"checker/explain_cycle.go":        nil,                               // words the steps of cycles
	"checker/timeline.go":             nil,                               // arranges operations for a picture
	"checker/visualize.go":            nil,                               // draws a history
	// Describes faults.
	"checker/internal/recorded/faults.go": {"FinalReads"},
	// Suggests other options in warnings. The command can take the first values as initial ones.
	"checker/hints.go":         nil,
	"checker/hints_initial.go": {"FirstValues", "earlyObservations", "firstValuesInTransactions"},
	// These complete the proofs of anomalies that have been found.
	"checker/internal/order/older.go": nil,
	"checker/isolation/evidence.go":   nil,
	"checker/logs/evidence.go":        nil,
	// Words anomalies of transactions. Their kinds decide what a policy allows.
	"checker/isolation/explain.go": {"kind", "explain", "tellCircles"},
}

// describingPackages lists packages that are treated like the files in describing. The files named here
// are exceptions, since policies count the periods of deposed leaders.
var describingPackages = map[string][]string{
	"checker/internal/incident": {"periods.go"},
	"checker/internal/narrate":  nil,
	"checker/internal/words":    nil,
}

// onlyDescribes reports whether a mutant is in code that decides nothing.
func (m *mutant) onlyDescribes() bool {
	if deciding, listed := describingPackages[path.Dir(m.file)]; listed {
		return !slices.Contains(deciding, path.Base(m.file))
	}
	deciding, listed := describing[m.file]
	return listed && !slices.Contains(deciding, m.function)
}

// isNamedIn reports whether a file is itself among some arguments.
func isNamedIn(file string, names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return path.Clean(filepath.ToSlash(name)) == file })
}
