package own

import (
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// otherWords are names that other tools use for a key.
var otherWords = map[string]string{
	"duration": "time", "time-limit": "time", "vus": "clients", "concurrency": "clients", "driver": "client",
	"nemesis": "faults", "command": "processes", "commands": "processes", "nodes": "processes",
	"service": "services", "port": "ports", "read": "reads", "write": "writes", "timeout": "op-timeout",
	"init": "setup", "bootstrap": "setup", "healthcheck": "ready", "readiness": "ready",
}

// Keys lists the keys of a file that describe its system. A file may also have the settings of an
// experiment.
func Keys() []string { return slices.Sorted(maps.Keys(keys)) }

// Unknown returns the error about a key that is neither one of the system nor one of the
// experiment's settings.
func (s *System) Unknown(g Given, settings []string) error {
	known := append(Keys(), settings...)
	hint := suggest.Listed(g.Name, known, "stalemate help settings")
	if meant := otherWords[strings.ToLower(g.Name)]; slices.Contains(known, meant) {
		hint = suggest.Question(meant)
	}
	return s.fail(g.Line, "no setting %s; %s", quoteName(g.Name), hint)
}

// Wrong returns the error about a value that a setting does not accept.
func (s *System) Wrong(g Given, setting systems.Setting) error {
	expected := map[string]string{"int": "a whole number", "float": "a number", "duration": "a duration, such as 30s"}[setting.Type()]
	if setting.Of != nil {
		expected = suggest.Either(setting.Of)
	}
	if meant := suggest.Closest(g.Value, setting.Of); meant != "" {
		return s.fail(g.Line, "%s: no value %q; %s", g.Name, g.Value, suggest.Question(meant))
	}
	return s.fail(g.Line, "%s: expected %s, found %s", g.Name, expected, quoteIfPlain(g.Value))
}
