package memnet

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strconv"
	"syscall"
	"time"
)

// Host is the machine of a node. It outlasts the starts of that node.
type Host struct {
	network *Network
	addr    Addr
	sockets *Sockets // nil while it is down
	// frozen counts the reasons for which it neither sends nor receives.
	frozen int
	// inbox has the packets that are under way to it, by their time. outbox has those that it sent while frozen.
	inbox  []packet
	outbox []frozenPacket
	// blackout is not nil while it has no power.
	blackout *blackout
	dials    int
}

// Sockets are those of one start of a node.
type Sockets struct {
	host  *Host
	conns []*conn // that are open

	listener listener
	packets  packetConn

	// refusals counts the dials that were refused at the time refusedAt.
	refusals  int
	refusedAt time.Duration
}

// Boot brings a host up, with new sockets. Packets that have arrived while it was down are lost.
func (h *Host) Boot() *Sockets {
	n := h.network
	n.mu.Lock()
	defer n.mu.Unlock()
	s := &Sockets{host: h}
	s.listener.Sockets = s
	s.packets = packetConn{Sockets: s, readDeadline: never}
	h.sockets = s
	h.inbox = slices.DeleteFunc(h.inbox, func(p packet) bool { return p.due <= n.now() })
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
			c.out.dropUnarrived()
		}
	}
}

func (s *Sockets) closeAll() {
	s.host.sockets = nil
	s.host.outbox = nil
	s.listener.close()
	s.packets.close()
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

// wake lets a host go on that was frozen.
func (h *Host) wake() {
	n := h.network
	for _, u := range h.outbox {
		n.send(u.link, u.packet)
	}
	h.outbox = nil
	n.releaseOpenPipes()
	if s := h.sockets; s != nil {
		s.listener.alarm.ring()
		s.packets.alarm.ring()
		for _, c := range s.conns {
			c.in.alarm.ring()
		}
	}
}

// connsTo returns the ends that a host has of its intact connections with another.
func (h *Host) connsTo(other *Host) (conns []*conn) {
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

// Listener accepts the connections to the host.
func (s *Sockets) Listener() net.Listener { return &s.listener }

// PacketConn sends and receives the host's packets.
func (s *Sockets) PacketConn() net.PacketConn { return &s.packets }

// mostRefusals is how many dials are refused at once. A node that dials again without a pause would stop the
// clock, so further refusals take refusalTime.
const (
	mostRefusals = 100
	refusalTime  = time.Millisecond
)

// Dial connects to a host. If the link is cut, it succeeds, and the connection stays silent until that heals.
func (s *Sockets) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	c, tooOften, err := s.dial(ctx, address)
	if tooOften {
		time.Sleep(refusalTime)
	}
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: network, Addr: Addr(address), Err: err}
	}
	return c, nil
}

func (s *Sockets) dial(ctx context.Context, address string) (c *conn, tooOften bool, err error) {
	n := s.host.network
	n.mu.Lock()
	defer n.mu.Unlock()
	if c, err = s.connect(ctx, address); err == nil {
		return c, false, nil
	}
	if s.refusedAt != n.now() {
		s.refusedAt = n.now()
		s.refusals = 0
	}
	s.refusals++
	return nil, s.refusals > mostRefusals, err
}

func (s *Sockets) connect(ctx context.Context, address string) (*conn, error) {
	n := s.host.network
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if s.host.sockets != s {
		return nil, net.ErrClosed
	}
	there, err := n.linkTo(s.host, address)
	if err != nil {
		return nil, err
	}
	back, _ := n.linkTo(there.to, string(s.host.addr)) // links exist in both directions
	near, far := newConnection(there, back)
	if n.conditions.Ports {
		s.host.addPorts(near, far, address)
	}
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

// addPorts gives a new connection the port that was dialled, and one of its own from the dynamic range.
func (h *Host) addPorts(near, far *conn, dialled string) {
	const firstDynamic, dynamicPorts = 49152, 16384
	_, port, _ := net.SplitHostPort(dialled) // it need not have one
	near.local = Addr(net.JoinHostPort(string(near.local), strconv.Itoa(firstDynamic+h.dials%dynamicPorts)))
	near.remote = Addr(net.JoinHostPort(string(near.remote), cmp.Or(port, "0")))
	far.local = near.remote
	far.remote = near.local
	h.dials++
}

func (s *Sockets) adoptConn(c *conn) {
	c.sockets = s
	s.conns = append(s.conns, c)
}

// accept hands a connection to the host's listener, and reports whether there is one.
func (h *Host) accept(c *conn) bool {
	s := h.sockets
	if s == nil || s.listener.closed {
		return false
	}
	s.adoptConn(c)
	s.listener.backlog = append(s.listener.backlog, c)
	s.listener.alarm.ring()
	return true
}

type listener struct {
	*Sockets
	backlog []*conn
	closed  bool
	alarm   alarm
}

func (l *listener) Addr() net.Addr { return l.host.addr }

func (l *listener) Accept() (net.Conn, error) {
	n := l.host.network
	n.mu.Lock()
	defer n.mu.Unlock()
	defer l.alarm.ring()
	for !l.closed {
		if len(l.backlog) > 0 && l.host.frozen == 0 {
			c := l.backlog[0]
			l.backlog = l.backlog[1:]
			return c, nil
		}
		l.alarm.sleep(&n.mu, n.now(), never)
	}
	return nil, &net.OpError{Op: "accept", Net: l.host.addr.Network(), Addr: l.host.addr, Err: net.ErrClosed}
}

func (l *listener) Close() error {
	l.host.network.mu.Lock()
	defer l.host.network.mu.Unlock()
	l.close()
	return nil
}

func (l *listener) close() {
	l.closed = true
	for _, c := range l.backlog {
		c.close()
	}
	l.backlog = nil
	l.alarm.ring()
}
