package load

import (
	"sync/atomic"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/workloads"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// A check knows that a write failed, but not why. So a run counts the failures that are harmless, and
// keeps their numbers in run.json.

// harmlessMoves counts the moves of leaders that are recorded as failed, and did no harm.
type harmlessMoves struct{ accepted, declined atomic.Int64 }

// add takes the function and the error of an operation. Reads can have the same errors as moves.
func (m *harmlessMoves) add(f, why string) {
	if f != "write" {
		return
	}
	switch why {
	case leadership.Accepted:
		m.accepted.Add(1)
	case string(protocol.ElectionNotNeeded), string(protocol.EligibleLeadersNotAvail), string(protocol.PreferredLeaderNotAvail), string(protocol.NotController):
		m.declined.Add(1)
	}
}

// HarmlessIn counts the harmless leader moves in a history.
func HarmlessIn(events []histories.Event) workloads.Counts {
	var moves harmlessMoves
	for i := range events {
		moves.add(events[i].F, events[i].Error)
	}
	return workloads.Counts{Accepted: moves.accepted.Load(), Declined: moves.declined.Load()}
}

// countingMoves counts them as they are recorded.
type countingMoves struct {
	moves *harmlessMoves
	leadership.Recording
	f string // of the operation in flight
}

func (c *countingMoves) Invoke(e histories.Event) {
	c.f = e.F
	c.Recording.Invoke(e)
}

func (c *countingMoves) Fail(why string) {
	c.Recording.Fail(why)
	c.moves.add(c.f, why)
}
