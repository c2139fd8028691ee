package clock

import "time"

// time.Now is called exactly once. In virtual time each call moves the clock, so the number of calls must not depend on
// how busy the machine is. time.Since does not move it.
var (
	bootTime  = time.Now()
	bootClock = offsetBetweenClocks(machineClock, func() time.Duration { return time.Since(bootTime) })
)

// A pair of readings is good enough if it took at most maxReadingTime. Otherwise the quickest of maxReadings pairs is used.
const (
	maxReadingTime = 20 * time.Microsecond
	maxReadings    = 100
)

// offsetBetweenClocks returns what the machine's clock showed when Go's clock showed zero. On a busy machine, a process
// can be descheduled for many milliseconds between two readings. All its times would then be off by that much, and a
// commit could seem to precede a read that rightly lacks it.
func offsetBetweenClocks(machine, inGo func() time.Duration) (offset time.Duration) {
	var quickest time.Duration
	for i := range maxReadings {
		before := machine()
		reading := inGo()
		took := machine() - before
		if i == 0 || took < quickest {
			quickest = took
			offset = before + took/2 - reading
		}
		if quickest <= maxReadingTime {
			break
		}
	}
	return offset
}

// Now is the clock of all nodes that run on this machine, in whichever process:
// the time since some start, which never goes back and which pauses of a process
// do not stop.
func Now() time.Duration { return bootClock + time.Since(bootTime) }
