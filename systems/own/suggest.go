package own

import (
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/systems"
)

// otherWords are names that other tools use for a key.
var otherWords = map[string]string{
	"duration": "time", "time-limit": "time", "vus": "clients", "concurrency": "clients", "driver": "client",
	"nemesis": "faults", "command": "processes", "commands": "processes", "nodes": "processes",
	"service": "services", "port": "ports", "read": "reads", "write": "writes", "timeout": "op-timeout",
	"init": "setup", "bootstrap": "setup", "healthcheck": "ready", "readiness": "ready",
}

// Unknown returns the error about a key that is neither one of the system nor one of the
// experiment's settings.
func (s *System) Unknown(g Given, settings []string) error {
	known := slices.AppendSeq(settings, maps.Keys(keys))
	slices.Sort(known)
	known = slices.Compact(known)
	if like := closest(g.Name, known); like != "" {
		return s.fail(g.Line, "no setting %q; did you mean %s?", g.Name, like)
	}
	return s.fail(g.Line, "no setting %q: expected %s", g.Name, strings.Join(known, ", "))
}

// closest returns the known word that was probably meant, "" if none is similar.
func closest(word string, known []string) (like string) {
	if meant := otherWords[strings.ToLower(word)]; slices.Contains(known, meant) {
		return meant
	}
	least := 3
	for _, k := range known {
		if d := distance(strings.ToLower(word), k); d < least && d < len(k)-1 {
			least, like = d, k
		}
	}
	return like
}

// distance returns how many letters have to be added, removed or replaced to turn one
// word into another.
func distance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := diagonal
			if a[i] != b[j] {
				cost = 1 + min(diagonal, row[j], row[j+1])
			}
			diagonal, row[j+1] = row[j+1], cost
		}
	}
	return row[len(b)]
}

// Wrong returns the error about a value that a setting does not accept.
func (s *System) Wrong(g Given, setting systems.Setting) error {
	expected := map[string]string{"int": "a whole number", "float": "a number", "duration": "a duration, such as 30s"}[setting.Type()]
	if setting.Of != nil {
		expected = systems.Either(setting.Of)
	}
	return s.fail(g.Line, "%s: expected %s, found %q", g.Name, expected, g.Value)
}
