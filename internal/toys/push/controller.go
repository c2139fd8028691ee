package push

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// Controller is a node that competes to be the active controller, and acts as such once
// elected.
type Controller struct {
	env     node.Env
	cfg     *Config
	id      int32
	session session
	queue   eventQueue
	begun   bool // this session's work has begun
	// expiring reports that the session has expired, but the controller finishes the
	// current event before it resigns.
	expiring bool

	// activeID is the controller that held /controller when this one last read it.
	activeID int32
	active   bool
	// epoch is the controller epoch in which this controller was elected. Its writes
	// require that /controller_epoch still has the version epochVersion.
	epoch        int32
	epochVersion int32
	pushes       uint32
	cluster      *cluster // nil unless active
	// bootstrapDue reports that the controller no longer waits for missing brokers before
	// it creates topics.
	bootstrapDue bool
}

// NewController returns the constructor of a cluster's controllers. The nodes must be named
// c1, c2, and so on.
func NewController(cfg Config) node.New {
	return func(env node.Env) node.Machine {
		return &Controller{
			env: env, cfg: &cfg, id: env.Self().Number(), activeID: noController,
			session: session{
				env: env, store: env.Store(), backoff: cfg.RetryBackoff, outlived: !cfg.Guards.ControllerEpochCheck,
			},
		}
	}
}

// Active reports whether the controller believes that it is active, and the epoch in which
// it was last elected.
func (c *Controller) Active() (epoch int32, active bool) { return c.epoch, c.active }

// Start implements node.Machine. It begins the work of the first session, and reacts when a
// session expires or a new one begins.
func (c *Controller) Start() {
	c.env.Trace(node.Trace{What: TraceStarted, Leader: protocol.NoLeader})
	c.env.Store().OnSession(func(established bool) {
		switch {
		case !established:
			c.expired()
		case c.expiring:
			c.session.resume()
		default:
			c.begin()
		}
	})
	c.begin()
}

// begin starts the work of a session. It may be called twice for the first one: by Start,
// and when the store reports that session.
func (c *Controller) begin() {
	if c.begun {
		return
	}
	c.begun = true
	c.session.ensure(topLevelPaths, func() { c.queue.put(event{run: c.elect}) })
}

// expired is called when the session is gone, and /controller with it.
//
// Without the guard ControllerEpochCheck, the current event continues in the next session,
// and the controller resigns only afterwards. Until then it can write although another
// controller was elected.
func (c *Controller) expired() {
	const why = "store session expired"
	c.begun = false
	if c.cfg.Guards.ControllerEpochCheck || !c.active || !c.queue.running {
		c.resign(why)
		return
	}
	if c.expiring {
		return
	}
	c.expiring = true
	c.queue.clearWaiting()
	c.queue.put(event{run: func(func()) {
		c.resign(why)
		c.begin()
	}})
}

// resign stops being active and drops all pending work: queued events, the
// queues to the brokers, and callbacks of the store.
func (c *Controller) resign(why string) {
	if c.active {
		c.env.Trace(node.Trace{What: TraceResigned, Leader: protocol.NoLeader, Epoch: c.epoch, Why: why})
	}
	if c.cluster != nil {
		for _, broker := range slices.Sorted(maps.Keys(c.cluster.channels)) {
			c.cluster.channels[broker].close(why)
		}
	}
	c.session.generation++
	c.session.held, c.expiring = nil, false
	c.active, c.activeID, c.cluster = false, noController, nil
	c.queue.clear()
}

// moved is called when the controller finds that another one has been elected.
func (c *Controller) moved() {
	c.resign("another controller was elected")
	c.queue.put(event{run: c.elect})
}

// Receive handles requests of clients and brokers.
func (c *Controller) Receive(_ node.ID, request node.Message, reply func(node.Message)) {
	if reply == nil {
		reply = func(node.Message) {}
	}
	// The event of a request lasts until its handler has replied.
	replyAnd := func(done func()) func(node.Message) {
		return func(m node.Message) {
			reply(m)
			done()
		}
	}
	switch r := request.(type) {
	case *protocol.MetadataRequest:
		reply(c.metadata(r))
	case *node.ClusterRequest:
		reply(c.describe(r))
	case *protocol.FetchRequest: // clients find the controller among the brokers
		reply(&protocol.FetchResponse{Error: protocol.UnknownTopicOrPartition})
	case *protocol.ElectLeadersRequest:
		c.whenActive(func(done func()) { c.electLeader(r, replyAnd(done)) }, func() { reply(c.notController()) })
	case *protocol.AlterReassignmentRequest:
		c.whenActive(func(done func()) { c.reassign(r, replyAnd(done)) }, func() { reply(c.notController()) })
	case *protocol.CreateTopicRequest:
		c.whenActive(func(done func()) { c.createTopic(r, replyAnd(done)) }, func() { reply(c.notController()) })
	case *protocol.DeleteTopicRequest:
		c.whenActive(func(done func()) { c.deleteTopic(r, replyAnd(done)) }, func() { reply(c.notController()) })
	case *AlterPartitionRequest:
		c.whenActive(func(done func()) { c.alterPartition(r, replyAnd(done)) },
			func() { reply(&AlterPartitionResponse{Error: protocol.NotController}) })
	case *ControlledShutdownRequest:
		c.whenActive(func(done func()) { c.controlledShutdown(r, replyAnd(done)) },
			func() { reply(&ControlledShutdownResponse{Error: protocol.NotController}) })
	}
}

// whenActive queues an event that only the active controller may handle. It calls otherwise
// instead of run if this controller is not active, or ceases to be before the event's turn.
func (c *Controller) whenActive(run func(done func()), otherwise func()) {
	if !c.active {
		otherwise()
		return
	}
	c.queue.put(event{
		run: func(done func()) {
			if !c.active {
				otherwise()
				done()
				return
			}
			run(done)
		},
		drop: otherwise,
	})
}

// put is like whenActive, but drops the event if the controller is not active.
func (c *Controller) put(run func(done func())) { c.whenActive(run, func() {}) }

func (c *Controller) notController() *protocol.AdminResponse {
	return &protocol.AdminResponse{
		Error: protocol.NotController, Leader: protocol.NoLeader, LeaderEpoch: -1, Version: -1,
		Controller: string(protocol.Node(c.activeID)),
	}
}
