package redis

import "github.com/stalemate-io/stalemate/internal/systems"

// deposedLeader says what a leader does once it is replaced.
var deposedLeader = systems.Failover{
	Why: "A master does not ask the Sentinels before it answers, and remains a master until one of them reaches it.",
	Bound: "No setting bounds the overlap, since min-replicas-to-write stops only writes; the Sentinels' " +
		"down-after-milliseconds decides when it begins.",
	Fault: "isolate-leader",
}
