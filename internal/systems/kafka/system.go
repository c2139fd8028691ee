package kafka

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// System is real Kafka, in one of its modes, as a system under test.
type System struct {
	Options
	about, others, truth, example string
}

var _ systems.System = (*System)(nil)

func newSystem(k System) *System {
	k.Brokers, k.Controllers, k.Partitions, k.SessionTimeout, k.PushTimeout = 3, 3, 6, 4*time.Second, 30*time.Second
	k.Replicas = 3
	k.MinInSync, k.UncleanElection = 1, "false"
	k.Messages = Messages{Acks: "all", Isolation: "read_committed"}
	return &k
}

// NewZooKeeper returns Kafka with its metadata in ZooKeeper.
func NewZooKeeper() *System {
	return newSystem(System{
		Options: Options{Mode: ZooKeeper}, about: "Run real Apache Kafka with its metadata in ZooKeeper",
		others: "ZooKeeper servers", truth: "ZooKeeper's transaction logs",
		example: `

  # Show a divergence: an update that arrives late sets a broker back to an old leader.
  stalemate run kafka-zk --trouble reordered-push`,
	})
}

// NewKRaft returns Kafka with its own metadata log.
func NewKRaft() *System {
	return newSystem(System{
		Options: Options{Mode: KRaft}, about: "Run real Apache Kafka with its own metadata log (KRaft)",
		others: "controllers", truth: "the controllers' metadata logs",
	})
}

// Describe returns the system's description.
func (k *System) Describe() systems.Description {
	choices := []systems.Choice{systems.OneOf("workload", "leadership", "log")}
	store := "ZooKeeper"
	if k.Mode == KRaft {
		store = "metadata log"
		choices = append(choices, systems.OneOf("set", "", "metadata.log.max.record.bytes.between.snapshots=4096"))
	}
	leaders, data, mixed := brokerWorkloads()
	mixed.KeyLeaders = k.Partitions != 1 // a single partition goes to the clients that move its leader
	limits := timeouts{session: k.SessionTimeout, election: cmp.Or(k.FetchTimeout, 2*time.Second)}
	controller, partition := k.failovers()
	return systems.Description{
		Name: string(k.Mode), About: k.about,
		Long: k.about + `.

By default, three brokers and three ` + k.others + ` run as processes on this machine.
They have smaller heaps and shorter session timeouts than Kafka's defaults. The run's run.json
lists every setting. Kafka comes from "stalemate doctor --get kafka", from KAFKA_HOME, or from the image.

On one half of the partitions, clients move the leaders, and ask each broker directly who leads.
Afterwards, their answers are compared with ` + k.truth + `. On the other half, clients
produce and fetch, which shows whether a deposed leader serves old data.

Network faults between processes need Linux, but not root. On other operating
systems, use --on docker for them.

To test an existing cluster, use "stalemate run kafka".`,
		Example: strings.ReplaceAll(`  # Test whether a deposed leader serves old data, and whether brokers agree on who leads.
  stalemate run NAME

  # Test whether messages are lost if only the leader acknowledges them.
  stalemate run NAME --workload log --acks 1 --faults broker-cut`, "NAME", string(k.Mode)) + k.example,
		Places:    []systems.Place{systems.Processes, systems.Containers},
		Workloads: []systems.Workload{k.hunted(mixed), leaders, k.hunted(data), k.hunted(k.Options.messaging())},
		Faults: map[string]string{
			"broker-cut":    "partitions the broker that leads most partitions from all other nodes; clients still reach it",
			"broker-kill":   "kills the broker that leads most partitions",
			"broker-pause":  "pauses the broker that leads most partitions",
			"broker-behind": "isolates a broker until it is out of sync, and then all other brokers instead",
		},
		Choices:       choices,
		Failover:      controller,
		KeyFailover:   partition,
		MetadataStore: store,
		Guarantees:    lexicon.OfKafka(),
		Usual: systems.Usual{
			Clients: 15, Think: 50 * time.Millisecond, Load: 30 * time.Second,
			Settle: 35 * time.Second, // Kafka waits 30s for a push to be answered
			Faults: "isolate-leader", FaultFor: 6 * time.Second, Healthy: 3 * time.Second,
			Session: k.SessionTimeout, Takeover: limits.takeoverTime(),
		},
	}
}

// hunted adds what a hunt must know of a workload that produces. KIP-966 lets Kafka survive one power loss
// fewer than min.insync.replicas.
func (k *System) hunted(w systems.Workload) systems.Workload {
	o := k.Options
	o.Dir = "."
	o, err := o.withDefaults()
	if err != nil { // Check reports it
		return w
	}
	if o.Replicas >= 3 {
		w.Choices = []systems.Choice{systems.OneOf("min-insync-replicas", "2")}
	}
	w.Unsynced = protocol.Names(o.BrokerIDs())
	return w
}

// Settings lists what can be set.
func (k *System) Settings() []systems.Setting {
	all := []systems.Setting{
		{Name: "image", Group: systems.GroupCluster, Usual: true, To: &k.Image, Usage: "container image of Kafka, with --on docker (default: " + k.Mode.LocalImage() + " if the engine has it, else " + k.Mode.OfficialImage() + ")", Places: []systems.Place{systems.Containers}},
		{Name: "size", Group: systems.GroupCluster, Usual: true, To: &k.Brokers, Usage: "number of brokers: 1 to 9"},
		{Name: "partitions", Group: systems.GroupCluster, To: &k.Partitions, Usage: "number of partitions of the topic"},
		{Name: "session-timeout", Group: systems.GroupCluster, To: &k.SessionTimeout, Usage: "time without a heartbeat after which a broker is considered dead"},
		{Name: "kafka-home", Group: systems.GroupCluster, To: &k.Home, Usage: "`folder` of an unpacked Kafka release (default: KAFKA_HOME, else the one from doctor --get kafka)", Places: []systems.Place{systems.Processes}, Instead: "image"},
		k.Set.Setting("a key of server.properties, such as log.flush.interval.messages=1"),
	}
	if k.Mode == ZooKeeper {
		all = append(all, zookeeper.ImageSetting(&k.StoreImage),
			systems.Setting{Name: "push-timeout", Group: systems.GroupCluster, To: &k.PushTimeout, Usage: "how long the controller waits for a broker to confirm an update; between processes, late-push reorders updates only if this is shorter than the fault"})
	}
	if k.Mode == KRaft {
		all = append(all, systems.UpgradeSetting(&k.UpgradeTo, "a version of Kafka, or the folder of an unpacked release"),
			systems.Setting{Name: "bootstrap-controllers", Group: systems.GroupCluster, To: &k.BootstrapControllers, Unsaid: true, Usage: "use a dynamic quorum, and list this `number` of controllers in the brokers' controller.quorum.bootstrap.servers (default: a static quorum, or all with the faults remove and replace)"})
	}
	return append(all, k.Options.messageSettings()...)
}

// groupMessages has the settings of the workload log.
const groupMessages systems.Group = "Messages"

// messageSettings lists the settings of the topic and of the clients that send and poll messages.
func (o *Options) messageSettings() []systems.Setting {
	truth := []string{"true", "false"}
	all := []systems.Setting{
		{Name: "acks", To: &o.Messages.Acks, Of: []string{"0", "1", "all"}, Usage: "how many replicas must have a message before it is acknowledged: 0, 1 or all"},
		{Name: "enable-idempotence", To: &o.Messages.Idempotence, Of: truth, Usage: "enable.idempotence of producers: true or false (default: true with --acks all, else false)", Unsaid: true},
		{Name: "transactions", To: &o.Messages.Transactions, Of: truth, Usage: "whether some clients use transactions: true or false (default: true with idempotence)", Unsaid: true},
		{Name: "isolation-level", To: &o.Messages.Isolation, Of: []string{"read_committed", "read_uncommitted"}, Usage: "isolation.level of consumers: read_committed or read_uncommitted"},
		{Name: "unclean-leader-election-enable", To: &o.UncleanElection, Of: truth, Usage: "unclean.leader.election.enable of the topic: true or false"},
		{Name: "min-insync-replicas", To: &o.MinInSync, Usage: "min.insync.replicas of the topic"},
		{Name: "replication-factor", To: &o.Replicas, Usage: "number of replicas of each partition of the topic, if there are as many brokers"},
	}
	for i := range all {
		if all[i].To == &o.MinInSync || all[i].To == &o.UncleanElection || all[i].To == &o.Replicas { // every workload has the topic
			all[i].Group = systems.GroupCluster
		} else {
			all[i].Beside, all[i].Group = "workload log", groupMessages
		}
	}
	return all
}

// Bear sets the silence after which a broker is considered dead.
func (k *System) Bear(silence time.Duration) { k.SessionTimeout = silence }

// Check returns what is wrong with the settings.
func (k *System) Check(systems.Place) error { return k.Options.Check() }

// Find looks for Kafka's jars, or for an image of it.
func (k *System) Find(ctx context.Context, p systems.Place, hardware systems.Hardware) error {
	if p == systems.Processes {
		in, err := Find(ctx, k.Mode, k.Home, k.Java)
		if err != nil {
			return err
		}
		return k.withQuorumFor(hardware).checkQuorumSupported(in.Version)
	}
	engine, err := docker.Connect(ctx)
	if err != nil {
		return err
	}
	defer engine.Close()
	image := k.Image
	if image == "" {
		if image, err = k.Mode.ChooseImage(ctx, engine); err != nil {
			return err
		}
	}
	if here, err := engine.HasImage(ctx, image); err != nil || here {
		return err
	}
	return cmp.Or(checkPublished(image), fmt.Errorf("image %s: %w", image, systems.ErrToFetch))
}

// Shape returns the shape of the nodes that a nemesis may hit.
func (k *System) Shape(p systems.Place) systems.Shape {
	s := systems.Shape{Nodes: k.Brokers, Links: places.LinkFaults(p, true), Roles: k.roleSizes(), Updates: k.Mode.updates(), Administered: true}
	if k.Mode != ZooKeeper {
		s.Nodes += k.Controllers
		s.Reconfigurable = true
		s.Upgradable = k.UpgradeTo != ""
		return s
	}
	s.Servers = k.Controllers
	if s.Links == systems.CutAndSlowed {
		s.Pushed = k.Brokers
	}
	return s
}

// Start launches a cluster.
func (k *System) Start(ctx context.Context, p systems.Place, dir string, needs systems.Needs) (systems.Running, error) {
	o := k.withQuorumFor(needs.Hardware)
	o.Dir, o.Containers = dir, p == systems.Containers
	o.Needs = needs
	c, err := Launch(ctx, o)
	if err != nil {
		return nil, err // not a nil *Cluster in the interface
	}
	return c, nil
}

// Topic makes clients ask only brokers. These forward requests for the controller; in
// ZooKeeper mode one of them is the controller.
func (c *Cluster) Topic(context.Context, string, int, bool) (systems.Topic, error) {
	o := c.options
	if c.watched == nil {
		c.watched = c.watch()
	}
	paths := Paths()
	if newer("3.7", c.installation.Version) { // see roleVersion
		paths = []protocol.ReadPath{protocol.ReadBroker}
	}
	return systems.Topic{
		Brokers: o.BrokerIDs(), Controllers: o.BrokerIDs(), Partitions: o.TopicPartitions(), Paths: paths,
		Leaders: c.watched.Leaders, Leadership: c.watched.leadershipOf,
	}, nil
}

// readTimeout limits how long it may take to read what a cluster committed.
const readTimeout = time.Minute

// Committed stops the cluster and reads its logs.
func (c *Cluster) Committed(ctx context.Context, _ clock.Moment) ([]protocol.Change, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	if err := c.Stop(ctx); err != nil {
		return nil, err
	}
	return c.Truth(ctx)
}

// Left reads what a cluster committed from the files that it left.
func (k *System) Left(ctx context.Context, dir string, began clock.Moment) ([]protocol.Change, error) {
	in, err := Find(ctx, k.Mode, k.Home, k.Java)
	if err != nil {
		return nil, err
	}
	if k.UpgradeTo != "" { // only the newer tool knows all records
		if newest, err := findRelease(ctx, k.UpgradeTo, k.Java); err == nil {
			in = newest
		}
	}
	left := Remains{Options: k.Options, Installation: in, Began: began}
	left.Options.Dir = dir
	return left.Truth(ctx)
}
