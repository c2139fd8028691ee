package memnet

import (
	"cmp"
	"net/netip"
	"syscall"
)

// largestBacklog is Linux's default for net.core.somaxconn.
const largestBacklog = 4096

// Listen lets the socket take connections, of which one more than backlog may wait for Accept.
func (s *Socket) Listen(backlog int) error {
	return s.ifOpen(func() error {
		switch {
		case s.protocol == UDP:
			return syscall.EOPNOTSUPP
		case s.dialed:
			return syscall.EINVAL
		case s.isTaken(s.local):
			return syscall.EADDRINUSE
		}
		s.ensurePort()
		s.listening = true
		s.backlog = int(min(uint(backlog), largestBacklog))
		s.registerAddress()
		return nil
	})
}

// Accept returns the next connection and its peer. The peer may have reset it since.
func (s *Socket) Accept() (accepted *Socket, peer netip.AddrPort, err error) {
	err = s.ifOpen(func() error {
		s.noteUse()
		switch {
		case s.protocol == UDP:
			return syscall.EOPNOTSUPP
		case !s.listening:
			return syscall.EINVAL
		case len(s.unaccepted) == 0, s.isFrozen():
			return syscall.EAGAIN
		}
		accepted = s.unaccepted[0].newSocket()
		peer = accepted.remote
		s.unaccepted = s.unaccepted[1:]
		return nil
	})
	return accepted, peer, err
}

func (e *endpoint) connectStream(to netip.AddrPort) error {
	switch {
	case e.confirmed, e.listening:
		return syscall.EISCONN
	case e.isConnecting():
		return syscall.EALREADY
	case e.isEstablished():
		e.confirmed = true
		return nil
	case e.dialed:
		e.disconnect()
		return cmp.Or[error](e.takeError(), syscall.ECONNABORTED)
	}
	e.dialed = true
	e.err = nil
	e.setPeer(to)
	c := newConnection(e, e.owner.host.routeTo(TCP, to))
	e.network.dials++
	c.flow = Flow{Connection: e.network.dials, FromDialer: true}
	c.port = to.Port()
	c.scheduleNextTimeout()
	c.link.countMessage()
	if c.link.back.cut {
		c.link.back.countMessage()
	}
	c.sendSYN()
	return syscall.EINPROGRESS
}

// sendSYN begins a handshake, if the other host can answer. Otherwise the next heal calls it again.
func (c *connection) sendSYN() {
	if !c.ended && !c.awaitsSYNACK && c.canReachPeer() {
		c.awaitsSYNACK = true
		c.afterTrip(c.link, c.answerSYN)
	}
}

// afterTrip calls f when a segment of the handshake has crossed a link.
func (c *connection) afterTrip(l *link, f func()) {
	switch n := c.network; {
	case n.conditions.NoWaiting:
		f()
	case n.conditions.QuickHandshakes:
		n.runAt(n.now()+loopbackLatency, f)
	default:
		n.runAt(n.drawArrival(l), f)
	}
}

func (c *connection) answerSYN() {
	n := c.network
	listener := c.link.to.receiverOf(TCP, c.socket.local, c.socket.remote)
	switch {
	case c.ended, !c.hearsPeer():
		c.awaitsSYNACK = false
	case listener == nil, listener.isUnusedCatchAll() && !c.socket.byName:
		c.afterTrip(c.link.back, func() { c.endWithError(syscall.ECONNREFUSED) })
	case len(listener.unaccepted) > listener.backlog: // Linux drops the SYN
		c.awaitsSYNACK = false
		n.runAt(n.now()+firstSYNTimeout, c.sendSYN)
	default:
		c.afterTrip(c.link.back, func() { c.completeHandshake(listener) })
	}
}

// completeHandshake completes the handshake at both ends, since acknowledgements take no time.
func (c *connection) completeHandshake(listener *endpoint) {
	if c.ended {
		return
	}
	far := listener.owner.newEndpoint(TCP, listener.requested.Addr())
	far.options = listener.options
	far.local = c.socket.remote
	far.remote = c.socket.local
	far.dialed = true
	far.confirmed = true
	c.peer = newConnection(far, c.link.back)
	c.peer.peer = c
	c.peer.port = c.port
	c.peer.flow = Flow{Connection: c.flow.Connection}
	c.peer.acknowledgeArrived()
	c.acknowledgeArrived()
	c.socket.wakeWaiters(Writable)
	if listener.listening {
		listener.unaccepted = append(listener.unaccepted, far)
		listener.wakeWaiters(Readable)
	} else {
		far.closeWithReset()
	}
	c.transmitUnsent()
}
