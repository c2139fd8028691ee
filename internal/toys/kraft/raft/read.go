package raft

import (
	"math/bits"
	"slices"
)

// reads are the quorum reads that wait until a majority confirms that the leader still
// leads. The leader asks all voters in rounds. A read that arrives during a round waits for
// the next one, because a voter may have answered before the read arrived.
type reads struct {
	round   int
	asking  []read // wait for the current round
	waiting []read // wait for the next round
	index   int64  // the high watermark when the round began
	acks    uint64 // voters that have confirmed the round
}

type read func(index int64, err error)

func (q *reads) abandon() {
	for _, f := range slices.Concat(q.asking, q.waiting) {
		f(0, ErrNotLeader)
	}
}

// ReadIndex calls done when the state machine is certain to have applied everything that
// was committed before the call, with the offset up to which it has. For that, the leader
// must have committed a record of its own epoch: before, it does not know everything that
// earlier leaders have committed. And a majority must confirm that it still leads, unless
// the guard QuorumConfirm is off. The only error is ErrNotLeader. done is not called while
// no majority answers.
func (r *Replica) ReadIndex(done func(index int64, err error)) {
	switch {
	case r.err != nil || r.role != Leader || !r.lead.told:
		done(0, ErrNotLeader)
	case !r.cfg.Guards.QuorumConfirm:
		done(r.applied, nil)
	default:
		r.lead.reads.waiting = append(r.lead.reads.waiting, done)
		if len(r.lead.reads.asking) == 0 {
			r.confirm()
		}
	}
}

// confirm begins a round for the reads that wait.
func (r *Replica) confirm() {
	q := &r.lead.reads
	q.asking, q.waiting = q.waiting, nil
	q.round++
	q.acks = 0
	q.index = r.hw
	switch {
	case len(q.asking) == 0:
	case r.majority() == 1:
		r.confirmed()
	default:
		r.ask(q.round)
	}
}

// ask asks all voters to confirm the leader, and repeats this until the round ends.
func (r *Replica) ask(round int) {
	if r.lead.reads.round != round || len(r.lead.reads.asking) == 0 {
		return
	}
	for i, v := range r.cfg.Voters {
		if v == r.self {
			continue
		}
		r.beginQuorumEpoch(v, func() {
			q := &r.lead.reads
			if q.round != round || len(q.asking) == 0 {
				return
			}
			q.acks |= 1 << i
			if bits.OnesCount64(q.acks)+1 >= r.majority() {
				r.confirmed()
			}
		})
	}
	r.env.After(r.cfg.RequestTimeout, r.inTerm(func() { r.ask(round) }))
}

// confirmed answers the reads of the round, and begins the next one if more reads wait. The
// leader applies records as soon as they are committed, so its state is not older than the
// index.
func (r *Replica) confirmed() {
	q := &r.lead.reads
	done, index := q.asking, max(q.index, r.applied)
	q.asking = nil
	for _, f := range done {
		f(index, nil)
	}
	if r.lead != nil && len(r.lead.reads.asking) == 0 {
		r.confirm()
	}
}
