package protocol

import (
	"slices"
	"time"
)

// Change is a change of a partition's leader as the system committed it.
type Change struct {
	Partition Partition
	Leader    int32
	Epoch     int32
	// Order is the system's own order across partitions: the zxid of the
	// write, or the offset of the record.
	Order int64
	// At is when it was committed.
	At time.Duration
	// Early is by how much sooner than At it may have been committed: 0 where
	// the moment is known.
	Early time.Duration
	// Wall says that a wall clock told At, which may be wrong.
	Wall bool
	// ClockError is by how much At may be too late because it was translated from a
	// node's clock. It is 0 if the node has the clock of the clients.
	ClockError time.Duration
}

// Since gives changes with times since a start. What was committed before then was so at
// the start.
func Since(changes []Change, start time.Duration) []Change {
	since := slices.Clone(changes)
	for i := range since {
		since[i].At = max(0, since[i].At-start)
	}
	return since
}
