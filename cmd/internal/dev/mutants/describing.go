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
	"checker/episode.go":                    {"gatherEpisodes", "takeEpisodesOfPaths", "addEpisodesOfTogether"}, // turns the results of package incident into episodes
	"internal/verdicts/incident_ranking.go": nil,                                                                // chooses the episode that reports begin with
	"checker/divergences.go":                nil,                                                                // adds the stories of divergences
	"checker/divergences_of_episodes.go":    nil,
	"checker/divergences_of_splits.go":      nil,
	"checker/divergences_proofs.go":         nil,
	"checker/divergences_other.go":          nil,
	"checker/records_behind.go":             nil,             // measures lag in the records of a log
	"checker/timeline.go":                   nil,             // arranges operations for a picture
	"checker/internal/findings/episodes.go": {"SetEpisodes"}, // chooses the anomaly that illustrates an episode
	// These word episodes and overlaps.
	"internal/verdicts/episode_story.go": nil,
	"internal/verdicts/election_text.go": nil,
	// Describes faults.
	"checker/internal/recorded/faults.go": {"FinalReads"},
	// Suggests other options in warnings. The command can take the first values as initial ones.
	"checker/internal/hints/hints.go":        nil,
	"checker/internal/hints/initial.go":      {"FirstValues", "earlyObservations", "firstValuesInTransactions"},
	"checker/internal/objects/late_write.go": nil,
	// These complete the proofs of anomalies that have been found.
	"checker/internal/order/older.go":        nil,
	"checker/internal/isolation/evidence.go": nil,
	"checker/internal/logs/evidence.go":      nil,
	// Words anomalies of transactions. Their kinds decide what a policy allows.
	"checker/internal/isolation/explain.go": {"kind", "explain", "tellCircles"},
}

// describingPackages lists packages that are treated like the files in describing. The files named here
// are exceptions, since policies count the periods of deposed leaders, and the kinds of causal anomalies.
var describingPackages = map[string][]string{
	"checker/internal/drawing":  nil,
	"checker/internal/explain":  {"causal.go"},
	"checker/internal/incident": {"periods.go"},
	"checker/internal/narrate":  nil,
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
