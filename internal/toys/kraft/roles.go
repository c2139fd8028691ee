package kraft

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/metadata"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// roles is a broker's role store: the partitions that it hosts, and its role in each.
// Produce and Fetch use it, not the metadata cache.
type roles struct {
	b        *Broker
	byName   map[protocol.Partition]*partition
	hosted   []*partition // by topic ID and index
	fetchers map[int32]bool
	parked   []*parkedFetch
	checking bool
}

// apply applies a partition's new state.
func (r *roles) apply(s *metadata.PartitionState) {
	p := r.byName[s.Partition]
	if !slices.Contains(s.Replicas, r.b.id) {
		if p != nil {
			r.remove(p)
		}
		return
	}
	if p == nil {
		var err error
		if p, err = openPartition(r.b, s); err != nil {
			r.b.err = err
			r.b.env.Trace(node.Trace{What: "halted", Key: s.Key, Why: err.Error()})
			return
		}
		r.byName[s.Partition] = p
		i, _ := slices.BinarySearchFunc(r.hosted, s, func(p *partition, s *metadata.PartitionState) int {
			return cmp.Or(cmp.Compare(p.state.TopicID, s.TopicID), cmp.Compare(p.state.Partition.Index, s.Partition.Index))
		})
		r.hosted = slices.Insert(r.hosted, i, p)
		p.become(s)
	} else if s.PartitionEpoch > p.state.PartitionEpoch {
		p.become(s)
	}
	if p.leads() && !r.checking {
		r.checking = true
		r.b.env.After(r.b.cfg.ReplicaLagTime/2, r.shrink)
	}
}

// remove stops hosting a partition and deletes its log.
func (r *roles) remove(p *partition) {
	p.stopLeading()
	p.log.Truncate(0)
	delete(r.byName, p.state.Partition)
	r.hosted = slices.DeleteFunc(r.hosted, func(o *partition) bool { return o == p })
	r.b.env.Trace(node.Trace{What: "role-stopped", Key: p.state.Key})
}

// shrink requests to remove followers that are behind from the in-sync replicas, from time
// to time.
func (r *roles) shrink() {
	for _, p := range r.hosted {
		if p.leads() {
			p.shrink()
		}
	}
	r.b.env.After(r.b.cfg.ReplicaLagTime/2, r.shrink)
}

// follow starts a fetcher for each leader of a partition that this broker follows.
func (r *roles) follow() {
	for _, p := range r.hosted {
		if l := p.state.Leader; l != r.b.id && l != metadata.NoLeader && !r.fetchers[l] {
			r.fetchers[l] = true
			r.fetchFrom(l)
		}
	}
}
