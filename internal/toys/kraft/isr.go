package kraft

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// acknowledge remembers where a follower's log ends. It requests to add the follower to the
// in-sync replicas once it has all committed records, and all that the leader had when it
// was elected.
func (p *partition) acknowledge(id int32, brokerEpoch, offset int64) {
	f := p.follower(id)
	if f == nil {
		return
	}
	now, end := p.b.env.Now(), p.log.End()
	switch {
	case offset >= end:
		f.caughtUp = now
	case offset >= f.leaderEnd:
		f.caughtUp = max(f.caughtUp, f.fetchedAt)
	}
	f.brokerEpoch, f.end, f.fetchedAt, f.leaderEnd = brokerEpoch, offset, now, end
	p.advance()
	if p.pending == nil && !slices.Contains(p.state.ISR, id) && offset >= max(p.hw, p.start) && p.b.knows(id, brokerEpoch) {
		p.alter(append(p.inSync(nil), InSync{id, brokerEpoch}))
	}
}

// knows reports whether a broker is registered with this epoch and not fenced, according to
// the metadata cache.
func (b *Broker) knows(id int32, epoch int64) bool {
	r := b.image.Broker(id)
	return r != nil && !r.Fenced && (r.Epoch == epoch || !b.cfg.Guards.BrokerEpoch)
}

// inSync lists the in-sync replicas except those in out, with the broker epochs that this
// leader knows.
func (p *partition) inSync(out []int32) []InSync {
	var list []InSync
	for _, id := range p.state.ISR {
		if slices.Contains(out, id) {
			continue
		}
		epoch := p.b.epoch
		if id != p.b.id {
			epoch = -1
			if f := p.follower(id); f != nil {
				epoch = f.brokerEpoch
			}
		}
		list = append(list, InSync{id, epoch})
	}
	return list
}

// shrink requests to remove the followers that are behind from the in-sync replicas.
func (p *partition) shrink() {
	if p.pending != nil {
		return
	}
	now := p.b.env.Now()
	var out []int32
	for _, f := range p.followers {
		behind := now-f.caughtUp > p.b.cfg.ReplicaLagTime && f.end < p.log.End()
		if behind && slices.Contains(p.state.ISR, f.id) {
			out = append(out, f.id)
		}
	}
	if out != nil {
		p.alter(p.inSync(out))
	}
}

// alter requests other in-sync replicas from the active controller, until it answers or the
// partition changes.
func (p *partition) alter(isr []InSync) {
	p.pending = isr
	s := p.state
	current := func() bool { return p.state == s && p.pending != nil && p.b.err == nil }
	var ask func()
	ask = func() {
		if !current() {
			return
		}
		request := &AlterPartitionRequest{
			Broker: p.b.id, BrokerEpoch: p.b.epoch, Partition: s.Partition,
			LeaderEpoch: s.LeaderEpoch, PartitionEpoch: s.PartitionEpoch, ISR: isr,
		}
		p.b.callController(request, p.b.cfg.SessionTimeout/2, func(m node.Message, err error) {
			a, ok := m.(*AlterPartitionResponse)
			switch {
			case !current():
			case err != nil || !ok || a.Error == protocol.NotController:
				p.b.env.After(p.b.cfg.retryInterval(), ask)
			case a.Error == IneligibleReplica:
				p.pending = nil // the request was certainly not granted
				p.advance()
			case a.Error != protocol.None:
				// The log will contain what has changed. An earlier copy of this request
				// may have been granted (KAFKA-14144), so the requested replicas count
				// until then.
			case a.LeaderEpoch == s.LeaderEpoch:
				granted := *s
				granted.PartitionEpoch, granted.ISR = a.PartitionEpoch, a.ISR
				p.become(&granted)
			}
		})
	}
	ask()
}
