package nemesis

import (
	"context"
	"time"
)

// Succession makes a fault that is aimed at the leader outlast its window until the leader is
// replaced. Later faults begin later.
type Succession struct {
	// Replaced reports whether a successor of a leader has acknowledged a write.
	Replaced func(leader string) bool
	// Limit is how long such a fault lasts at most, and End the time, counted like a window's,
	// beyond which none is prolonged.
	Limit, End time.Duration

	needed map[string]time.Duration // by the last fault of each name that deposed a leader
}

// overlap is how long a fault goes on after the successor's first write, so that the old leader
// has something to miss.
const overlap = time.Second

// fits reports whether a fault that begins now is likely to depose the leader in time. The
// windows are counted from start.
func (s *Succession) fits(fault string, start time.Time) bool {
	return s.needed[fault] == 0 || time.Since(start)+s.needed[fault] <= s.End
}

// await returns when a fault that has just hit the leader may end.
func (s *Succession) await(ctx context.Context, start time.Time, fault, leader string) {
	begun := time.Now()
	ctx, cancel := context.WithTimeout(ctx, min(s.Limit, s.End-time.Since(start)))
	defer cancel()
	for !s.Replaced(leader) {
		if !sleepUntil(ctx, time.Now().Add(leaderPoll)) {
			return
		}
	}
	if s.needed == nil {
		s.needed = map[string]time.Duration{}
	}
	s.needed[fault] = time.Since(begun)
	sleepUntil(ctx, time.Now().Add(overlap))
}
