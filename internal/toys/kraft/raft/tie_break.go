package raft

import "github.com/stalemate-io/stalemate/internal/toys/node"

// The followers of a leader get their last answers together, so they also give up on it together.
// Each then grants the other's pre-vote and votes for itself, and nobody is elected until an
// election timeout has passed. With the guard TieBreak, both know which of them goes first.

// winsTieBreak reports whether this replica is a prospective that goes before the sender of a
// pre-vote: its log is newer, or it is as new and the replica is listed first among the voters.
func (r *Replica) winsTieBreak(rival *VoteRequest) bool {
	if !r.cfg.Guards.TieBreak || r.role != Prospective {
		return false
	}
	if rival.LastEpoch == r.log.LastEpoch() && rival.LastOffset == r.log.End() {
		return r.index(r.self) < r.index(rival.Candidate)
	}
	return !r.logUpToDate(rival)
}

// askAgain repeats a pre-vote that a rival refused while it still followed the leader.
func (r *Replica) askAgain(rival node.ID) {
	if r.election == nil {
		return // it is about to ask all voters
	}
	delete(r.election.refused, rival)
	r.askForVote(rival)
}
