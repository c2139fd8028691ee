package kafka

import (
	"strconv"
	"time"
)

// timeouts are the settings of a cluster that decide how soon it replaces a leader.
type timeouts struct {
	// session is the silence after which a broker is given up, and its partitions move.
	session time.Duration
	// election is how long the quorum of KRaft takes to replace its leader, and forwarding for how long
	// a broker then waits for the old one before it passes moves on to the new one.
	election, forwarding time.Duration
}

// forwardingTimeout is controller.socket.timeout.ms in the clusters that are started here. With Kafka's
// default of 30 s, hardly any move succeeds while the controller is cut off or paused.
const forwardingTimeout = 2 * time.Second

// takeoverTime returns how long it takes until the partitions of a silent broker have new leaders. If
// that broker was the controller too, its successor begins a whole new session for it.
func (t timeouts) takeoverTime() time.Duration { return t.election + t.session + time.Second }

// moveTakeoverTime is like takeover for clients that move leaders too.
func (t timeouts) moveTakeoverTime() time.Duration {
	return max(t.takeoverTime(), t.forwarding+t.election)
}

// timeoutsFromConfig returns the timeouts in the settings of a broker. Those that it lacks have Kafka's defaults.
// The session of KRaft is the controller's to decide, whose settings are taken to be the same.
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
