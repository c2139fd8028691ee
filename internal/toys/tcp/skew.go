package tcp

import (
	"fmt"
	"os"
	"time"
)

// skewPollInterval is how soon a node notices a change of its clock.
const skewPollInterval = 20 * time.Millisecond

// skewedClock is a monotonic clock that follows a file; see Config.Clock. It is used only on the loop.
type skewedClock struct {
	file string
	// When the file was last read, the real time was since, and this clock showed shown.
	since, shown time.Duration
	jumps        time.Duration
	rate         float64
}

// readingAt returns what the clock shows at a real time.
func (s *skewedClock) readingAt(now time.Duration) time.Duration {
	if s.file == "" {
		return now
	}
	shown := s.shown + time.Duration(float64(now-s.since)*s.rate)
	if now-s.since < skewPollInterval {
		return shown
	}
	s.since = now
	s.shown = shown
	var jumps time.Duration
	var rate float64
	text, _ := os.ReadFile(s.file) // without it, the clock goes on as before
	if _, err := fmt.Sscan(string(text), &jumps, &rate); err == nil && jumps >= s.jumps && rate > 0 && rate < 1e6 {
		s.shown = shown + jumps - s.jumps
		s.jumps = jumps
		s.rate = rate
	}
	return s.shown
}

// realDuration returns how long a duration of this clock takes at its present rate.
func (s *skewedClock) realDuration(d time.Duration) time.Duration {
	return time.Duration(float64(d) / s.rate)
}

// ringAt rings a timer when the node's clock shows a time, however it changes until then.
func (e *env) ringAt(t *timer, due time.Duration) {
	t.clock = time.AfterFunc(min(e.skew.realDuration(due-e.Now()), skewPollInterval), func() {
		e.n.loop.post(func() {
			if t.stopped || e.Now() >= due {
				t.ring()
			} else {
				e.ringAt(t, due)
			}
		})
	})
}
