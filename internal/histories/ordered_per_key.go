package histories

import "slices"

const fOrderedPerKey = "ordered-per-key"

// OrderedPerKey returns the event "ordered-per-key", which declares that the given read paths (ways
// to read, such as from a broker's cache) keep the order of writes only within each key. On such a
// path, a node may show a newer write to one key while it still lacks an older write to another
// key. The checker then does not report that as a divergence.
//
// The empty name stands for reads without a path. The event applies to the whole history, whatever
// its position.
func OrderedPerKey(paths ...string) Event {
	return Event{Process: Cluster, Type: Info, F: fOrderedPerKey, Value: stringList(paths)}
}

// PathsOrderedPerKey returns all paths that the "ordered-per-key" events declare. events is usually
// History.Faults, which despite its name holds every event that is not from a client.
func PathsOrderedPerKey(events []Event) (paths []string) {
	for i := range events {
		if e := &events[i]; e.F == fOrderedPerKey && !e.Process.IsClient() {
			paths = append(paths, namesIn(e.Value)...)
		}
	}
	return paths
}

// OrderedPerKey reports, for each element of h.Paths, whether an "ordered-per-key" event declares
// it.
func (h *History) OrderedPerKey() []bool {
	declared := PathsOrderedPerKey(h.Faults)
	isDeclared := make([]bool, len(h.Paths))
	for path, name := range h.Paths {
		isDeclared[path] = slices.Contains(declared, name)
	}
	return isDeclared
}
