package html

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
)

// clock returns the position of events on the time axis. If a history has no times,
// it uses the positions of events instead: the order is right, the distances mean
// nothing.
type clock struct {
	h *histories.History
	// timed is false if positions are used instead of times.
	timed bool
	// end is the time of the last event, in microseconds.
	end float64
	// unitName names a position on an axis without times. Operations from a user's log go by their lines, so there a
	// position must not look like the number of an operation.
	unitName string
}

func newClock(h *histories.History) *clock {
	lacksTime := func(op histories.Operation) bool { return op.Call == histories.UnknownTime }
	c := &clock{h: h.Fork(), timed: !slices.ContainsFunc(h.Operations, lacksTime)} // a fork keeps its labels
	c.unitName = "event"
	if len(h.Operations) > 0 && h.OriginOf(&h.Operations[0]).Line > 0 {
		c.unitName = "position"
	}
	for i := range h.Operations {
		call, _, _ := c.span(&h.Operations[i])
		c.end = max(c.end, call, c.endOf(&h.Operations[i]))
	}
	for i := range h.Faults {
		if c.timed {
			c.end = max(c.end, float64(h.Faults[i].Time)/1000)
		}
	}
	c.end = max(c.end, 1)
	return c
}

// perPosition is the number of microseconds that a position is drawn as.
const perPosition = 1000

// unit returns the number of microseconds in a unit of an axis, which is a second or a position.
func (c *clock) unit() float64 {
	if c.timed {
		return 1e6
	}
	return perPosition
}

// span returns when an operation was called and returned, in microseconds; over is
// false if it did not return.
func (c *clock) span(op *histories.Operation) (call, ret float64, over bool) {
	if !c.timed {
		return float64(op.Invoked) * perPosition, float64(op.Completed) * perPosition, op.Completed != histories.Open
	}
	return float64(op.Call) / 1000, float64(op.Return) / 1000, op.Return != histories.OpenTime && op.Return != histories.UnknownTime
}

// window returns a fault's span in microseconds.
func (c *clock) window(f *checker.FaultWindow) (from, to float64) {
	if !c.timed || f.From == histories.UnknownTime {
		from, to = float64(f.Start)*perPosition, float64(f.Stop)*perPosition
		if f.Stop == histories.Open {
			to = c.end
		}
		return from, to
	}
	from, to = float64(f.From)/1000, float64(f.To)/1000
	if f.To == histories.OpenTime {
		to = c.end
	}
	return from, max(from, to)
}

// text formats a time in seconds, or a position.
func (c *clock) text(us float64) string {
	if !c.timed {
		return fmt.Sprintf("%s %.0f", c.unitName, us/perPosition)
	}
	return timetext.Timestamp(timetext.FromMS(us / 1000))
}
