package push

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// metadataCache contains what a broker tells clients: the state that it received last. It
// does not know how old that is.
type metadataCache struct {
	controller int32
	alive      []int32
	entries    map[protocol.Partition]*cached
}

type cached struct {
	key string
	PartitionState
}

func newMetadataCache() metadataCache {
	return metadataCache{controller: noController, entries: map[protocol.Partition]*cached{}}
}

// updateMetadata applies a push to the cache. It replaces the list of live brokers, and the
// entries of the partitions in the request. The last request to arrive wins: neither the
// leader epoch nor the version is compared. All other partitions stay, so a deleted
// partition is only removed by a request that says so.
func (b *Broker) updateMetadata(from node.ID, r *UpdateMetadataRequest) *UpdateMetadataResponse {
	if code := b.gate(from, &r.Header, kindUpdateMetadata); code != protocol.None {
		return &UpdateMetadataResponse{Error: code}
	}
	b.cache.controller = r.Controller
	b.cache.alive = r.LiveBrokers
	for i := range r.Partitions {
		s := &r.Partitions[i]
		e := b.cache.entries[s.Partition]
		if e == nil {
			e = &cached{key: s.Partition.String()}
			b.cache.entries[s.Partition] = e
		}
		e.PartitionState = *s
		if s.Leader == protocol.Deleted {
			delete(b.cache.entries, s.Partition)
		}
		b.traceState(TracePushApplied, from, &r.Header, e.key, s, kindUpdateMetadata)
	}
	return &UpdateMetadataResponse{}
}

// metadata answers a client from the cache.
func (b *Broker) metadata(r *protocol.MetadataRequest) *protocol.MetadataResponse {
	a := &protocol.MetadataResponse{
		Leader: protocol.NoLeader, LeaderEpoch: -1, Offset: protocol.NoOffset,
		Controller: string(protocol.Node(b.cache.controller)),
	}
	if r.Path != protocol.ReadBroker && r.Path != "" {
		a.Error = protocol.UnsupportedVersion
		return a
	}
	e := b.cache.entries[r.Partition]
	if e == nil {
		a.Error = protocol.UnknownTopicOrPartition
		return a
	}
	a.ISR, a.LeaderEpoch = e.ISR, e.LeaderEpoch
	a.Leader, a.Error = b.cache.leader(e)
	return a
}

// leader returns the leader that clients are told. That is none if the broker considers the
// leader dead.
func (m *metadataCache) leader(e *cached) (int32, protocol.Code) {
	if !contains(m.alive, e.Leader) {
		return protocol.NoLeader, protocol.LeaderNotAvailable
	}
	return e.Leader, protocol.None
}

// describe answers with the whole cache.
func (b *Broker) describe(r *node.ClusterRequest) *node.ClusterResponse {
	a := &node.ClusterResponse{
		Brokers: b.cache.alive, Offset: protocol.NoOffset, Controller: string(protocol.Node(b.cache.controller)),
	}
	for id, e := range b.cache.entries {
		if r.Wants(id.Topic) {
			belief := node.Belief{Partition: id, LeaderEpoch: e.LeaderEpoch, Replicas: e.Replicas, ISR: e.ISR}
			belief.Leader, belief.Error = b.cache.leader(e)
			a.Partitions = append(a.Partitions, belief)
		}
	}
	slices.SortFunc(a.Partitions, func(x, y node.Belief) int { return x.Partition.Compare(y.Partition) })
	return a
}

// Believes returns the leader of a partition in the broker's metadata cache, and the
// version of the state that this came from. ok is false if the partition is not there.
func (b *Broker) Believes(p protocol.Partition) (leader, leaderEpoch int32, version int64, ok bool) {
	e := b.cache.entries[p]
	if e == nil {
		return protocol.NoLeader, -1, -1, false
	}
	return e.Leader, e.LeaderEpoch, int64(e.Version), true
}
