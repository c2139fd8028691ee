package kraft

import (
	"cmp"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/epochlog"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/metadata"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/raft"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// Broker applies the metadata log. It answers clients from the result, and leads or follows
// partitions as the log says.
type Broker struct {
	env     node.Env
	cfg     Config
	id      int32
	replica *raft.Replica
	err     error

	// image is the metadata cache: what Metadata requests are answered from.
	image *metadata.Image
	// published reports that the broker has caught up with the log since it started,
	// including its own registration. Before that it acts on nothing, so it never resumes a
	// role of an earlier incarnation.
	published bool
	// The role store gets the same changes a little later. deltas are those that it has not
	// applied yet.
	roles  roles
	deltas []*metadata.PartitionState

	incarnation uint64
	epoch       int64 // broker epoch, -1 until registered
	running     bool  // has been unfenced since it started
	confirmed   time.Duration
}

// NewBroker returns the constructor of a cluster's brokers. The nodes must be named b1, b2,
// and so on.
func NewBroker(cfg Config) node.New {
	cfg = cfg.withDefaults()
	return func(env node.Env) node.Machine {
		b := &Broker{env: env, cfg: cfg, image: metadata.NewImage(), incarnation: env.Rand().Uint64(), epoch: -1}
		b.id, b.err = brokerOf(env.Self())
		b.roles = roles{b: b, byName: map[protocol.Partition]*partition{}, fetchers: map[int32]bool{}}
		b.replica = raft.New(env, cfg.Raft, b)
		return b
	}
}

// Start makes the broker follow the log and register.
func (b *Broker) Start() {
	if b.err == nil {
		b.replica.Start()
		b.register()
	}
}

// Replica returns the broker's replica of the metadata log.
func (b *Broker) Replica() *raft.Replica { return b.replica }

// Err returns the error that stopped the broker, or nil if it runs.
func (b *Broker) Err() error { return cmp.Or(b.err, b.replica.Err()) }

// Serving reports whether the broker answers clients. It does so as soon as it has been
// unfenced once. Without self-fencing, it continues even if it is fenced again.
func (b *Broker) Serving() bool {
	if b.err != nil || !b.running {
		return false
	}
	return !b.cfg.Guards.SelfFencing || b.env.Now() < b.confirmed+b.cfg.selfFencingLease()
}

// Receive handles messages of the quorum, other brokers and clients.
func (b *Broker) Receive(from node.ID, m node.Message, reply func(node.Message)) {
	if b.err != nil || b.replica.Receive(from, m, reply) {
		return
	}
	if reply == nil {
		reply = func(node.Message) {}
	}
	switch m := m.(type) {
	case *protocol.MetadataRequest:
		b.metadata(m, reply)
	case *node.ClusterRequest:
		if b.Serving() {
			reply(describeAll(b.image, m, b.controller()))
		} else {
			reply(notYet(b.controller()))
		}
	case *protocol.ProduceRequest:
		b.produce(m, reply)
	case *protocol.FetchRequest:
		b.fetch(m, reply)
	case *ReplicaFetchRequest:
		b.replicaFetch(m, reply)
	case *protocol.ElectLeadersRequest, *protocol.AlterReassignmentRequest, *protocol.CreateTopicRequest, *protocol.DeleteTopicRequest:
		reply(&protocol.AdminResponse{Error: protocol.NotController, Controller: b.controller()})
	}
}

// controller returns the active controller as far as the broker knows.
func (b *Broker) controller() string { return string(b.replica.Standing().Leader) }

func (b *Broker) metadata(m *protocol.MetadataRequest, reply func(node.Message)) {
	a := &protocol.MetadataResponse{
		Leader: protocol.NoLeader, LeaderEpoch: -1, Offset: protocol.NoOffset, Controller: b.controller(),
	}
	switch {
	case m.Path != protocol.ReadBroker && m.Path != "":
		a.Error = protocol.NotController
	case !b.Serving():
		a.Error = BrokerNotAvailable
	default:
		a = describe(b.image, m.Partition, b.controller())
	}
	reply(a)
}

// Commit applies a committed batch to the metadata cache, and queues the changes for the
// role store.
func (b *Broker) Commit(batch *epochlog.Batch) {
	err := apply(b.image, batch, func(s *metadata.PartitionState) {
		traceState(b.env, "applied", s)
		if b.published {
			b.enqueue(s)
		}
	})
	if err != nil {
		b.err = err
		b.env.Trace(node.Trace{What: "halted", Why: err.Error()})
		return
	}
	b.publish()
}

// publish begins to act on the metadata once the broker has caught up.
func (b *Broker) publish() {
	if b.published || b.epoch < 0 || b.image.Offset <= b.epoch || !b.replica.CaughtUp() {
		return
	}
	b.published = true
	for _, p := range b.image.Partitions() {
		b.enqueue(b.image.Partition(p))
	}
}

// Load replaces the metadata with a snapshot.
func (b *Broker) Load(_ raft.SnapshotID, data []byte) error {
	m, err := metadata.Unmarshal(data)
	if err != nil {
		return err
	}
	old := b.image
	b.image = m
	for _, p := range old.Partitions() {
		s := old.Partition(p)
		if now := m.Partition(p); b.published && (now == nil || now.TopicID != s.TopicID) {
			b.enqueue(s.Gone(m.Offset))
		}
	}
	for _, p := range m.Partitions() {
		s := m.Partition(p)
		traceState(b.env, "applied", s)
		if b.published {
			b.enqueue(s)
		}
	}
	return nil
}

// Snapshot returns the metadata that the broker has applied.
func (b *Broker) Snapshot() []byte { return b.image.Marshal() }

// Lead does nothing, since only voters lead.
func (*Broker) Lead(int32) {}

// Yield does nothing.
func (*Broker) Yield() {}

// enqueue queues a change for the role store, which applies it after RoleDelay.
func (b *Broker) enqueue(s *metadata.PartitionState) {
	b.deltas = append(b.deltas, s)
	if len(b.deltas) == 1 {
		b.env.After(b.cfg.RoleDelay, b.applyDeltas)
	}
}

func (b *Broker) applyDeltas() {
	deltas := b.deltas
	b.deltas = nil
	for _, s := range deltas {
		b.roles.apply(s)
	}
	b.roles.follow()
}

func traceState(env node.Env, what string, s *metadata.PartitionState) {
	env.Trace(node.Trace{What: what, Key: s.Key, Leader: s.Leader, Epoch: s.LeaderEpoch, Version: s.Offset})
}

// callController sends a request to the active controller. If the broker knows none, done
// gets an error at once.
func (b *Broker) callController(request node.Message, timeout time.Duration, done func(node.Message, error)) {
	if to := b.replica.Standing().Leader; to != "" {
		b.env.Call(to, request, timeout, done)
	} else {
		done(nil, node.ErrUnreachable)
	}
}

// register asks the active controller for a broker epoch, until it gets one.
func (b *Broker) register() {
	request := &BrokerRegistrationRequest{Broker: b.id, Incarnation: b.incarnation}
	b.callController(request, b.cfg.SessionTimeout/2, func(m node.Message, err error) {
		a, ok := m.(*BrokerRegistrationResponse)
		if err != nil || !ok || a.Error != protocol.None {
			b.env.After(b.cfg.retryInterval(), b.register)
			return
		}
		b.epoch = a.Epoch
		b.publish()
		b.heartbeat()
	})
}

// heartbeat keeps the session alive. As in Kafka, a running broker ignores errors in the
// answer, since it acts only on the log.
func (b *Broker) heartbeat() {
	sent := b.env.Now()
	request := &BrokerHeartbeatRequest{Broker: b.id, Epoch: b.epoch, Applied: b.image.Offset, WantFence: !b.published}
	b.callController(request, b.cfg.SessionTimeout/4, func(m node.Message, err error) {
		a, ok := m.(*BrokerHeartbeatResponse)
		if err != nil || !ok || a.Error != protocol.None || a.Fenced {
			b.env.After(b.cfg.retryInterval(), b.heartbeat)
			return
		}
		b.confirmed = sent
		if !b.running {
			b.running = true
			b.env.Trace(node.Trace{What: "running", Version: b.epoch})
		}
		b.env.After(b.cfg.HeartbeatInterval, b.heartbeat)
	})
}
