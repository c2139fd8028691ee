package memnet

import (
	"net"
	"net/netip"
	"os"
	"slices"
	"sort"
	"time"

	"github.com/stalemate-io/stalemate/internal/reading/messagelog"
)

// packet is a message that may be lost, and may overtake others.
type packet struct {
	from Addr
	// source is the address of its sender in UDP, and to where it is received.
	source netip.AddrPort
	to     binding
	data   []byte
	due    time.Duration
	trace  *trace
}

// frozenPacket is a packet of a frozen host.
type frozenPacket struct {
	link *link
	packet
}

// mostQueued is how many packets may be under way to a socket, or wait there. Further ones are lost.
const mostQueued = 4096

// send sends a packet, unless its sender is frozen or a hold catches it.
func (n *Network) send(l *link, p packet) {
	n.hadPackets = true
	switch h := l.hold; {
	case l.from.frozen > 0 && len(l.from.outbox) >= mostQueued:
		p.trace.dropped(messagelog.FullQueue)
	case l.from.frozen > 0:
		p.trace.held(messagelog.SenderPause)
		l.from.outbox = append(l.from.outbox, frozenPacket{l, p})
	case h != nil && !h.released && len(h.packets) < mostHeldPackets:
		p.trace.held(h.cause)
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
	troubled := n.troubled && l.from != l.to
	lost := troubled && n.rng.Float64() < n.conditions.Loss
	if l.cut {
		p.trace.dropped(messagelog.Partition)
		return
	}
	if lost {
		p.trace.dropped(messagelog.Loss)
		return
	}
	n.enqueue(l, p)
	if share := n.conditions.Duplicates; troubled && share > 0 && n.rng.Float64() < share {
		p.trace = p.trace.duplicated()
		n.enqueue(l, p)
	}
}

// enqueue puts a packet into the inbox of its receiver, with a time of its own.
func (n *Network) enqueue(l *link, p packet) {
	to := l.to
	inbox := to.inboxes[p.to]
	if len(inbox) >= mostQueued && to.sockets == nil {
		p.trace.dropped(messagelog.ReceiverCrash)
		return
	}
	if len(inbox) >= mostQueued {
		p.trace.dropped(messagelog.FullQueue)
		return
	}
	p.due = n.drawArrival(l)
	p.trace.underWay(p.due)
	place := sort.Search(len(inbox), func(i int) bool { return inbox[i].due > p.due })
	to.inboxes[p.to] = slices.Insert(inbox, place, p)
	if to.sockets != nil && to.sockets.packetConns[p.to] != nil {
		to.sockets.packetConns[p.to].alarm.ringAt(n.now(), p.due)
	}
}

// PacketConn sends and receives packets.
type PacketConn struct {
	sockets      *Sockets
	host         *Host
	binding      binding
	closed       bool
	readDeadline time.Duration
	alarm        alarm
}

// PacketConn receives the packets for all ports that the host has never bound.
func (s *Sockets) PacketConn() net.PacketConn { return s.packets }

// ListenPacket binds an address. The port 0 stands for any.
func (s *Sockets) ListenPacket(address netip.AddrPort) (*PacketConn, error) {
	s.host.network.mu.Lock()
	defer s.host.network.mu.Unlock()
	b, err := s.bind(udp, address)
	if err != nil {
		return nil, err
	}
	return s.newPacketConn(b), nil
}

// newPacketConn loses the packets that have arrived while nobody listened.
func (s *Sockets) newPacketConn(b binding) *PacketConn {
	h := s.host
	now := h.network.now()
	for len(h.inboxes[b]) > 0 && h.inboxes[b][0].due <= now {
		p := h.inboxes[b][0]
		p.trace.unwanted(p.due)
		h.inboxes[b] = h.inboxes[b][1:]
	}
	s.packetConns[b] = &PacketConn{sockets: s, host: h, binding: b, readDeadline: never}
	return s.packetConns[b]
}

// Source returns the address from which it sends to another, or with the zero value the one that it has bound.
func (c *PacketConn) Source(to netip.AddrPort) netip.AddrPort {
	if !to.IsValid() {
		return c.binding.address
	}
	return c.host.sourceFor(c.binding.address, asDestination(to))
}

func (c *PacketConn) LocalAddr() net.Addr { return c.host.addr }

func (c *PacketConn) opError(op string, err error) error {
	return &net.OpError{Op: op, Net: c.host.addr.Network(), Source: c.host.addr, Err: err}
}

// ReadFrom cuts a packet that is longer than b, as UDP does. Packets may have any size.
func (c *PacketConn) ReadFrom(b []byte) (int, net.Addr, error) {
	p, err := c.receive()
	if err != nil {
		return 0, nil, c.opError("read", err)
	}
	return copy(b, p.data), p.from, nil
}

// Receive is like ReadFrom, with the addresses of UDP. The caller must not change the data.
func (c *PacketConn) Receive() (data []byte, from netip.AddrPort, err error) {
	p, err := c.receive()
	return p.data, p.source, err
}

func (c *PacketConn) receive() (packet, error) {
	h := c.host
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	if err := c.awaitInput(true); err != nil {
		return packet{}, err
	}
	p := h.inboxes[c.binding][0]
	h.inboxes[c.binding] = slices.Delete(h.inboxes[c.binding], 0, 1)
	p.trace.delivered()
	return p, nil
}

// AwaitInput is like that of Conn.
func (c *PacketConn) AwaitInput(wait bool) error {
	c.host.network.mu.Lock()
	defer c.host.network.mu.Unlock()
	return c.awaitInput(wait)
}

func (c *PacketConn) awaitInput(wait bool) error {
	n := c.host.network
	defer c.alarm.ring()
	for {
		now := n.now()
		next := never
		if inbox := c.host.inboxes[c.binding]; len(inbox) > 0 && c.host.frozen == 0 {
			next = inbox[0].due
		}
		switch {
		case c.closed:
			return net.ErrClosed
		case c.readDeadline <= now:
			return os.ErrDeadlineExceeded
		case next <= now:
			return nil
		case !wait:
			return ErrNoInput
		}
		c.alarm.sleep(&n.mu, now, min(next, c.readDeadline))
	}
}

func (c *PacketConn) WriteTo(b []byte, to net.Addr) (int, error) {
	address, err := c.sockets.resolve(to.String())
	if err == nil {
		err = c.Send(b, address)
	}
	if err != nil {
		return 0, c.opError("write", err)
	}
	return len(b), nil
}

// Send is like WriteTo. It returns syscall.ECONNREFUSED if the address leads to no host.
func (c *PacketConn) Send(b []byte, to netip.AddrPort) error {
	n := c.host.network
	n.mu.Lock()
	defer n.mu.Unlock()
	if c.closed {
		return net.ErrClosed
	}
	to = asDestination(to)
	l, err := c.host.routeTo(udp, to)
	if err != nil {
		return err
	}
	p := packet{from: c.host.addr, source: c.Source(to), data: slices.Clone(b)}
	p.to, _ = l.to.bindingFor(udp, to)
	p.trace = n.traceSent(l, "udp", to.Port(), p.data)
	n.send(l, p)
	return nil
}

func (c *PacketConn) Close() error {
	c.host.network.mu.Lock()
	defer c.host.network.mu.Unlock()
	c.close()
	return nil
}

func (c *PacketConn) close() {
	if !c.closed {
		delete(c.sockets.packetConns, c.binding)
	}
	c.closed = true
	c.alarm.ring()
}

func (c *PacketConn) SetDeadline(t time.Time) error { return c.SetReadDeadline(t) }

// SetWriteDeadline does nothing, since a write never waits.
func (c *PacketConn) SetWriteDeadline(time.Time) error { return nil }

func (c *PacketConn) SetReadDeadline(t time.Time) error {
	n := c.host.network
	n.mu.Lock()
	defer n.mu.Unlock()
	c.readDeadline = n.toNetworkClock(t)
	c.alarm.ring()
	return nil
}
