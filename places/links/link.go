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
}

func (c *condition) whole() bool { return !c.cut && c.delay == 0 }

// link is one direction between two nodes, shared by all their connections.
type link struct {
	now  atomic.Pointer[condition]
	held atomic.Int64 // see Mesh.Held

	mu sync.Mutex // held while it changes
}

func newLink() *link {
	l := &link{}
	l.now.Store(&condition{changed: make(chan struct{})})
	return l
}

func (l *link) condition() *condition { return l.now.Load() }

// change replaces the link's condition and wakes everyone who waits on the old one.
func (l *link) change(f func(*condition)) {
	l.mu.Lock()
	old := l.now.Load()
	next := &condition{cut: old.cut, delay: old.delay, changed: make(chan struct{})}
	f(next)
	l.now.Store(next)
	l.mu.Unlock()
	close(old.changed)
}
