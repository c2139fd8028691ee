package runtime

// Code takes no virtual time, so nothing could happen between an Unlock and the next Lock. Preemption puts
// a goroutine to sleep there. It spares one that holds a lock: that may be a package variable, and a kill
// would leave it locked for all nodes.

// seededSparedUntil has the time before which a process is not preempted again. So only one of its goroutines
// sleeps at a time, and it runs freely for as long afterwards. A server that takes thousands of locks for each
// request would otherwise stand still.
var seededSparedUntil [256]int64

// SeededLock is called at the beginning of each method that waits for a lock.
//
//go:noinline
func SeededLock() {
	if SeededHooks.preemption.Share > 0 && seededInNode() {
		seededMayPreempt(seededCallerOfCaller(getfp()))
	}
	SeededNoteLocks(1)
}

// SeededNoteLocks changes the number of locks that the caller holds, and returns true. A goroutine may
// unlock what another has locked.
func SeededNoteLocks(more int) bool {
	s := &getg().seeded
	s.locks = max(0, s.locks+more)
	return true
}

// seededMayPreempt is told of a step in which the caller meets other goroutines.
//
//go:yeswritebarrierrec
func seededMayPreempt(caller uintptr) {
	p := SeededHooks.preemption
	s := &getg().seeded
	if p.Share == 0 || s.locks > 0 || s.shared || !seededInNode() || seededKindOf(caller) != programCaller {
		return
	}
	spared := &seededSparedUntil[int(s.process)%len(seededSparedUntil)]
	if seededRun.bubble.now < *spared || s.fraction() >= p.Share {
		return
	}
	part := s.fraction()
	length := int64(part * part * part * float64(p.Longest)) // most are short
	*spared = seededRun.bubble.now + 2*length
	s.inKernel = true
	timeSleep(length)
	s.inKernel = false
}

// fraction draws a number from 0 to 1.
func (s *seededGoroutine) fraction() float64 {
	return float64(s.draw(seededPreemptions)>>11) / (1 << 53)
}
