package histories

// InstanceRole is the role of the Group whose nodes are the instances of an application that elects a leader.
const InstanceRole = "instance"

const (
	fWorks      = "works"
	fieldToken  = "token"
	fieldLateNS = "late_ns"
	fieldExited = "exited"
)

// Instances returns the instances of an election, or nil if the history is none. An election is a history without
// operations that lists members with the InstanceRole.
func (h *History) Instances() (instances []string) {
	if len(h.Operations) > 0 {
		return nil
	}
	listed := map[string]bool{} // each file of a merged history may list them
	for _, g := range h.Groups() {
		for _, node := range g.Nodes {
			if g.Role == InstanceRole && !listed[node] {
				listed[node] = true
				instances = append(instances, node)
			}
		}
	}
	return instances
}

// Exits is like Resigns for an instance that lost its role because its process ended.
func Exits(node string, earliest int64) Event {
	e := Resigns(node, earliest)
	e.Extra = append(e.Extra, Field{fieldExited, Bool(true)})
	return e
}

// NoticedLate adds to an event of an election that it happened at least some nanoseconds before its time.
func NoticedLate(e Event, by int64) Event {
	if by > 0 {
		e.Extra = append(e.Extra, Field{fieldLateNS, Int(by)})
	}
	return e
}

// Work is something that an instance did as leader.
type Work struct {
	Node string
	// Token is its fencing token, if it has one: a number that is higher for each new leader.
	Token Version
	At    Moment
}

// Works returns the event that records Work. earliest is as in Leads.
func Works(node string, token Version, earliest int64) Event {
	e := termEvent(fWorks, node, earliest)
	if n, known := token.Get(); known {
		e.Extra = append(e.Extra, Field{fieldToken, Int(n)})
	}
	return e
}

// Work returns what the events "works" record, in order.
func (h *History) Work() (all []Work) {
	for i := range h.Faults {
		if e := &h.Faults[i]; e.F == fWorks && e.Node != "" {
			at, _ := e.reportedMoment()
			all = append(all, Work{Node: e.Node, Token: e.numberField(fieldToken), At: at})
		}
	}
	return all
}
