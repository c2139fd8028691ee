package raft

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// DescribeQuorumRequest asks the leader how far the other replicas are (KIP-642).
type DescribeQuorumRequest struct{}

// DescribeQuorumResponse contains the positions of all replicas that the leader knows.
type DescribeQuorumResponse struct {
	Error protocol.Code
	Standing
	// HighWatermark is -1 while the leader does not know it.
	HighWatermark int64
	Voters        []Position
	// Observers are those that have fetched from this leader, by name.
	Observers []Position
}

// Position is the log end offset that a replica has acknowledged, or -1 if it has not
// fetched yet.
type Position struct {
	Replica node.ID
	End     int64
}

func (r *Replica) onDescribeQuorum(reply func(node.Message)) {
	a := &DescribeQuorumResponse{Standing: r.Standing(), HighWatermark: -1}
	if r.role != Leader {
		a.Error = protocol.NotLeaderOrFollower
		reply(a)
		return
	}
	if r.lead.hwKnown {
		a.HighWatermark = r.hw
	}
	for i, v := range r.cfg.Voters {
		p := Position{v, r.lead.ends[i]}
		switch {
		case v == r.self:
			p.End = r.log.End()
		case r.lead.heard[i] < 0:
			p.End = -1
		}
		a.Voters = append(a.Voters, p)
	}
	for _, id := range slices.Sorted(maps.Keys(r.lead.observers)) {
		a.Observers = append(a.Observers, Position{id, r.lead.observers[id]})
	}
	reply(a)
}

// Kind names the message in fault schedules and stories.
func (*DescribeQuorumRequest) Kind() string  { return "DescribeQuorum" }
func (*DescribeQuorumResponse) Kind() string { return "DescribeQuorumResponse" }
