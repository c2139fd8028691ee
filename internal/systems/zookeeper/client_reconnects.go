package zookeeper

import (
	"sync"
	"time"
)

// reconnectInterval is the minimum time between two attempts to reconnect to one server, counted
// over all sessions.
const reconnectInterval = 8 * time.Millisecond

// reconnectLimiter spaces out the attempts of sessions to reconnect to one server, and wakes all
// waiting sessions as soon as one has succeeded. A run has dozens of sessions. A server without a
// quorum logs a stack trace for each attempt, so unlimited attempts would slow down its start and
// its elections. The zero value is ready for use.
type reconnectLimiter struct {
	mu          sync.Mutex
	lastAttempt time.Time     // the time of the latest reserved attempt
	wakeUp      chan struct{} // closed when a session has connected
}

// reserveAttempt reserves the next free time for an attempt. It returns how long the session must
// wait, which is at least pause, and a channel that is closed if it may stop waiting early.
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

// wakeAll is called when a session has connected. It ends the wait of all other sessions.
func (t *reconnectLimiter) wakeAll() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.wakeUp != nil {
		close(t.wakeUp)
	}
	t.lastAttempt = time.Time{}
	t.wakeUp = nil
}
