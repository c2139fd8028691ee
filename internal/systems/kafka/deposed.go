package kafka

import "github.com/stalemate-io/stalemate/internal/systems"

// This file has the explanations that a report prints when it finds a deposed leader in Kafka: a
// node that has been replaced, and still answers with old data. Each says why that happens, and
// which setting matters.
//
// In a systems.Failover, Why gives the cause. Bound says what limits the overlap, which is the time
// for which the old leader still answers after its successor's first write. Fault is the fault that
// tests this.

// deposedPartitionLeader explains the stale reads of a broker whose partition has a new leader.
// setting names the timeout after which the broker is replaced.
func deposedPartitionLeader(setting string) systems.Failover {
	return systems.Failover{
		Why:   "A broker holds no lease: it serves a partition until the controller's news of a successor reaches it.",
		Bound: "No setting bounds the overlap, which lasts until the broker hears from the controller again; " + setting + " decides when it begins.",
		Fault: "isolate-key-leader",
	}
}

// deposedController explains the stale metadata of a broker that was the controller. setting names
// the timeout after which the controller is replaced.
func deposedController(setting string) systems.Failover {
	return systems.Failover{
		Why:   "A broker tells clients who leads from its own copy of the metadata, even if it was the controller and has been replaced.",
		Bound: "No setting bounds the overlap, which lasts until the broker hears from the new controller; " + setting + " decides when it begins.",
		Fault: "isolate-leader",
	}
}

// failovers returns the explanations for a cluster that the run starts itself. With KRaft there is
// none for controllers, because these are separate nodes that serve no clients.
func (k *System) failovers() (controller, partition systems.Failover) {
	if k.Mode == KRaft {
		return systems.Failover{}, deposedPartitionLeader("broker.session.timeout.ms (--session-timeout)")
	}
	const setting = "zookeeper.session.timeout.ms (--session-timeout)"
	return deposedController(setting), deposedPartitionLeader(setting)
}

// failovers returns the explanations for the user's cluster. They name the settings of both KRaft
// and ZooKeeper, since the cluster may use either. They also cover KRaft controllers, which may be
// brokers at the same time.
func (*Existing) failovers() (controller, partition systems.Failover) {
	const withZooKeeper = " (with ZooKeeper, zookeeper.session.timeout.ms)"
	return deposedController("controller.quorum.fetch.timeout.ms" + withZooKeeper), deposedPartitionLeader("broker.session.timeout.ms" + withZooKeeper)
}
