package histories

const (
	fLeaderOnly = "leader-only"
	fieldWrites = "writes"
)

// LeaderOnly is what a node serves only while it takes itself for the leader. Other nodes refuse such
// an operation, and do not forward it. So each one that succeeds shows the role of its node.
type LeaderOnly struct {
	// Paths are read paths. The empty name stands for reads without a path.
	Paths  []string
	Writes bool
}

// Event returns the event "leader-only". It holds for the whole history, wherever it stands.
func (l LeaderOnly) Event() Event {
	e := Event{Process: Cluster, Type: Info, F: fLeaderOnly, Value: stringList(l.Paths)}
	if l.Writes {
		e.Extra = []Field{{fieldWrites, Bool(true)}}
	}
	return e
}

// LeaderOnly returns what the events "leader-only" of the history say together.
func (h *History) LeaderOnly() (l LeaderOnly) {
	for i := range h.Faults {
		e := &h.Faults[i]
		if e.F != fLeaderOnly {
			continue
		}
		l.Writes = l.Writes || e.extraField(fieldWrites) == Bool(true)
		l.Paths = append(l.Paths, namesIn(e.Value)...)
	}
	return l
}

// namesIn returns the names in a list, or a single name.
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
