package memnet

import (
	"cmp"
	"net/netip"
	"syscall"

	"github.com/stalemate-io/stalemate/internal/reading/messagelog"
)

// A packet may be lost, and may overtake others.
type packet struct {
	Message
	link   *link
	socket *endpoint // that has sent it
}

const (
	// maxQueuedPackets is how many packets may wait at Sockets.PacketConn, or in a frozen host. Further ones are lost.
	maxQueuedPackets = 4096
	// packetOverhead is about what Linux charges to a receive buffer for each packet, besides its data.
	packetOverhead    = 832
	maxIPv4PacketSize = 65507
	maxIPv6PacketSize = 65527
)

// SendPacket sends to an address, or with the zero value to the socket's peer.
func (s *Socket) SendPacket(b []byte, to netip.AddrPort) error {
	return s.ifOpen(func() error {
		s.ensurePort()
		to = asDestination(cmp.Or(to, s.remote))
		longest := maxIPv6PacketSize
		if to.Addr().Is4() {
			longest = maxIPv4PacketSize
		}
		switch {
		case !to.IsValid():
			return syscall.EDESTADDRREQ
		case s.options.IPv6Only && to.Addr().Is4():
			return syscall.ENETUNREACH
		case len(b) > longest && !s.isCatchAll():
			return syscall.EMSGSIZE
		case s.err != nil, s.writeShut:
			return cmp.Or[error](s.takeError(), syscall.EPIPE)
		}
		h := s.owner.host
		p := packet{link: h.routeTo(UDP, to), socket: s.endpoint}
		p.Message = Message{Data: append([]byte{}, b...), From: h.sourceFor(s.local, to), To: to, sender: h.addr}
		p.trace = s.network.traceSent(p.link, UDP, to.Port(), Flow{}, p.Data)
		s.network.send(p)
		return nil
	})
}

// ReceivePacket returns the next packet, whose data the caller must not change. With peek, it stays for the next call.
func (s *Socket) ReceivePacket(peek bool) (m Message, err error) {
	err = s.ifOpen(func() error {
		s.noteUse()
		if s.err != nil || len(s.inbox) == 0 || s.isFrozen() {
			return cmp.Or[error](s.takeError(), syscall.EAGAIN)
		}
		m = s.inbox[0]
		if !peek {
			s.inbox.pop()
			s.unread -= len(m.Data) + packetOverhead
			m.trace.markDelivered()
		}
		return nil
	})
	return m, err
}

// send sends a packet, unless its sender is frozen or a hold catches it.
func (n *Network) send(p packet) {
	n.hadPackets = true
	from := p.link.from
	switch h := p.link.hold; {
	case from.frozen > 0 && len(from.outbox) >= maxQueuedPackets:
		p.trace.markDropped(messagelog.FullQueue)
	case from.frozen > 0:
		p.trace.markHeld(messagelog.SenderPause)
		from.outbox = append(from.outbox, p)
	case h != nil && !h.released && len(h.packets) < maxHeldPackets:
		p.trace.markHeld(messagelog.Hold)
		h.caught++
		h.packets = append(h.packets, p)
	default:
		n.transmitPacket(p)
	}
}

// CarriedPackets reports whether any node has sent a packet.
func (n *Network) CarriedPackets() bool {
	n.Lock()
	defer n.Unlock()
	return n.hadPackets
}

func (n *Network) transmitPacket(p packet) {
	l := p.link
	l.countMessage()
	troubled := n.troubled && l.from != l.to
	lost := troubled && n.rng.Float64() < n.conditions.Loss
	if l.cut {
		p.trace.markDropped(messagelog.Partition)
		return
	}
	if lost {
		p.trace.markDropped(messagelog.Loss)
		return
	}
	n.putInFlight(p)
	if share := n.conditions.Duplicates; troubled && share > 0 && n.rng.Float64() < share {
		p.trace = p.trace.traceDuplicate()
		n.putInFlight(p)
	}
}

func (n *Network) putInFlight(p packet) {
	due := n.drawArrival(p.link)
	p.trace.underWay(due)
	n.runAt(due, p.deliver)
}

func (p packet) deliver() {
	e := p.link.to.receiverOf(UDP, p.From, p.To)
	if e == nil || e.isUnusedCatchAll() {
		p.reportClosedPort()
	}
	switch {
	case e == nil:
		p.trace.markNoReceiver()
	case len(e.inbox) >= maxQueuedPackets && e.isCatchAll(), e.unread >= e.options.ReceiveBuffer.Size:
		p.trace.markDropped(messagelog.FullQueue)
	default:
		e.inbox = append(e.inbox, p.Message)
		e.unread += len(p.Data) + packetOverhead
		e.wakeWaiters(Readable)
	}
}

// reportClosedPort stands for ICMP's "port unreachable", which only a connected socket is told of.
func (p packet) reportClosedPort() {
	if p.socket.remote == p.To && !p.link.back.cut && !p.link.to.powerless {
		p.socket.err = syscall.ECONNREFUSED
		p.socket.wakeWaiters(Readable)
	}
}
