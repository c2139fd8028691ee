package runtime

import "unsafe"

// This file decides which goroutine runs. There is one processor, and its functions are not preempted, so they
// need no lock.
//
// The goroutines of a run are in a bubble of testing/synctest, whose timers they use. The bubble's own count
// of waiting goroutines is switched off. To the rest of the runtime, a goroutine that wants the turn still waits.

// seededOrigin is what a goroutine or a timer inherits.
type seededOrigin struct {
	// key is where its random numbers come from. It is 0 for the runtime's own goroutines.
	key     uint64
	process Process
	// shared is set if it serves all processes, and so is never paused or killed.
	shared bool
}

// seededGoroutine is a part of each goroutine.
type seededGoroutine struct {
	seededOrigin
	// turns counts its turns, and draws what it has drawn from each stream in this one.
	turns uint64
	draws [seededStreams]uint64
	// yields counts its calls of Gosched since it last waited.
	yields int
	// locks counts the mutexes that it holds.
	locks  int
	effort seededEffort

	// needsTurn is set from when it gives up the turn until it has it again.
	needsTurn bool
	inKernel  bool
	// inNodeTimer is set while it runs the function of a timer that a node has set.
	inNodeTimer bool
	// adopted is set if it was started before the run.
	adopted bool
	token   seededToken

	// These place it in a queue, which is a skew heap. The lowest rank is next.
	rank        uint64
	left, right guintptr
}

var seededRun struct {
	seed        uint64
	began       int64           // the clock of the program
	bubble      *synctestBubble // nil before and after the run
	ready, held guintptr        // queues
	states      []processState  // by process
	yields      uint64
}

func init() {
	seededRun.seed = seededNumber(seedVariable)
	getg().seeded.key = seededMix(seededRun.seed)
	seededRun.began = int64(seededNumber(clockVariable))
	seededClock.last = seededRun.began
	SeededHooks.run = seededEnter
	SeededHooks.process = func() Process { return getg().seeded.process }
	SeededHooks.setProcess = func(p Process) { getg().seeded.process = p }
	SeededHooks.setState = seededSetState
	SeededHooks.setInKernel = seededSetInKernel
	SeededHooks.clock = seededOwnSkew
	SeededHooks.setClock = seededSetClock
	SeededHooks.noteLocks = func(more int) { getg().seeded.locks += more }
	SeededHooks.locks = func() []Lock { return seededLocks }
	SeededHooks.monotonic = seededNanotime
	SeededHooks.instant = func() clockState { return clockState{seededRun.bubble.now, seededClock.last} }
	SeededHooks.setInstant = func(to clockState) {
		seededJumpTo(to.now)
		seededClock.last = max(seededClock.last, to.lastReading)
	}
	if p := seededNumber(guestVariable); p != 0 {
		seededBecomeGuest(Process(p))
	}
}

func seededNumber(variable string) (n uint64) {
	for _, digit := range gogetenv(variable) {
		n = 10*n + uint64(digit-'0')
	}
	return n
}

// seededBegin makes the caller the first goroutine of the run.
func seededBegin() {
	const timeOfTheStart = 1e9
	debug.adaptivestackstart = 0
	debug.gcshrinkstackoff = 1
	startingStackSize = 8 << 10 // so that few goroutines have to grow theirs
	self := getg()
	seededRun.bubble = &synctestBubble{id: bubbleGen.Add(1), running: 1, now: seededRun.began + timeOfTheStart}
	self.bubble = seededRun.bubble
	self.timer = nil
}

func seededEnter(f func()) {
	seededBegin()
	self := getg()
	self.seeded = seededGoroutine{}
	self.seeded.key = seededMix(^seededRun.seed)
	f()
	seededRun.bubble = nil
	self.bubble = nil
	self.timer = nil
}

// seededOwns reports whether a goroutine is a part of the run.
//
//go:nosplit
func seededOwns(gp *g) bool { return gp.bubble != nil && gp.bubble == seededRun.bubble }

func (o *seededOrigin) state() processState {
	if o.shared || int(o.process) >= len(seededRun.states) {
		return processRuns
	}
	return seededRun.states[o.process]
}

func seededSetState(p Process, state processState) {
	for int(p) >= len(seededRun.states) {
		seededRun.states = append(seededRun.states, processRuns)
	}
	if seededRun.states[p] != processKilled {
		seededRun.states[p] = state
	}
	systemstack(func() {
		seededRun.ready = seededMerge(seededRun.ready, seededRun.held)
		seededRun.held = 0
	})
	if state == processKilled {
		seededReturnTokens(p)
	}
}

// seededMerge makes one queue of two.
func seededMerge(a, b guintptr) (merged guintptr) {
	link := &merged
	for a != 0 && b != 0 {
		if b.ptr().seeded.rank < a.ptr().seeded.rank {
			a, b = b, a
		}
		*link = a
		top := &a.ptr().seeded
		a = top.right
		top.right = top.left
		link = &top.left
	}
	*link = a | b
	return merged
}

func seededPush(queue *guintptr, gp *g) {
	gp.seeded.left = 0
	gp.seeded.right = 0
	*queue = seededMerge(*queue, gp.guintptr())
}

// seededWaitsForOthers reports whether a wait is ended by a goroutine or a timer of the program. During any
// other, such as one for the garbage collector, a goroutine keeps the turn.
func seededWaitsForOthers(why waitReason) bool {
	switch why {
	case waitReasonChanReceive, waitReasonChanSend, waitReasonSelect, waitReasonSyncWaitGroupWait:
		return true
	}
	return why.isMutexWait() || why.isIdleInSynctest()
}

// seededEnqueue reports whether a goroutine that is woken has to wait for the turn. One from before the run
// joins it when a goroutine of the run wakes it, as the worker of a library that an init function has started.
func seededEnqueue(gp *g) bool {
	s := &gp.seeded
	waker := getg().m.curg
	switch {
	case s.adopted && seededRun.bubble == nil:
		seededMove(gp, nil)
	case gp.bubble == nil && s.key != 0 && waker != nil && seededOwns(waker) && seededWaitsForOthers(gp.waitreason):
		seededMove(gp, seededRun.bubble)
	}
	if s.needsTurn {
		s.yields = 0
		s.rank = s.draw(seededRanks) >> 1
		seededPush(&seededRun.ready, gp)
	}
	return s.needsTurn
}

// seededMove puts a waiting goroutine into the run, or with nil takes it out. Its caller allows no write
// barriers. None is needed, since others refer to the bubble.
func seededMove(gp *g, to *synctestBubble) {
	*(*uintptr)(unsafe.Pointer(&gp.bubble)) = uintptr(unsafe.Pointer(to))
	gp.seeded.adopted = to != nil
	gp.seeded.needsTurn = to != nil
	if gp.timer != nil {
		gp.timer.isFake = to != nil
	}
}

// seededParked is told of a goroutine that has begun to wait.
func seededParked(gp *g) {
	if seededOwns(gp) && seededWaitsForOthers(gp.waitreason) {
		gp.seeded.needsTurn = true
		seededPassTurn()
	}
}

// seededEnded is told of a goroutine that has returned.
func seededEnded(gp *g) {
	if seededOwns(gp) {
		mp := getg().m
		mp.curg = nil // or goroutines that timers start would get its labels
		seededPassTurn()
		mp.curg = gp
	}
	gp.seeded = seededGoroutine{}
}

func seededPassTurn() {
	for {
		for seededRun.ready == 0 {
			if SeededIsGuest() {
				seededEndGuestTurn()
			} else {
				seededAdvanceClock()
			}
		}
		next := seededRun.ready.ptr()
		s := &next.seeded
		seededRun.ready = seededMerge(s.left, s.right)
		switch s.state() {
		case processPaused:
			seededPush(&seededRun.held, next)
		case processRuns:
			s.needsTurn = false
			s.turns++
			clear(s.draws[:])
			ready(next, 0, true)
			return
		}
	}
}

// seededGo starts a goroutine that waits for its first turn.
func seededGo(fn *funcval, pc uintptr) {
	parent := getg()
	systemstack(func() {
		child := newproc1(fn, parent, pc, true, waitReasonSynctestWait)
		if child.bubble == nil { // one of the runtime's own
			child.seeded = seededGoroutine{}
		}
		child.seeded.needsTurn = child.bubble != nil
		ready(child, 0, true)
	})
}

// heir returns the origin of a goroutine or a timer that this one starts.
func (s *seededGoroutine) heir() seededOrigin {
	return seededOrigin{key: s.draw(seededHeirs), process: s.process, shared: s.shared}
}

// seededYield lets all others go first. A goroutine that does nothing else waits for something that takes
// time, so it then sleeps.
//
//go:yeswritebarrierrec
func seededYield() {
	const maxYields = 4000
	s := &getg().seeded
	yields := s.yields + 1
	if yields > maxYields {
		timeSleep(seededNap)
	} else {
		gopark(seededQueueLast, nil, waitReasonSynctestWait, traceBlockSynctest, 0)
	}
	s.yields = yields
}

func seededQueueLast(gp *g, _ unsafe.Pointer) bool {
	seededRun.yields++
	gp.seeded.rank = 1<<63 + seededRun.yields
	seededPush(&seededRun.ready, gp)
	return true
}
