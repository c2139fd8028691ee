package kraft

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/raft"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// Config contains the settings that all nodes of a cluster share. A zero duration means the
// default, which is that of Kafka.
type Config struct {
	// Controllers are the voters of the metadata quorum: c1, c2, …
	Controllers []node.ID
	// Brokers are the numbers of the brokers. Topics are created once all of them are
	// active, or after TopicWait on those that are.
	Brokers []int32
	// Topics are created by the active controller.
	Topics []Topic
	// Raft configures the metadata log. Its Voters and Guards are taken from
	// this Config.
	Raft raft.Config
	// SessionTimeout is how long a controller that hears no heartbeat waits before it
	// fences a broker. Default 9 s.
	SessionTimeout time.Duration
	// HeartbeatInterval is the time between a broker's heartbeats. Default 2 s.
	HeartbeatInterval time.Duration
	// MaxIdle is the time without writes after which the active controller writes a NoOp
	// record. Default 500 ms.
	MaxIdle time.Duration
	// ReplicaLagTime is how long a follower may be behind its leader before it is removed
	// from the in-sync replicas. Default 30 s.
	ReplicaLagTime time.Duration
	// FetchMaxWait is how long a leader holds back a follower's fetch if there are no new
	// records. Default 500 ms.
	FetchMaxWait time.Duration
	// RoleDelay is the time after which a broker acts on a change that is in its metadata
	// cache. Default 1 ms.
	RoleDelay time.Duration
	// TopicWait is how long the first active controller waits for all
	// brokers before it creates the topics. Default 5 s.
	TopicWait time.Duration
	// MinISR is the number of in-sync replicas that a produce with acks=all needs. Default
	// 2; Kafka's is 1.
	MinISR int
	// Guards are the safety rules that are on.
	Guards Guards
}

// Topic is a topic to create.
type Topic struct {
	Name        string
	Partitions  int
	Replication int
}

// Cluster configures controllers c1, c2, … and brokers b1, b2, … with one topic t, three
// replicas of each partition, and all guards on.
func Cluster(controllers, brokers, partitions int) Config {
	c := Config{Guards: AllGuards()}
	for i := 1; i <= controllers; i++ {
		c.Controllers = append(c.Controllers, node.ID("c"+strconv.Itoa(i)))
	}
	for i := 1; i <= brokers; i++ {
		c.Brokers = append(c.Brokers, int32(i))
	}
	if brokers > 0 && partitions > 0 {
		c.Topics = []Topic{{Name: "t", Partitions: partitions, Replication: min(3, brokers)}}
	}
	return c
}

// ControllerIDs lists the nodes of the controllers.
func (c Config) ControllerIDs() []node.ID { return c.Controllers }

// BrokerIDs lists the nodes of the brokers.
func (c Config) BrokerIDs() []node.ID {
	ids := make([]node.ID, len(c.Brokers))
	for i, b := range c.Brokers {
		ids[i] = protocol.Broker(b)
	}
	return ids
}

// Validate returns what is wrong with the configuration.
func (c Config) Validate() error {
	switch {
	case len(c.Controllers) == 0:
		return errors.New("kraft: no controllers: expected at least one, such as c1")
	case len(c.Controllers) > 64:
		return fmt.Errorf("kraft: %d controllers: expected at most 64", len(c.Controllers))
	}
	for i, b := range c.Brokers {
		if b < 1 || slices.Contains(c.Brokers[:i], b) {
			return fmt.Errorf("kraft: broker %d: expected numbers from 1, each once", b)
		}
	}
	for _, t := range c.Topics {
		if t.Name == "" || t.Partitions < 1 || t.Replication < 1 || t.Replication > len(c.Brokers) {
			return fmt.Errorf("kraft: topic %q of %d partitions and %d replicas: expected a name, partitions, and from 1 to %d replicas",
				t.Name, t.Partitions, t.Replication, len(c.Brokers))
		}
	}
	return nil
}

// brokerOf returns the number of the broker that runs on a node.
func brokerOf(id node.ID) (int32, error) {
	if len(id) > 1 && id[0] == 'b' {
		if n, err := strconv.ParseInt(string(id[1:]), 10, 32); err == nil && n > 0 {
			return int32(n), nil
		}
	}
	return 0, fmt.Errorf("node %q is not a broker: expected b1, b2, …", id)
}

func (c Config) withDefaults() Config {
	c.SessionTimeout = cmp.Or(c.SessionTimeout, 9*time.Second)
	c.HeartbeatInterval = cmp.Or(c.HeartbeatInterval, 2*time.Second)
	c.MaxIdle = cmp.Or(c.MaxIdle, 500*time.Millisecond)
	c.ReplicaLagTime = cmp.Or(c.ReplicaLagTime, 30*time.Second)
	c.FetchMaxWait = cmp.Or(c.FetchMaxWait, 500*time.Millisecond)
	c.RoleDelay = cmp.Or(c.RoleDelay, time.Millisecond)
	c.TopicWait = cmp.Or(c.TopicWait, 5*time.Second)
	c.MinISR = cmp.Or(c.MinISR, 2)
	c.Raft.Voters = c.Controllers
	c.Raft.Guards = c.Guards.raft()
	return c
}

// retryInterval is the pause before a broker repeats a request to the controller, and the
// interval of its heartbeats while it is fenced.
func (c Config) retryInterval() time.Duration { return c.HeartbeatInterval / 4 }

// selfFencingLease is how long a broker with self-fencing continues to serve after it sent
// a heartbeat that was answered. It is shorter than SessionTimeout, because the broker's
// clock may be slower than the controller's.
func (c Config) selfFencingLease() time.Duration { return c.SessionTimeout / 10 * 9 }
