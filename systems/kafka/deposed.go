package kafka

import "github.com/stalemate-io/stalemate/systems"

// deposedPartitionLeader says what a broker does once another leads its partition. setting decides when
// that happens.
func deposedPartitionLeader(setting string) systems.Failover {
	return systems.Failover{
		Why: "A broker holds no lease: it serves a partition until the controller's news of a successor reaches it. " +
			"A client can ask other brokers who leads, and send the highest leader epoch with each fetch, which the old leader refuses.",
		Bound: "No setting bounds the overlap, which lasts until the broker hears from the controller again; " + setting + " decides when it begins.",
		Fault: "isolate-key-leader",
	}
}

// deposedController says what a broker does that was also the controller. setting decides when it is replaced.
func deposedController(setting string) systems.Failover {
	return systems.Failover{
		Why: "A broker tells clients who leads from its own copy of the metadata, even if it was the controller and has been replaced. " +
			"A client can ask several brokers, and keep the answer with the highest leader epoch.",
		Bound: "No setting bounds the overlap, which lasts until the broker hears from the new controller; " + setting + " decides when it begins.",
		Fault: "isolate-leader",
	}
}

// failovers returns what deposed leaders do in a cluster that a run starts. With KRaft, its controllers
// serve no clients.
func (k *System) failovers() (controller, partition systems.Failover) {
	if k.Mode == KRaft {
		return systems.Failover{}, deposedPartitionLeader("broker.session.timeout.ms (--session-timeout)")
	}
	const setting = "zookeeper.session.timeout.ms (--session-timeout)"
	return deposedController(setting), deposedPartitionLeader(setting)
}

// failovers returns what deposed leaders do in an existing cluster, which may be of either kind. With
// KRaft, a node may be both a controller and a broker.
func (*Existing) failovers() (controller, partition systems.Failover) {
	const withZooKeeper = " (with ZooKeeper, zookeeper.session.timeout.ms)"
	return deposedController("controller.quorum.fetch.timeout.ms" + withZooKeeper), deposedPartitionLeader("broker.session.timeout.ms" + withZooKeeper)
}
