package toys

import "github.com/stalemate-io/stalemate/internal/systems"

// deposedControllers says, for each toy, what its active controller does once it is replaced.
var deposedControllers = map[string]systems.Failover{
	"push": {
		Why: "A controller answers from its own memory, and learns that its session has expired only when it reaches " +
			"ZooKeeper again. A client can compare leader epochs, and refuse an older one than it has seen.",
		Bound: "No setting bounds the overlap, which lasts until the controller reaches ZooKeeper again; the session " +
			"timeout (--session-timeout, outside the simulator) decides when it begins.",
		Fault: "isolate-leader",
	},
	"kraft": {
		Why: "A controller answers on the path leader from its own memory, until it notices that no majority fetches " +
			"from it. Read on the path quorum, where a majority confirms each answer.",
		Bound: "The guard check-quorum bounds the overlap: the others elect after a fixed fetch timeout of 2 s, and a " +
			"controller that is cut off resigns after 3 s.",
		Fault: "isolate-leader",
	},
}

// deposedBroker says what a broker of either toy does once another leads its partition. It has no fault,
// since the default workload reads no data.
var deposedBroker = systems.Failover{
	Why: "A broker serves a partition until the controller's news of a successor reaches it. A client can remember " +
		"the highest offset that it has read, and refuse a leader that has less.",
	Bound: "By default nothing bounds the overlap, which lasts until the broker hears from the controller again; the " +
		"session timeout (--session-timeout, outside the simulator) decides when it begins.",
}
