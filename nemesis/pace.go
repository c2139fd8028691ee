package nemesis

import (
	"context"
	"iter"
	"math/rand/v2"
	"time"
)

// Pace makes faults follow each other as quickly as the cluster allows. It measures how long each
// kind of fault takes to depose the leader, and derives the length of faults and rests from that.
type Pace struct {
	// Faults are injected in random order. Each is used once before any is used again.
	Faults []Fault
	// For is the length of a fault whose effect has not been measured, and Rest the pause after it.
	// A derived length is at most For, and a derived pause at most Nemesis.Healthy.
	For, Rest time.Duration
	// FixedRest makes every pause as long as Rest.
	FixedRest bool
	// Once ends the faults when each has been used.
	Once bool
	// Steady returns for how long the same leader has acknowledged writes without a break.
	Steady func() time.Duration
	// AwaitWrite returns when the next write has taken a part of the usual time, or with 1 when it is
	// acknowledged.
	AwaitWrite func(ctx context.Context, part float64)
	// AwaitTick, if not nil, returns just after the leader has checked that it has a majority.
	AwaitTick func(ctx context.Context)
}

const (
	minTimeAfterFailover = 100 * time.Millisecond
	minRest              = 250 * time.Millisecond
	// A fault at another node than the leader lasts for this many failovers, so that the node is
	// given up and falls behind.
	failoversPerNodeFault = 4
	// writeWaitTimeout is how long a fault waits for a write.
	writeWaitTimeout = 200 * time.Millisecond
)

// pacedTimeAfterFailover is overlap for a cluster whose failover took so long.
func pacedTimeAfterFailover(failover time.Duration) time.Duration {
	return min(max(failover/2, minTimeAfterFailover), timeAfterFailover)
}

// failoverTime returns how long a fault last took to depose its leader; 0 if that is not known. For a fault
// at another node it is the longest time that the same action took at any leader.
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

// pacedWindows yields each window when it is due, for as long as faults end before Succession.End.
func (p *injector) pacedWindows(ctx context.Context) iter.Seq[Window] {
	s := p.Succession
	return func(yield func(Window) bool) {
		start := p.Healthy
		for first, needsAnotherRound := true, true; needsAnotherRound; {
			needsAnotherRound = false
			for _, i := range shuffleFaultOrder(s.Pace.Faults, p.Rand) {
				for _, f := range s.withLeaseProbe(s.Pace.Faults[i]) {
					if !first && start+s.expectedLength(f) > s.End {
						continue
					}
					if !yield(Window{f, start, start + s.expectedLength(f)}) || !p.restAfterFault(ctx, f) {
						return
					}
					first = false
					needsAnotherRound = !s.Pace.Once
					start = time.Since(p.start)
				}
			}
		}
	}
}

// restAfterFault leaves the cluster alone after a fault, and reports whether the run goes on. A node that
// returns may cause another election, so the rest counts from when the leader is steady.
func (p *injector) restAfterFault(ctx context.Context, after Fault) bool {
	s := p.Succession
	healed := time.Now()
	rest := s.Pace.Rest
	if failover := s.failoverTime(after); failover > 0 && !s.Pace.FixedRest {
		// Chance keeps the faults from meeting the cluster's timers in the same phase each time.
		rest = min(p.Healthy, max(failover, minRest)+time.Duration(p.Rand.Int64N(int64(failover/2)+1)))
	}
	for time.Since(healed) < rest || (s.Pace.Steady() < rest && time.Since(healed) < s.Pace.Rest) {
		if !sleepUntil(ctx, time.Now().Add(failoverPollInterval)) {
			return false
		}
	}
	return true
}

// alignWithWrite returns at one of two moments at which the loss of the leader leaves work undone. Just
// after a write was acknowledged, the followers do not know that it is committed. Before that, their
// answers are on the way to the leader. The second moment suits a partition best, which keeps these
// answers back until it heals.
func (p *Pace) alignWithWrite(ctx context.Context, f Fault, rng *rand.Rand) {
	if p.AwaitTick != nil && !f.action.stopsNodes {
		p.AwaitTick(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, writeWaitTimeout)
	defer cancel()
	part := 1.0
	chanceOfPendingWrite := 0.75
	if f.action.stopsNodes {
		chanceOfPendingWrite = 1 - chanceOfPendingWrite
	}
	if rng.Float64() < chanceOfPendingWrite {
		part = 0.5 + 0.4*rng.Float64()
	}
	p.AwaitWrite(ctx, part)
}
