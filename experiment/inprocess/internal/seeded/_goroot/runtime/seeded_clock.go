package runtime

import (
	"internal/runtime/sys"
	_ "unsafe" // for go:linkname
)

// Timers expire at whole microseconds. Between two of them, each reading of the clock by a node moves it by
// a nanosecond. So two readings differ, but one more reading does not change when a timer expires.
const seededStep = 1000

var seededClock struct {
	// last is the latest reading.
	last int64
}

// historySeconds is the time of the run's history. Only debuggers read it.
var historySeconds float64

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
	moves := false
	switch {
	case seededRun.bubble == nil:
		now = seededClock.last + 1
		moves = true
	case !seededInNode():
		now = seededLatest() / seededStep * seededStep
	default:
		kind := seededKindOf(caller)
		moves = kind != loggerCaller
		if moves && kind != machineCaller {
			seededSpend(seededStepCost)
		}
		now = seededLatest() + 1
	}
	if moves {
		seededClock.last = now
	}
	wall := now
	if own := seededOwnClock(); own != nil {
		now = own.read(now, moves)
		wall = now + own.offset
	}
	mono = now - seededRun.began
	if getg().bubble == nil {
		mono = nanotime()
	}
	return wall / 1e9, int32(wall % 1e9), mono
}

// seededLinkedNow and seededNanotime have the names by which libraries reach the runtime's clocks with go:linkname.
// The runtime's own functions have been given other names.
//
//go:linkname seededLinkedNow time.now
func seededLinkedNow() (sec int64, nsec int32, mono int64) {
	sec, nsec, mono = seededNow(sys.GetCallerPC())
	if getg().bubble == nil {
		mono = seededClock.last - seededRun.began
	}
	return sec, nsec, mono
}

//go:linkname seededNanotime runtime.nanotime
func seededNanotime() int64 {
	_, _, mono := seededLinkedNow()
	return mono
}

// seededTimer is a part of each timer.
type seededTimer struct {
	seededOrigin
	// ofNode is set if it goes by the clock of its process. period is by that clock.
	ofNode bool
	period int64
	// These place it in seededTimers.
	listed bool
	next   *timer
}

// seededSetTimer makes a timer the caller's, and returns its times by the true clock. when counts from the last
// jump of that. No node may see it expire early, although its readings are some nanoseconds ahead.
func seededSetTimer(t *timer, when, period int64) (trueWhen, truePeriod int64) {
	self := getg()
	if !t.isFake || !seededOwns(self) {
		return when, period
	}
	t.seeded.seededOrigin = self.seeded.heir()
	t.seeded.ofNode = seededInNode()
	t.seeded.period = period
	delay := when - self.bubble.now
	if delay <= 0 || when > maxWhen/2 {
		return when, period
	}
	if !t.seeded.ofNode {
		return seededLatest()/seededStep*seededStep + seededRoundUp(delay), period
	}
	seededListTimer(t)
	c := seededOwnSkew()
	return seededRound(seededLatest()) + seededRoundUp(c.trueLength(seededRound(delay)+seededStep)), c.trueLength(period)
}

func seededRound(t int64) int64   { return (t + seededStep/2) / seededStep * seededStep }
func seededRoundUp(t int64) int64 { return (t + seededStep - 1) / seededStep * seededStep }

// seededExpire is told of a timer whose function is about to run on the system stack.
func seededExpire(t *timer) {
	getg().seeded = seededGoroutine{seededOrigin: t.seeded.seededOrigin, inKernel: true, inNodeTimer: t.seeded.ofNode}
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
	seededJumpTo(next)
	b.timers.check(b.now, b)
}

func seededJumpTo(now int64) {
	b := seededRun.bubble
	b.now = max(b.now, now)
	if began := SeededHooks.historyBegan; began != 0 {
		historySeconds = float64(b.now-began) / 1e9
	}
}
