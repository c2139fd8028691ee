package raft

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/epochlog"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// parked is a fetch that waits for new records.
type parked struct {
	request *FetchRequest
	reply   func(node.Message)
	timer   node.Timer
}

// onFetch answers the fetch of a voter or an observer. A voter's fetch acknowledges all
// records before its offset.
func (r *Replica) onFetch(m *FetchRequest, reply func(node.Message)) {
	if code := r.leaderOnly(m.Epoch); code != protocol.None {
		r.durably(func() { reply(&FetchResponse{Error: code, Standing: r.Standing(), HighWatermark: -1}) })
		return
	}
	// An earlier fetch of this replica need not wait any longer.
	r.answerParked(func(p *parked) bool { return p.request.Replica == m.Replica })
	match, diverging := epochlog.Matches, epochlog.EpochEnd{}
	if r.cfg.Guards.Truncation || m.Offset < r.log.Start() {
		match, diverging = r.log.Match(m.Offset, m.LastEpoch)
	}
	voter := r.index(m.Replica)
	if voter >= 0 {
		r.heardFrom(voter)
	}
	switch match {
	case epochlog.Diverges:
		a := r.fetchResponse()
		a.Diverging = &diverging
		reply(a)
		return
	case epochlog.BeforeStart:
		a := r.fetchResponse()
		id := r.snapshot.id
		a.Snapshot = &id
		reply(a)
		return
	}
	if voter >= 0 {
		r.lead.ends[voter] = min(m.Offset, r.log.End())
		r.advanceHighWatermark()
		if r.role != Leader {
			reply(&FetchResponse{Error: protocol.NotLeaderOrFollower, Standing: r.Standing(), HighWatermark: -1})
			return
		}
	} else {
		r.observed(m)
	}
	if m.Offset < r.log.End() || r.cfg.EagerHighWatermark && r.lead.hwKnown && m.HighWatermark < r.hw {
		reply(r.records(m))
		return
	}
	p := &parked{request: m, reply: reply}
	p.timer = r.env.After(r.cfg.FetchMaxWait, r.inTerm(func() {
		r.answerParked(func(o *parked) bool { return o == p })
	}))
	r.lead.parked = append(r.lead.parked, p)
}

// maxObservers limits how many observers a leader remembers.
const maxObservers = 1000

// observed remembers how far an observer is.
func (r *Replica) observed(m *FetchRequest) {
	if _, known := r.lead.observers[m.Replica]; known || len(r.lead.observers) < maxObservers {
		r.lead.observers[m.Replica] = min(m.Offset, r.log.End())
	}
}

// fetchResponse returns an answer without records.
func (r *Replica) fetchResponse() *FetchResponse {
	a := &FetchResponse{Standing: r.Standing(), HighWatermark: -1}
	if r.lead.hwKnown {
		a.HighWatermark = r.hw
	}
	return a
}

// records returns an answer with the records after the offset of a fetch, even if they are
// not committed yet.
func (r *Replica) records(m *FetchRequest) *FetchResponse {
	a := r.fetchResponse()
	a.Batches = r.log.From(m.Offset, r.cfg.MaxFetchBatches)
	return a
}

// answerParked answers the waiting fetches for which due returns true.
func (r *Replica) answerParked(due func(*parked) bool) {
	ready := xslices.Filter(r.lead.parked, due)
	r.lead.parked = slices.DeleteFunc(r.lead.parked, due)
	for _, p := range ready {
		p.timer.Stop()
		p.reply(r.records(p.request))
	}
}
