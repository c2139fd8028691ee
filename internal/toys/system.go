package toys

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/toys/tcp"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// System is one of the toys as a system under test.
type System struct {
	Cluster processes.Settings
	// Image is the image of ZooKeeper's servers in containers. Only push has them.
	Image string
	// Acks is as in processes.Options.
	Acks string
	// Nodes are the nodes of a cluster that somebody else runs, in the format of
	// processes.ParseNodes.
	Nodes string

	about        string
	store        bool // its state is in ZooKeeper
	brokersGiven bool
}

const usualBrokers = 5

var _ systems.System = (*System)(nil)

func newSystem(system, about string, store bool) *System {
	return &System{Cluster: processes.Settings{System: system, Controllers: 3, Brokers: usualBrokers, Partitions: 12}.WithDefaults(), Acks: "all", about: about, store: store}
}

// NewPush returns the control plane that works like Kafka's with ZooKeeper.
func NewPush() *System {
	return newSystem("push", "Simulate a control plane that works like Kafka's with ZooKeeper", true)
}

// NewKraft returns the control plane that works like Kafka's with KRaft.
func NewKraft() *System {
	return newSystem("kraft", "Simulate a control plane that works like Kafka's with KRaft", false)
}

// Describe returns the system's description.
func (t *System) Describe() systems.Description {
	promises, delivery := Promises(t.Cluster.System), verdicts.ExactlyOnce
	if t.Acks == "1" {
		delivery = verdicts.AtMostOnce
	}
	choices := []systems.Choice{systems.OneOf("session-timeout", "1.5s", "2s")}
	store := "ZooKeeper"
	if t.Cluster.System == "kraft" {
		store = "metadata log"
		choices = append(choices, systems.OneOf("controllers", "3", "5"))
	}
	return systems.Description{
		Name: t.Cluster.System, About: t.about,
		Long: t.about + `.

This is a small toy that is part of stalemate, not Apache Kafka. Clients move
the leaders of partitions, and ask who leads. Afterwards, their answers are
compared with what the cluster committed.

By default, the cluster is simulated in virtual time. The same seed gives the
same history, byte for byte. --faults chooses faults as for any other system,
and --trouble a prepared mix of them. Without either, the trouble is storm.

With --on local, each node is a process. With --on docker, it is a container.
There, push has a real ZooKeeper. Every trouble but storm works there too, by
default with three brokers, as in "stalemate run kafka-zk".

With --on connect, clients use nodes that you started with "stalemate lab node".
Set --partitions to the number of partitions of their topic t. No faults are
injected. What the cluster committed is known only from its answers to clients.`,
		Example: strings.ReplaceAll(`  # Simulate a cluster in which messages are delayed.
  stalemate run NAME --trouble reordered-push --seed 7

  # Simulate a partition of the active controller.
  stalemate run NAME --faults isolate-leader

  # Kill the controller between a commit and its update to the brokers, with real processes.
  stalemate run NAME --trouble write-then-crash --on local

  # Run each node as a process, and kill, pause and partition nodes.
  stalemate run NAME --on local --faults kill,pause,cut`, "NAME", t.Cluster.System),
		Places: []systems.Place{systems.Simulator, systems.Processes, systems.Containers, systems.Connected},
		Workloads: append(systems.BrokerWorkloads(t.Cluster.Paths(), func(p protocol.ReadPath) string { return string(promises[string(p)]) }, systems.Simulator),
			systems.Workload{
				Name: "log", Model: "log", Places: []systems.Place{systems.Processes, systems.Containers},
				Paths: []systems.Path{{Name: protocol.FetchPath, Promise: string(delivery)}}, KeyLeaders: true,
				LeaderOnly: histories.LeaderOnly{Paths: []string{protocol.FetchPath}, Writes: true},
			}),
		Choices:       choices,
		Failover:      deposedControllers[t.Cluster.System],
		KeyFailover:   deposedBroker,
		MetadataStore: store,
		Guarantees:    lexicon.OfKafka(),
		Usual: systems.Usual{
			Clients: 20, Load: 20 * time.Second, Settle: 12 * time.Second,
			Faults: "kill,pause,cut", FaultFor: 2 * time.Second, Healthy: time.Second, Takeover: 2 * t.Cluster.WithDefaults().SessionTimeout,
		},
	}
}

// Settings lists what can be set.
func (t *System) Settings() []systems.Setting {
	ours := []systems.Place{systems.Simulator, systems.Processes, systems.Containers}
	all := []systems.Setting{
		{Name: "addr", Group: systems.GroupConnection, Usual: true, To: &t.Nodes, Usage: "names and addresses of the nodes, such as c1=host:9001,b1=host:9092,…", Places: []systems.Place{systems.Connected}},
		{Name: "controllers", Group: systems.GroupCluster, To: &t.Cluster.Controllers, Usage: "number of controllers", Places: ours},
		{Name: "size", Group: systems.GroupCluster, Usual: true, To: &t.Cluster.Brokers, Given: &t.brokersGiven, Usage: "number of brokers", Places: ours},
		{Name: "partitions", Group: systems.GroupCluster, To: &t.Cluster.Partitions, Usage: "number of partitions of the topic"},
		{Name: "session-timeout", Group: systems.GroupCluster, To: &t.Cluster.SessionTimeout, Places: []systems.Place{systems.Processes, systems.Containers},
			Usage: "time without a heartbeat after which a node is considered dead"},
		{Name: "guards-off", Group: systems.GroupCluster, To: &t.Cluster.Off, Usage: `protections to switch off; see "stalemate lab guards"`, Places: ours},
		{Name: "guards-on", Group: systems.GroupCluster, To: &t.Cluster.On, Usage: "optional protections to switch on", Places: ours},
	}
	all = append(all, systems.Setting{
		Name: "acks", Group: systems.GroupLoad, To: &t.Acks, Of: []string{"1", "all"}, Places: []systems.Place{systems.Processes, systems.Containers}, Beside: "workload log",
		Usage: "who must have a message before it is acknowledged: 1 (the leader) or all (all in-sync replicas); with --workload log",
	})
	if t.store {
		all = append(all, zookeeper.ImageSetting(&t.Image))
	}
	return all
}

// WithUsualBrokers returns a copy that has so many brokers, unless their number was set.
func (t *System) WithUsualBrokers(n int) *System {
	other := *t
	if !t.brokersGiven && t.Cluster.Brokers == usualBrokers {
		other.Cluster.Brokers = n
	}
	return &other
}

// Bear sets the silence after which a session expires.
func (t *System) Bear(silence time.Duration) { t.Cluster.SessionTimeout = silence }

// Check returns what is wrong with the settings.
func (t *System) Check(p systems.Place) error {
	if t.Cluster.SessionTimeout < 0 {
		return fmt.Errorf("--session-timeout %v: expected a positive duration", t.Cluster.SessionTimeout)
	}
	if p != systems.Connected {
		return t.Cluster.Check()
	}
	if _, err := processes.ParseNodes(t.Nodes); err != nil {
		return fmt.Errorf("--addr: %w", err)
	}
	return nil
}

// Find checks that everything needed to run the system in a place is there, or that a
// cluster of somebody else can be reached.
func (t *System) Find(ctx context.Context, p systems.Place, _ systems.Hardware) error {
	switch {
	case p == systems.Connected:
		_, err := t.connect(ctx)
		return err
	case p == systems.Containers:
		return docker.Find(ctx)
	case p == systems.Processes && t.store:
		_, err := zookeeper.Find(ctx, "", "")
		return err
	}
	return nil
}

// Shape returns the shape of the cluster.
func (t *System) Shape(p systems.Place) systems.Shape {
	s := systems.Shape{Nodes: t.Cluster.Controllers + t.Cluster.Brokers, Links: places.LinkFaults(p, false), Updates: t.Cluster.Updates()}
	s.Roles = systems.RoleSizes{Controllers: t.Cluster.Controllers, Brokers: t.Cluster.Brokers}
	if t.store {
		s.Servers = zookeeper.DefaultServers
	}
	if p != systems.Simulator { // where faults do not reach the store
		s.Roles.Stores = s.Servers
	}
	if p == systems.Simulator {
		s.Links = systems.CutAndSlowed
		if t.store {
			s.Pushed = t.Cluster.Brokers
		}
	}
	return s
}

// Start starts the nodes, or connects to them.
func (t *System) Start(ctx context.Context, p systems.Place, dir string, needs systems.Needs) (systems.Running, error) {
	if p == systems.Connected {
		r, err := t.connect(ctx)
		if err != nil {
			return nil, err
		}
		t.Cluster.Controllers, t.Cluster.Brokers = len(r.ControllerIDs()), len(r.BrokerIDs())
		return r, nil
	}
	c, err := processes.Launch(ctx, processes.Options{
		Settings: t.Cluster, Dir: dir, Needs: needs, Containers: p == systems.Containers, Image: t.Image, Acks: t.Acks,
	})
	if err != nil {
		return nil, err // not c: a nil pointer in an interface is not nil
	}
	return c, nil
}

func (t *System) connect(ctx context.Context) (*processes.Remote, error) {
	addresses, err := processes.ParseNodes(t.Nodes)
	if err != nil {
		return nil, err
	}
	r, err := processes.Connect(ctx, t.Cluster, addresses)
	if err != nil {
		return nil, fmt.Errorf("--addr: %w", err)
	}
	return r, nil
}

// Left returns the changes of leadership that a cluster has committed, from its folder.
func (t *System) Left(_ context.Context, dir string, began clock.Moment) ([]protocol.Change, error) {
	changes, trace, err := t.left(dir).Truth(began)
	if err != nil {
		return nil, err
	}
	return changes, errIfOtherClock(trace, began.Mono)
}

// errIfOtherClock rejects a trace that cannot be on the clock of the clients. That happens if the
// clock of containers was not measured. The nodes elect a leader just before the clients begin, so a trace
// cannot start after that moment, nor end long before it.
func errIfOtherClock(trace []tcp.Entry, began time.Duration) error {
	const maxSilence = time.Minute
	if len(trace) == 0 || (trace[0].Time <= began && trace[len(trace)-1].Time >= began-maxSilence) {
		return nil
	}
	return fmt.Errorf("the nodes had another clock than the clients, and the run has no measurement of its offset: "+
		"their traces begin %v from the start of the load. Repeat the run", (trace[0].Time - began).Abs().Round(time.Second))
}

func (t *System) left(dir string) processes.Remains {
	return processes.Remains{Settings: t.Cluster, Dir: dir}
}

// Explain sets the causes of a verdict's anomalies, using the traces in the cluster's
// folder.
func (t *System) Explain(dir string, began clock.Moment, v *verdicts.Verdict) error {
	changes, trace, err := t.left(dir).Truth(began)
	if err != nil {
		return err
	}
	// In the other workloads, the version of a read is an offset, and no leader epoch.
	switch truth := protocol.Since(changes, began.Mono); v.Model {
	case checker.Leadership.String():
		Explain(t.Cluster.System, v, Notes(trace, began.Mono), truth)
	case checker.Register.String():
		ExplainData(v, truth)
	}
	return nil
}

// Notes converts the trace of real nodes into that of a simulated cluster. Times are
// relative to start.
func Notes(trace []tcp.Entry, start time.Duration) []sim.Entry {
	notes := make([]sim.Entry, len(trace))
	for i, e := range trace {
		notes[i] = sim.Entry{Kind: sim.Noted, At: e.Time - start, Node: e.Node, Trace: e.Trace()}
	}
	return notes
}

// Simulated returns the configuration of the system in the simulator.
func (t *System) Simulated() Config { return Config{Settings: t.Cluster} }
