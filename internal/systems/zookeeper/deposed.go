package zookeeper

import (
	"github.com/stalemate-io/stalemate/internal/metadata/fourletter"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// deposedLeader is the explanation that a report prints when a ZooKeeper leader has been replaced,
// and still answered with old data.
var deposedLeader = systems.Failover{
	Why: "A leader answers getData and sync from its own memory, and counts its followers only once per tick.",
	Bound: "tickTime bounds the overlap: a leader gives up within about one tick after its followers " +
		"have left it, or after it wakes from a pause.",
	Fault: "isolate-leader",
}

// WriteBlocksReads implements systems.ClusterAbilities.WriteBlocksReads. Before ZooKeeper 3.6, a leader answers no read
// while a write waits for its commit. A write to a deposed leader would then hide its stale reads.
func (r *running) WriteBlocksReads() bool { return fourletter.WriteBlocksReads(r.Version()) }
