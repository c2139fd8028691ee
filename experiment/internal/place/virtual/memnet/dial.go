package memnet

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"syscall"
	"time"
)

// Dial connects to a host. If the link is cut, it succeeds, and the connection stays silent until that heals.
func (s *Sockets) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	var c *Conn
	to, err := s.resolve(address)
	if err = cmp.Or(ctx.Err(), err); err == nil {
		c, err = s.connect(netip.AddrPort{}, to, false)
	}
	if err != nil {
		s.delayRefusal()
		return nil, &net.OpError{Op: "dial", Net: network, Addr: Addr(address), Err: err}
	}
	return c, nil
}

// Connect is like Dial, but it is refused at a port that nobody has bound, unless the host uses Sockets.Listener.
// from may be zero.
func (s *Sockets) Connect(from, to netip.AddrPort) (*Conn, error) {
	c, err := s.connect(from, to, true)
	if err != nil {
		s.delayRefusal()
	}
	return c, err
}

// mostRefusals is how many dials are refused at once. A node that dials again without a pause would stop the
// clock, so further refusals take refusalTime.
const (
	mostRefusals = 100
	refusalTime  = time.Millisecond
)

func (s *Sockets) delayRefusal() {
	n := s.host.network
	n.mu.Lock()
	if n.now()-s.refusedAt >= refusalTime {
		s.refusedAt = n.now()
		s.refusals = 0
	}
	s.refusals++
	tooOften := s.refusals > mostRefusals
	n.mu.Unlock()
	if tooOften {
		time.Sleep(refusalTime)
	}
}

func (s *Sockets) connect(from, to netip.AddrPort, needsPort bool) (*Conn, error) {
	n := s.host.network
	n.mu.Lock()
	defer n.mu.Unlock()
	if s.host.sockets != s {
		return nil, net.ErrClosed
	}
	to = asDestination(to)
	there, err := s.host.routeTo(tcp, to)
	if err != nil {
		return nil, err
	}
	back := there.to.linkTo(s.host)
	near, far := newConnection(there, back, s.host.sourceFor(n.withPort(from), to), to)
	far.needsPort = needsPort
	if near.out.isBlocked() || back.cut {
		there.countMessage()
		near.out.unaccepted = far
		near.out.waitForHeal()
	} else if !there.to.accept(far) {
		return nil, syscall.ECONNREFUSED
	}
	s.adoptConn(near)
	return near, nil
}

func (s *Sockets) adoptConn(c *Conn) {
	c.sockets = s
	s.conns = append(s.conns, c)
}
