package histories

import (
	"slices"
	"sync"
)

// spanCache caches the last result of FaultSpans for a history that a check has copied with
// History.Fork. A check needs the spans in about twenty places, and pairing thousands of events
// each time would take a tenth of its time.
//
// The spans (faults with their start and end) are computed from History.Faults, which holds every
// event that is not from a client. That is a public field, which the caller may change at any time.
// So the cache keeps a copy of the events, and recomputes the spans if they differ.
type spanCache struct {
	mu     sync.Mutex
	events []Event
	spans  []FaultSpan
}

// faultSpans returns FaultSpans(events), from the cache if possible. c may be nil.
func (c *spanCache) faultSpans(events []Event) []FaultSpan {
	if c == nil || len(events) == 0 {
		return FaultSpans(events)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if !slices.EqualFunc(c.events, events, equalForSpans) {
		c.events = slices.Clone(events)
		for i := range c.events {
			c.events[i].Extra = slices.Clone(events[i].Extra)
		}
		c.spans = FaultSpans(events)
	}
	return slices.Clone(c.spans)
}

// equalForSpans reports whether two events are equal in all fields that FaultSpans reads.
func equalForSpans(a, b Event) bool {
	return a.Index == b.Index && a.Time == b.Time && a.F == b.F && a.Value == b.Value && a.Node == b.Node && a.Error == b.Error &&
		slices.Equal(a.Extra, b.Extra)
}
