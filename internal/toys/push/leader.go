package push

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// maxRecords limits the records of one answer.
const maxRecords = 512

// compareEpoch compares the leader epoch of a request with the replica's own (KIP-320). A
// negative one is not compared.
func (b *Broker) compareEpoch(p *replica, epoch int32) protocol.Code {
	switch {
	case epoch < 0 || epoch == p.leaderEpoch:
		return protocol.None
	case !b.cfg.Guards.FetchLeaderEpoch:
		b.env.Trace(node.Trace{
			What: TraceEpochMismatch, Key: p.key, Leader: b.id, Epoch: p.leaderEpoch, Version: int64(epoch),
		})
		return protocol.None
	case epoch < p.leaderEpoch:
		return protocol.FencedLeaderEpoch
	}
	return protocol.UnknownLeaderEpoch
}

// leading returns the replica of a partition if the broker believes that it leads it. A
// deposed leader that has not been told continues to serve requests.
func (b *Broker) leading(id protocol.Partition, epoch int32) (*replica, protocol.Code) {
	p := b.byID[id]
	if p == nil || p.role != leads {
		return p, protocol.NotLeaderOrFollower
	}
	return p, b.compareEpoch(p, epoch)
}

// produce appends a value. With acks=1 the leader's own append is enough; with
// acks=all the answer waits until all in-sync replicas have it.
func (b *Broker) produce(r *protocol.ProduceRequest, reply func(*protocol.ProduceResponse)) {
	p, code := b.leading(r.Partition, r.LeaderEpoch)
	if code == protocol.None && r.AcksAll && len(p.isr) < b.cfg.MinInsyncReplicas {
		code = protocol.NotEnoughReplicas
	}
	if code != protocol.None {
		a := &protocol.ProduceResponse{Error: code, Offset: -1, LeaderEpoch: noEpoch}
		if p != nil {
			a.LeaderEpoch = p.leaderEpoch
		}
		reply(a)
		return
	}
	offset := p.log.end()
	p.log.append(Record{Epoch: p.leaderEpoch, Value: r.Value})
	b.sync()
	if r.AcksAll {
		p.producers = append(p.producers, producer{offset, reply})
	} else {
		reply(&protocol.ProduceResponse{Offset: offset, LeaderEpoch: p.leaderEpoch})
	}
	b.advance(p)
	b.wake(p)
}

// fetch returns records below the high watermark.
func (b *Broker) fetch(r *protocol.FetchRequest) *protocol.FetchResponse {
	p, code := b.leading(r.Partition, r.LeaderEpoch)
	if code != protocol.None {
		a := &protocol.FetchResponse{Error: code, HighWatermark: -1, LeaderEpoch: noEpoch}
		if p != nil {
			a.LeaderEpoch = p.leaderEpoch
		}
		return a
	}
	a := &protocol.FetchResponse{HighWatermark: p.highWatermark, LeaderEpoch: p.leaderEpoch}
	from := max(r.Offset, 0)
	if r.Offset == protocol.LatestOffset {
		if p.highWatermark < p.epochStart {
			return &protocol.FetchResponse{Error: protocol.OffsetNotAvailable, HighWatermark: -1, LeaderEpoch: p.leaderEpoch}
		}
		from = max(p.highWatermark-1, 0)
	}
	end := min(p.highWatermark, from+maxRecords)
	for o := from; o < end; o++ {
		a.Values = append(a.Values, p.log.records[o].Value)
	}
	return a
}

// advance raises the high watermark to the offset that all in-sync replicas have reached,
// and answers the producers that waited for it. Replicas of a requested in-sync set count
// even before the set is granted.
func (b *Broker) advance(p *replica) {
	if p.role != leads {
		return
	}
	all := p.log.end()
	for i := range p.followers {
		f := &p.followers[i]
		if contains(p.isr, f.id) || contains(p.wanted, f.id) {
			all = min(all, f.end)
		}
	}
	if all <= p.highWatermark {
		return
	}
	p.highWatermark = all
	n := 0
	for n < len(p.producers) && p.producers[n].offset < all {
		n++
	}
	ready := p.producers[:n]
	p.producers = p.producers[n:]
	for _, w := range ready {
		w.reply(&protocol.ProduceResponse{Offset: w.offset, LeaderEpoch: p.leaderEpoch})
	}
}

// parkedFetch is a follower's fetch that is held back until there are new records.
type parkedFetch struct {
	request *ReplicaFetchRequest
	reply   func(node.Message)
	timer   node.Timer
}

// replicaFetch answers a follower. The offset of its fetch acknowledges all records before
// it.
func (b *Broker) replicaFetch(r *ReplicaFetchRequest, reply func(node.Message)) {
	for _, held := range b.parked {
		if held.request.Replica == r.Replica { // the follower has given up on this one
			b.unpark(held)
			held.reply(&ReplicaFetchResponse{})
			break
		}
	}
	for i := range r.Partitions {
		b.acknowledge(r.Replica, &r.Partitions[i])
	}
	if a := b.fetchAnswer(r); len(a.Partitions) > 0 {
		reply(a)
		return
	}
	held := &parkedFetch{request: r, reply: reply}
	held.timer = b.env.After(b.cfg.FetchMaxWait, func() { b.release(held) })
	b.parked = append(b.parked, held)
}

// acknowledge remembers how far a follower's log goes.
func (b *Broker) acknowledge(id int32, f *ReplicaFetch) {
	p, code := b.leading(f.Partition, f.LeaderEpoch)
	if code != protocol.None || b.diverges(p, f) {
		return
	}
	for i := range p.followers {
		s := &p.followers[i]
		if s.id != id {
			continue
		}
		now := b.env.Now()
		switch {
		case f.Offset >= p.log.end():
			s.caughtUpAt = now
		case f.Offset >= s.leaderEnd:
			s.caughtUpAt = max(s.caughtUpAt, s.fetchedAt)
		}
		s.end, s.fetchedAt, s.leaderEnd = f.Offset, now, p.log.end()
		b.advance(p)
		b.considerExpansion(p, s)
		return
	}
}

// diverges reports whether a follower's log has records that the leader's log does not
// have.
func (b *Broker) diverges(p *replica, f *ReplicaFetch) bool {
	if f.Offset < 0 || f.Offset > p.log.end() {
		return true
	}
	if !b.cfg.Guards.EpochTruncation || f.LastFetchedEpoch < 0 {
		return false
	}
	epoch, end := p.log.endOf(f.LastFetchedEpoch)
	return epoch != f.LastFetchedEpoch || end < f.Offset
}

// fetchAnswer returns what is new in the partitions of a fetch.
func (b *Broker) fetchAnswer(r *ReplicaFetchRequest) *ReplicaFetchResponse {
	a := &ReplicaFetchResponse{}
	for i := range r.Partitions {
		f := &r.Partitions[i]
		p, code := b.leading(f.Partition, f.LeaderEpoch)
		if code == protocol.None && !contains(p.assigned, r.Replica) {
			code = protocol.NotLeaderOrFollower
		}
		result := ReplicaFetchResult{Partition: f.Partition, Error: code}
		switch {
		case code != protocol.None:
		case b.diverges(p, f):
			result.Diverging = true
			result.DivergingEpoch, result.DivergingEnd = p.log.endOf(f.LastFetchedEpoch)
			if !b.cfg.Guards.EpochTruncation {
				result.DivergingEpoch, result.DivergingEnd = f.LastFetchedEpoch, p.log.end()
			}
		case f.Offset < p.log.end():
			end := min(p.log.end(), f.Offset+maxRecords)
			result.Records = p.log.records[f.Offset:end:end]
		default:
			continue
		}
		if p != nil {
			result.HighWatermark = p.highWatermark
		}
		a.Partitions = append(a.Partitions, result)
	}
	return a
}

// wake answers the fetches of a partition that are held back.
func (b *Broker) wake(p *replica) {
	for _, held := range xslices.Filter(b.parked, func(h *parkedFetch) bool { return h.asksFor(p.id) }) {
		b.unpark(held)
		held.reply(b.fetchAnswer(held.request))
	}
}

// unpark stops holding back a fetch. The caller has to answer it.
func (b *Broker) unpark(held *parkedFetch) {
	b.parked = slices.DeleteFunc(b.parked, func(other *parkedFetch) bool { return other == held })
	held.timer.Stop()
}

func (h *parkedFetch) asksFor(id protocol.Partition) bool {
	return slices.ContainsFunc(h.request.Partitions, func(f ReplicaFetch) bool { return f.Partition == id })
}

// release answers a fetch that has waited for FetchMaxWait. The answer contains only high
// watermarks.
func (b *Broker) release(held *parkedFetch) {
	b.unpark(held)
	a := &ReplicaFetchResponse{}
	for j := range held.request.Partitions {
		if p, code := b.leading(held.request.Partitions[j].Partition, -1); code == protocol.None {
			a.Partitions = append(a.Partitions, ReplicaFetchResult{Partition: p.id, HighWatermark: p.highWatermark})
		}
	}
	held.reply(a)
}
