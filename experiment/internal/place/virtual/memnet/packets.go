package memnet

import (
	"net"
	"os"
	"slices"
	"sort"
	"time"
)

// packet is a message that may be lost, and may overtake others.
type packet struct {
	from Addr
	data []byte
	due  time.Duration
}

// frozenPacket is a packet of a frozen host.
type frozenPacket struct {
	link *link
	packet
}

// mostQueued is how many packets may be under way to a host, or wait there. Further ones are lost.
const mostQueued = 4096

// send sends a packet, unless its sender is frozen or a hold catches it.
func (n *Network) send(l *link, p packet) {
	n.hadPackets = true
	switch h := l.hold; {
	case l.from.frozen > 0:
		if len(l.from.outbox) < mostQueued {
			l.from.outbox = append(l.from.outbox, frozenPacket{l, p})
		}
	case h != nil && !h.released && len(h.packets) < mostHeldPackets:
		h.caught++
		h.packets = append(h.packets, p)
	default:
		n.transmit(l, p)
	}
}

// CarriedPackets reports whether any node has sent a packet.
func (n *Network) CarriedPackets() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.hadPackets
}

func (n *Network) transmit(l *link, p packet) {
	l.countMessage()
	to := l.to
	lost := n.troubled && l.from != to && n.rng.Float64() < n.conditions.Loss
	if l.cut || lost || len(to.inbox) >= mostQueued {
		return
	}
	p.due = n.drawArrival(l)
	place := sort.Search(len(to.inbox), func(i int) bool { return to.inbox[i].due > p.due })
	to.inbox = slices.Insert(to.inbox, place, p)
	if to.sockets != nil {
		to.sockets.packets.alarm.ringAt(n.now(), p.due)
	}
}

type packetConn struct {
	*Sockets
	closed       bool
	readDeadline time.Duration
	alarm        alarm
}

func (c *packetConn) LocalAddr() net.Addr { return c.host.addr }

func (c *packetConn) opError(op string, err error) error {
	return &net.OpError{Op: op, Net: c.host.addr.Network(), Source: c.host.addr, Err: err}
}

// ReadFrom cuts a packet that is longer than b, as UDP does. Packets may have any size.
func (c *packetConn) ReadFrom(b []byte) (int, net.Addr, error) {
	h := c.host
	n := h.network
	n.mu.Lock()
	defer n.mu.Unlock()
	defer c.alarm.ring()
	for {
		now := n.now()
		next := never
		if len(h.inbox) > 0 && h.frozen == 0 {
			next = h.inbox[0].due
		}
		switch {
		case c.closed:
			return 0, nil, c.opError("read", net.ErrClosed)
		case c.readDeadline <= now:
			return 0, nil, c.opError("read", os.ErrDeadlineExceeded)
		case next <= now:
			p := h.inbox[0]
			h.inbox = slices.Delete(h.inbox, 0, 1)
			return copy(b, p.data), p.from, nil
		}
		c.alarm.sleep(&n.mu, now, min(next, c.readDeadline))
	}
}

func (c *packetConn) WriteTo(b []byte, to net.Addr) (int, error) {
	n := c.host.network
	n.mu.Lock()
	defer n.mu.Unlock()
	if c.closed {
		return 0, c.opError("write", net.ErrClosed)
	}
	l, err := n.linkTo(c.host, to.String())
	if err != nil {
		return 0, c.opError("write", err)
	}
	n.send(l, packet{from: c.host.addr, data: slices.Clone(b)})
	return len(b), nil
}

func (c *packetConn) Close() error {
	c.host.network.mu.Lock()
	defer c.host.network.mu.Unlock()
	c.close()
	return nil
}

func (c *packetConn) close() {
	c.closed = true
	c.alarm.ring()
}

func (c *packetConn) SetDeadline(t time.Time) error { return c.SetReadDeadline(t) }

// SetWriteDeadline does nothing, since a write never waits.
func (c *packetConn) SetWriteDeadline(time.Time) error { return nil }

func (c *packetConn) SetReadDeadline(t time.Time) error {
	n := c.host.network
	n.mu.Lock()
	defer n.mu.Unlock()
	c.readDeadline = n.toNetworkClock(t)
	c.alarm.ring()
	return nil
}
