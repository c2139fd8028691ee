package zookeeper

import (
	"sync"
	"time"
)

// turnEvery is the time between two attempts of any sessions to reach one server.
const turnEvery = 8 * time.Millisecond

// turns lets the sessions of one server take turns at reconnecting, and wakes them all when one
// has succeeded. A run has dozens of them. A server that does not serve logs a stack trace for
// each attempt, which would slow down its start and its elections. The zero value is ready for use.
type turns struct {
	mu     sync.Mutex
	last   time.Time     // the latest turn that was given out
	served chan struct{} // closed when a session has connected
}

// take returns how long a session has to wait, which is at least a pause, and a channel that ends
// the wait early.
func (t *turns) take(pause time.Duration) (time.Duration, <-chan struct{}) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.served == nil {
		t.served = make(chan struct{})
	}
	wait := max(pause, time.Until(t.last.Add(turnEvery)))
	t.last = time.Now().Add(wait)
	return wait, t.served
}

// connected ends all waits.
func (t *turns) connected() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.served != nil {
		close(t.served)
	}
	t.last = time.Time{}
	t.served = nil
}
