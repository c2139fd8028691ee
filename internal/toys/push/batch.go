package push

import (
	"slices"
	"strconv"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// batch collects what one step of the controller has to tell the brokers. It is sent in
// Kafka's order: all LeaderAndIsr, then all UpdateMetadata, then all StopReplica.
type batch struct {
	c          *Controller
	roles      map[int32][]PartitionState
	metadata   []PartitionState
	metadataTo []int32
	stops      map[int32][]StopReplicaPartition
}

func (c *Controller) newBatch() *batch {
	return &batch{c: c, roles: map[int32][]PartitionState{}, stops: map[int32][]StopReplicaPartition{}}
}

// leaderAndISR tells brokers their role in p, and all live brokers the state of p. Call it
// only once per batch for each partition and broker.
func (b *batch) leaderAndISR(brokers []int32, p *partition, isNew bool) {
	for _, broker := range brokers {
		if b.c.cluster.isLive(broker) {
			b.roles[broker] = append(b.roles[broker], p.push(isNew))
		}
	}
	b.updateMetadata(b.c.cluster.live, p)
}

// updateMetadata tells brokers the state of partitions, and which brokers are live. All
// brokers of a batch get the same partitions.
func (b *batch) updateMetadata(brokers []int32, ps ...*partition) {
	b.metadataTo = union(b.metadataTo, brokers)
	for _, p := range ps {
		if !p.known {
			continue
		}
		if p.batch == b {
			b.metadata[p.place] = p.push(false)
			continue
		}
		p.batch, p.place = b, len(b.metadata)
		b.metadata = append(b.metadata, p.push(false))
	}
}

// sendMetadata is like updateMetadata, in a batch of its own that is sent at once.
func (c *Controller) sendMetadata(brokers []int32, ps ...*partition) {
	b := c.newBatch()
	b.updateMetadata(brokers, ps...)
	b.send()
}

// stopReplica tells brokers to stop their replica of p.
func (b *batch) stopReplica(brokers []int32, p *partition, remove bool) {
	for _, broker := range brokers {
		b.stops[broker] = append(b.stops[broker], StopReplicaPartition{
			Partition: p.id, LeaderEpoch: p.state.LeaderEpoch, Delete: remove,
		})
	}
}

// send puts the requests into the queues of live brokers.
func (b *batch) send() {
	live := b.c.cluster.live
	for _, broker := range live {
		if states := b.roles[broker]; len(states) > 0 {
			b.enqueue(broker, kindLeaderAndISR, states)
		}
	}
	for _, broker := range live {
		if contains(b.metadataTo, broker) {
			b.enqueue(broker, kindUpdateMetadata, b.metadata)
		}
	}
	for _, broker := range live {
		if len(b.stops[broker]) > 0 {
			b.enqueue(broker, kindStopReplica, nil)
		}
	}
}

func (b *batch) enqueue(broker int32, kind string, states []PartitionState) {
	ch := b.c.cluster.channels[broker]
	if ch == nil {
		return
	}
	header := b.c.header(broker)
	p := &push{id: header.ID, kind: kind, states: states}
	switch kind {
	case kindLeaderAndISR:
		p.request = &LeaderAndISRRequest{Header: header, Partitions: states, LiveLeaders: b.leaders(states)}
	case kindUpdateMetadata:
		p.request = &UpdateMetadataRequest{Header: header, Partitions: states, LiveBrokers: b.c.cluster.live}
	case kindStopReplica:
		p.request = &StopReplicaRequest{Header: header, Partitions: b.stops[broker]}
	}
	ch.enqueue(p)
}

// leaders lists the live leaders of the states.
func (b *batch) leaders(states []PartitionState) []int32 {
	return xslices.Filter(b.c.cluster.live, func(broker int32) bool {
		return slices.ContainsFunc(states, func(s PartitionState) bool { return s.Leader == broker })
	})
}

// header is the header of the next push to a broker. Its ID is unique in a run: it consists
// of the controller epoch, the controller and a counter.
func (c *Controller) header(broker int32) Header {
	c.pushes++
	h := Header{
		Controller: c.id, ControllerEpoch: c.epoch, BrokerEpoch: c.cluster.epochs[broker],
		ID: uint64(uint32(c.epoch))<<epochShift | uint64(uint8(c.id-protocol.ControllerBase))<<32 | uint64(c.pushes),
	}
	if !c.cfg.Guards.BrokerEpoch {
		h.BrokerEpoch = noBrokerEpoch
	}
	return h
}

// epochShift is where the controller epoch begins in the ID of a push.
const epochShift = 40

// ControllerEpochOf returns the epoch of the controller that made the push with an ID.
func ControllerEpochOf(id uint64) int32 { return int32(id >> epochShift) }

// noBrokerEpoch in a push means that the broker does not check the broker epoch.
const noBrokerEpoch int64 = -1

// key returns the partition's name, without building the string again if possible.
func (c *Controller) key(id protocol.Partition) string {
	if c.cluster != nil {
		if p := c.cluster.byID[id]; p != nil {
			return p.key
		}
	}
	return id.String()
}

func atoi(s string) int32 {
	n, _ := strconv.ParseInt(s, 10, 32) // decodeTopic has checked it
	return int32(n)
}
