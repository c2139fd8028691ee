package links

import (
	"bytes"
	"fmt"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

const (
	// gatherPeriod is how long a sender may go on after its first bytes were caught, so that what
	// arrives late is a whole message.
	gatherPeriod = 20 * time.Millisecond
	// lingerPeriod is how long a receiver's connection stays open after the late bytes have arrived.
	// Many servers abandon a request when its connection ends.
	lingerPeriod = 250 * time.Millisecond
)

// Reset resets the TCP connections between two nodes at both ends, and returns their number.
func (m *Mesh) Reset(a, b string) (int, error) {
	there, err := m.link(a, b)
	if err != nil {
		return 0, err
	}
	n := m.packets.reset(a, b)
	m.mu.Lock()
	defer m.mu.Unlock()
	for p := range m.proxied {
		if p.link == there || p.link == m.links[pair{b, a}] {
			p.dialler.Reset()
			p.target.Reset()
			delete(m.proxied, p)
			n++
		}
	}
	return n, nil
}

// proxiedConn is a connection through a proxy.
type proxiedConn struct {
	link            *link // from the dialler
	dialler, target end
}

// registerConn lets Reset find a connection until forget is called.
func (m *Mesh) registerConn(p *proxiedConn) (forget func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.proxied[p] = struct{}{}
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.proxied, p)
	}
}

// Hold keeps back what from sends next on each of its TCP connections with to, and then resets the
// end that belongs to from. Connections that are opened after the first was caught pass. held
// returns how many were caught, and release delivers what was kept.
func (m *Mesh) Hold(from, to string) (held func() int, release func(), err error) {
	return m.setUntilReleased(from, to, &trap{})
}

// CatchMessages implements systems.LinkAbilities.CatchMessages.
func (m *Mesh) CatchMessages(from, to string, c systems.Catch) (caught func() int, release func(), err error) {
	return m.setUntilReleased(from, to, &trap{pattern: c.Pattern, drops: c.Drop, window: catchWindow})
}

// catchWindow is the time over which CatchMessages spreads the messages that it keeps.
const catchWindow = time.Second

func (m *Mesh) setUntilReleased(from, to string, t *trap) (caught func() int, release func(), err error) {
	t.released = make(chan struct{})
	remove, err := m.set(from, to, t)
	if err != nil {
		return nil, nil, err
	}
	return t.caughtCount, sync.OnceFunc(func() {
		remove()
		close(t.released)
	}), nil
}

// HoldMessage is like Hold, but waits for messages that have a pattern.
// It keeps a few, with pauses between them, and delivers all d after the first was sent. A single one
// might be outdone by its successor before anybody has seen its effect. After cancel, it catches no more.
func (m *Mesh) HoldMessage(from, to string, pattern systems.Pattern, d time.Duration) (held func() int, cancel func(), err error) {
	if d <= 0 {
		return nil, nil, fmt.Errorf("delay of messages from %s to %s is %v: expected more than 0", from, to, d)
	}
	t := &trap{released: make(chan struct{}), pattern: pattern, delay: d, window: max(1, d/2)}
	cancel, err = m.set(from, to, t)
	return t.caughtCount, cancel, err
}

// maxCaughtMessages is how many a trap keeps within its window.
const maxCaughtMessages = 5

// set puts a trap on a link until remove is called.
func (m *Mesh) set(from, to string, t *trap) (remove func(), err error) {
	l, err := m.link(from, to)
	if err != nil {
		return nil, err
	}
	if !l.trap.CompareAndSwap(nil, t) {
		return nil, fmt.Errorf("the connections from %s to %s are held already", from, to)
	}
	return func() { l.trap.CompareAndSwap(t, nil) }, nil
}

// trap is one Hold on a link.
type trap struct {
	released chan struct{}
	pattern  systems.Pattern
	delay    time.Duration // 0 unless it is one of HoldMessage
	// window is for how long after the first message it takes further ones. If it is 0, the trap takes
	// every connection that was open at the first.
	window time.Duration
	drops  bool // it takes every message, and delivers none

	mu     sync.Mutex
	sprung time.Time // when it caught the first connection
	caught int
}

// matchesPacket reports whether a packet begins a message that the trap waits for. t may be nil.
func (t *trap) matchesPacket(p packet) bool {
	if t == nil || p.payload <= t.pattern.Offset {
		return false
	}
	if t.pattern.FromPort != 0 && t.pattern.FromPort != int(p.from.Port()) {
		return false
	}
	if t.pattern.ToPort != 0 && t.pattern.ToPort != int(p.to.Port()) {
		return false
	}
	return t.matchesBytes(p.payloadBytes())
}

// matchesBytes is like matchesPacket for what a proxy has read.
func (t *trap) matchesBytes(data []byte) bool {
	return t != nil && len(data) > t.pattern.Offset && bytes.HasPrefix(data[t.pattern.Offset:], t.pattern.Bytes)
}

// catchesConnection reports whether the trap takes a connection on which something is being sent. t may be nil.
func (t *trap) catchesConnection(opened time.Time) bool {
	if t == nil {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case t.drops:
	case t.caught == 0:
		t.sprung = time.Now()
		if t.delay > 0 {
			time.AfterFunc(t.delay, func() { close(t.released) })
		}
	case t.window == 0 && opened.After(t.sprung):
		return false
	case t.window > 0 && !t.isDue():
		return false
	}
	t.caught++
	return true
}

// isDue reports whether it is time for the next of several messages. The trap must be locked.
func (t *trap) isDue() bool {
	since := time.Since(t.sprung)
	return since < t.window && since >= time.Duration(t.caught)*t.window/maxCaughtMessages
}

func (t *trap) caughtCount() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.caught
}

// checkTrap is called when bytes were read. It returns the trap that has caught the stream, now or
// earlier, or nil.
func (s *stream) checkTrap(data []byte) *trap {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.link.trap.Load(); s.trap == nil && s.src != nil && t.matchesBytes(data) && t.catchesConnection(s.opened) {
		s.trap = t
		time.AfterFunc(gatherPeriod, s.src.Reset)
	}
	return s.trap
}

// awaitRelease waits until a chunk may leave its trap. It returns false if the mesh was closed.
func (s *stream) awaitRelease(c chunk) bool {
	select {
	case <-c.trap.released:
		return !c.last || sleepUnlessStopped(lingerPeriod, s.stop)
	case <-s.stop:
		return false
	}
}

// sleepUnlessStopped waits for d, and reports whether stop stayed open.
func sleepUnlessStopped(d time.Duration, stop <-chan struct{}) bool {
	select {
	case <-time.After(d):
		return true
	case <-stop:
		return false
	}
}
