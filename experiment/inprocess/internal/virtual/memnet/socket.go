package memnet

import (
	"container/list"
	"net"
	"net/netip"
	"sync"
	"syscall"
	"time"
)

// A Socket is a descriptor of a TCP or UDP socket. Its methods are Linux's system calls on a socket that does not
// block: they return syscall.EAGAIN, and Await then waits. After Close or a crash they return net.ErrClosed.
type Socket struct {
	*endpoint
	released         bool
	reading, writing deadline
}

// endpoint is what the duplicates of a Socket share.
type endpoint struct {
	owner   *Sockets
	network *Network
	// listed is its place in owner.open.
	listed      *list.Element
	descriptors int
	closed      bool

	protocol Protocol
	options  Options
	// requested is the address that was given to Bind, whose IP and port may both be open.
	requested, local, remote netip.AddrPort

	// err is reported once, by the next call.
	err                 error
	readShut, writeShut bool
	inbox               messageQueue
	// unread is how much of the receive buffer the inbox takes.
	unread             int
	readable, writable sync.Cond
	wakeups            int
	// outdated is the callback that the last call of Outlook was given, or nil.
	outdated func()

	streamState
}

// Message is a packet, or a part of a stream.
type Message struct {
	Data []byte
	// These are set for a packet.
	From, To netip.AddrPort
	sender   Addr

	kind  segmentKind
	due   time.Duration
	trace *messageTrace
}

type messageQueue []Message

func (q *messageQueue) pop() Message {
	first := (*q)[0]
	(*q)[0] = Message{}
	if len(*q) == 1 {
		*q = (*q)[:0] // which keeps the room for the next message
	} else {
		*q = (*q)[1:]
	}
	return first
}

// Open returns a new socket. wildcard is the unspecified address of its family.
func (s *Sockets) Open(p Protocol, wildcard netip.Addr) *Socket {
	s.host.network.Lock()
	defer s.host.network.Unlock()
	return s.newEndpoint(p, wildcard).newSocket()
}

func (s *Sockets) newEndpoint(p Protocol, wildcard netip.Addr) *endpoint {
	e := &endpoint{owner: s, network: s.host.network, protocol: p, options: defaultOptions(p), closed: s.host.sockets != s}
	e.requested = netip.AddrPortFrom(wildcard, 0)
	e.local = e.requested
	e.readable.L = e.network
	e.writable.L = e.network
	e.listed = s.open.PushBack(e)
	return e
}

func (e *endpoint) newSocket() *Socket {
	e.descriptors++
	return &Socket{endpoint: e, reading: newDeadline(&e.readable), writing: newDeadline(&e.writable)}
}

// Duplicate returns another descriptor of the socket, which has its own deadlines.
func (s *Socket) Duplicate() *Socket {
	s.network.Lock()
	defer s.network.Unlock()
	return s.newSocket()
}

// ifOpen calls f with the lock held, unless the socket is closed.
func (s *Socket) ifOpen(f func() error) error {
	s.network.Lock()
	defer s.network.Unlock()
	if s.released || s.closed {
		return net.ErrClosed
	}
	return f()
}

// Close releases the descriptor, and closes the socket if it has no other.
func (s *Socket) Close() error {
	return s.ifOpen(func() error {
		s.released = true
		s.descriptors--
		if s.descriptors == 0 {
			s.close()
		}
		s.wakeWaiters(Readable | Writable)
		return nil
	})
}

func (e *endpoint) close() {
	e.closed = true
	e.owner.open.Remove(e.listed)
	e.releasePort()
	e.closeStream()
	e.discardInput()
	e.wakeWaiters(Readable | Writable)
}

func (e *endpoint) discardInput() {
	for _, m := range e.inbox {
		m.trace.markNoReceiver()
	}
	e.inbox = nil
	e.unread = 0
}

// Addresses returns the socket's own address, and its peer's. The second is zero unless the socket is connected.
func (s *Socket) Addresses() (local, remote netip.AddrPort) {
	s.network.Lock()
	defer s.network.Unlock()
	if s.protocol == TCP && !s.isEstablished() {
		return s.local, netip.AddrPort{}
	}
	return s.local, s.remote
}

// TakeError returns and clears the error that the next call would report.
func (s *Socket) TakeError() error { return s.ifOpen(s.takeError) }

func (e *endpoint) takeError() error {
	err := e.err
	e.err = nil
	return err
}

// Connect begins a handshake and returns syscall.EINPROGRESS, or sets the peer of a UDP socket.
func (s *Socket) Connect(to netip.AddrPort) error {
	return s.ifOpen(func() error {
		if s.protocol == UDP {
			s.ensurePort()
		}
		if s.options.IPv6Only && to.Addr().Is4() {
			return syscall.ENETUNREACH
		}
		if s.protocol == TCP {
			return s.connectStream(asDestination(to))
		}
		s.setPeer(asDestination(to))
		return nil
	})
}

// Shutdown ends the reading, the writing or both.
func (s *Socket) Shutdown(what Readiness) error {
	return s.ifOpen(func() error {
		defer s.wakeWaiters(Readable | Writable)
		if s.listening || s.isConnecting() {
			if s.isConnecting() || what&Readable != 0 {
				s.disconnect()
			}
			return nil
		}
		s.readShut = s.readShut || what&Readable != 0
		s.writeShut = s.writeShut || what&Writable != 0
		if s.protocol == TCP {
			return s.shutdownStream()
		}
		if !s.remote.IsValid() {
			return syscall.ENOTCONN
		}
		return nil
	})
}
