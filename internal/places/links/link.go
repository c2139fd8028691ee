package links

import (
	"sync"
	"sync/atomic"
	"time"
)

// condition is the state of a directed link. It is never changed, only
// replaced; changed is closed when that happens.
type condition struct {
	cut     bool
	delay   time.Duration
	changed chan struct{}
	// cutAt and healedAt are when the last cut began and ended.
	cutAt, healedAt time.Time
}

// drainTime is how long a healed link takes to pass on what it has held.
const drainTime = 5 * time.Millisecond

// due returns when something that arrived at the link may pass. What a cut has held passes in the
// order in which it was sent, also across connections. So a leader that was cut off gets the answers
// to its last requests before it hears of its successor, and has to know that they are old.
func (c *condition) due(arrived time.Time) time.Time {
	due := arrived.Add(c.delay)
	if !arrived.After(c.cutAt) || !arrived.Before(c.healedAt) {
		return due
	}
	part := float64(arrived.Sub(c.cutAt)) / float64(c.healedAt.Sub(c.cutAt))
	if drained := c.healedAt.Add(time.Duration(part * float64(drainTime))); drained.After(due) {
		return drained
	}
	return due
}

func (c *condition) whole() bool { return !c.cut && c.delay == 0 }

// link is one direction between two nodes, shared by all their connections.
type link struct {
	now  atomic.Pointer[condition]
	held atomic.Int64 // see Mesh.Held

	trap atomic.Pointer[trap] // see Mesh.Hold

	mu   sync.Mutex    // held while it changes
	gate *sync.RWMutex // see Mesh.Together
}

func newLink() *link {
	l := &link{gate: new(sync.RWMutex)}
	l.now.Store(&condition{changed: make(chan struct{})})
	return l
}

func (l *link) condition() *condition {
	l.gate.RLock()
	defer l.gate.RUnlock()
	return l.now.Load()
}

// change replaces the link's condition and wakes everyone who waits on the old one.
func (l *link) change(f func(*condition)) {
	l.mu.Lock()
	old := l.now.Load()
	next := *old
	next.changed = make(chan struct{})
	switch f(&next); {
	case next.cut && !old.cut:
		next.cutAt = time.Now()
	case old.cut && !next.cut:
		next.healedAt = time.Now()
	}
	l.now.Store(&next)
	l.mu.Unlock()
	close(old.changed)
}
