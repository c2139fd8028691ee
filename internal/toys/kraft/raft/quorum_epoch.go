package raft

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// announce tells the other voters that this replica leads. It repeats this for voters that
// have not fetched recently.
func (r *Replica) announce() {
	now := r.env.Now()
	for i, v := range r.cfg.Voters {
		if v != r.self && now-r.lead.heard[i] >= r.cfg.FetchTimeout/2 {
			r.beginQuorumEpoch(v, nil)
		}
	}
	r.env.After(r.cfg.FetchTimeout/2, r.inTerm(r.announce))
}

// beginQuorumEpoch tells one voter that this replica leads. If confirmed is not nil, it is
// called when the voter confirms that it follows.
func (r *Replica) beginQuorumEpoch(voter node.ID, confirmed func()) {
	request := &BeginQuorumEpochRequest{Leader: r.self, Epoch: r.quorum.Epoch}
	call(r, voter, request, func(a *BeginQuorumEpochResponse, err error) {
		if err == nil && a.Error == protocol.None && confirmed != nil {
			confirmed()
		}
	})
}

// onBeginQuorumEpoch handles the announcement of a leader.
func (r *Replica) onBeginQuorumEpoch(m *BeginQuorumEpochRequest, reply func(node.Message)) {
	if m.Epoch < r.quorum.Epoch {
		reply(&BeginQuorumEpochResponse{Error: protocol.FencedLeaderEpoch, Standing: r.Standing()})
		return
	}
	if !r.hearOfLeader(m.Epoch, m.Leader) {
		return
	}
	r.durably(func() { reply(&BeginQuorumEpochResponse{Standing: r.Standing()}) })
}

// hearOfLeader follows a leader that has announced itself. It returns false if the replica
// has failed.
func (r *Replica) hearOfLeader(epoch int32, leader node.ID) bool {
	known := r.quorum.Leader
	if epoch == r.quorum.Epoch && known != "" && known != leader {
		r.fail(fmt.Errorf("two leaders in one epoch: %s and %s", known, leader))
		return false
	}
	if epoch > r.quorum.Epoch || r.role != Follower {
		r.becomeFollower(epoch, leader)
	}
	return r.err == nil
}

// becomeResigned gives up leadership and asks the others to elect a new leader. If they do
// not, this replica starts an election itself.
func (r *Replica) becomeResigned() {
	var preferred []node.ID
	if l := r.lead; l != nil {
		preferred = r.successors(l)
	}
	r.enter(Resigned)
	r.timeout.set(r.electionTimeout())
	r.env.Trace(node.Trace{What: "resigned", Epoch: r.quorum.Epoch})
	request := &EndQuorumEpochRequest{Leader: r.self, Epoch: r.quorum.Epoch, Preferred: preferred}
	for _, v := range r.others {
		call(r, v, request, func(*EndQuorumEpochResponse, error) {})
	}
}

// Resign makes a leader give up leadership, for example before a shutdown.
func (r *Replica) Resign() {
	if r.err == nil && r.role == Leader {
		r.becomeResigned()
	}
}

// successors returns the other voters, those with the longest logs first.
func (r *Replica) successors(l *leadership) []node.ID {
	preferred := slices.Clone(r.others)
	slices.SortStableFunc(preferred, func(a, b node.ID) int {
		return cmp.Compare(l.ends[r.index(b)], l.ends[r.index(a)])
	})
	return preferred
}

// onEndQuorumEpoch handles the resignation of the leader. The first of the preferred voters
// starts an election at once. The others wait, each longer than the one before, so that
// they do not compete with it.
func (r *Replica) onEndQuorumEpoch(m *EndQuorumEpochRequest, reply func(node.Message)) {
	if m.Epoch < r.quorum.Epoch {
		reply(&EndQuorumEpochResponse{Error: protocol.FencedLeaderEpoch, Standing: r.Standing()})
		return
	}
	if !r.hearOfLeader(m.Epoch, m.Leader) {
		return
	}
	r.durably(func() { reply(&EndQuorumEpochResponse{Standing: r.Standing()}) })
	r.follow.fetched = false
	for i, v := range m.Preferred {
		if v != r.self || !r.voter {
			continue // observers never start an election
		}
		if i == 0 {
			r.stand()
			return
		}
		r.timeout.set(min(r.timeout.left(), r.cfg.RetryBackoff<<min(i, 10)))
	}
}
