package clock

import "time"

var bootClock, bootTime = readBothClocks(machineClock, time.Now)

// A pair of readings is good enough if it took at most maxReadingTime. Otherwise the quickest of maxReadings pairs is used.
const (
	maxReadingTime = 20 * time.Microsecond
	maxReadings    = 100
)

// readBothClocks returns what the machine's clock and Go's clock showed at the same moment. On a busy machine, a process
// can be descheduled for many milliseconds between two readings. All its times would then be off by that much, and a
// commit could seem to precede a read that rightly lacks it.
func readBothClocks(machine func() time.Duration, now func() time.Time) (onMachine time.Duration, inGo time.Time) {
	var quickest time.Duration
	for i := range maxReadings {
		before := machine()
		reading := now()
		took := machine() - before
		if i == 0 || took < quickest {
			quickest = took
			onMachine = before + took/2
			inGo = reading
		}
		if quickest <= maxReadingTime {
			break
		}
	}
	return onMachine, inGo
}

// Now is the clock of all nodes that run on this machine, in whichever process:
// the time since some start, which never goes back and which pauses of a process
// do not stop.
func Now() time.Duration { return bootClock + time.Since(bootTime) }
