package etcd

import "github.com/stalemate-io/stalemate/internal/systems"

// deposedLeader says what a leader does once it is replaced.
var deposedLeader = systems.Failover{
	Why: "A member answers serializable reads from its own store, even after it has given up the lead.",
	Bound: "No setting bounds the overlap for serializable reads, which lasts until the member has caught up; " +
		"etcd's election-timeout decides when it begins.",
	Fault: "isolate-leader",
}
