package paxos

import (
	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
)

const (
	heldOut1 planted.Bug = "held-out-1"
	heldOut2 planted.Bug = "held-out-2"
	heldOut3 planted.Bug = "held-out-3"
	heldOut4 planted.Bug = "held-out-4"
	heldOut5 planted.Bug = "held-out-5"
)

// HeldOut lists the bugs that show whether the hunt's tuning carries over. HELD-OUT.md describes them.
var HeldOut = []planted.Bug{heldOut1, heldOut2, heldOut3, heldOut4, heldOut5}

// loadVote returns a vote of the write-ahead log.
func (s *Store) loadVote(item string) vote {
	v := parseVote(item)
	if s.bug == heldOut1 {
		v.ballot = s.promised
	}
	return v
}

// compactionPoint returns the last slot whose vote can go, once the snapshot of a slot is saved.
func (s *Store) compactionPoint(saved int) int {
	if s.bug == heldOut2 {
		return s.applied
	}
	return saved
}

// mustCatchUp reports whether a candidate needs votes that this node has dropped.
func (s *Store) mustCatchUp(m message) bool {
	if s.bug == heldOut3 && s.chosen[m.applied+1] != "" {
		return false
	}
	return m.applied < s.compacted
}

// initialWAL returns the write-ahead log to go on with, given the one that the start found.
func (s *Store) initialWAL(found []byte) []byte {
	if s.bug == heldOut4 {
		return found
	}
	return s.shortestWAL()
}

// hasProposed reports whether a forwarded command is a duplicate.
func (s *Store) hasProposed(c command) bool {
	if s.bug != heldOut5 {
		return s.lead.forwarded[c]
	}
	for slot := s.applied + 1; slot <= s.lead.last; slot++ {
		if s.votes[slot].command == c {
			return true
		}
	}
	return false
}
