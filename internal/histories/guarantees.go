package histories

// Some conclusions about leaders rest on an assumption about the system, and a result normally
// lists the assumptions that it needed. A history can declare that its system guarantees an
// assumption.

const fGuarantees = "guarantees"

// Guarantees returns the event "guarantees", which declares that the named assumptions about
// leaders are true of the system. Results then no longer list these assumptions. The event applies
// to the whole history, unless the history contradicts it.
//
// For example, Raft guarantees "returns-following": a restarted node comes back as a follower.
func Guarantees(assumptions ...string) Event {
	return Event{Process: Cluster, Type: Info, F: fGuarantees, Value: stringList(assumptions)}
}

// Guarantees returns the names of all assumptions that the history's "guarantees" events declare.
func (h *History) Guarantees() (assumptions []string) {
	for i := range h.Faults { // all events that are not from clients, not only faults
		if e := &h.Faults[i]; e.F == fGuarantees {
			assumptions = append(assumptions, namesIn(e.Value)...)
		}
	}
	return assumptions
}
