package leadership

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// OffsetsBehind returns, by read path, the largest number of records of the metadata log
// by which an answer was behind: from the newest change of a leader committed when the
// request was sent, back to the position of the node that answered. Paths whose answers
// contain no offset are omitted.
func OffsetsBehind(events []histories.Event, truth []protocol.Change) map[string]int64 {
	worst := map[string]int64{}
	asked := map[int]int64{} // when, by process
	for i := range events {
		e := &events[i]
		if !e.Process.IsClient() || e.F != "read" {
			continue
		}
		if e.Type == histories.Invoke {
			asked[e.Process.Client] = e.Time
			continue
		}
		at, ok := intField(e, "offset") // of the last record applied
		if !ok {
			continue
		}
		worst[e.Path] = max(worst[e.Path], newest(truth, time.Duration(asked[e.Process.Client]))-at)
	}
	return worst
}

// intField returns the number in an extra field of an event, and false if there is none.
func intField(e *histories.Event, name string) (int64, bool) {
	for _, f := range e.Extra {
		if f.Name == name {
			return f.Value.AsInt()
		}
	}
	return 0, false
}

// newest returns the offset of the newest change committed at a time, -1 before the
// first.
func newest(truth []protocol.Change, at time.Duration) int64 {
	i, _ := slices.BinarySearchFunc(truth, at, func(c protocol.Change, at time.Duration) int {
		if c.At <= at {
			return -1
		}
		return 1
	})
	if i == 0 {
		return -1
	}
	return truth[i-1].Order
}
