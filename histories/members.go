package histories

const (
	fMembers  = "members"
	fieldRole = "role"
)

// Group is the nodes of a cluster that have one role. Where all nodes are alike, Role is empty.
type Group struct {
	Role  string
	Nodes []string
}

// Event returns the event "members", with which a history says that these are all nodes of the role.
// Operations name only the nodes that clients use.
func (g Group) Event() Event {
	e := Event{Process: Cluster, Type: Info, F: fMembers, Value: stringList(g.Nodes)}
	if g.Role != "" {
		e.Extra = []Field{{fieldRole, String(g.Role)}}
	}
	return e
}

// Groups returns the groups that events such as those of History.Faults record, in their order.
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
