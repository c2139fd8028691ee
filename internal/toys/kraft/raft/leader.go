package raft

import (
	"errors"
	"math/bits"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/toys/kraft/epochlog"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// ErrNotLeader is returned by methods that only the leader of the current epoch can
// perform.
var ErrNotLeader = errors.New("not the leader of the metadata log")

// leadership is the state of a leader during one epoch.
type leadership struct {
	start int64   // offset of the first record of the epoch
	ends  []int64 // end offset that each voter has acknowledged
	heard []time.Duration
	// observers contains the log end offset of each observer.
	observers map[node.ID]int64
	fetched   uint64 // voters that have fetched since the last majority
	hwKnown   bool   // the high watermark is past start
	told      bool   // the state machine knows that it leads
	parked    []*parked
	reads     reads
}

// becomeLeader begins to lead the epoch of the election. It appends a control record: once
// that is committed, so is everything before it.
func (r *Replica) becomeLeader() {
	r.enter(Leader)
	r.lost = 0
	q := r.quorum
	q.Leader = r.self
	r.setQuorum(q)
	r.lead = &leadership{
		start: r.log.End(),
		ends:  make([]int64, len(r.cfg.Voters)),
		heard: make([]time.Duration, len(r.cfg.Voters)),

		observers: map[node.ID]int64{},
	}
	for i := range r.lead.heard {
		r.lead.heard[i] = -r.cfg.FetchTimeout
	}
	if r.cfg.Guards.CheckQuorum && len(r.others) > 0 {
		r.timeout.set(r.cfg.checkQuorumTimeout())
	}
	r.env.Trace(node.Trace{What: "leading", Peer: r.self, Epoch: q.Epoch, Version: r.lead.start})
	r.append(&epochlog.Batch{Base: r.log.End(), Epoch: q.Epoch, Control: true, Records: [][]byte{[]byte(r.self)}})
	r.durably(r.inTerm(r.announce))
}

// Append appends records as one batch, which is committed as a whole or not at all. It
// returns the offset of the first record. If the replica does not lead the given epoch, it
// returns ErrNotLeader.
func (r *Replica) Append(epoch int32, records ...[]byte) (int64, error) {
	if r.err != nil || r.role != Leader || r.quorum.Epoch != epoch || !r.lead.told {
		return 0, ErrNotLeader
	}
	base := r.log.End()
	r.append(&epochlog.Batch{Base: base, Epoch: epoch, Records: records})
	return base, nil
}

// append appends a batch to the leader's log. Others can fetch it at once, but the leader
// counts itself towards the majority only when the batch is on its disk.
func (r *Replica) append(b *epochlog.Batch) {
	if err := r.log.Append(b); err != nil {
		r.fail(err)
		return
	}
	r.answerParked(func(p *parked) bool { return p.request.Offset < r.log.End() })
	if !r.cfg.Guards.FsyncBeforeAck {
		r.advanceHighWatermark()
		return
	}
	r.log.Sync(r.inTerm(r.advanceHighWatermark))
}

// advanceHighWatermark moves the high watermark to the offset that a majority of the voters
// has reached, if that is after the start of the current epoch. A record of an earlier
// epoch is not committed just because a majority has it: a later leader may still overwrite
// it (Raft, section 5.4.2).
func (r *Replica) advanceHighWatermark() {
	own := r.log.Durable()
	if !r.cfg.Guards.FsyncBeforeAck {
		own = r.log.End()
	}
	r.lead.ends[r.index(r.self)] = own
	sorted := slices.Sorted(slices.Values(r.lead.ends))
	hw := sorted[len(sorted)-r.majority()]
	if hw <= r.lead.start && r.cfg.Guards.OwnEpochCommit || hw <= r.hw && r.lead.hwKnown {
		return
	}
	r.lead.hwKnown = true
	r.setHighWatermark(hw)
	if r.lead != nil && r.cfg.EagerHighWatermark {
		r.answerParked(func(p *parked) bool { return p.request.HighWatermark < r.hw })
	}
}

// maybeLead tells the state machine that it leads, once it has applied the first record of
// the epoch.
func (r *Replica) maybeLead() {
	if r.role == Leader && !r.lead.told && r.applied > r.lead.start {
		r.lead.told = true
		r.sm.Lead(r.quorum.Epoch)
	}
}

// heardFrom records that a voter has fetched. If a majority has, it restarts the timeout
// after which the leader resigns.
func (r *Replica) heardFrom(voter int) {
	l := r.lead
	l.heard[voter] = r.env.Now()
	l.fetched |= 1 << voter
	if bits.OnesCount64(l.fetched)+1 >= r.majority() {
		l.fetched = 0
		if r.cfg.Guards.CheckQuorum {
			r.timeout.set(r.cfg.checkQuorumTimeout())
		}
	}
}

// endLeadership answers everything that waits for this leader with an error.
func (r *Replica) endLeadership(l *leadership) {
	for _, p := range l.parked {
		p.timer.Stop()
		p.reply(&FetchResponse{Error: r.leaderOnly(p.request.Epoch), Standing: r.Standing(), HighWatermark: -1})
	}
	if l.told {
		r.sm.Yield()
	}
	l.reads.abandon()
}
