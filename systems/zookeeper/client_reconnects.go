package zookeeper

import (
	"sync"
	"time"
)

// reconnectInterval is the time between two attempts of any sessions to reach one server.
const reconnectInterval = 8 * time.Millisecond

// reconnectLimiter lets the sessions of one server take turns at reconnecting, and wakes them all when one
// has succeeded. A run has dozens of them. A server that does not serve logs a stack trace for
// each attempt, which would slow down its start and its elections. The zero value is ready for use.
type reconnectLimiter struct {
	mu          sync.Mutex
	lastAttempt time.Time     // the latest turn that was given out
	wakeUp      chan struct{} // closed when a session has connected
}

// reserveAttempt returns how long a session has to wait, which is at least a pause, and a channel that ends
// the wait early.
func (t *reconnectLimiter) reserveAttempt(pause time.Duration) (time.Duration, <-chan struct{}) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.wakeUp == nil {
		t.wakeUp = make(chan struct{})
	}
	wait := max(pause, time.Until(t.lastAttempt.Add(reconnectInterval)))
	t.lastAttempt = time.Now().Add(wait)
	return wait, t.wakeUp
}

// wakeAll ends all waits.
func (t *reconnectLimiter) wakeAll() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.wakeUp != nil {
		close(t.wakeUp)
	}
	t.lastAttempt = time.Time{}
	t.wakeUp = nil
}
