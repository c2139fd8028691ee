package nemesis

import (
	"context"
	"time"
)

// Succession makes a fault that is aimed at the leader outlast its window until the leader is
// replaced. Later faults begin later.
type Succession struct {
	// Replaced reports whether all that a node led has a successor that has acknowledged a write.
	Replaced func(leader string) bool
	// Limit is how long such a fault lasts at most, and End the time, counted like a window's,
	// beyond which none is prolonged.
	Limit, End time.Duration
	// Pace, if not nil, takes the place of the windows. A fault then ends soon after the leader is
	// replaced.
	Pace *Pace
	// AwaitOverlaps, if not nil, returns once no two leaders overlap in a way that is still to be measured. It is
	// called before each fault is healed, and again before the next one. End then only limits when a fault may begin,
	// so the caller has to keep its clients working until Run returns.
	AwaitOverlaps func(context.Context)

	failoverTimes map[string]time.Duration // by the last fault of each name that deposed a leader
	// hasDelayedEnd has the names of the faults whose wait for overlaps was added to End.
	hasDelayedEnd map[string]bool
}

// measuresOverlaps reports whether faults wait for overlaps. s may be nil.
func (s *Succession) measuresOverlaps() bool { return s != nil && s.AwaitOverlaps != nil }

// holdFault keeps a fault in force until its overlaps are measured. The first wait of each kind of fault postpones End,
// so that one long wait does not take the turn of the other kinds. s may be nil.
func (s *Succession) holdFault(ctx context.Context, name string) {
	if !s.measuresOverlaps() {
		return
	}
	began := time.Now()
	s.AwaitOverlaps(ctx)
	if s.hasDelayedEnd == nil {
		s.hasDelayedEnd = map[string]bool{}
	}
	if !s.hasDelayedEnd[name] {
		s.hasDelayedEnd[name] = true
		s.End += time.Since(began)
	}
}

// timeAfterFailover is how long a fault goes on after the successor's first write, so that the old leader
// has something to miss.
const timeAfterFailover = time.Second

// hasTimeForFailover reports whether a fault that begins now is likely to depose the leader in time. The
// windows are counted from start.
func (s *Succession) hasTimeForFailover(fault string, start time.Time) bool {
	return s.failoverTimes[fault] == 0 || time.Since(start)+s.failoverTimes[fault] <= s.End
}

// failoverPollInterval is how often a fault looks whether it has deposed the leader.
const failoverPollInterval = 10 * time.Millisecond

// awaitFailover waits until a fault that has just hit the leader has deposed it, and returns when the fault
// may end. planned is the end of its window.
func (s *Succession) awaitFailover(ctx context.Context, start time.Time, f *activeFault, planned time.Time) time.Time {
	limit := s.Limit
	if !s.measuresOverlaps() {
		limit = min(limit, s.End-time.Since(start))
	}
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	name := f.record.Name
	replaced := f.replaced
	if replaced == nil {
		replaced = func(context.Context) bool { return s.Replaced(f.Targets[0]) }
	}
	for !replaced(limited) {
		if !sleepUntil(limited, time.Now().Add(failoverPollInterval)) {
			if s.Pace != nil && s.failoverTimes[name] > 0 {
				return time.Now() // its window was only an estimate
			}
			return planned
		}
	}
	if s.failoverTimes == nil {
		s.failoverTimes = map[string]time.Duration{}
	}
	s.failoverTimes[name] = max(1, time.Since(f.begunAt))
	if s.Pace != nil {
		sleepUntil(limited, time.Now().Add(pacedTimeAfterFailover(s.failoverTimes[name])))
		return time.Now()
	}
	sleepUntil(limited, time.Now().Add(timeAfterFailover))
	return planned
}
