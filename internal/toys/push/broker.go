package push

import (
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// Broker is a node that hosts partitions and answers clients. It stores what controllers
// send in two places, which may contradict each other.
type Broker struct {
	env     node.Env
	cfg     *Config
	id      int32
	session session
	begun   bool
	// epoch is the broker epoch: the czxid of the broker's registration, or -1 before the
	// first one. Until then, requests are kept in waiting.
	epoch   int64
	waiting []func()
	stopped bool
	// controllerEpoch is the newest one that the broker has seen. A restart loses it.
	controllerEpoch int32

	cache    metadataCache // fed by UpdateMetadata
	replicas []*replica    // fed by LeaderAndIsr and StopReplica, in the order in which the broker learned of them
	byID     map[protocol.Partition]*replica
	fetchers []*fetcher
	parked   []*parkedFetch
	isr      isrChanges
	syncing  bool
	unsynced bool
}

// NewBroker returns the constructor of a cluster's brokers. The nodes must be named b1, b2,
// and so on.
func NewBroker(cfg Config) node.New {
	return func(env node.Env) node.Machine {
		return &Broker{
			env: env, cfg: &cfg, id: env.Self().Number(), epoch: noBrokerEpoch,
			session: session{env: env, store: env.Store(), backoff: cfg.RetryBackoff},
			cache:   newMetadataCache(),
			byID:    map[protocol.Partition]*replica{},
		}
	}
}

// Start registers the broker. When its session expires, the broker continues to serve
// requests, and registers again in the next session.
func (b *Broker) Start() {
	b.env.Trace(node.Trace{What: TraceStarted, Leader: protocol.NoLeader})
	b.env.Store().OnSession(func(established bool) {
		if established {
			b.begin()
			return
		}
		b.begun = false
		b.session.generation++
		b.forgetDirectChanges()
		b.env.Trace(node.Trace{What: TraceSessionLost, Leader: protocol.NoLeader, Version: b.epoch})
	})
	b.begin()
	b.watchInSync()
}

func (b *Broker) begin() {
	if b.begun || b.stopped {
		return
	}
	b.begun = true
	b.session.ensure(topLevelPaths, b.register)
}

// Receive handles requests of controllers, other brokers and clients.
func (b *Broker) Receive(from node.ID, request node.Message, reply func(node.Message)) {
	if b.stopped {
		return
	}
	if reply == nil {
		reply = func(node.Message) {}
	}
	if b.epoch == noBrokerEpoch {
		b.waiting = append(b.waiting, func() { b.serve(from, request, reply) })
		return
	}
	b.serve(from, request, reply)
}

func (b *Broker) serve(from node.ID, request node.Message, reply func(node.Message)) {
	switch r := request.(type) {
	case *protocol.MetadataRequest:
		reply(b.metadata(r))
	case *node.ClusterRequest:
		reply(b.describe(r))
	case *protocol.ProduceRequest:
		b.produce(r, func(a *protocol.ProduceResponse) { reply(a) })
	case *protocol.FetchRequest:
		reply(b.fetch(r))
	case *ReplicaFetchRequest:
		b.replicaFetch(r, reply)
	case *LeaderAndISRRequest:
		reply(b.leaderAndISR(from, r))
	case *UpdateMetadataRequest:
		reply(b.updateMetadata(from, r))
	case *StopReplicaRequest:
		reply(b.stopReplica(from, r))
	case *ShutdownRequest:
		b.shutdown(reply)
	}
}

// gate refuses a push that was sent to a previous incarnation of the broker, or by a
// controller older than the newest one that the broker has seen.
func (b *Broker) gate(from node.ID, h *Header, kind string) protocol.Code {
	t := node.Trace{
		What: TracePushReceived, Peer: from, Leader: protocol.NoLeader, Epoch: h.ControllerEpoch, ID: h.ID, Why: kind,
	}
	b.env.Trace(t)
	t.What = TracePushRefused
	if b.cfg.Guards.BrokerEpoch && h.BrokerEpoch != noBrokerEpoch && h.BrokerEpoch < b.epoch {
		t.Why = kind + ": " + WhyStaleBrokerEpoch
		b.env.Trace(t)
		return protocol.StaleBrokerEpoch
	}
	if b.cfg.Guards.ControllerEpochGate && h.ControllerEpoch < b.controllerEpoch {
		t.Why = kind + ": " + WhyStaleControllerEpoch
		b.env.Trace(t)
		return protocol.StaleControllerEpoch
	}
	b.controllerEpoch = h.ControllerEpoch
	return protocol.None
}

// traceState traces the result of one partition of a push.
func (b *Broker) traceState(what string, from node.ID, h *Header, key string, s *PartitionState, why string) {
	b.env.Trace(node.Trace{
		What: what, Peer: from, ID: h.ID, Key: key,
		Leader: s.Leader, Epoch: s.LeaderEpoch, Version: int64(s.Version), Why: why,
	})
}

// sync starts writing the logs to disk. Nothing waits for it: like Kafka, the broker
// acknowledges records that are only in memory, and relies on replication.
func (b *Broker) sync() {
	if b.syncing {
		b.unsynced = true
		return
	}
	b.syncing, b.unsynced = true, false
	b.env.Disk().Sync(func() {
		b.syncing = false
		if b.unsynced {
			b.sync()
		}
	})
}
