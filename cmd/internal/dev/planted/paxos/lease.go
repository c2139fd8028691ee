package paxos

import (
	"strconv"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
)

// MaxDrift is the share by which each node's monotonic clock may run faster or slower than true time.
// Beyond it, a deposed leader can serve stale reads.
const MaxDrift = driftPercent / 100.0

// WallClockLease is the bug that a leader measures its lease with the wall clock, so that a jump back extends it.
const WallClockLease planted.Bug = "wall-clock-lease"

const (
	driftPercent = 5
	// grantTime is how long a follower helps no candidate after it has received a beat.
	grantTime = 500 * time.Millisecond
	// leaseTime is how long the leader may read after it has sent that beat. On the slowest clock, it takes
	// as long as grantTime on the fastest.
	leaseTime = grantTime * (100 - driftPercent) / (100 + driftPercent)
)

func (s *Store) timeAsLeader() time.Duration {
	if s.bug == WallClockLease {
		return time.Now().Round(0).Sub(s.lead.began)
	}
	return time.Since(s.lead.began)
}

func (s *Store) holdsLease() bool { return s.lead != nil && s.timeAsLeader() < s.lead.leaseEnd }

func (s *Store) boundByGrant() bool { return time.Since(s.grantedAt) < grantTime }

func (s *Store) sendBeat() { s.broadcast(beat, strconv.FormatInt(s.timeAsLeader().Milliseconds(), 10)) }

func (s *Store) onBeat(from string, m message) {
	if !s.follow(from, m) {
		return
	}
	s.grantedAt = time.Now()
	s.postponeCampaign()
	s.send(from, grant, m.items...)
	if s.applied < m.applied {
		s.send(from, fetch)
	}
}

func (s *Store) onGrant(m message) {
	if s.leadsIn(m.ballot) {
		sent := time.Duration(number(m.items[0])) * time.Millisecond
		s.lead.leaseEnd = max(s.lead.leaseEnd, sent+leaseTime)
		s.lead.heardAt = time.Now()
	}
}
