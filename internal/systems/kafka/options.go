package kafka

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// Mode is where the cluster keeps its metadata.
type Mode string

// The modes.
const (
	// ZooKeeper: in ZooKeeper, pushed to brokers by a controller among them.
	ZooKeeper Mode = "kafka-zk"
	// KRaft: in a log of its own, which brokers follow.
	KRaft Mode = "kafka-kraft"
)

// Options describes the cluster to launch. The zero value of every field but Mode and
// Dir means its default.
type Options struct {
	Mode Mode
	// Dir is the folder for configurations, data and logs, one folder per node.
	Dir string
	// Needs is what a run asks of the nodes.
	Needs systems.Needs
	// Home is where Kafka's jars are: an unpacked release (KAFKA_HOME), or what "make
	// kafka" downloaded. Java is the java command.
	Home, Java string
	// Brokers, 3 by default, and Controllers, 3 by default: nodes of the
	// quorum, or servers of ZooKeeper.
	Brokers, Controllers int
	// Partitions is the number of partitions of the only topic, 6 by default, and
	// Replicas the number of replicas of each, 3 by default.
	Partitions, Replicas int
	// SessionTimeout is the silence after which a broker is considered dead; 4 s by
	// default, while Kafka's own defaults are 9 s (KRaft) and 18 s (ZooKeeper).
	SessionTimeout time.Duration
	// ElectionTimeout and FetchTimeout are the timeouts of the quorum, 1 s and 2 s by
	// default.
	ElectionTimeout, FetchTimeout time.Duration
	// PushTimeout is how long a controller in ZooKeeper mode waits for the answer to
	// a push before it sends it again; 30 s by default, as Kafka does.
	PushTimeout time.Duration
	// UncleanElection and MinInSync are settings of the topic: whether a replica that lacks
	// messages may lead if no other is available, and how many replicas must have a message
	// before producers with Acks all get an answer; 1 by default.
	UncleanElection string
	MinInSync       int
	Messages        Messages
	// HeapMB is the largest heap of a node in MiB; 256 by default.
	HeapMB int
	// Containers runs every node in a container of the Docker engine that the environment
	// names, instead of a process on this machine. They run from Image; by default that
	// is the mode's local image if the engine has it, else the official one. StoreImage
	// is the image of ZooKeeper's servers; see zookeeper.ChooseImage. Home and Java have
	// no effect then.
	Containers        bool
	Image, StoreImage string
	// Set is added to the properties of brokers and controllers.
	Set systems.Overrides
	// DynamicQuorum formats the controllers so that voters can be added and removed (KIP-853). It needs
	// KRaft, and Kafka 3.9 or later.
	DynamicQuorum bool
	// BootstrapControllers is how many controllers the brokers have in controller.quorum.bootstrap.servers,
	// from c1 on; all by default. Setting it selects DynamicQuorum.
	BootstrapControllers int
	// UpgradeTo is what Cluster.Upgrade installs: a version or a folder like Home, or with Containers an
	// image. It needs KRaft.
	UpgradeTo string
}

// Paths lists the read paths of a broker. They are the two places where it keeps who
// leads: its metadata cache, and the state that it uses to serve a partition.
func Paths() []protocol.ReadPath { return []protocol.ReadPath{protocol.ReadBroker, protocol.ReadRole} }

// Topic is the name of the one topic of a cluster.
const Topic = "t"

func (o Options) withDefaults() (Options, error) {
	o.Brokers = cmp.Or(o.Brokers, 3)
	o.Controllers = cmp.Or(o.Controllers, 3)
	o.Partitions = cmp.Or(o.Partitions, 6)
	o.Replicas = cmp.Or(o.Replicas, 3)
	o.MinInSync = cmp.Or(o.MinInSync, 1)
	o.HeapMB = cmp.Or(o.HeapMB, 256)
	o.SessionTimeout = cmp.Or(o.SessionTimeout, 4*time.Second)
	o.PushTimeout = cmp.Or(o.PushTimeout, 30*time.Second)
	o.ElectionTimeout = cmp.Or(o.ElectionTimeout, time.Second)
	o.FetchTimeout = cmp.Or(o.FetchTimeout, 2*time.Second)
	o.Replicas, o.UncleanElection = min(o.Replicas, o.Brokers), cmp.Or(o.UncleanElection, "false")
	o.DynamicQuorum = o.DynamicQuorum || o.BootstrapControllers != 0
	if err := o.Messages.complete(); err != nil {
		return o, err
	}
	switch {
	case o.Mode != ZooKeeper && o.Mode != KRaft:
		return o, fmt.Errorf("no mode %q of Kafka: expected %s or %s", o.Mode, ZooKeeper, KRaft)
	case o.Mode != KRaft && (o.DynamicQuorum || o.UpgradeTo != ""):
		return o, fmt.Errorf("a dynamic quorum and upgrades need the mode %s", KRaft)
	case o.Dir == "":
		return o, errors.New("no folder for the cluster's data: set Dir")
	case o.Brokers < 1 || o.Brokers > 9:
		return o, fmt.Errorf("%d brokers: expected 1 to 9", o.Brokers)
	case o.Controllers != 1 && o.Controllers != 3 && o.Controllers != 5:
		return o, fmt.Errorf("%d controllers or servers of ZooKeeper: expected 1, 3 or 5", o.Controllers)
	case o.BootstrapControllers < 0 || o.BootstrapControllers > o.Controllers:
		return o, fmt.Errorf("--bootstrap-controllers %d: expected 1 to %d, the number of controllers", o.BootstrapControllers, o.Controllers)
	case o.Partitions < 1 || o.Partitions > 1000:
		return o, fmt.Errorf("%d partitions: expected 1 to 1000", o.Partitions)
	case o.Replicas < 1:
		return o, fmt.Errorf("--replication-factor %d: expected 1 or more", o.Replicas)
	case o.MinInSync < 1 || o.MinInSync > o.Replicas:
		return o, fmt.Errorf("--min-insync-replicas %d: expected 1 to %d, the number of replicas", o.MinInSync, o.Replicas)
	case o.SessionTimeout < time.Second:
		return o, fmt.Errorf("a session timeout of %v: expected 1s or more", o.SessionTimeout)
	case o.HeapMB < 128:
		return o, fmt.Errorf("a heap of %d MiB: expected 128 or more", o.HeapMB)
	}
	return o, nil
}

// Check returns what is wrong with the options, except for the folder.
func (o Options) Check() error {
	o.Dir = "."
	if _, err := o.withDefaults(); err != nil {
		return err
	}
	return o.Set.Check(map[string]string{
		"min.insync.replicas": "min-insync-replicas", "unclean.leader.election.enable": "unclean-leader-election-enable",
		"broker.session.timeout.ms": "session-timeout", "zookeeper.session.timeout.ms": "session-timeout",
	}, "*listeners", "log.dir", "log.dirs", "metadata.log.dir", "node.id", "broker.id", "process.roles", "controller.quorum.voters", "zookeeper.connect")
}

// BrokerIDs names the brokers b1, b2, …
func (o Options) BrokerIDs() []protocol.ID { return protocol.IDs(protocol.Broker, o.Brokers) }

// ControllerIDs names the controllers of the quorum c1, c2, …; in ZooKeeper mode it
// returns the brokers, one of which is the controller.
func (o Options) ControllerIDs() []protocol.ID {
	if o.Mode == ZooKeeper {
		return o.BrokerIDs()
	}
	return protocol.IDs(protocol.Controller, o.Controllers)
}

// TopicPartitions lists the partitions of the topic.
func (o Options) TopicPartitions() []protocol.Partition {
	return protocol.Partitions(Topic, o.Partitions)
}
