package memnet

import (
	"net"
	"net/netip"
	"os"
	"time"
)

// Listener accepts connections.
type Listener struct {
	sockets  *Sockets
	binding  binding
	backlog  []*Conn
	closed   bool
	deadline time.Duration
	alarm    alarm
}

// Listener accepts the connections to all ports that the host has never bound.
func (s *Sockets) Listener() net.Listener { return s.listener }

// Listen binds an address. The port 0 stands for any.
func (s *Sockets) Listen(address netip.AddrPort) (*Listener, error) {
	s.host.network.mu.Lock()
	defer s.host.network.mu.Unlock()
	b, err := s.bind(tcp, address)
	if err != nil {
		return nil, err
	}
	return s.newListener(b), nil
}

func (s *Sockets) newListener(b binding) *Listener {
	s.listeners[b] = &Listener{sockets: s, binding: b, deadline: never}
	return s.listeners[b]
}

// accept hands a connection to its listener, and reports whether there is one.
func (h *Host) accept(c *Conn) bool {
	if h.sockets == nil {
		return false
	}
	b, bound := h.bindingFor(tcp, c.local)
	l := h.sockets.listeners[b]
	if l == nil || (!bound && c.needsPort && !h.acceptsAnyPort) {
		return false
	}
	h.sockets.adoptConn(c)
	l.backlog = append(l.backlog, c)
	l.alarm.ring()
	return true
}

// anyPort is the one that Sockets.Listener claims to have, if addresses have ports.
const anyPort = 1

func (l *Listener) Addr() net.Addr {
	h := l.sockets.host
	switch {
	case l.binding.address.IsValid():
		return net.TCPAddrFromAddrPort(l.binding.address)
	case h.network.conditions.Ports:
		return net.TCPAddrFromAddrPort(netip.AddrPortFrom(h.ip, anyPort))
	}
	return h.addr
}

func (l *Listener) Accept() (net.Conn, error) {
	h := l.sockets.host
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	h.acceptsAnyPort = h.acceptsAnyPort || l == l.sockets.listener
	if err := l.awaitInput(true); err != nil {
		return nil, &net.OpError{Op: "accept", Net: l.Addr().Network(), Addr: l.Addr(), Err: err}
	}
	c := l.backlog[0]
	l.backlog = l.backlog[1:]
	return c, nil
}

// AwaitInput is like that of Conn, for Accept.
func (l *Listener) AwaitInput(wait bool) error {
	l.sockets.host.network.mu.Lock()
	defer l.sockets.host.network.mu.Unlock()
	return l.awaitInput(wait)
}

func (l *Listener) awaitInput(wait bool) error {
	n := l.sockets.host.network
	defer l.alarm.ring()
	for {
		now := n.now()
		switch {
		case l.closed:
			return net.ErrClosed
		case l.deadline <= now:
			return os.ErrDeadlineExceeded
		case len(l.backlog) > 0 && l.sockets.host.frozen == 0:
			return nil
		case !wait:
			return ErrNoInput
		}
		l.alarm.sleep(&n.mu, now, l.deadline)
	}
}

// SetReadDeadline sets that of Accept.
func (l *Listener) SetReadDeadline(t time.Time) error {
	n := l.sockets.host.network
	n.mu.Lock()
	defer n.mu.Unlock()
	l.deadline = n.toNetworkClock(t)
	l.alarm.ring()
	return nil
}

func (l *Listener) Close() error {
	l.sockets.host.network.mu.Lock()
	defer l.sockets.host.network.mu.Unlock()
	l.close()
	return nil
}

func (l *Listener) close() {
	if l.closed {
		return
	}
	l.closed = true
	delete(l.sockets.listeners, l.binding)
	for _, c := range l.backlog {
		c.close()
	}
	l.backlog = nil
	l.alarm.ring()
}
