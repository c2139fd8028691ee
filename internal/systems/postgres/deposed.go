package postgres

import "github.com/stalemate-io/stalemate/internal/systems"

// deposedLeader says what a leader does once it is replaced.
var deposedLeader = systems.Failover{
	Why: "Nothing tells a primary that a standby was promoted, so it goes on answering from its own data.",
	Bound: "No setting of PostgreSQL bounds the overlap: it begins when a standby is promoted, and lasts until the " +
		"old primary is stopped.",
	Fault: "failover-cut",
}
