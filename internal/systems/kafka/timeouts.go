package kafka

import (
	"strconv"
	"time"
)

// This file estimates from a cluster's settings how long a failover takes. A run uses the estimate
// to keep a fault in force until the leader has been replaced.

// timeouts are the settings of a cluster that decide how soon it replaces a leader.
type timeouts struct {
	// session is how long a broker may be silent before its partitions get new leaders.
	session time.Duration
	// election is how long the KRaft quorum takes to replace its leader. forwarding is how long a
	// broker waits for the old controller before it forwards requests to the new one. Both are 0
	// with ZooKeeper.
	election, forwarding time.Duration
}

// forwardingTimeout is controller.socket.timeout.ms in the clusters that a run starts. With Kafka's
// default of 30 s, hardly any request to move a leader would succeed while the controller is cut
// off or paused.
const forwardingTimeout = 2 * time.Second

// takeoverTime returns how long it takes until the partitions of a silent broker have new leaders.
// It includes an election, because the broker may have been the controller too, and the new
// controller then waits for a whole new session timeout. One second is added as a margin.
func (t timeouts) takeoverTime() time.Duration { return t.election + t.session + time.Second }

// moveTakeoverTime is like takeoverTime for workloads whose clients move leaders. Their requests
// succeed only once the brokers forward them to the new controller.
func (t timeouts) moveTakeoverTime() time.Duration {
	return max(t.takeoverTime(), t.forwarding+t.election)
}

// timeoutsFromConfig reads the timeouts from a broker's settings, with Kafka's defaults for missing
// ones. With KRaft, the session timeout is really the controller's setting, which is assumed to be
// the same.
func timeoutsFromConfig(config map[string]string, mode Mode) timeouts {
	setting := func(name string, fallback time.Duration) time.Duration {
		ms, err := strconv.ParseInt(config[name], 10, 32)
		if err != nil || ms <= 0 {
			return fallback
		}
		return time.Duration(ms) * time.Millisecond
	}
	if mode == ZooKeeper {
		return timeouts{session: setting("zookeeper.session.timeout.ms", 18*time.Second)}
	}
	return timeouts{
		session:    setting("broker.session.timeout.ms", 9*time.Second),
		election:   setting("controller.quorum.fetch.timeout.ms", 2*time.Second) + setting("controller.quorum.election.timeout.ms", time.Second),
		forwarding: setting("controller.socket.timeout.ms", 30*time.Second),
	}
}
