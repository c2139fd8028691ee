package runtime

import "unsafe"

// Timers expire at whole microseconds. Between two of them, each reading of the clock by a node moves it by
// a nanosecond. So two readings differ, but one more reading does not change when a timer expires.
const seededStep = 1000

var seededClock struct {
	// last is the latest reading.
	last int64
	// callers is a cache for SeededHooks.isLogger.
	callers [1021]struct {
		pc       uintptr
		isLogger bool
	}
}

// seededInNode reports whether the caller runs the code of a node.
func seededInNode() bool {
	self := getg()
	return seededOwns(self) && self.seeded.process != 0 && !self.seeded.inKernel
}

func seededLatest() int64 { return max(seededClock.last, seededRun.bubble.now) }

// seededNow is the clock of time.Now, given the address to which that returns. Before the run, the
// wall clock moves only when it is read, and the monotonic clock is real.
func seededNow(caller uintptr) (sec int64, nsec int32, mono int64) {
	var now int64
	switch {
	case seededRun.bubble == nil:
		seededClock.last++
		now = seededClock.last
	case !seededInNode():
		now = seededLatest() / seededStep * seededStep
	default:
		now = seededLatest() + 1
		if !seededIsLogger(caller) {
			seededClock.last = now
		}
	}
	if getg().bubble == nil {
		mono = nanotime()
	}
	return now / 1e9, int32(now % 1e9), mono
}

// seededCallerOfCaller returns the address to which the caller of a frame's function returns.
//
//go:nosplit
func seededCallerOfCaller(frame uintptr) uintptr {
	type link struct {
		caller *link
		pc     uintptr
	}
	return (*link)(unsafe.Pointer(frame)).caller.pc
}

func seededIsLogger(pc uintptr) bool {
	known := &seededClock.callers[pc%uintptr(len(seededClock.callers))]
	if known.pc != pc {
		known.pc = pc
		known.isLogger = SeededHooks.isLogger(pc)
	}
	return known.isLogger
}

// seededSetTimer makes a timer the caller's, and returns when it expires. when counts from the last jump of
// the clock. No node may see it expire early, although its readings are some nanoseconds ahead of that.
func seededSetTimer(t *timer, when int64) int64 {
	self := getg()
	if !t.isFake || !seededOwns(self) {
		return when
	}
	t.seeded = self.seeded.heir()
	delay := when - self.bubble.now
	if delay <= 0 || when > maxWhen/2 {
		return when
	}
	if !seededInNode() {
		return (seededLatest()/seededStep + (delay+seededStep-1)/seededStep) * seededStep
	}
	return seededRound(seededLatest()) + seededRound(delay) + seededStep
}

func seededRound(t int64) int64 { return (t + seededStep/2) / seededStep * seededStep }

// seededExpire is told of a timer whose function is about to run on the system stack.
func seededExpire(t *timer) {
	getg().seeded = seededGoroutine{seededOrigin: t.seeded, inKernel: true}
	if t.seeded.state() == processKilled {
		t.period = 0
	}
}

// seededAdvanceClock jumps to the next timer, and runs all that are due.
func seededAdvanceClock() {
	b := seededRun.bubble
	next := b.timers.wakeTime()
	if next == 0 {
		fatal("all goroutines in virtual time wait for each other")
	}
	b.now = max(b.now, next)
	b.timers.check(b.now, b)
}
