package experiment

import (
	"sync/atomic"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/systems/protocol"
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

// harmlessIn counts those moves in a history.
func harmlessIn(events []histories.Event) workloads.Counts {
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

func keepHarmless(run *runs.Run, c workloads.Counts) error {
	info := run.Info
	info.Harmless = runs.Harmless{Accepted: int(c.Accepted), Declined: int(c.Declined), Conflicts: int(c.Conflicts)}
	return run.SetInfo(info)
}

// addHarmless adds those numbers to the writes of a run, unless its history has fewer failures.
func addHarmless(writes *checker.Outcomes, info *runs.Info) {
	h := info.Harmless
	if min(h.Accepted, h.Declined, h.Conflicts) < 0 || h.Accepted+h.Declined+h.Conflicts > writes.Failed {
		return
	}
	writes.Failed -= h.Accepted
	writes.Accepted = h.Accepted
	writes.Declined = h.Declined
	writes.Conflicts = h.Conflicts
}
