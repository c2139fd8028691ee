package histories

import (
	"slices"
	"sync"
)

// spanCache keeps the last result of FaultSpans for a fork of a history. A check needs the faults and terms in some
// twenty places, and pairing thousands of events each time would take a tenth of the check.
//
// History.Faults is public and may change at any time. So the cache keeps its own copy of the events, and compares it.
type spanCache struct {
	mu     sync.Mutex
	events []Event
	spans  []FaultSpan
}

// faultSpans is like FaultSpans. The cache may be nil.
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

// equalForSpans compares the fields that FaultSpans reads.
func equalForSpans(a, b Event) bool {
	return a.Index == b.Index && a.Time == b.Time && a.F == b.F && a.Value == b.Value && a.Node == b.Node && a.Error == b.Error &&
		slices.Equal(a.Extra, b.Extra)
}
