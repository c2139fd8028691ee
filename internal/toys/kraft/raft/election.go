package raft

import (
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// election contains the answers that a prospective or a candidate has received.
type election struct {
	granted, refused map[node.ID]bool
}

// stand starts an election, with a pre-vote if that is on.
func (r *Replica) stand() {
	if r.cfg.Guards.PreVote {
		r.becomeProspective()
	} else {
		r.becomeCandidate()
	}
}

// canvass asks all other voters for their votes, and counts the replica's own.
func (r *Replica) canvass() {
	r.election = &election{granted: map[node.ID]bool{r.self: true}, refused: map[node.ID]bool{}}
	r.timeout.set(r.electionTimeout())
	for _, v := range r.others {
		r.askForVote(v)
	}
	r.count()
}

func (r *Replica) askForVote(voter node.ID) {
	request := &VoteRequest{
		Candidate: r.self, Epoch: r.quorum.Epoch, PreVote: r.role == Prospective,
		LastEpoch: r.log.LastEpoch(), LastOffset: r.log.End(),
	}
	call(r, voter, request, func(a *VoteResponse, err error) {
		if err != nil {
			r.retry(func() { r.askForVote(voter) })
			return
		}
		if a.Granted {
			r.election.granted[voter] = true
		} else {
			r.election.refused[voter] = true
		}
		r.count()
	})
}

// count counts the votes and ends the election if it is decided.
func (r *Replica) count() {
	switch {
	case len(r.election.granted) >= r.majority():
		if r.role == Prospective {
			r.becomeCandidate()
		} else {
			r.becomeLeader()
		}
	case len(r.election.refused) >= r.majority() || len(r.election.refused) == len(r.others):
		r.loseElection()
	}
}

// loseElection ends an election without success. A prospective follows the leader that it
// knew, if any. A candidate tries again after a random pause, so that two candidates do not
// block each other again.
func (r *Replica) loseElection() {
	q := r.quorum
	r.lost++
	switch {
	case r.role == Candidate:
		r.enter(Unattached)
		r.timeout.set(r.electionBackoff())
	case q.Leader != "" && q.Leader != r.self:
		r.becomeFollower(q.Epoch, q.Leader)
	default:
		r.becomeUnattached(q.Epoch)
	}
}

// electionBackoff returns a random pause after a lost election.
func (r *Replica) electionBackoff() time.Duration {
	longest := min(r.cfg.MaxElectionBackoff, 2*r.cfg.RetryBackoff<<min(r.lost, 10))
	return time.Duration(r.env.Rand().Int64N(int64(longest)))
}

// onVote answers a request for a vote. A request with a newer epoch ends the current one,
// even if this replica leads it. A candidate whose log is behind never gets a vote.
func (r *Replica) onVote(m *VoteRequest, reply func(node.Message)) {
	if m.Epoch < r.quorum.Epoch || !r.voter {
		reply(&VoteResponse{Error: protocol.FencedLeaderEpoch, Standing: r.Standing()})
		return
	}
	if m.Epoch > r.quorum.Epoch {
		left := r.timeout.left()
		followed := r.role == Follower || r.role == Unattached
		r.becomeUnattached(m.Epoch)
		if followed && left > 0 {
			// Another voter's election does not postpone our own.
			r.timeout.set(min(left, r.timeout.left()))
		}
	}
	granted := r.logUpToDate(m)
	if m.PreVote {
		granted = granted && r.wouldVote()
		if r.winsTieBreak(m) {
			granted = false
			r.askAgain(m.Candidate)
		}
	} else if granted = granted && r.mayVote(m.Candidate); granted {
		r.vote(m.Candidate)
	}
	r.durably(func() {
		// The role may have changed since, but the answer is the vote that was written to
		// disk.
		reply(&VoteResponse{Standing: Standing{m.Epoch, r.leaderIn(m.Epoch)}, Granted: granted})
	})
}

// leaderIn returns the leader of the epoch, if that is still the current one.
func (r *Replica) leaderIn(epoch int32) node.ID {
	if s := r.Standing(); s.Epoch == epoch {
		return s.Leader
	}
	return ""
}

// logUpToDate reports whether the candidate's log is at least as new as ours. It then
// contains every committed record that we have acknowledged.
func (r *Replica) logUpToDate(m *VoteRequest) bool {
	if e := r.log.LastEpoch(); m.LastEpoch != e {
		return m.LastEpoch > e
	}
	return m.LastOffset >= r.log.End()
}

// mayVote reports whether this replica can vote for a candidate in the current epoch: it
// knows no leader, and has not voted for another candidate.
func (r *Replica) mayVote(candidate node.ID) bool {
	if r.role != Unattached && r.role != Prospective || r.quorum.Leader != "" {
		return false
	}
	return r.quorum.Voted == "" || r.quorum.Voted == candidate
}

// wouldVote returns the answer to a pre-vote. A follower whose leader answers fetches does
// not want another leader.
func (r *Replica) wouldVote() bool {
	return r.role != Leader && !(r.role == Follower && r.follow.fetched)
}

// vote votes for a candidate in the current epoch.
func (r *Replica) vote(candidate node.ID) {
	r.enter(Unattached)
	q := r.quorum
	q.Voted = candidate
	r.setQuorum(q)
	r.timeout.set(r.electionTimeout())
	r.env.Trace(node.Trace{What: "voted", Peer: candidate, Epoch: q.Epoch})
}

// becomeCandidate enters the next epoch, votes for itself and asks the others for their
// votes.
func (r *Replica) becomeCandidate() {
	r.enter(Candidate)
	epoch := r.quorum.Epoch + 1
	r.setQuorum(quorumState{Epoch: epoch, Voted: r.self})
	r.env.Trace(node.Trace{What: "candidate", Epoch: epoch})
	r.durably(r.inTerm(r.canvass))
}

// becomeProspective asks the others whether they would vote for this replica. The epoch and
// the votes do not change (KIP-996).
func (r *Replica) becomeProspective() {
	r.enter(Prospective)
	r.durably(r.inTerm(r.canvass))
}

// becomeUnattached enters an epoch whose leader is unknown, or stays in the current one.
func (r *Replica) becomeUnattached(epoch int32) {
	q := r.quorum
	if epoch > q.Epoch {
		q = quorumState{Epoch: epoch}
	}
	r.enter(Unattached)
	r.setQuorum(q)
	if r.voter {
		r.timeout.set(r.electionTimeout())
		return
	}
	// Observers do not vote. They ask the voters until one of them knows the leader.
	r.durably(r.inTerm(r.fetch))
}
