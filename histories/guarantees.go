package histories

const fGuarantees = "guarantees"

// Guarantees returns the event that says that some assumptions about leaders are true of the system, such as
// "returns-following" of Raft. An answer does not name such an assumption. The event holds for the whole history,
// unless the history contradicts it.
func Guarantees(assumptions ...string) Event {
	return Event{Process: Cluster, Type: Info, F: fGuarantees, Value: stringList(assumptions)}
}

// Guarantees returns the assumptions that the events "guarantees" of the history name.
func (h *History) Guarantees() (assumptions []string) {
	for i := range h.Faults {
		if e := &h.Faults[i]; e.F == fGuarantees {
			assumptions = append(assumptions, namesIn(e.Value)...)
		}
	}
	return assumptions
}
