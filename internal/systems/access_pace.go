package systems

import (
	"sync"
	"time"
)

// firstAnswerTimeout is how long servers of somebody else may take until one has answered.
const firstAnswerTimeout = 4 * time.Second

// serverLatencies records how fast the servers of a cluster were found to be.
type serverLatencies struct {
	mu      sync.Mutex
	fastest map[string]time.Duration // by address
}

// Answered records how long it took to connect to a server and to get a short answer.
func (c *Credentials) Answered(address string, took time.Duration) {
	if c == nil || c.pace == nil {
		return
	}
	c.pace.mu.Lock()
	defer c.pace.mu.Unlock()
	if fastest, known := c.pace.fastest[address]; !known || took < fastest {
		c.pace.fastest[address] = took
	}
}

// Patience returns how long to wait for such an answer. usual is enough for a server nearby. The result is
// longer if a server was always slower than that allows for, and until one has Answered.
func (c *Credentials) Patience(usual time.Duration) time.Duration {
	if c == nil || c.pace == nil {
		return usual
	}
	c.pace.mu.Lock()
	defer c.pace.mu.Unlock()
	if len(c.pace.fastest) == 0 {
		return max(usual, firstAnswerTimeout)
	}
	patience := usual
	for _, took := range c.pace.fastest {
		patience = max(patience, 3*took)
	}
	return patience
}
