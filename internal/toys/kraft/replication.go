package kraft

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/epochlog"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// replicaBackoff is the pause after a failed fetch from a partition leader. A fetch fails
// after FetchMaxWait and replicaTimeout.
const (
	replicaBackoff = 100 * time.Millisecond
	replicaTimeout = 500 * time.Millisecond
)

// fetchFrom fetches all partitions that this broker follows at one leader. It repeats this
// until there are none.
func (r *roles) fetchFrom(leader int32) {
	request := &ReplicaFetchRequest{Broker: r.b.id, BrokerEpoch: r.b.epoch}
	for _, p := range r.hosted {
		if p.state.Leader == leader {
			request.Partitions = append(request.Partitions, ReplicaPosition{
				Partition: p.state.Partition, LeaderEpoch: p.state.LeaderEpoch,
				Offset: p.log.End(), LastEpoch: p.log.LastEpoch(),
			})
		}
	}
	if len(request.Partitions) == 0 || r.b.err != nil {
		delete(r.fetchers, leader)
		return
	}
	again := func() { r.fetchFrom(leader) }
	later := func() { r.b.env.After(replicaBackoff, again) }
	r.b.env.Call(protocol.Broker(leader), request, r.b.cfg.FetchMaxWait+replicaTimeout, func(m node.Message, err error) {
		a, ok := m.(*ReplicaFetchResponse)
		if err != nil || !ok || a.Error != protocol.None {
			later()
			return
		}
		refused := false
		for i := range a.Partitions {
			if r.take(leader, &a.Partitions[i]) != protocol.None {
				refused = true
			}
		}
		switch {
		case refused:
			later()
		case r.b.cfg.Guards.DataFlush && len(a.Partitions) > 0:
			r.b.env.Disk().Sync(again)
		default:
			again()
		}
	})
}

// take applies a leader's answer for one partition: it appends records or truncates the
// log.
func (r *roles) take(leader int32, d *ReplicaData) protocol.Code {
	p := r.byName[d.Partition]
	if p == nil || p.state.Leader != leader || p.state.LeaderEpoch != d.LeaderEpoch || p.log.End() != d.Offset {
		// The role has changed since the fetch, or the replica was removed and added again
		// with an empty log.
		return protocol.None
	}
	if d.Error != protocol.None {
		return d.Error
	}
	if d.Diverging != nil {
		p.log.Truncate(p.log.TruncationPoint(*d.Diverging))
		p.hw = min(p.hw, p.log.End())
		return protocol.None
	}
	for _, b := range d.Batches {
		if err := p.log.Append(b); err != nil {
			r.b.err = err
			return protocol.None
		}
	}
	p.hw = max(p.hw, min(d.HighWatermark, p.log.End()))
	return protocol.None
}

// parkedFetch is a follower's fetch that waits for new records.
type parkedFetch struct {
	request *ReplicaFetchRequest
	reply   func(node.Message)
	timer   node.Timer
}

// replicaFetch answers a follower. The offsets of the fetch acknowledge all records before
// them.
func (b *Broker) replicaFetch(m *ReplicaFetchRequest, reply func(node.Message)) {
	r := &b.roles
	r.unpark(func(w *parkedFetch) bool { return w.request.Broker == m.Broker })
	if a := r.serve(m, true); len(a.Partitions) > 0 {
		reply(a)
		return
	}
	w := &parkedFetch{request: m, reply: reply}
	w.timer = b.env.After(b.cfg.FetchMaxWait, func() {
		r.unpark(func(o *parkedFetch) bool { return o == w })
	})
	r.parked = append(r.parked, w)
}

// serve returns the answer to a fetch. If the fetch can still wait, the answer omits
// partitions without news.
func (r *roles) serve(m *ReplicaFetchRequest, canWait bool) *ReplicaFetchResponse {
	a := &ReplicaFetchResponse{}
	for i := range m.Partitions {
		q := &m.Partitions[i]
		d := ReplicaData{Partition: q.Partition, LeaderEpoch: q.LeaderEpoch, Offset: q.Offset}
		p, code := r.b.lead(q.Partition, q.LeaderEpoch)
		if code != protocol.None {
			d.Error = code
			a.Partitions = append(a.Partitions, d)
			continue
		}
		if match, at := p.log.Match(q.Offset, q.LastEpoch); match == epochlog.Diverges {
			d.Diverging = &at
			a.Partitions = append(a.Partitions, d)
			continue
		}
		if canWait {
			p.acknowledge(m.Broker, m.BrokerEpoch, q.Offset)
		}
		if q.Offset < p.log.End() {
			d.Batches = p.log.From(q.Offset, maxFetch)
		} else if canWait {
			continue
		}
		d.HighWatermark = p.hw
		a.Partitions = append(a.Partitions, d)
	}
	return a
}

// wake answers the fetches that wait for a partition.
func (r *roles) wake(name protocol.Partition) {
	r.unpark(func(w *parkedFetch) bool {
		return slices.ContainsFunc(w.request.Partitions, func(q ReplicaPosition) bool { return q.Partition == name })
	})
}

// unpark answers the waiting fetches for which due returns true.
func (r *roles) unpark(due func(*parkedFetch) bool) {
	ready := xslices.Filter(r.parked, due)
	r.parked = slices.DeleteFunc(r.parked, due)
	for _, w := range ready {
		w.timer.Stop()
		w.reply(r.serve(w.request, false))
	}
}
