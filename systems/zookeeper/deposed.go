package zookeeper

import (
	"github.com/stalemate-io/stalemate/internal/fourletter"
	"github.com/stalemate-io/stalemate/systems"
)

// deposedLeader says what a leader does once it is replaced.
var deposedLeader = systems.Failover{
	Why: "A leader answers getData and sync from its own memory, and counts its followers only once per tick. For a " +
		"fresh read, first send a write or a version check, which needs a majority.",
	Bound: "tickTime bounds the overlap: a leader gives up within about one tick after its followers " +
		"have left it, or after it wakes from a pause.",
	Fault: "isolate-leader",
}

// WriteBlocksReads implements systems.Blocking.
func (r *running) WriteBlocksReads() bool { return fourletter.WriteBlocksReads(r.Version()) }
