package runtime

import "unsafe"

// A guest does not move the clock itself. When all its goroutines wait, one more gets the turn: the courier of
// package internal/seeded, which passes the turn to the host.

var seededGuest struct {
	process Process
	courier guintptr
	// nextTimer is when the guest needs its next turn, or 0.
	nextTimer int64
}

// SeededIsGuest reports whether this whole process is one node.
func SeededIsGuest() bool { return seededGuest.process != 0 }

// seededBecomeGuest is called before the init function of any other package, so even these functions
// draw other numbers in each start of each node.
func seededBecomeGuest(p Process) {
	envs = envs[:len(envs)-1] // its children are no guests
	seededGuest.process = p
	getg().seeded.seededOrigin = seededOrigin{key: seededMix(seededRun.seed + seededMix(uint64(p))), process: p}
	SeededHooks.passesTurns = true
	SeededHooks.enterAsGuest = seededBegin
	SeededHooks.awaitOthers = func() int64 {
		gopark(seededBeginGuestTurn, nil, waitReasonSynctestWait, traceBlockSynctest, 0)
		return seededGuest.nextTimer
	}
	SeededHooks.goroutine = func() uintptr { return uintptr(getg().guintptr()) }
	SeededHooks.callers = func(goroutine uintptr, addresses []uintptr) (n int) {
		systemstack(func() { n = gcallers(guintptr(goroutine).ptr(), 0, addresses) })
		return n
	}
}

// seededBeginGuestTurn runs the timers that are due, so that after a pause they race with the messages.
func seededBeginGuestTurn(courier *g, _ unsafe.Pointer) bool {
	b := seededRun.bubble
	seededGuest.courier.set(courier)
	b.timers.check(b.now, b)
	return true
}

func seededEndGuestTurn() {
	b := seededRun.bubble
	seededGuest.nextTimer = seededNextTimer(b)
	if seededGuest.nextTimer != 0 && seededGuest.nextTimer <= b.now {
		b.timers.check(b.now, b)
	} else {
		seededPush(&seededRun.ready, seededGuest.courier.ptr())
	}
}

// seededNextTimer returns the time of the next timer. It skips timers that were stopped or put off,
// since each would cost a turn.
func seededNextTimer(b *synctestBubble) int64 {
	ts := &b.timers
	ts.lock()
	ts.cleanHead()
	ts.updateMinWhenHeap() // which cleanHead leaves to its caller, if it has removed the last timer
	if modified := ts.minWhenModified.Load(); modified != 0 && modified == ts.wakeTime() {
		ts.adjust(b.now, true)
	}
	ts.unlock()
	return ts.wakeTime()
}
