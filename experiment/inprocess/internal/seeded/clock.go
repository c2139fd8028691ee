package seeded

import "time"

// Now is like time.Now, but reads the true clock, and does not move it.
func Now() (now time.Time) {
	AsKernel(func() { now = time.Now() })
	return now
}

// Skewed returns a clock that goes on from the present reading at some rate, and whose wall clock has an offset.
func (c Clock) Skewed(offset time.Duration, rate float64) Clock {
	now := Now().UnixNano()
	return Clock{since: now, gained: c.gainedAt(now), drift: rate - 1, offset: int64(offset)}
}

// SetClock replaces the clock of the process, and moves its timers to match.
func (p Process) SetClock(c Clock) {
	if Active() {
		SeededHooks.setClock(p, c)
	}
}

// ownClock returns the clock of the calling goroutine.
func ownClock() Clock {
	if !Active() {
		return Clock{}
	}
	return SeededHooks.clock()
}

// ToTrueClock returns the true time at which the caller's clock will show a deadline, if it keeps its rate.
func ToTrueClock(deadline time.Time) time.Time {
	c := ownClock()
	if c == (Clock{}) {
		return deadline
	}
	return Now().Add(time.Duration(c.trueLength(int64(time.Until(deadline)))))
}

// FromTrueClock is the inverse of ToTrueClock.
func FromTrueClock(deadline time.Time) time.Time {
	c := ownClock()
	if c == (Clock{}) {
		return deadline
	}
	return time.Now().Add(time.Duration(float64(deadline.Sub(Now())) * (1 + c.drift)))
}

// BeginHistory makes this moment the 0 of runtime.historySeconds, which is for the conditions of breakpoints.
//
//go:norace
func BeginHistory() { SeededHooks.historyBegan = Now().UnixNano() }

// Monotonic reads the caller's monotonic clock. It needs the seeded runtime.
func Monotonic() time.Duration { return time.Duration(SeededHooks.monotonic()) }

// Monotonic returns what a process with this clock would read now, or 0 without the seeded runtime.
func (c Clock) Monotonic() (now time.Duration) {
	if Active() {
		AsKernel(func() { now = Monotonic() + time.Duration(c.gainedAt(time.Now().UnixNano())) })
	}
	return now
}
