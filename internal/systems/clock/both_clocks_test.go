package clock

import (
	"testing"
	"time"
)

func TestADelayBetweenTwoReadingsDoesNotShiftTheClock(t *testing.T) {
	for delayed := range 3 { // the process is descheduled after this many calls
		elapsed := time.Duration(0)
		calls := 0
		read := func() time.Duration {
			elapsed += time.Microsecond
			if calls == delayed {
				elapsed += 20 * time.Millisecond
			}
			calls++
			return elapsed
		}
		offset := offsetBetweenClocks(read, func() time.Duration { return read() - time.Hour })
		if shift := (offset - time.Hour).Abs(); shift > maxReadingTime {
			t.Errorf("a delay after %d calls shifts the clock by %v", delayed, shift)
		}
	}
}
