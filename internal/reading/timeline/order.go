package timeline

import (
	"math"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/radix"
	"github.com/stalemate-io/stalemate/internal/machine/hugepages"
)

// sortedEdges returns all events in the order of time, with each completion later by the clock error.
func (t *Timeline) sortedEdges(clockError time.Duration) []edge {
	all := make([]edge, 0, 2*t.N+len(t.faults))
	hugepages.Prefer(all)
	for i := range t.faults {
		all = append(all, edge{time: t.faults[i].time, id: edgeID(-1 - i)})
	}
	for i := range int32(t.N) {
		s := t.span(i)
		all = append(all, edge{time: s.events[0].time, id: edgeID(2 * i)})
		if s.outcome != 0 {
			all = append(all, edge{time: s.events[1].time + int64(clockError), id: edgeID(2*i + 1)})
		}
	}
	return radix.Sorted(all, func(e edge) int64 { return e.time })
}

// A Ordering says how the times of a timeline order its events.
type Ordering struct {
	// ClockError is how far the clocks of two clients may differ, and Rounding is the error of computed times.
	ClockError, Rounding time.Duration
	// Stamped says which time of an operation is logged, in each file.
	Stamped map[string]StampedSide
	// AreRows is set if records are whole operations, which need not be in their client's order.
	AreRows bool
	// KeepsNumbers is set if a client keeps its number after it has reported an unknown outcome.
	KeepsNumbers bool
}

// Findings is what ordering the events has shown.
type Findings struct {
	HasCloseOperations bool // one is called so soon after the end of another that rounding may hide an overlap
	// Split counts the operations that needed a second number of their client. Sessions has the client of each
	// operation as if none did.
	Split    int
	Sessions []int32
	// Names has what the files call each client whose number is not from them. It is "" if they name no client.
	Names map[int32]string
	// Replaced lists the names that are no numbers.
	Replaced []string
}

// InOrder passes on the events in the order of their times. An operation precedes another only if
// it returned more than the clock error before the other's call. Events cannot say that two operations of
// a client overlap, so it continues under a second number. The caller may take that back with the sessions.
func (t *Timeline) InOrder(o Ordering, take func(*Item) error) (found Findings, err error) {
	if t.hasUnknownStarts {
		t.resolveUnknownStarts()
	}
	for _, c := range t.clients {
		t.takeTurns(c, o)
	}
	edges := t.sortedEdges(o.ClockError)
	for from, to := 0, 0; from < len(edges); from = to {
		for to < len(edges) && edges[to].time == edges[from].time {
			to++
		}
		if to-from > 1 {
			t.breakTie(edges[from:to])
		}
	}
	found.HasCloseOperations = o.Rounding > 0 && t.hasCallSoonAfterReturn(edges, o.Rounding)
	found.Sessions = make([]int32, 0, t.N)
	numbers := numberClients(t.clients)
	found.Names = numbers.names
	found.Replaced = numbers.replaced
	it := new(Item)
	for _, e := range edges {
		switch {
		case e.id < 0:
			t.takeFault(it, int(-1-e.id))
		case e.id%2 == 1:
			t.releaseNumber(t.span(int32(e.id / 2)))
			t.unpackEvent(it, e)
		default:
			s := t.span(int32(e.id / 2))
			if t.assignNumber(s, numbers) {
				found.Split++
			}
			found.Sessions = append(found.Sessions, t.sessionOf(s, o))
			t.unpackEvent(it, e)
		}
		if err := take(it); err != nil {
			return found, err
		}
	}
	return found, nil
}

// A StampedSide says which time of an operation is logged, if the other is computed from a duration.
type StampedSide uint8

const (
	BothStamped StampedSide = iota
	StartStamped
	EndStamped
)

// UnknownStart is the time of a call if the record has only the time at which the client gave up.
const UnknownStart = math.MinInt64 / 2

// resolveUnknownStarts moves such calls to the earliest time of all files, since they may have begun at any time.
func (t *Timeline) resolveUnknownStarts() {
	earliest := int64(math.MaxInt64)
	for i := range int32(t.N) {
		s := t.span(i)
		if s.events[0].time == UnknownStart {
			earliest = min(earliest, s.events[1].time)
		} else {
			earliest = min(earliest, s.events[0].time)
		}
	}
	for i := range int32(t.N) {
		if call := &t.span(i).events[0]; call.time == UnknownStart {
			call.time = earliest
		}
	}
}

// hasCallSoonAfterReturn reports whether some operation is called at most a time after another returned.
func (t *Timeline) hasCallSoonAfterReturn(edges []edge, within time.Duration) bool {
	var last, earlier *edge // the last return, and the last one before its time
	for i := range edges {
		e := &edges[i]
		switch {
		case e.id < 0:
		case e.id%2 == 1:
			if last != nil && last.time < e.time {
				earlier = last
			}
			last = e
		default:
			for _, done := range []*edge{last, earlier} {
				if done != nil && done.time < e.time && e.time-done.time <= int64(within) {
					return true
				}
			}
		}
	}
	return false
}
