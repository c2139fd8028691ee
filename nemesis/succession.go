package nemesis

import (
	"context"
	"time"
)

// Succession keeps a fault at the leader in force until the failover is complete, even if that
// takes longer than the fault's planned time, which is called its window. Later faults are delayed
// accordingly. A fault that healed before a new leader took over could not show stale reads from
// the old one.
type Succession struct {
	// Replaced reports whether everything that a node led has a successor that has acknowledged a
	// write.
	Replaced func(leader string) bool
	// Limit is the longest time that a fault waits for its failover. End is the time, from the
	// start of Run, after which no fault waits any longer.
	Limit, End time.Duration
	// Pace, if not nil, derives the times of faults from the measured failovers, in place of the
	// fixed Nemesis.Windows. A fault then ends soon after the leader is replaced.
	Pace *Pace
	// AwaitOverlaps, if not nil, lets the caller measure overlaps. An overlap is the time for which
	// an old leader still acts beside its successor, and healing the fault would cut it short. So
	// AwaitOverlaps is called before each fault is healed, and again before the next fault, and
	// returns when the measurements are complete.
	//
	// If it is set, faults may last beyond End, which then only limits when they begin. The caller
	// has to keep its clients working until Run returns.
	AwaitOverlaps func(context.Context)

	// failoverTimes has the last measured failover time, by the name of the fault.
	failoverTimes map[string]time.Duration
	// hasDelayedEnd has the names of the faults for which holdFault has already postponed End.
	hasDelayedEnd map[string]bool
}

// measuresOverlaps reports whether faults wait for overlaps. s may be nil.
func (s *Succession) measuresOverlaps() bool { return s != nil && s.AwaitOverlaps != nil }

// holdFault keeps a fault in force until its overlaps are measured. The first time that it does so
// for a fault of this name, it postpones End by the time that it has waited. One long wait then
// does not use up the time of the other faults. s may be nil.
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

// timeAfterFailover is how long a fault goes on after the successor's first write, so that there
// are writes for the old leader to miss.
const timeAfterFailover = time.Second

// hasTimeForFailover reports whether a fault that begins now is likely to complete its failover
// before End, going by the fault's last failover. It is true if there was none yet. start is the
// start of Run.
func (s *Succession) hasTimeForFailover(fault string, start time.Time) bool {
	return s.failoverTimes[fault] == 0 || time.Since(start)+s.failoverTimes[fault] <= s.End
}

// failoverPollInterval is how often a fault checks whether the leader has been replaced.
const failoverPollInterval = 10 * time.Millisecond

// awaitFailover waits until the leader that f has just hit is replaced, records how long that took,
// and waits a little longer. It gives up at the time limit. It returns the time at which the fault
// may end, which may be in the past. planned is the end of the fault's window, and start is the
// start of Run.
func (s *Succession) awaitFailover(ctx context.Context, start time.Time, f *activeFault, planned time.Time) time.Time {
	limit := s.Limit
	if !s.measuresOverlaps() {
		limit = min(limit, s.End-time.Since(start))
	}
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	name := f.record.Name
	// A fault at the leader of a store, such as Kafka's ZooKeeper, has its own check.
	replaced := f.replaced
	if replaced == nil {
		replaced = func(context.Context) bool { return s.Replaced(f.Targets[0]) }
	}
	for !replaced(limited) {
		if !sleepUntil(limited, time.Now().Add(failoverPollInterval)) {
			if s.Pace != nil && s.failoverTimes[name] > 0 {
				return time.Now() // the window was only estimated from the previous failover
			}
			return planned
		}
	}
	if s.failoverTimes == nil {
		s.failoverTimes = map[string]time.Duration{}
	}
	s.failoverTimes[name] = max(time.Nanosecond, time.Since(f.begunAt)) // 0 means "not measured"
	if s.Pace != nil {
		sleepUntil(limited, time.Now().Add(pacedTimeAfterFailover(s.failoverTimes[name])))
		return time.Now()
	}
	sleepUntil(limited, time.Now().Add(timeAfterFailover))
	return planned
}
