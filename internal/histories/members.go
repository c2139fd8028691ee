package histories

const (
	fMembers  = "members"
	fieldRole = "role"
)

// Group lists all nodes of a cluster that have one role, such as Kafka's brokers or its
// controllers. Role is empty if all nodes of the cluster are alike.
type Group struct {
	Role  string
	Nodes []string
}

// Event returns the event "members", which records the group in a history. Without it, a checker
// would not know of the nodes that no client has used.
func (g Group) Event() Event {
	e := Event{Process: Cluster, Type: Info, F: fMembers, Value: stringList(g.Nodes)}
	if g.Role != "" {
		e.Extra = []Field{{fieldRole, String(g.Role)}}
	}
	return e
}

// Groups returns the groups that the "members" events record, in order. events is usually
// History.Faults, which despite its name holds every event that is not from a client.
func Groups(events []Event) (groups []Group) {
	for i := range events {
		e := &events[i]
		if e.F != fMembers || e.Process != Cluster {
			continue
		}
		values, _ := e.Value.Elements()
		role, _ := e.extraField(fieldRole).Name()
		if nodes := nodeNames(values); nodes != nil {
			groups = append(groups, Group{Role: role, Nodes: nodes})
		}
	}
	return groups
}
