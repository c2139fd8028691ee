package failover

import (
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// WriteCounts says what has become of the writes so far.
type WriteCounts struct {
	// Ended counts the writes that have an outcome. TimedOut counts the writes for which the client gave up waiting.
	Ended, TimedOut int
	// LastTimeout is how long the client waited for the last write that timed out.
	LastTimeout time.Duration
}

// minDefaultTimeout is the least time for which the clients of any workload wait, unless the user chose less.
const minDefaultTimeout = time.Second

// add takes the completion of a write. A write of unknown outcome that ended sooner than a timeout has lost its connection.
func (c *WriteCounts) add(outcome histories.Type, took, timeout time.Duration) {
	c.Ended++
	if outcome == histories.Info && took >= min(timeout, minDefaultTimeout)*9/10 {
		c.TimedOut++
		c.LastTimeout = took
	}
}

// WriteCounts returns the counts so far.
func (w *Watch) WriteCounts() WriteCounts {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.writes
}
