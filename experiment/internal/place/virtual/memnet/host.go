package memnet

import (
	"net/netip"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/reading/messagelog"
)

// Host is the machine of a node. It outlasts the starts of that node.
type Host struct {
	network  *Network
	addr     Addr
	ip       netip.Addr
	sockets  *Sockets // nil while it is down
	bootedAt time.Duration
	// frozen counts the reasons for which it neither sends nor receives.
	frozen int
	// instantMessages is how many to itself may take no time at wokeAt.
	instantMessages int
	wokeAt          time.Duration
	// inboxes have the packets that are under way to it, by their time. outbox has those that it sent while frozen.
	inboxes map[binding][]packet
	outbox  []frozenPacket
	// blackout is not nil while it has no power.
	blackout *blackout
	// everBound has the bindings of all its starts. acceptsAnyPort is set once one has used Sockets.Listener.
	everBound      map[binding]bool
	acceptsAnyPort bool
}

// Sockets are those of one start of a node.
type Sockets struct {
	host  *Host
	conns []*Conn // that are open

	listener *Listener
	packets  *PacketConn
	// These have all that are open, the two above too.
	listeners   map[binding]*Listener
	packetConns map[binding]*PacketConn

	// refusals counts the dials that were refused since the time refusedAt.
	refusals  int
	refusedAt time.Duration
}

// Boot brings a host up, with new sockets.
func (h *Host) Boot() *Sockets {
	n := h.network
	n.mu.Lock()
	defer n.mu.Unlock()
	s := &Sockets{host: h, listeners: map[binding]*Listener{}, packetConns: map[binding]*PacketConn{}}
	s.listener = s.newListener(binding{protocol: tcp})
	s.packets = s.newPacketConn(binding{protocol: udp})
	h.sockets = s
	h.bootedAt = n.now()
	h.endBlackout()
	return s
}

// Crash closes all sockets, and no new ones can be opened.
func (s *Sockets) Crash() {
	n := s.host.network
	n.mu.Lock()
	defer n.mu.Unlock()
	if s.host.sockets != s {
		return
	}
	s.loseSomeOutput()
	s.closeAll()
}

// loseSomeOutput drops what is still under way on half of the connections, as if the node had ended before it sent that.
func (s *Sockets) loseSomeOutput() {
	for _, c := range s.conns {
		if s.host.frozen > 0 || s.host.network.rng.IntN(2) == 0 {
			c.out.dropUnarrived(messagelog.SenderCrash)
		}
	}
}

func (s *Sockets) closeAll() {
	s.host.sockets = nil
	for _, p := range s.host.outbox {
		p.trace.dropped(messagelog.SenderCrash)
	}
	s.host.outbox = nil
	for _, l := range s.listeners {
		l.close()
	}
	for _, c := range s.packetConns {
		c.close()
	}
	for _, c := range slices.Clone(s.conns) {
		c.close()
	}
}

// Freeze keeps a host from sending and receiving, until thaw is called once. Nothing is lost meanwhile.
func (h *Host) Freeze() (thaw func()) {
	n := h.network
	n.mu.Lock()
	defer n.mu.Unlock()
	h.frozen++
	return func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		h.frozen--
		if h.frozen == 0 {
			h.wake()
		}
	}
}

// wake lets a host go on that was frozen. The requests of real clients would be waiting for it, and race with the
// news from its peers. Our clients were frozen with it, so their requests now take no time.
func (h *Host) wake() {
	n := h.network
	h.wokeAt = n.now()
	h.instantMessages = 100
	for _, u := range h.outbox {
		n.send(u.link, u.packet)
	}
	h.outbox = nil
	n.releaseOpenPipes()
	if s := h.sockets; s != nil {
		for _, l := range s.listeners {
			l.alarm.ring()
		}
		for _, c := range s.packetConns {
			c.alarm.ring()
		}
		for _, c := range s.conns {
			c.in.alarm.ring()
		}
	}
}

// connsTo returns the ends that a host has of its intact connections with another.
func (h *Host) connsTo(other *Host) (conns []*Conn) {
	if h.sockets == nil {
		return nil
	}
	for _, c := range h.sockets.conns {
		if c.out.link.to == other && c.in.resetAt == never {
			conns = append(conns, c)
		}
	}
	return conns
}
