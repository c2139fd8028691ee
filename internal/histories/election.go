package histories

// This file has the events for testing an application's leader election. In such a test no client
// reads or writes. The history only records which instances (running copies of the application)
// took or lost the leadership, and when they did work as the leader. Events are recorded when a
// change is noticed, so each can also carry bounds on when it really happened.
//
// Despite its name, History.Faults holds every event that is not from a client, including these.

// InstanceRole is the Role of the Group that lists the application's instances.
const InstanceRole = "instance"

// The name (Event.F) of the event for work, and the names of fields in Event.Extra.
const (
	fWorks      = "works"
	fieldLateNS = "late_ns"
	fieldExited = "exited"
)

// Instances returns the instances that take part in the election, or nil if the history is not an
// election test. A history is one if it has no operations and lists members with the InstanceRole.
func (h *History) Instances() (instances []string) {
	if len(h.Operations) > 0 {
		return nil
	}
	listed := map[string]bool{} // a history merged from several files may list an instance repeatedly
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

// Exits is like Resigns, for an instance that lost the leadership because its process ended.
func Exits(node string, earliest int64) Event {
	e := Resigns(node, earliest)
	e.Extra = append(e.Extra, Field{fieldExited, Bool(true)})
	return e
}

// NoticedLate returns e with a field which says that the change was noticed late: it happened at
// least delayNS nanoseconds before the event was recorded. This tightens the upper bound,
// Moment.Latest. The field counts only in an event that also has a lower bound (the parameter
// earliest of Leads).
func NoticedLate(e Event, delayNS int64) Event {
	if delayNS > 0 {
		e.Extra = append(e.Extra, Field{fieldLateNS, Int(delayNS)})
	}
	return e
}

// Work is something that an instance did as leader.
type Work struct {
	Node string
	// Token is the fencing token that came with the work, if any: a number that is higher for each
	// new leader.
	Token Version
	At    Moment
}

// Works returns the event "works", which records that node did Work at some time from earliest on.
// If earliest is UnknownTime, it did so at the time of the event.
func Works(node string, token Version, earliest int64) Event {
	e := termEvent(fWorks, node, earliest)
	if n, known := token.Get(); known {
		e.Extra = append(e.Extra, Field{FieldToken, Int(n)})
	}
	return e
}

// Work returns all work that the history's "works" events record, in order.
func (h *History) Work() (all []Work) {
	for i := range h.Faults {
		if e := &h.Faults[i]; e.F == fWorks && e.Node != "" {
			at, _ := e.reportedMoment()
			all = append(all, Work{Node: e.Node, Token: e.numberField(FieldToken), At: at})
		}
	}
	return all
}
