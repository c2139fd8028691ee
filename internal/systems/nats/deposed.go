package nats

import "github.com/stalemate-io/stalemate/internal/systems"

// deposedLeader says what a leader does once it is replaced.
var deposedLeader = systems.Failover{
	Why: "The leader of a stream answers from its own copy, and notices the loss of its majority later than the " +
		"others elect a successor.",
	Bound: "No setting bounds the overlap or decides when it begins: the others elect after 4 to 9 s, and a leader " +
		"gives up only when it has missed them for at least 10 s.",
	Fault: "isolate-leader",
}
