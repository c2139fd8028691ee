package kraft

import (
	"encoding/binary"
	"slices"
	"strconv"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/epochlog"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/metadata"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// partition is a broker's replica of a partition.
type partition struct {
	b     *Broker
	state *metadata.PartitionState // as applied by the role store
	log   *epochlog.Log
	hw    int64

	// As the leader:
	start     int64 // log end offset when it became leader
	followers []*follower
	pending   []InSync // in-sync replicas that were requested but not granted yet, if any
	waiting   []produced
}

// follower is what a leader knows of a follower.
type follower struct {
	id          int32
	brokerEpoch int64
	end         int64 // log end offset that it has acknowledged; -1 if unknown
	// caughtUp is the last time at which the follower is known to have had all of the
	// leader's records.
	caughtUp  time.Duration
	fetchedAt time.Duration
	leaderEnd int64 // the leader's end at its last fetch
}

// produced is a record that waits for all in-sync replicas.
type produced struct {
	offset int64
	epoch  int32
	reply  func(node.Message)
}

func openPartition(b *Broker, s *metadata.PartitionState) (*partition, error) {
	// The topic's ID is part of the name, because an earlier topic of the same name may
	// have left a log.
	log, err := epochlog.Open(b.env.Disk(), s.Key+"."+strconv.Itoa(int(s.TopicID)))
	if err != nil {
		return nil, err
	}
	none := *s
	none.LeaderEpoch, none.Leader = -1, metadata.NoLeader
	return &partition{b: b, state: &none, log: log}, nil
}

func (p *partition) leads() bool { return p.state.Leader == p.b.id }

// become applies a new state. Only a new leader epoch changes the role.
func (p *partition) become(s *metadata.PartitionState) {
	old := p.state
	p.state = s
	p.pending = nil
	if s.LeaderEpoch != old.LeaderEpoch {
		p.stopLeading()
		traceState(p.b.env, "role", s)
		p.start = p.log.End()
		p.followers = nil
	}
	if !p.leads() {
		return
	}
	now := p.b.env.Now()
	// Forget removed replicas: one that is added again starts with an empty log.
	p.followers = slices.DeleteFunc(p.followers, func(f *follower) bool { return !slices.Contains(s.Replicas, f.id) })
	for _, id := range s.Replicas {
		if id != p.b.id && p.follower(id) == nil {
			p.followers = append(p.followers, &follower{id: id, brokerEpoch: -1, end: -1, caughtUp: now})
		}
	}
	p.advance()
}

// stopLeading answers the producers that still wait. Their records may survive.
func (p *partition) stopLeading() {
	waiting := p.waiting
	p.waiting, p.pending = nil, nil
	for _, w := range waiting {
		w.reply(&protocol.ProduceResponse{Error: protocol.RequestTimedOut, Offset: w.offset, LeaderEpoch: w.epoch})
	}
}

func (p *partition) follower(id int32) *follower {
	return xslices.Find(p.followers, func(f *follower) bool { return f.id == id })
}

// end returns the offset up to which this replica counts as having the records.
func (p *partition) end() int64 {
	if p.b.cfg.Guards.DataFlush {
		return p.log.Durable()
	}
	return p.log.End()
}

// advance moves the high watermark to the offset that all in-sync replicas have reached.
// Replicas of a pending request count too, since it may have been granted already.
func (p *partition) advance() {
	hw := p.end()
	for _, f := range p.followers {
		if slices.Contains(p.state.ISR, f.id) || slices.ContainsFunc(p.pending, func(r InSync) bool { return r.Broker == f.id }) {
			hw = min(hw, f.end)
		}
	}
	if hw <= p.hw {
		return
	}
	p.hw = hw
	for len(p.waiting) > 0 && p.waiting[0].offset < hw {
		w := p.waiting[0]
		p.waiting = p.waiting[1:]
		w.reply(&protocol.ProduceResponse{Offset: w.offset, LeaderEpoch: w.epoch})
	}
}

// append adds a value as the leader.
func (p *partition) append(value int64) (int64, error) {
	offset := p.log.End()
	b := &epochlog.Batch{Base: offset, Epoch: p.state.LeaderEpoch, Records: [][]byte{binary.AppendVarint(nil, value)}}
	if err := p.log.Append(b); err != nil {
		return 0, err
	}
	p.b.roles.wake(p.state.Partition)
	if p.b.cfg.Guards.DataFlush {
		p.log.Sync(func() {
			if p.leads() {
				p.advance()
			}
		})
	}
	return offset, nil
}

// maxFetch limits the records in the answer to one fetch.
const maxFetch = 500

// values returns the values from an offset up to the high watermark.
func (p *partition) values(offset int64) []int64 {
	var out []int64
	if offset < 0 || offset >= p.hw {
		return nil
	}
	for _, b := range p.log.From(offset, int(min(p.hw-offset, maxFetch))) {
		for _, r := range b.Records {
			v, _ := binary.Varint(r)
			out = append(out, v)
		}
	}
	return out
}
