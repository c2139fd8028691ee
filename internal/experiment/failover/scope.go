package failover

import (
	"maps"
	"slices"
	"time"
)

const (
	// oldLeaderProbePeriod is for how long an old leader is still asked after its fault has ended.
	oldLeaderProbePeriod = 150 * time.Millisecond
	// Writes have stalled if none succeeded for stallGaps times their mean distance, and at least
	// for minStall. usualGap stands for that distance until it is measured.
	stallGaps = 8
	minStall  = 50 * time.Millisecond
	usualGap  = 50 * time.Millisecond
	// recentKeys is how many keys are remembered as written last.
	recentKeys = 3
)

// leadershipScope is the leadership of one thing: of the cluster, or of a key. The lock of the Watch guards it.
type leadershipScope struct {
	*Watch
	changed broadcaster // when clients may have something else to do

	leader, former string
	elected        time.Time // when the leader was noticed
	led            bool      // it has acknowledged a write that was sent after that
	// heir is where writes are expected to succeed: the leader, or a node that accepted a probe
	// since. heirs counts how often one was named, and inherited says when that last happened.
	heir      string
	heirs     int
	inherited time.Time
	served    bool // the heir has acknowledged a write

	// written is set once clients have sent a write through this leadership. They never do through
	// Kafka's controller if they only produce messages, so its successor need not acknowledge any.
	written bool
	acked   time.Time // the last write
	keys    recent
	writes  int // that were acknowledged while the Watch was quiet

	leaving map[string]*departedLeader
	// vacant is set while a leader may be elected at any moment, and since is when it last changed.
	vacant bool
	since  time.Time
}

// departedLeader is a leader that was hit by a fault, or replaced without one.
type departedLeader struct {
	// began is when the fault was in force, healed when it ended, and replaced when another node
	// first acknowledged a write that was sent after it began. The last two are zero until then.
	began, healed, replaced time.Time
	// own are the keys that were written last before the leader was replaced. missed are the keys that
	// were written since.
	own, missed recent
}

// recent are keys, the one that was written last first.
type recent []string

func (r recent) withWritten(key string) recent {
	older := slices.DeleteFunc(slices.Clone(r), func(k string) bool { return k == key })
	return append(recent{key}, older[:min(len(older), recentKeys-1)]...)
}

// keyForRead returns the key for the n-th read. Every second one is the newest, which is the most likely
// to be missing.
func (r recent) keyForRead(n int) string {
	switch {
	case len(r) == 0:
		return ""
	case len(r) == 1 || n%2 == 0:
		return r[0]
	}
	return r[1+n/2%(len(r)-1)]
}

// readsPerRound returns how many reads in a row include every key.
func (r recent) readsPerRound() int { return 2 * len(r) }

func newScope(w *Watch) *leadershipScope {
	now := time.Now()
	return &leadershipScope{Watch: w, acked: now, since: now, leaving: map[string]*departedLeader{}}
}

// setLeader takes a new leader.
func (s *leadershipScope) setLeader(node string, now time.Time) {
	if s.leader != "" && s.leaving[s.leader] == nil {
		s.leaving[s.leader] = &departedLeader{began: now, healed: now, own: s.keys}
	}
	if s.leader != "" && !s.written {
		s.leaving[s.leader].replaced = now
	}
	delete(s.leaving, node)
	s.former = s.leader
	s.leader = node
	s.elected = now
	s.led = false
	if node != s.heir {
		s.nameHeir(node, now)
	}
	s.wakeClients(now)
}

// leaderHasServed reports whether the leader has shown that it serves, as far as clients can show that.
func (s *leadershipScope) leaderHasServed() bool { return s.led || !s.written }

func (s *leadershipScope) nameHeir(heir string, now time.Time) {
	s.heir = heir
	s.heirs++
	s.inherited = now
	s.served = false
}

// noteAcceptedProbe records that a node has accepted a probe.
func (s *leadershipScope) noteAcceptedProbe(node string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	// If nodes pass writes on, all accept them, and the first one is as good as any.
	if s.vacant && s.inherited.Before(s.since) {
		now := time.Now()
		s.nameHeir(node, now)
		s.wakeClients(now)
	}
}

// faultsChanged takes a change of the faults. before are the nodes that were hit until now.
func (s *leadershipScope) faultsChanged(before []string, now time.Time) {
	d := s.leaving[s.leader]
	switch {
	case slices.Contains(s.hit, s.leader) && !slices.Contains(before, s.leader):
		s.leaving[s.leader] = &departedLeader{began: now, own: s.keys}
	case d != nil && d.healed.IsZero() && d.replaced.IsZero() && len(s.hit) == len(before):
		d.began = now // the second event of a fault says that it is in force
	}
	for node, d := range s.leaving {
		if d.healed.IsZero() && !slices.Contains(s.hit, node) {
			d.healed = now
		}
	}
	s.wakeClients(now)
}

// noteAcknowledgedWrite takes a write of a key that a node has acknowledged. The node may be unknown.
func (s *leadershipScope) noteAcknowledgedWrite(by, key string, sent, now time.Time) {
	s.acked = now
	s.keys = s.keys.withWritten(key)
	if !s.faultStillFelt(now) {
		s.writes++
	}
	news := !s.led && !sent.Before(s.elected) && (by == "" || by != s.former)
	s.led = s.led || news
	if !sent.Before(s.inherited) && (by == "" || by == s.heir || s.leaving[by] == nil) {
		s.served = true
	}
	for node, d := range s.leaving {
		switch {
		case by != node && !sent.Before(d.began):
			d.missed = d.missed.withWritten(key)
			if d.replaced.IsZero() {
				d.replaced = now
				news = true
			}
		case d.replaced.IsZero():
			d.own = s.keys
		}
	}
	if news {
		s.wakeClients(now)
	}
}

// meanWriteGap returns the mean time between two acknowledged writes of a healthy cluster.
func (s *leadershipScope) meanWriteGap() time.Duration {
	if s.writes < recentKeys {
		return usualGap
	}
	return s.quiet / time.Duration(s.writes)
}

// writesStalled reports whether writes have ceased to succeed.
func (s *leadershipScope) writesStalled(now time.Time) bool {
	return s.written && now.Sub(s.acked) > max(minStall, stallGaps*s.meanWriteGap())
}

// departureEnded reports whether a departure has come to its end: the leader was replaced, or writes have
// succeeded since it was healed.
func (s *leadershipScope) departureEnded(d *departedLeader) bool {
	if !d.replaced.IsZero() {
		return true
	}
	return !d.healed.IsZero() && (!s.written || s.acked.After(d.healed))
}

// isVacant reports whether a leader may be elected at any moment.
func (s *leadershipScope) isVacant(now time.Time) bool {
	for _, d := range s.leaving {
		if !s.departureEnded(d) {
			return true
		}
	}
	return s.faultStillFelt(now) && s.writesStalled(now)
}

// wakeClients wakes the clients.
func (s *leadershipScope) wakeClients(now time.Time) {
	if vacant := s.isVacant(now); vacant != s.vacant {
		s.vacant = vacant
		s.since = now
	}
	s.changed.wakeAll()
}

// applyPassedTime takes what has changed with time alone.
func (s *leadershipScope) applyPassedTime(now time.Time) {
	leaving := len(s.leaving)
	maps.DeleteFunc(s.leaving, func(_ string, d *departedLeader) bool {
		return !d.healed.IsZero() && now.Sub(d.healed) > oldLeaderProbePeriod && s.departureEnded(d)
	})
	if len(s.leaving) != leaving || s.isVacant(now) != s.vacant {
		s.wakeClients(now)
	}
}
