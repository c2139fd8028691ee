package raft

// This file has the steps in which the bugs of planted.Known sit, each beside the correct code.

import (
	"net/http"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted/host"
)

// followerCommit returns how far a follower may commit after a request, which showed that its log
// matches the leader's up to match.
func (n *node) followerCommit(q request, match int) int {
	if n.Bug != planted.UnmatchedCommit {
		return min(q.Commit, match)
	}
	upTo := min(q.Commit, n.last())
	if upTo > max(match, n.commit) {
		n.Bit("commits up to %d, but matches only up to %d", upTo, match)
	}
	return upTo
}

// resign ends this node's leadership. Pending writes stay, because a later leader may commit them.
func (n *node) resign() {
	n.Log.Printf("steps down in term %d", n.term)
	n.resetTimer()
	if n.Bug == planted.FalseRefusal {
		for i, w := range n.writes {
			n.Bit("refuses the write of entry %d, which may still commit", i)
			w.done <- host.Answer{Status: http.StatusConflict, Body: "aborted: leadership lost"}
		}
		clear(n.writes)
	}
}

// awaits reports whether the answer to a request for a vote counts in the present election.
func (n *node) awaits(q request, a reply) bool {
	if n.role != candidate {
		return false
	}
	if n.Bug == planted.StaleVote && n.term != q.Term && a.OK {
		n.Bit("counts a vote of term %d in term %d", q.Term, n.term)
		return true
	}
	return n.term == q.Term
}

// install replaces the log and the state with the leader's snapshot.
func (n *node) install(s snapshot) {
	n.compact(s)
	if n.Bug == planted.SnapshotNotLoaded {
		n.Bit("goes from entry %d to %d with its old data", n.commit, s.Index)
		n.commit, n.commitTerm = s.Index, s.Term
		return
	}
	n.restore()
}

// checkpoint stores a snapshot, and then the log that follows it.
func (d *disk) checkpoint(s snapshot, rest record) {
	if d.Bug == planted.CutBeforeSnapshot {
		d.rewrite(rest)
		d.Bit("has cut the log before snapshot %d is saved", s.Index)
		d.saveSnapshot(s)
		return
	}
	d.saveSnapshot(s)
	d.rewrite(rest)
}

// write appends to the file of the log.
func (d *disk) write(b []byte) {
	_, err := d.wal.Write(b)
	if err != nil && d.Bug == planted.IgnoredWriteError {
		d.Bit("goes on after %v", err)
		return
	}
	host.Must(err)
}
