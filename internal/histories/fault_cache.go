package histories

import (
	"slices"
	"sync"
)

// faultCache keeps what is derived from the faults of a history that a check has copied with
// History.Fork. A check needs the spans and the terms in about twenty places each, and a history with
// roles on its answers may have an event for every other operation.
//
// History.Faults holds every event that is not from a client. That is a public field, which the
// caller may change at any time. So the cache keeps a copy of the events, and starts again if they
// differ.
type faultCache struct {
	mu      sync.Mutex
	events  []Event
	nodes   []string // of the history, which decide how the events spell theirs
	keys    int
	derived *derivedFaults
}

// derivedFaults computes each result when it is first needed. Callers must not change the results.
type derivedFaults struct {
	spans   func() []FaultSpan
	reports func() []RoleReport
	terms   func() []Term
}

func newDerivedFaults(h *History) *derivedFaults {
	h = new(*h) // the caller may replace the fields of its history before a result is needed
	d := &derivedFaults{
		spans:   sync.OnceValue(func() []FaultSpan { return FaultSpans(h.Faults) }),
		reports: sync.OnceValue(h.findRoleReports),
	}
	d.terms = sync.OnceValue(func() []Term { return buildTerms(d.reports()) })
	return d
}

// derived returns what is derived from the faults, from the cache if the history has one.
func (h *History) derived() *derivedFaults {
	c := h.faults
	if c == nil || len(h.Faults) == 0 {
		return newDerivedFaults(h)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	hasSameNames := c.keys == len(h.Keys) && slices.Equal(c.nodes, h.Nodes)
	if !hasSameNames || !equalEvents(c.events, h.Faults) {
		c.events = slices.Clone(h.Faults)
		for i := range c.events {
			c.events[i].Extra = slices.Clone(c.events[i].Extra)
		}
		c.nodes = slices.Clone(h.Nodes)
		c.keys = len(h.Keys)
		source := *h
		source.Faults = c.events
		c.derived = newDerivedFaults(&source)
	}
	return c.derived
}

// equalEvents reports whether two lists are equal in all fields that spans and reports depend on.
func equalEvents(first, second []Event) bool {
	if len(first) != len(second) {
		return false
	}
	for i := range first {
		a, b := &first[i], &second[i]
		isAtSamePlace := a.Index == b.Index && a.Time == b.Time && a.Node == b.Node && a.Key == b.Key
		saysTheSame := a.F == b.F && a.Value == b.Value && a.Error == b.Error && slices.Equal(a.Extra, b.Extra)
		if !isAtSamePlace || !saysTheSame {
			return false
		}
	}
	return true
}
