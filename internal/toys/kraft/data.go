package kraft

import (
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// lead returns a partition that this broker leads according to its role store. A leader
// epoch in the request must be the current one (KIP-320).
func (b *Broker) lead(name protocol.Partition, epoch int32) (*partition, protocol.Code) {
	p := b.roles.byName[name]
	switch {
	case !b.Serving():
		return nil, BrokerNotAvailable
	case p == nil:
		if b.image.Partition(name) == nil {
			return nil, protocol.UnknownTopicOrPartition
		}
		return nil, protocol.NotLeaderOrFollower
	case epoch >= 0 && epoch < p.state.LeaderEpoch:
		return p, protocol.FencedLeaderEpoch
	case epoch > p.state.LeaderEpoch:
		return p, protocol.UnknownLeaderEpoch
	case !p.leads():
		return p, protocol.NotLeaderOrFollower
	}
	return p, protocol.None
}

// produce appends a value. With acks=all, it answers when the high watermark has passed the
// value. RequestTimedOut means that the value was appended, but may be lost.
func (b *Broker) produce(m *protocol.ProduceRequest, reply func(node.Message)) {
	p, code := b.lead(m.Partition, m.LeaderEpoch)
	if code == protocol.None && m.AcksAll && len(p.state.ISR) < b.cfg.MinISR {
		code = protocol.NotEnoughReplicas
	}
	if code != protocol.None {
		reply(&protocol.ProduceResponse{Error: code, Offset: -1, LeaderEpoch: p.leaderEpoch()})
		return
	}
	offset, err := p.append(m.Value)
	if err != nil {
		b.err = err
		return
	}
	if m.AcksAll {
		p.waiting = append(p.waiting, produced{offset, p.state.LeaderEpoch, reply})
	} else {
		reply(&protocol.ProduceResponse{Offset: offset, LeaderEpoch: p.state.LeaderEpoch})
	}
	p.advance()
}

// fetch returns the values below the high watermark. A deposed leader that has not noticed
// continues to answer.
func (b *Broker) fetch(m *protocol.FetchRequest, reply func(node.Message)) {
	p, code := b.lead(m.Partition, m.LeaderEpoch)
	if code != protocol.None {
		reply(&protocol.FetchResponse{Error: code, HighWatermark: -1, LeaderEpoch: p.leaderEpoch()})
		return
	}
	from := m.Offset
	if from == protocol.LatestOffset {
		if p.hw < p.start {
			reply(&protocol.FetchResponse{Error: protocol.OffsetNotAvailable, HighWatermark: -1, LeaderEpoch: p.state.LeaderEpoch})
			return
		}
		from = p.hw - 1
	}
	reply(&protocol.FetchResponse{Values: p.values(from), HighWatermark: p.hw, LeaderEpoch: p.state.LeaderEpoch})
}

// leaderEpoch returns the leader epoch in the role store, or -1 if the partition is not
// there.
func (p *partition) leaderEpoch() int32 {
	if p == nil {
		return -1
	}
	return p.state.LeaderEpoch
}
