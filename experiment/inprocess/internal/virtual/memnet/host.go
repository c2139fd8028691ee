package memnet

import (
	"container/list"
	"net/netip"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/reading/messagelog"
)

// Host is the machine of a node. It outlasts the starts of that node.
type Host struct {
	network *Network
	addr    Addr
	ip      netip.Addr
	sockets *Sockets // nil while the node is down
	// powerless is set while the host answers nothing. After a mere crash it still refuses and resets connections.
	powerless bool
	// frozen counts the reasons for which the node neither sends nor receives. outbox has the packets that it sent meanwhile.
	frozen int
	outbox []packet
	// instantMessages is how many to itself may take no time at wokeAt.
	instantMessages int
	wokeAt          time.Duration
	// everBound has the addresses at which any of its starts has received.
	everBound map[binding]bool
	// usedCatchAll has the protocols for which any of its starts has read from the catch-all.
	usedCatchAll [protocols]bool
}

// Sockets holds the sockets of one start of a node.
type Sockets struct {
	host  *Host
	open  list.List // of *endpoint
	ports map[port][]*endpoint
	// A catch-all gets what comes for the ports that the host has never bound. See Listener and PacketConn.
	catchAll [protocols]*Socket
	changed  sync.Cond
	// refusals counts the dials that were refused since the time refusedAt.
	refusals  int
	refusedAt time.Duration
}

// Boot brings a host up, with new sockets.
func (h *Host) Boot() *Sockets {
	n := h.network
	n.Lock()
	defer n.Unlock()
	s := &Sockets{host: h, ports: map[port][]*endpoint{}}
	s.changed.L = n
	h.sockets = s
	h.powerless = false
	s.openCatchAlls()
	n.resumeConnections()
	return s
}

// Crash closes all sockets, and no new ones can be opened.
func (s *Sockets) Crash() { s.stop(false) }

// LosePower is like Crash, but the peers are not told. They learn of it from a timeout, or when the host is back
// and answers something that they send with a reset.
func (s *Sockets) LosePower() { s.stop(true) }

func (s *Sockets) stop(powerless bool) {
	h := s.host
	h.network.Lock()
	defer h.network.Unlock()
	if h.sockets != s {
		return
	}
	h.sockets = nil
	h.powerless = powerless
	for _, p := range h.outbox {
		p.trace.markDropped(messagelog.SenderCrash)
	}
	h.outbox = nil
	for _, c := range elementsOf[*connection](&h.network.connections) {
		if c.link.from == h && !c.isHeld() {
			c.loseNode()
		}
	}
	for s.open.Len() > 0 {
		s.open.Front().Value.(*endpoint).close()
	}
}

// loseNode drops what is still under way on half of the connections. Linux does so if a process dies with unread data.
func (c *connection) loseNode() {
	h := c.link.from
	hasOutput := len(c.unsent)+len(c.inFlight) > 0
	if hasOutput && !c.isOrphan() && (h.frozen > 0 || c.network.rng.IntN(2) == 0) {
		c.dropOutput(messagelog.SenderCrash)
		c.abortWithReset(nil)
	}
	if h.powerless {
		c.endWithError(nil)
	}
}

// elementsOf returns a copy of a list, so that a loop may change the list.
func elementsOf[T any](l *list.List) []T {
	all := make([]T, 0, l.Len())
	for e := l.Front(); e != nil; e = e.Next() {
		all = append(all, e.Value.(T))
	}
	return all
}

// Freeze keeps a node from sending and receiving, until thaw is called once. Its host still accepts connections,
// and takes data until the buffers are full.
func (h *Host) Freeze() (thaw func()) {
	n := h.network
	n.Lock()
	defer n.Unlock()
	h.frozen++
	return func() {
		n.Lock()
		defer n.Unlock()
		h.frozen--
		if h.frozen == 0 {
			h.wakeFromFreeze()
		}
	}
}

// wakeFromFreeze lets a host go on that was frozen. The requests of real clients would be waiting for it, and race with the
// news from its peers. Our clients were frozen with it, so their requests now take no time.
func (h *Host) wakeFromFreeze() {
	n := h.network
	h.wokeAt = n.now()
	h.instantMessages = 100
	for _, p := range h.outbox {
		n.send(p)
	}
	h.outbox = nil
	n.resumeConnections()
	if h.sockets != nil {
		for _, e := range elementsOf[*endpoint](&h.sockets.open) {
			e.wakeWaiters(Readable | Writable)
		}
	}
}
