package kraft

import (
	"cmp"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/epochlog"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/metadata"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/raft"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// Controller is a voter of the metadata quorum. While it leads the quorum, it is the active
// controller.
type Controller struct {
	env     node.Env
	cfg     Config
	replica *raft.Replica
	image   *metadata.Image // committed
	active  *active         // nil while another controller is active
	// current reports that the image has caught up with the log since the controller
	// started. Before that, it may be older than what this controller answered before a
	// restart.
	current bool
	err     error
}

// NewController returns the constructor of a cluster's controllers.
func NewController(cfg Config) node.New {
	cfg = cfg.withDefaults()
	return func(env node.Env) node.Machine {
		c := &Controller{env: env, cfg: cfg, image: metadata.NewImage()}
		c.replica = raft.New(env, cfg.Raft, c)
		return c
	}
}

// Start makes the controller join the quorum.
func (c *Controller) Start() { c.replica.Start() }

// Replica returns the controller's replica of the metadata log.
func (c *Controller) Replica() *raft.Replica { return c.replica }

// Active reports whether the controller believes that it is the active one.
func (c *Controller) Active() bool { return c.active != nil }

// Err returns the error that stopped the controller, or nil if it runs.
func (c *Controller) Err() error { return cmp.Or(c.err, c.replica.Err()) }

// Receive handles messages of the quorum, brokers and clients.
func (c *Controller) Receive(from node.ID, m node.Message, reply func(node.Message)) {
	if c.err != nil || c.replica.Receive(from, m, reply) {
		return
	}
	if reply == nil {
		reply = func(node.Message) {}
	}
	switch m := m.(type) {
	case *protocol.MetadataRequest:
		c.metadata(m, reply)
		return
	case *protocol.FetchRequest: // clients find the controller among the brokers
		reply(&protocol.FetchResponse{Error: protocol.UnknownTopicOrPartition})
		return
	case *node.ClusterRequest:
		if c.current {
			reply(describeAll(c.image, m, c.leader()))
		} else {
			reply(notYet(c.leader()))
		}
		return
	}
	if c.active == nil {
		c.refuse(m, reply)
		return
	}
	switch m := m.(type) {
	case *BrokerRegistrationRequest:
		c.active.register(m, reply)
	case *BrokerHeartbeatRequest:
		c.active.heartbeat(m, reply)
	case *AlterPartitionRequest:
		c.active.alterPartition(m, reply)
	case *protocol.ElectLeadersRequest:
		c.active.electLeaders(m, reply)
	case *protocol.AlterReassignmentRequest:
		c.active.reassign(m, reply)
	case *protocol.CreateTopicRequest:
		c.active.createForClient(m, reply)
	case *protocol.DeleteTopicRequest:
		c.active.deleteTopic(m, reply)
	}
}

// refuse answers a request that only the active controller can handle. Clients are told
// which one that may be.
func (c *Controller) refuse(m node.Message, reply func(node.Message)) {
	switch m.(type) {
	case *BrokerRegistrationRequest:
		reply(&BrokerRegistrationResponse{Error: protocol.NotController})
	case *BrokerHeartbeatRequest:
		reply(&BrokerHeartbeatResponse{Error: protocol.NotController})
	case *AlterPartitionRequest:
		reply(&AlterPartitionResponse{Error: protocol.NotController})
	case *protocol.ElectLeadersRequest, *protocol.AlterReassignmentRequest, *protocol.CreateTopicRequest, *protocol.DeleteTopicRequest:
		reply(&protocol.AdminResponse{Error: protocol.NotController, Controller: c.leader()})
	}
}

// leader returns the active controller as far as this one knows.
func (c *Controller) leader() string { return string(c.replica.Standing().Leader) }

// metadata returns the leader of a partition. The read path determines who may answer:
//
//   - broker: any controller, with the state that it has applied;
//   - leader: the active controller, without checking that it still is;
//   - quorum: the active controller, after a majority has confirmed that it still is.
func (c *Controller) metadata(m *protocol.MetadataRequest, reply func(node.Message)) {
	refuse := func(code protocol.Code) {
		reply(&protocol.MetadataResponse{
			Error: code, Leader: protocol.NoLeader, LeaderEpoch: -1,
			Offset: protocol.NoOffset, Controller: c.leader(),
		})
	}
	switch {
	case m.Path == protocol.ReadBroker && !c.current:
		refuse(BrokerNotAvailable)
	case m.Path == protocol.ReadBroker:
		reply(describe(c.image, m.Partition, c.leader()))
	case c.active == nil:
		refuse(protocol.NotController)
	case m.Path == protocol.ReadLeader:
		reply(describe(c.image, m.Partition, c.leader()))
	case m.Path == protocol.ReadQuorum:
		c.replica.ReadIndex(func(_ int64, err error) {
			if err != nil {
				refuse(protocol.NotController)
				return
			}
			reply(describe(c.image, m.Partition, c.leader()))
		})
	default:
		reply(&protocol.MetadataResponse{Error: protocol.UnsupportedVersion, Leader: protocol.NoLeader, Offset: protocol.NoOffset})
	}
}

// Commit applies a committed batch and answers the requests that wait for it.
func (c *Controller) Commit(b *epochlog.Batch) {
	err := apply(c.image, b, func(s *metadata.PartitionState) {
		if c.active != nil {
			traceState(c.env, "committed", s)
		}
	})
	if err != nil {
		c.fail(err)
		return
	}
	if c.replica.CaughtUp() {
		c.current = true
	}
	if c.active != nil {
		c.active.committed()
	}
}

// Load replaces the committed state with a snapshot.
func (c *Controller) Load(_ raft.SnapshotID, data []byte) error {
	m, err := metadata.Unmarshal(data)
	if err == nil {
		c.image = m
	}
	return err
}

// Snapshot returns the committed state.
func (c *Controller) Snapshot() []byte { return c.image.Marshal() }

// Lead makes this controller the active one.
func (c *Controller) Lead(epoch int32) {
	c.env.Trace(node.Trace{What: "active", Epoch: epoch, Version: c.image.Offset})
	c.current = true
	c.active = newActive(c, epoch)
}

// Yield ends what Lead began. Records that are not committed yet may still be committed
// later.
func (c *Controller) Yield() {
	a := c.active
	c.active = nil
	for _, w := range a.waiting {
		w.done(false)
	}
}

// fail stops the controller, because the log cannot be applied.
func (c *Controller) fail(err error) {
	c.err = err
	c.env.Trace(node.Trace{What: "halted", Why: err.Error()})
	c.replica.Resign()
}

// active is the state of the active controller during one epoch. Its image also contains
// records that are appended but not committed, so that each decision builds on the one
// before. The sessions of brokers are not in the log: a new active controller starts them
// again.
type active struct {
	c        *Controller
	epoch    int32
	image    *metadata.Image
	since    time.Duration
	wrote    time.Duration           // when it last appended
	sessions map[int32]time.Duration // when each broker was last heard from
	fencedAt map[int32]int64         // with self-fencing: the offset that a fenced broker must have applied before it is unfenced
	waiting  []waiting               // in log order
}

// waiting is a request that waits until everything before end is committed. done gets false
// if the controller is deposed first.
type waiting struct {
	end  int64
	done func(committed bool)
}

func newActive(c *Controller, epoch int32) *active {
	now := c.env.Now()
	a := &active{
		c: c, epoch: epoch, image: c.image.Clone(), since: now, wrote: now,
		sessions: map[int32]time.Duration{}, fencedAt: map[int32]int64{},
	}
	for _, b := range a.image.Brokers() {
		a.sessions[b.ID] = now
		if b.Fenced {
			// A previous controller fenced it, at an unknown offset before this one.
			a.fencedAt[b.ID] = a.image.Offset
		}
	}
	a.c.env.After(0, a.tick)
	return a
}

// over reports whether this epoch has ended. Callbacks then do nothing.
func (a *active) over() bool { return a.c.active != a }

// write appends records as one batch and calls done when they are committed. The records
// must be valid changes of a.image.
func (a *active) write(records []metadata.Record, done func(committed bool)) {
	encoded := make([][]byte, len(records))
	for i, r := range records {
		encoded[i] = metadata.Encode(r)
		if err := a.image.Apply(r); err != nil {
			// This is a bug: the controller wrote a record that its own state does not
			// allow.
			a.c.fail(err)
			return
		}
		for _, s := range a.image.Changed(r) {
			traceState(a.c.env, "appended", s)
		}
	}
	a.wrote = a.c.env.Now()
	if done != nil {
		a.waiting = append(a.waiting, waiting{a.image.Offset, done})
	}
	if _, err := a.c.replica.Append(a.epoch, encoded...); err != nil {
		a.c.fail(err)
	}
}

// whenCommitted calls done once everything before an offset is committed.
func (a *active) whenCommitted(end int64, done func(committed bool)) {
	if a.c.image.Offset >= end {
		done(true)
		return
	}
	i := len(a.waiting)
	for i > 0 && a.waiting[i-1].end > end {
		i--
	}
	a.waiting = slices.Insert(a.waiting, i, waiting{end, done})
}

// committed answers the requests whose records are committed now.
func (a *active) committed() {
	for !a.over() && len(a.waiting) > 0 && a.waiting[0].end <= a.c.image.Offset {
		w := a.waiting[0]
		a.waiting = a.waiting[1:]
		w.done(true)
	}
}

// tick does everything that happens after a certain time.
func (a *active) tick() {
	if a.over() {
		return
	}
	a.expireSessions()
	a.createTopics()
	if a.over() {
		return
	}
	if a.c.env.Now()-a.wrote >= a.c.cfg.MaxIdle {
		a.write([]metadata.Record{&metadata.NoOp{}}, nil)
	}
	a.c.env.After(a.c.cfg.MaxIdle/2, a.tick)
}
