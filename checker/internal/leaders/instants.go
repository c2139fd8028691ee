package leaders

import (
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// instant is a point in a history. It has a time and a position, which is the index of an event.
//
// Positions alone cannot order all instants. An event may say "n2 took over between 4 s and 5 s", and
// the lower bound of 4 s has no event of its own. So instants are ordered by time, and the position
// only breaks ties. In a history without times, all times are 0, so the positions decide.
type instant struct {
	time     int64
	position int32
}

var (
	startOfTime = instant{math.MinInt64, -1}
	endOfTime   = instant{math.MaxInt64, histories.Open}
)

func (i instant) before(other instant) bool {
	return i.time < other.time || (i.time == other.time && i.position < other.position)
}

func earlier(a, b instant) instant {
	if b.before(a) {
		return b
	}
	return a
}

func later(a, b instant) instant {
	if a.before(b) {
		return b
	}
	return a
}

// clock converts the times and positions of one history to instants.
type clock struct {
	// hasTimes is set if all operations, faults and reports about roles have times. Otherwise the clock
	// ignores all times, since an event with a time cannot be compared with one that has none.
	hasTimes bool
	// clockError is by how many nanoseconds the clocks that recorded the history may differ.
	clockError int64
}

func hasAllTimes(h *histories.History, faults faultList, reports []histories.RoleReport) bool {
	lacksTime := func(op histories.Operation) bool {
		return op.Call == histories.UnknownTime || op.Return == histories.UnknownTime
	}
	return !slices.ContainsFunc(h.Operations, lacksTime) &&
		!slices.ContainsFunc(faults, func(f recorded.Fault) bool { return f.From == histories.UnknownTime }) &&
		!slices.ContainsFunc(reports, func(r histories.RoleReport) bool { return r.At.Latest == histories.UnknownTime })
}

func (c *clock) instant(time int64, position int32) instant {
	if !c.hasTimes {
		time = 0
	}
	return instant{time, position}
}

// sent returns when the client sent an operation.
func (c *clock) sent(op *histories.Operation) instant { return c.instant(op.Call, op.Invoked) }

// returned returns when the client got the response to an operation.
func (c *clock) returned(op *histories.Operation) instant { return c.instant(op.Return, op.Completed) }

// earliest returns the lower bound on when a change, such as a takeover, really happened.
//
// If the change was noticed late (m.Earliest < m.Latest), it happened some time before its event. A
// clock without times cannot tell how many operations ran in between, so the bound is then
// startOfTime.
func (c *clock) earliest(m histories.Moment) instant {
	if !c.hasTimes && m.Earliest < m.Latest {
		return startOfTime
	}
	return c.instant(m.Earliest, m.Position)
}

// latest returns the upper bound on when a change really happened. It adds clockError, since the
// change and an operation may have been timed by different clocks. The method returned need not do
// that, because Operation.Return already includes the error.
func (c *clock) latest(m histories.Moment) instant {
	return c.instant(m.Latest+c.clockError, m.Position)
}
