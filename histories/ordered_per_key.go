package histories

import "slices"

const fOrderedPerKey = "ordered-per-key"

// OrderedPerKey returns the event which says that nodes update some read paths one key after another, in no
// particular order. On such a path, a node may have a newer write to one key while it still lacks an older write
// to another. That is not a divergence. The empty name stands for reads without a path. The event holds for the
// whole history, wherever it stands.
func OrderedPerKey(paths ...string) Event {
	return Event{Process: Cluster, Type: Info, F: fOrderedPerKey, Value: stringList(paths)}
}

// PathsOrderedPerKey returns the paths that the events "ordered-per-key" among some events name.
func PathsOrderedPerKey(events []Event) (paths []string) {
	for i := range events {
		if e := &events[i]; e.F == fOrderedPerKey && !e.Process.IsClient() {
			paths = append(paths, namesIn(e.Value)...)
		}
	}
	return paths
}

// OrderedPerKey reports for each of Paths whether an event "ordered-per-key" names it.
func (h *History) OrderedPerKey() []bool {
	declared := PathsOrderedPerKey(h.Faults)
	isDeclared := make([]bool, len(h.Paths))
	for path, name := range h.Paths {
		isDeclared[path] = slices.Contains(declared, name)
	}
	return isDeclared
}
