package nemesis

import (
	"context"
	"iter"
	"math/rand/v2"
	"time"
)

// This file schedules faults by the measured speed of the cluster. If a cluster replaces its leader
// in 0.4 s, a fault of several seconds mostly wastes time. Shorter faults fit more failovers into a
// run.
//
// The methods here read a Succession (succession.go), which holds the failover times that were
// measured so far, and the time by which the faults should be over.

// Pace injects faults as quickly as the cluster allows, and not at fixed times. It measures each
// fault's failover time, which runs from the start of the fault until a new leader acknowledges a
// write. From that it derives how long later faults last, and how long the cluster rests between
// them. A Pace is used as Succession.Pace.
type Pace struct {
	// Faults are injected in random order. Each is used once before any is used again.
	Faults []Fault
	// For is the length of a fault whose failover time is not known yet. It is also the maximum
	// length of a fault that is not aimed at the leader. Rest is the pause after a fault whose
	// failover time is not known. Once that time is known, the pause is derived from it, and is at
	// most Nemesis.Healthy.
	For, Rest time.Duration
	// FixedRest makes every pause as long as Rest.
	FixedRest bool
	// Once ends the faults after each has been used once.
	Once bool
	// Steady returns for how long the same leader has acknowledged writes without a break.
	Steady func() time.Duration
	// AwaitWrite waits for a point in the life of the next write. If part is 0.5, it returns when
	// that write has been in flight for half of the usual time of a write. If part is 1, it returns
	// when the write is acknowledged.
	AwaitWrite func(ctx context.Context, part float64)
	// AwaitTick, if not nil, returns just after the leader has checked that it has a majority.
	AwaitTick func(ctx context.Context)
	// Missed, if not nil, is asked when the time is up, and returns the faults that have not reached their aim. These are
	// injected again, and then Missed is asked again, up to MaxRepeats times. The caller has to keep its clients
	// working until Nemesis.Run returns.
	Missed func(ctx context.Context) []Fault
}

// Faults that have missed their aim are injected again at most MaxRepeats times. None begins later than MaxRepeatTime
// after the planned end.
const (
	MaxRepeats    = 10
	MaxRepeatTime = 3 * time.Minute
)

const (
	// minTimeAfterFailover is the least time that a fault goes on after the new leader's first
	// write.
	minTimeAfterFailover = 100 * time.Millisecond
	// minRest is the shortest derived pause between two faults.
	minRest = 250 * time.Millisecond
	// failoversPerNodeFault is the length, in failover times, of a fault that is not aimed at the
	// leader. That is long enough for the cluster to give the node up, and for the node to fall
	// behind.
	failoversPerNodeFault = 4
	// writeWaitTimeout is how long the start of a fault waits for a write.
	writeWaitTimeout = 200 * time.Millisecond
)

// pacedTimeAfterFailover returns how long a fault goes on after the new leader's first write: half
// of the failover time, within limits.
func pacedTimeAfterFailover(failover time.Duration) time.Duration {
	return min(max(failover/2, minTimeAfterFailover), timeAfterFailover)
}

// failoverTime returns the last measured failover time of a fault, or 0 if there is none.
//
// Only a fault that deposes a leader has a failover of its own. Any other fault borrows the time of
// a deposing fault with the same action: kill-node gets the time of kill-leader. If there are
// several such faults, it gets the longest time.
func (s *Succession) failoverTime(f Fault) (longest time.Duration) {
	if f.deposes {
		return s.failoverTimes[f.name]
	}
	for _, other := range s.Pace.Faults {
		if other.deposes && f.action.name != "" && other.action.name == f.action.name {
			longest = max(longest, s.failoverTimes[other.name])
		}
	}
	return longest
}

// expectedLength returns how long a fault is expected to last.
func (s *Succession) expectedLength(f Fault) time.Duration {
	switch failover := s.failoverTime(f); {
	case f.action.expiresLeases:
		return s.timeToOutlastLease()
	case failover == 0:
		return s.Pace.For
	case f.deposes:
		return failover + pacedTimeAfterFailover(failover)
	default:
		return min(failoversPerNodeFault*max(failover, minRest), s.Pace.For)
	}
}

// pacedWindows yields the faults one at a time, each with its planned start and end. The caller
// injects and heals a fault before it takes the next. The faults come in rounds, in which each is
// used once. A fault that would end after Succession.End is skipped, unless it is the very first.
// The sequence ends after a round in which no fault fitted, or after one round with Pace.Once.
func (p *injector) pacedWindows(ctx context.Context) iter.Seq[Window] {
	s := p.Succession
	return func(yield func(Window) bool) {
		start := p.Healthy // the cluster is left alone for this long before the first fault
		isFirst := true
		for needsAnotherRound := true; needsAnotherRound; {
			needsAnotherRound = false
			for _, i := range shuffleFaultOrder(s.Pace.Faults, p.Rand) {
				// This is usually one fault. expire-standbys may need another before it.
				for _, f := range s.withLeaseProbe(s.Pace.Faults[i]) {
					if !isFirst && start+s.expectedLength(f) > s.End {
						continue
					}
					if !yield(Window{f, start, start + s.expectedLength(f)}) || !p.restAfterFault(ctx, f) {
						return
					}
					isFirst = false
					needsAnotherRound = !s.Pace.Once
					start = time.Since(p.start)
				}
			}
		}
		p.repeatMissedFaults(ctx, yield)
	}
}

// repeatMissedFaults yields the faults that Pace.Missed names. It postpones Succession.End, so that each has the full
// time for its failover.
func (p *injector) repeatMissedFaults(ctx context.Context, yield func(Window) bool) {
	s := p.Succession
	if s.Pace.Missed == nil {
		return
	}
	lastStart := s.End + MaxRepeatTime
	for range MaxRepeats {
		if time.Since(p.start) > lastStart {
			return
		}
		missed := s.Pace.Missed(ctx)
		if len(missed) == 0 {
			return
		}
		for _, f := range missed {
			start := time.Since(p.start)
			if start > lastStart {
				return
			}
			s.End = start + s.Limit + timeAfterFailover
			if !yield(Window{f, start, start + s.expectedLength(f)}) || !p.restAfterFault(ctx, f) {
				return
			}
		}
	}
}

// restAfterFault leaves the cluster alone after a fault, and reports whether the run goes on. The
// planned rest is 1 to 1.5 failover times, within limits. It is Pace.Rest if the failover time is
// unknown, or if FixedRest is set.
func (p *injector) restAfterFault(ctx context.Context, after Fault) bool {
	s := p.Succession
	healed := time.Now()
	rest := s.Pace.Rest
	if failover := s.failoverTime(after); failover > 0 && !s.Pace.FixedRest {
		// The random part keeps faults from meeting the cluster's timers in the same phase each
		// time.
		jitter := time.Duration(p.Rand.Int64N(int64(failover/2) + 1))
		rest = min(p.Healthy, max(failover, minRest)+jitter)
	}
	// A node that returns may cause another election, which is no rest for the cluster. So if the
	// planned rest is 1 s, wait until one leader has acknowledged writes for 1 s without a break.
	// Give up on that when Pace.Rest has passed.
	needsExtension := func() bool { return s.Pace.Steady() < rest && time.Since(healed) < s.Pace.Rest }
	for time.Since(healed) < rest || needsExtension() {
		if !sleepUntil(ctx, time.Now().Add(failoverPollInterval)) {
			return false
		}
	}
	return true
}

// alignWithWrite delays the start of a fault until a moment at which losing the leader leaves work
// undone. It chooses one of two at random:
//
//   - Just after a write was acknowledged, when the followers do not know yet that it is committed.
//     This is more likely for a fault that stops the leader.
//   - Shortly before that, while the followers' acknowledgements are on their way to the leader.
//     This is more likely for a network partition, which holds them back until it heals.
func (p *Pace) alignWithWrite(ctx context.Context, f Fault, rng *rand.Rand) {
	// A leader that is cut off resigns at its next check for a majority. Beginning just after a
	// check therefore leaves it in its role for the longest time. A stopped leader checks nothing.
	if p.AwaitTick != nil && !f.action.stopsNodes {
		p.AwaitTick(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, writeWaitTimeout)
	defer cancel()
	part := untilAcknowledged
	chanceOfPendingWrite := 0.75
	if f.action.stopsNodes {
		chanceOfPendingWrite = 1 - chanceOfPendingWrite
	}
	if rng.Float64() < chanceOfPendingWrite {
		part = 0.5 + 0.4*rng.Float64() // after 50 to 90 % of the usual time of a write
	}
	p.AwaitWrite(ctx, part)
}
