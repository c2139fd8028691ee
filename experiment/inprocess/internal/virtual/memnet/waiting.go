package memnet

import (
	"net"
	"os"
	"sync"
	"time"
)

// Readiness says what a socket can do without waiting. The values are the same as in poll(2) on Linux.
type Readiness int

// The kinds of readiness.
const (
	Readable   Readiness = 0x1
	Writable   Readiness = 0x4
	Failed     Readiness = 0x8
	HungUp     Readiness = 0x10
	ReadHungUp Readiness = 0x2000
)

// Status is the state of a socket at one moment.
type Status struct {
	Readiness
	// Wakeups counts the changes that an edge-triggered poll reports.
	Wakeups int
	// Unread is how many bytes the next read can get, and Unacknowledged how many the send buffer holds.
	Unread, Unacknowledged int
	Listening, Closed      bool
}

// Status returns the present state.
func (s *Socket) Status() Status {
	s.network.Lock()
	defer s.network.Unlock()
	status := Status{Readiness: s.readiness(), Wakeups: s.wakeups, Unread: s.unread, Listening: s.listening, Closed: s.closed}
	if s.protocol == UDP && len(s.inbox) > 0 {
		status.Unread = len(s.inbox[0].Data)
	}
	if s.connection != nil {
		status.Unacknowledged = s.connection.unacknowledged
	}
	return status
}

func (e *endpoint) readiness() (r Readiness) {
	if len(e.inbox) > 0 || len(e.unaccepted) > 0 {
		r |= Readable
	}
	if !e.listening {
		r |= e.readinessOfPeer()
	}
	if e.isFrozen() {
		r &= Writable
	}
	return r
}

func (e *endpoint) readinessOfPeer() (r Readiness) {
	c := e.connection
	if e.readShut {
		r |= Readable | ReadHungUp
	}
	if (e.readShut && e.writeShut) || (e.protocol == TCP && c == nil) {
		r |= HungUp
	}
	if c == nil || (e.isEstablished() && (e.writeShut || c.hasRoom())) {
		r |= Writable
	}
	if e.err != nil {
		r |= Failed
	}
	return r
}

func (e *endpoint) isFrozen() bool { return e.owner.host.frozen > 0 }

// wakeWaiters makes the goroutines that wait to read or to write look again.
func (e *endpoint) wakeWaiters(waiters Readiness) {
	e.wakeups++
	if e.outdated != nil {
		e.outdated()
	}
	if waiters&Readable != 0 {
		e.readable.Broadcast()
	}
	if waiters&Writable != 0 {
		e.writable.Broadcast()
	}
	e.owner.changed.Broadcast()
}

// deadline limits the waits for a condition. Its alarm is scheduled only while some goroutine waits.
type deadline struct {
	at        time.Duration
	condition *sync.Cond
	waiters   int
	alarm     event
}

func newDeadline(condition *sync.Cond) deadline {
	return deadline{at: never, condition: condition, alarm: event{run: condition.Broadcast}}
}

func (d *deadline) wait(n *Network) {
	n.schedule(&d.alarm, d.at)
	d.waiters++
	d.condition.Wait()
	d.waiters--
	if d.waiters == 0 {
		n.cancel(&d.alarm)
	}
}

func (d *deadline) set(n *Network, at time.Duration) {
	d.at = at
	if d.waiters > 0 {
		n.schedule(&d.alarm, at)
	}
}

// SetDeadlineFor sets the deadline for reading, for writing or for both. The zero time stands for none.
func (s *Socket) SetDeadlineFor(what Readiness, t time.Time) error {
	at := s.network.timeOf(t)
	return s.ifOpen(func() error {
		if what&Readable != 0 {
			s.reading.set(s.network, at)
		}
		if what&Writable != 0 {
			s.writing.set(s.network, at)
		}
		return nil
	})
}

func (s *Socket) deadlineFor(what Readiness) *deadline {
	if what == Readable {
		return &s.reading
	}
	return &s.writing
}

// CheckDeadline returns os.ErrDeadlineExceeded if the deadline for reading or writing has passed.
func (s *Socket) CheckDeadline(what Readiness) error {
	return s.ifOpen(func() error { return s.checkDeadline(what) })
}

func (s *Socket) checkDeadline(what Readiness) error {
	if at := s.deadlineFor(what).at; at != never && at <= s.network.now() {
		return os.ErrDeadlineExceeded
	}
	return nil
}

// Await waits until the socket is Readable or Writable, or has failed. It returns the same errors as CheckDeadline.
func (s *Socket) Await(what Readiness) error {
	s.network.Lock()
	defer s.network.Unlock()
	for !s.released && !s.closed {
		if err := s.checkDeadline(what); err != nil || s.readiness()&(what|Failed|HungUp) != 0 {
			return err
		}
		s.deadlineFor(what).wait(s.network)
	}
	return net.ErrClosed
}

// AwaitChange waits until any of the sockets changes, until NoteChange, or until a time unless that is zero. It is
// for the seeded runtime, in which nothing can change between the caller's last look and this call.
func (s *Sockets) AwaitChange(until time.Time) {
	n := s.host.network
	d := newDeadline(&s.changed)
	d.at = n.timeOf(until)
	n.Lock()
	defer n.Unlock()
	d.wait(n)
}

// NoteChange ends all calls of AwaitChange.
func (s *Sockets) NoteChange() { s.changed.Broadcast() }
