// Package memnet is a network in memory, for nodes in a bubble of testing/synctest. It has connections and
// packets, and its links can be cut, slowed and held.
//
// A [Socket] answers as one of Linux does, and the tests of package kernel compare the two. The model is simpler
// than TCP in two ways, which keep it fast: acknowledgements take no time, and what a cut has stopped is sent again
// at the heal, not after a backoff. These are the other known differences:
//
//   - There is no congestion control, and no Nagle's algorithm. A connection whose acknowledgements are cut off goes on
//     sending until its buffer is full or it times out.
//   - A write is split only where a buffer is full. Linux may hand a reader any part of it.
//   - A kill drops the unsent data of half of the connections, and resets them. Linux does so only if there was unread data.
//   - No port stays in TIME_WAIT, and a close never waits under SO_LINGER.
//   - A host can bind any address, even a loopback one, and the others then reach it there: see routes.go.
//   - A dial never fails with EHOSTUNREACH. An unknown host refuses it at once, and a dial of a dead host times out.
package memnet

import (
	"container/list"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/reading/messagelog"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Conditions say how messages travel on links that are intact.
type Conditions struct {
	// Latency is the longest time that a message usually takes. The shortest is a tenth of that.
	Latency time.Duration
	// While the network is troubled, the share Late of all messages takes up to LateBy longer, and the
	// share Loss of all packets is lost. A connection loses nothing, and keeps its order.
	Late, Loss float64
	LateBy     time.Duration
	// Duplicates is the share of packets that arrive twice meanwhile.
	Duplicates float64
	// CalmAfter, unless it is 0, is for how long after the start or a trouble the times of UpTo last. Then they
	// are brief until the next trouble. So a store that cannot work with them is not blamed for failing to recover.
	CalmAfter time.Duration
	// Ports gives Sockets.Listener and connections TCP addresses, in place of names.
	Ports bool
	// QuickHandshakes spares handshakes from latency and delays, but not from cuts. A node can then open a
	// connection on a slow link, whose data a later connection overtakes.
	QuickHandshakes bool
	// NoWaiting makes Sockets.Dial return before the handshake, and gives its connections very large buffers. Without
	// the seeded runtime, a node that waited there with a mutex held would stop the clock.
	NoWaiting bool
}

// Network connects some hosts. It implements systems.Links. One lock guards it and all that belongs to it.
type Network struct {
	*scheduler
	rng        *rand.Rand
	conditions Conditions
	troubled   bool
	switched   time.Duration // when troubled was last set
	hadPackets bool
	hosts      map[string]*Host
	inOrder    []*Host
	portsGiven int
	links      map[systems.Link]*link
	// connections has each *connection that has not ended, and dials counts all that were begun.
	connections list.List
	dials       int
	// observer may be nil. traced counts the messages of which it was told.
	observer Observer
	traced   int
}

// LinkAbilities implements systems.Links.
func (n *Network) LinkAbilities() systems.LinkAbilities {
	return systems.LinkAbilities{
		Reset: n.Reset,
		Hold:  n.Hold,
		Held:  n.Held,
	}
}

// link carries what one host sends to another, or to itself.
type link struct {
	from, to *Host
	back     *link
	cut      bool
	delay    time.Duration
	// hindered counts the messages that a cut or a delay has hit.
	hindered int64
	// hold is not nil while it keeps back the next messages.
	hold *messageHold
}

// New returns a network of hosts that are all down.
func New(names []string, c Conditions, rng *rand.Rand) *Network {
	n := &Network{scheduler: newScheduler(), rng: rng, conditions: c, hosts: map[string]*Host{}, links: map[systems.Link]*link{}}
	for i, name := range names {
		n.hosts[name] = &Host{network: n, addr: Addr(name), ip: addressOfHost(i), everBound: map[binding]bool{}}
		n.inOrder = append(n.inOrder, n.hosts[name])
	}
	for _, from := range names {
		for _, to := range names {
			n.links[systems.Link{From: from, To: to}] = &link{from: n.hosts[from], to: n.hosts[to]}
		}
	}
	for _, l := range n.links {
		l.back = l.to.linkTo(l.from)
	}
	return n
}

// Addr is the address of a host, which is its name.
type Addr string

func (Addr) Network() string  { return "memory" }
func (a Addr) String() string { return string(a) }

// Host returns the host with a name.
func (n *Network) Host(name string) *Host { return n.hosts[name] }

func (h *Host) linkTo(other *Host) *link {
	return h.network.links[systems.Link{From: string(h.addr), To: string(other.addr)}]
}

// SetTroubled switches late messages and lost packets on or off.
func (n *Network) SetTroubled(troubled bool) {
	n.Lock()
	defer n.Unlock()
	n.troubled = troubled
	n.switched = n.now()
}

// baseLatency is the latency of a local network.
const baseLatency = time.Millisecond

// UpTo draws how long a message or a sync takes: between a tenth of the longest time and all of it.
func (n *Network) UpTo(maxDelay time.Duration) time.Duration {
	n.Lock()
	defer n.Unlock()
	return n.upTo(maxDelay)
}

func (n *Network) upTo(maxDelay time.Duration) time.Duration {
	if after := n.conditions.CalmAfter; !n.troubled && after > 0 && n.now()-n.switched >= after {
		maxDelay = min(maxDelay, baseLatency)
	}
	return time.Duration((0.1 + 0.9*n.rng.Float64()) * float64(maxDelay))
}

// loopbackLatency is how long a message takes from a host to itself.
const loopbackLatency = 20 * time.Microsecond

// drawArrival draws when a message arrives that is sent on a link now. That is later than now, so that
// nodes which answer each other at once cannot stop the clock. Host.wakeFromFreeze makes a few exceptions.
func (n *Network) drawArrival(l *link) time.Duration {
	if h := l.from; h == l.to && h.instantMessages > 0 && h.wokeAt == n.now() {
		h.instantMessages--
		return h.wokeAt
	}
	if l.from == l.to {
		return n.now() + loopbackLatency
	}
	c := n.conditions
	took := l.delay + max(time.Microsecond, n.upTo(c.Latency))
	if n.troubled && n.rng.Float64() < c.Late {
		took += time.Duration(n.rng.Float64() * float64(c.LateBy))
	}
	return n.now() + took
}

// countMessage notes a message that is sent on a link.
func (l *link) countMessage() {
	if l.cut || l.delay > 0 {
		l.hindered++
	}
}

// changeLink applies a change to a link, and lets through what no longer has to wait.
func (n *Network) changeLink(from, to string, apply func(*link)) error {
	n.Lock()
	defer n.Unlock()
	l := n.links[systems.Link{From: from, To: to}]
	if l == nil || from == to {
		return fmt.Errorf("there is no link from %s to %s", from, to)
	}
	apply(l)
	n.resumeConnections()
	return nil
}

// Cut drops the packets on a link. Connections keep their data until Heal, as TCP does by sending it again.
func (n *Network) Cut(from, to string) error {
	return n.changeLink(from, to, func(l *link) { l.cut = true })
}

func (n *Network) Delay(from, to string, d time.Duration) error {
	return n.changeLink(from, to, func(l *link) { l.delay = d })
}

func (n *Network) Heal(from, to string) error {
	return n.changeLink(from, to, func(l *link) {
		l.cut = false
		l.delay = 0
	})
}

// Held implements systems.LinkAbilities.Held.
func (n *Network) Held(from, to string) int64 {
	n.Lock()
	defer n.Unlock()
	if l := n.links[systems.Link{From: from, To: to}]; l != nil {
		return l.hindered
	}
	return 0
}

// Reset implements systems.LinkAbilities.Reset.
func (n *Network) Reset(a, b string) (count int, err error) {
	err = n.changeLink(a, b, func(l *link) {
		for _, c := range n.openConnectionsOn(l) {
			for _, end := range []*connection{c, c.peer} {
				if !end.isHeld() {
					end.dropOutput(messagelog.Reset)
					end.receiveReset()
				}
			}
			count++
		}
	})
	return count, err
}

// messageHold keeps messages back until it is released.
type messageHold struct {
	released bool
	caught   int
	packets  []packet
}

// maxHeldPackets is how many packets a hold catches. Later ones overtake them.
const maxHeldPackets = 3

// Hold implements systems.LinkAbilities.Hold. It catches the next message on each open connection, and the next
// few packets.
func (n *Network) Hold(from, to string) (held func() int, release func(), err error) {
	h := new(messageHold)
	err = n.changeLink(from, to, func(l *link) {
		l.hold = h
		for _, c := range n.openConnectionsOn(l) {
			c.trap = h
		}
	})
	held = func() int {
		n.Lock()
		defer n.Unlock()
		return h.caught
	}
	release = func() {
		_ = n.changeLink(from, to, func(*link) { // the link exists
			h.released = true
			for _, p := range h.packets {
				n.transmitPacket(p)
			}
			h.packets = nil
		})
	}
	return held, release, err
}

func (n *Network) openConnectionsOn(l *link) []*connection {
	return slices.DeleteFunc(elementsOf[*connection](&n.connections), func(c *connection) bool {
		return c.link != l || c.peer == nil || c.isOrphan()
	})
}

func (n *Network) resumeConnections() {
	for _, c := range elementsOf[*connection](&n.connections) {
		c.resume()
	}
}
