package systems

import (
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// Path is one way to read from a system, with its promise.
type Path struct {
	// Name is the path's name on the command line and in histories.
	Name string
	// Promise is the consistency level that the path has to keep, in the words of
	// verdicts.Level. Across is the level if there are several keys; empty for the same.
	Promise, Across string
	// Text describes in a few words what the path does, Advice what to do about a broken
	// promise.
	Text, Advice string
	// AdviceNeeds has the values of settings, by the names of their flags, without which Advice does not apply.
	AdviceNeeds map[string]string
	// Cached is a path whose answers come from a cache. The cache is read at the end as
	// well, since it can stay behind on its own.
	Cached bool
	// OrderedPerKey is a path that a node updates one key after another, in no particular order. A run records
	// that in its history: see histories.OrderedPerKey.
	OrderedPerKey bool
	// KnownStale is a path that is taken for linearizable, and that the system's makers know not to be.
	// A hunt reports its stale reads, but does not shrink them.
	KnownStale bool
	// Writes is a path on which each read sends a write first.
	Writes bool
}

// HasAdviceFor reports whether the path has advice that applies to a run with these settings. A setting that the run lacks
// may have any value.
func (p Path) HasAdviceFor(settings map[string]string) bool {
	for name, needed := range p.AdviceNeeds {
		if value, isSet := settings[name]; isSet && value != needed {
			return false
		}
	}
	return p.Advice != ""
}

// Promises returns the promise of each path to clients of this many keys.
func Promises(paths []Path, keys int) map[string]string {
	promises := map[string]string{}
	for _, p := range paths {
		promises[p.Name] = p.Promise
		if keys > 1 && p.Across != "" {
			promises[p.Name] = p.Across
		}
	}
	return promises
}

// ParsePaths turns a comma-separated list of names, or "all", into paths, in the
// order of paths.
func ParsePaths(list string, paths []Path) ([]Path, error) {
	if strings.TrimSpace(list) == "all" {
		return paths, nil
	}
	wanted := map[string]bool{}
	for name := range strings.SplitSeq(list, ",") {
		wanted[strings.TrimSpace(name)] = true
	}
	var chosen []Path
	var names []string
	for _, p := range paths {
		names = append(names, p.Name)
		if wanted[p.Name] {
			chosen = append(chosen, p)
			delete(wanted, p.Name)
		}
	}
	for name := range wanted {
		expected := "expected " + strings.Join(names, ", ") + ", separated by commas, or all"
		if name == "all" {
			return nil, fmt.Errorf("no read path %q among others; %s", name, expected)
		}
		return nil, fmt.Errorf("no read path %q; %s", name, suggest.Or(name, append(names, "all"), expected))
	}
	return chosen, nil
}
