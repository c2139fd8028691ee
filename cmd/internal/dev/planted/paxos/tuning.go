package paxos

import (
	"math/rand/v2"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
)

const (
	noOpSentOnce   planted.Bug = "no-op-sent-once"
	reusedID       planted.Bug = "reused-id"
	lateSnapshot   planted.Bug = "late-snapshot"
	grantForgotten planted.Bug = "grant-forgotten"
	stalePromise   planted.Bug = "stale-promise"
)

// Tuning lists the bugs on which the hunt may be tuned. README.md describes them.
var Tuning = []planted.Bug{noOpSentOnce, reusedID, lateSnapshot, grantForgotten, stalePromise}

// needsRepeating reports whether an overdue proposal is sent again.
func (s *Store) needsRepeating(v vote) bool {
	if s.bug == noOpSentOnce && v.command == noOp {
		return false
	}
	return s.chosen[v.slot] == ""
}

// initialID returns where the IDs of commands begin, far from the IDs of earlier starts.
func (s *Store) initialID() uint64 {
	if s.bug == reusedID {
		return 0
	}
	return rand.Uint64N(1 << 51)
}

// wantsSnapshot reports whether a peer's snapshot is ahead of this node.
func (s *Store) wantsSnapshot(m message) bool {
	if s.bug == lateSnapshot {
		return m.applied > s.compacted
	}
	return m.applied > s.applied
}

// initialGrant returns the latest time at which a node that starts may have granted a lease.
func (s *Store) initialGrant() time.Time {
	if s.bug == grantForgotten {
		return time.Time{}
	}
	return time.Now()
}

// countsAsPromise reports whether a promise answers the present campaign.
func (s *Store) countsAsPromise(m message) bool {
	return m.ballot == s.promised || s.bug == stalePromise
}
