package runtime

// This file gives a process a clock of its own. Timers stay on the true clock, and are moved when a rate changes.

type seededProcessClock struct {
	Clock
	// last is its latest reading.
	last int64
}

// seededClocks has the clock of each process. Clocks that were never set are nil.
var seededClocks []*seededProcessClock

// seededOwnClock returns the clock that the caller reads, or nil for the true one.
func seededOwnClock() *seededProcessClock {
	s := &getg().seeded
	if int(s.process) >= len(seededClocks) || !(s.inNodeTimer || seededInNode()) {
		return nil
	}
	return seededClocks[s.process]
}

func seededOwnSkew() Clock {
	if own := seededOwnClock(); own != nil {
		return own.Clock
	}
	return Clock{}
}

// read returns the monotonic reading at a true time. However slow the clock is, two readings that move it differ.
func (c *seededProcessClock) read(now int64, moves bool) int64 {
	reading := max(now+c.gainedAt(now/seededStep*seededStep), c.last+1)
	if moves {
		c.last = reading
	}
	return reading
}

func seededSetClock(p Process, c Clock) {
	if c == (Clock{}) {
		return
	}
	for int(p) >= len(seededClocks) {
		seededClocks = append(seededClocks, nil)
	}
	if seededClocks[p] == nil {
		seededClocks[p] = &seededProcessClock{last: seededLatest() + c.gainedAt(seededLatest())}
	}
	before := seededClocks[p].Clock
	seededClocks[p].Clock = c
	for t := seededTimers.first; t != nil && before.drift != c.drift; t = t.seeded.next {
		if t.seeded.process == p && seededIsPending(t) {
			seededMoveTimer(t, before, c)
		}
	}
}

// seededMoveTimer makes a timer expire at the same reading of another clock.
func seededMoveTimer(t *timer, from, to Clock) {
	now := seededRun.bubble.now
	t.lock()
	t.period = to.trueLength(t.seeded.period)
	if left := float64(t.when-now) * (1 + from.drift); left > 0 && left < maxWhen/4 {
		t.when = seededRoundUp(now + to.trueLength(int64(left)+1))
	}
	if t.state&timerHeaped != 0 {
		t.state |= timerModified
		t.astate.Store(t.state)
		t.ts.updateMinWhenModified(t.when)
	}
	t.unlock()
}

// seededTimers lists all pending timers of nodes, and some others. The runtime's heap lacks timers with a channel
// on which nobody waits yet.
var seededTimers struct {
	first *timer
	// The others are dropped when the list has grown to its limit.
	length, limit int
}

func seededIsPending(t *timer) bool {
	return t.seeded.ofNode && t.seeded.state() != processKilled && (t.when > seededRun.bubble.now || (t.when > 0 && t.period > 0))
}

func seededListTimer(t *timer) {
	list := &seededTimers
	if t.seeded.listed {
		return
	}
	if list.length >= list.limit {
		seededDropTimers()
		list.limit = 2*list.length + 64
	}
	t.seeded.listed = true
	t.seeded.next = list.first
	list.first = t
	list.length++
}

func seededDropTimers() {
	for link := &seededTimers.first; *link != nil; {
		t := *link
		if seededIsPending(t) {
			link = &t.seeded.next
			continue
		}
		*link = t.seeded.next
		t.seeded.next = nil
		t.seeded.listed = false
		seededTimers.length--
	}
}
