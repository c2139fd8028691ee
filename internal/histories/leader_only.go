package histories

const (
	fLeaderOnly = "leader-only"
	fieldWrites = "writes"
)

// LeaderOnly declares which operations a node serves only while it believes that it is the leader.
// Other nodes refuse these operations, and do not forward them. So each one that succeeds tells the
// checker that its node was acting as the leader.
type LeaderOnly struct {
	// Paths names the leader-only read paths (ways to read, such as ZooKeeper's "sync"). The empty
	// name stands for reads without a path.
	Paths []string
	// Writes is true if writes are leader-only.
	Writes bool
}

// Event returns the event "leader-only". It applies to the whole history, whatever its position.
func (l LeaderOnly) Event() Event {
	e := Event{Process: Cluster, Type: Info, F: fLeaderOnly, Value: stringList(l.Paths)}
	if l.Writes {
		e.Extra = []Field{{fieldWrites, Bool(true)}}
	}
	return e
}

// LeaderOnly returns the union of all "leader-only" events in the history.
func (h *History) LeaderOnly() (l LeaderOnly) {
	for i := range h.Faults { // all events that are not from clients, not only faults
		e := &h.Faults[i]
		if e.F != fLeaderOnly {
			continue
		}
		l.Writes = l.Writes || e.extraField(fieldWrites) == Bool(true)
		l.Paths = append(l.Paths, namesIn(e.Value)...)
	}
	return l
}

// namesIn returns the strings and keywords in v, which is a list or a single value.
func namesIn(v Value) (names []string) {
	elements, isList := v.Elements()
	if !isList {
		elements = []Value{v}
	}
	for _, element := range elements {
		if name, ok := element.Name(); ok {
			names = append(names, name)
		}
	}
	return names
}
