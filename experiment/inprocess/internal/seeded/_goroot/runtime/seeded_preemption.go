package runtime

// Code takes no virtual time, so nothing could happen between an Unlock and the next Lock. Preemption puts
// a goroutine to sleep there. It spares one that holds a lock: that may be a package variable, and a kill
// would leave it locked for all nodes.

// seededPreemption is the last one of a process, which is not preempted again before sparedUntil. So only one of
// its goroutines sleeps at a time, and it runs freely for as long afterwards. A server that takes thousands of locks
// for each request would otherwise stand still.
type seededPreemption struct{ until, sparedUntil int64 }

var seededLastPreemptions [256]seededPreemption

func seededPreemptionOf(p Process) *seededPreemption {
	return &seededLastPreemptions[int(p)%len(seededLastPreemptions)]
}

// seededMayPreempt is told of a step in which the caller meets other goroutines.
//
//go:yeswritebarrierrec
func seededMayPreempt(caller uintptr) {
	if !seededInNode() || seededKindOf(caller) != programCaller {
		return
	}
	seededSpend(seededStepCost)
	p := SeededHooks.preemption
	s := &getg().seeded
	now := seededRun.bubble.now
	last := seededPreemptionOf(s.process)
	if p.Share == 0 || s.locks > 0 || s.shared || now < last.sparedUntil || s.fraction() >= p.Share {
		return
	}
	part := s.fraction()
	length := int64(part * part * part * float64(p.Longest)) // most are short
	*last = seededPreemption{until: now + length, sparedUntil: now + 2*length}
	s.sleep(length)
}

// fraction draws a number from 0 to 1.
func (s *seededGoroutine) fraction() float64 {
	return float64(s.draw(seededPreemptions)>>11) / (1 << 53)
}
