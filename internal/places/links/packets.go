package links

import (
	"context"
	"errors"
	"io"
	"maps"
	"net/netip"
	"os"
	"slices"
	"sync"
)

// Wire is the network interface of a host, seen from outside. Each Read returns one frame that the
// host has sent, and each Write gives it one. After Close, Read returns os.ErrClosed.
type Wire interface {
	io.ReadWriteCloser
	// Header returns the bytes that precede the IP packet in a frame that the mesh makes itself.
	// In the frames of hosts, the packet begins at the same offset.
	Header() []byte
}

// maxPacket is the size of the largest IP packet.
const maxPacket = 1<<16 - 1

// pluggedHost is a host on the mesh.
type pluggedHost struct {
	Wire
	node string // "" for a client
}

// packetSwitch forwards the packets of the hosts that are plugged into a mesh.
type packetSwitch struct {
	mu     sync.RWMutex
	plugs  map[netip.Addr]*pluggedHost
	nodes  map[string]*pluggedHost // nil for one that was unplugged
	cables map[pair]*stream        // the packets on each link

	flows flows
}

// Plug connects a host with an IP address to the mesh, until its wire is closed or another host
// gets the address. The host is a node, or a client if node is "". Clients are on no link.
func (m *Mesh) Plug(node string, address netip.Addr, w Wire) {
	m.PlugAll(node, []netip.Addr{address}, w)
}

// PlugAll is like Plug for a host with several addresses. It takes the place of the node's earlier host.
func (m *Mesh) PlugAll(node string, addresses []netip.Addr, w Wire) {
	p, s := &pluggedHost{w, node}, &m.packets
	keep := context.AfterFunc(m.ctx, func() { w.Close() })
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.ctx.Err() != nil {
		return
	}
	for old := range m.connect(p, addresses) {
		m.wg.Go(func() { old.Close() })
	}
	m.wg.Go(func() {
		m.forwardPacketsFrom(p)
		keep()
		s.mu.Lock()
		defer s.mu.Unlock()
		maps.DeleteFunc(s.plugs, func(_ netip.Addr, other *pluggedHost) bool { return other == p })
		if s.nodes[node] == p {
			s.nodes[node] = nil
		}
	})
}

// connect gives addresses to a host, and returns the hosts that it replaces.
func (m *Mesh) connect(p *pluggedHost, addresses []netip.Addr) (replaced map[*pluggedHost]bool) {
	s := &m.packets
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.plugs == nil {
		s.plugs = map[netip.Addr]*pluggedHost{}
		s.nodes = map[string]*pluggedHost{}
		s.cables = map[pair]*stream{}
	}
	earlier, known := s.nodes[p.node]
	replaced = map[*pluggedHost]bool{earlier: true}
	for _, address := range addresses {
		replaced[s.plugs[address]] = true
		s.plugs[address] = p
	}
	delete(replaced, nil)
	if p.node == "" {
		return replaced
	}
	if !known {
		for other := range s.nodes {
			m.createCable(pair{p.node, other})
			m.createCable(pair{other, p.node})
		}
	}
	s.nodes[p.node] = p
	return replaced
}

// Plugged reports whether a host has an address.
func (m *Mesh) Plugged(address netip.Addr) bool { return m.packets.hostAt(address) != nil }

// createCable makes the cable of a link. The switch must be locked.
func (m *Mesh) createCable(between pair) {
	cable := newStream(m.links[between], nil, m.ctx.Done())
	cable.connect(cableEnd{&m.packets, between.to})
	m.packets.cables[between] = cable
	m.wg.Go(cable.write)
}

// forwardPacketsFrom forwards what a host sends until its wire is closed.
func (m *Mesh) forwardPacketsFrom(from *pluggedHost) {
	header := len(from.Header())
	buf := make([]byte, header+maxPacket)
	for {
		n, err := from.Read(buf)
		if errors.Is(err, os.ErrClosed) {
			return
		}
		if err != nil { // only one frame is lost
			if !sleepUnlessStopped(acceptPause, m.ctx.Done()) {
				return
			}
			continue
		}
		if p, ok := parsePacket(buf[:n], header); ok {
			m.forwardPacket(from, p)
		}
	}
}

func (m *Mesh) forwardPacket(from *pluggedHost, p packet) {
	s := &m.packets
	switch to := s.hostAt(p.to.Addr()); {
	case m.ctx.Err() != nil:
		// A closing mesh unplugs hosts that live on, such as the user's containers. A reset would
		// break their connections, while TCP sends a lost packet again.
	case to == nil && p.toAll():
		for _, to := range s.nodesBut(from.node) {
			s.send(from, to, p)
		}
	case to == nil: // as if there were a host at which nothing runs
		s.answerWithReset(p)
	case from.node == "" || to.node == "" || !p.tcp || m.admitSegment(pair{from.node, to.node}, p):
		s.send(from, to, p)
	}
}

// send puts a packet on its way. A link that is cut loses datagrams, and holds TCP segments as far
// as it has room.
func (s *packetSwitch) send(from, to *pluggedHost, p packet) {
	switch cable := s.cableOf(pair{from.node, to.node}); {
	case cable == nil:
		_, _ = to.Write(p.frame)
	case cable.isFull() || (!p.tcp && cable.link.condition().cut):
		cable.link.held.Add(1)
	default:
		cable.forward(p.frame)
	}
}

func (s *packetSwitch) answerWithReset(p packet) {
	switch {
	case !p.tcp || p.flags&flagRST != 0:
	case p.flags&flagACK != 0:
		s.injectSegment(segment{from: p.to, to: p.from, seq: p.ack, flags: flagRST})
	default:
		s.injectSegment(segment{from: p.to, to: p.from, ack: p.nextSequenceNumber(), flags: flagRST | flagACK})
	}
}

// injectSegment delivers a segment of the switch's own, whatever the state of the links.
func (s *packetSwitch) injectSegment(g segment) {
	if to := s.hostAt(g.to.Addr()); to != nil {
		_, _ = to.Write(g.appendTo(slices.Clone(to.Header())))
	}
}

func (s *packetSwitch) hostAt(address netip.Addr) *pluggedHost {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.plugs[address]
}

func (s *packetSwitch) cableOf(between pair) *stream {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.cables[between]
}

func (s *packetSwitch) nodesBut(one string) (all []*pluggedHost) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for node, p := range s.nodes {
		if p != nil && node != one {
			all = append(all, p)
		}
	}
	return all
}

// cableEnd is the end of a cable: whichever host is a node.
type cableEnd struct {
	*packetSwitch
	node string
}

// Write loses the frame if the host cannot take it.
func (s cableEnd) Write(frame []byte) (int, error) {
	s.mu.RLock()
	to := s.nodes[s.node]
	s.mu.RUnlock()
	if to != nil {
		_, _ = to.Write(frame)
	}
	return len(frame), nil
}

func (cableEnd) Read([]byte) (int, error) { return 0, io.EOF }
func (cableEnd) CloseWrite() error        { return nil }
func (cableEnd) Reset()                   {}

// isFull reports whether push would wait.
func (s *stream) isFull() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.held >= holdLimit
}
