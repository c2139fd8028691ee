package raft

import (
	"encoding/json"
	"fmt"

	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// quorumFile is the file that contains the quorum state, named as in Kafka.
const quorumFile = "quorum-state"

// quorumState is what a replica must know after a crash: its epoch, the leader of that
// epoch, and the candidate that it voted for. It contains the leader so that a restarted
// leader neither leads nor votes in the same epoch again (KAFKA-10527, KAFKA-10661).
type quorumState struct {
	Epoch  int32   `json:"leaderEpoch"`
	Leader node.ID `json:"leaderId,omitempty"`
	Voted  node.ID `json:"votedId,omitempty"`
}

func readQuorumState(disk node.Disk) (quorumState, error) {
	var q quorumState
	p := disk.Read(quorumFile)
	if p == nil {
		return q, nil
	}
	if err := json.Unmarshal(p, &q); err != nil {
		return q, fmt.Errorf("file %s: %w", quorumFile, err)
	}
	return q, nil
}

// setQuorum changes the quorum state and writes it to disk. Use durably to wait until it is
// safe there.
func (r *Replica) setQuorum(q quorumState) {
	if q == r.quorum {
		return
	}
	r.quorum = q
	if !r.cfg.Guards.VoteDurability {
		q.Voted = ""
		if q.Leader == r.self {
			q.Leader = ""
		}
	}
	p, _ := json.Marshal(q) // strings and integers always marshal
	r.disk.Write(quorumFile, p)
	r.quorumWritten++
}

// durably calls f as soon as the current quorum state survives a crash. Every message that
// contains the epoch or a vote must wait for that.
func (r *Replica) durably(f func()) {
	if r.quorumSynced == r.quorumWritten {
		f()
		return
	}
	written := r.quorumWritten
	r.disk.Sync(func() {
		r.quorumSynced = max(r.quorumSynced, written)
		if r.err == nil {
			f()
		}
	})
}
