package links

import (
	"net/netip"
	"slices"
	"sync"
	"time"
)

// flows are the TCP connections between nodes that are plugged in.
type flows struct {
	mu  sync.Mutex
	all map[flowEnds]*flow
}

// flowEnds identifies one direction of a connection.
type flowEnds struct{ from, to netip.AddrPort }

// flow is one direction of a connection.
type flow struct {
	flowEnds
	nodes  pair
	back   *flow
	opened time.Time
	// next follows the last byte that the sender has sent. ack and window are the last that it has
	// announced.
	next, ack uint32
	window    uint16
	// unseen is set while these are not known: see Mesh.Track.
	unseen bool

	state flowState
	kept  [][]byte // frames, while it is gathering
}

type flowState int

const (
	flowing   flowState = iota
	gathering           // segments are kept and acknowledged
	ignored             // segments are lost
	refused             // segments are answered with a reset
)

// admitSegment notes a segment between two nodes, and reports whether it goes on to its receiver.
func (m *Mesh) admitSegment(nodes pair, p packet) bool {
	s := &m.packets
	s.flows.mu.Lock()
	defer s.flows.mu.Unlock()
	f := s.flows.all[flowEnds{p.from, p.to}]
	if p.flags&flagSYN != 0 {
		s.flows.forgetFlow(f)
		if p.flags&flagACK != 0 {
			s.flows.addAccepted(nodes, p)
		} else if m.links[nodes].trap.Load() != nil { // the answer may not pass the mesh
			s.flows.addUnseen(nodes, flowEnds{p.from, p.to})
		}
		return true
	}
	if f == nil {
		return true
	}
	if f.unseen || int32(p.nextSequenceNumber()-f.next) > 0 {
		f.next = p.nextSequenceNumber()
		f.unseen = false
	}
	if p.flags&flagACK != 0 {
		f.ack, f.window = p.ack, p.window
	}
	if t := m.links[nodes].trap.Load(); f.state == flowing && t.matchesPacket(p) && t.catchesConnection(f.opened) {
		f.state, f.back.state = gathering, ignored
		m.wg.Go(func() { m.deliverLate(f, t) })
	}
	switch f.state {
	case flowing:
		if p.flags&(flagFIN|flagRST) != 0 {
			s.flows.forgetFlow(f)
		}
		return true
	case gathering:
		if p.payload > 0 && p.flags&flagRST == 0 && len(f.kept) < maxKept {
			f.kept = append(f.kept, slices.Clone(p.frame))
			s.injectSegment(segment{from: p.to, to: p.from, seq: p.ack, ack: p.nextSequenceNumber(), flags: flagACK, window: f.back.window})
		}
	case refused:
		s.answerWithReset(p)
		if f.back.state == refused { // this may be the first number that its receiver accepts
			s.injectSegment(segment{from: p.from, to: p.to, seq: p.seq, flags: flagRST})
		}
	}
	return false
}

// maxKept is the number of segments that a trap keeps of one connection.
const maxKept = 256

// addAccepted adds the connection that a segment accepts.
func (t *flows) addAccepted(nodes pair, p packet) *flow {
	if t.all == nil {
		t.all = map[flowEnds]*flow{}
	}
	f := &flow{flowEnds: flowEnds{p.from, p.to}, nodes: nodes, opened: time.Now(), next: p.nextSequenceNumber(), ack: p.ack, window: p.window}
	f.back = &flow{flowEnds: flowEnds{p.to, p.from}, nodes: pair{nodes.to, nodes.from}, opened: f.opened, next: p.ack, ack: p.nextSequenceNumber(), window: p.window, back: f}
	t.all[f.flowEnds], t.all[f.back.flowEnds] = f, f.back
	return f
}

// Track tells the mesh about a TCP connection between two nodes that are plugged in, if it has not
// seen its handshake. Reset and Hold then apply to it, even if only the packets of from pass the mesh.
func (m *Mesh) Track(from, to string, near, far netip.AddrPort) {
	t := &m.packets.flows
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.all[flowEnds{near, far}] == nil {
		t.addUnseen(pair{from, to}, flowEnds{near, far})
	}
}

// addUnseen adds a connection of which no segment was seen.
func (t *flows) addUnseen(nodes pair, e flowEnds) {
	const anyWindow = 1024
	f := t.addAccepted(nodes, packet{segment: segment{from: e.from, to: e.to, window: anyWindow}})
	f.unseen, f.back.unseen = true, true
}

// forgetFlow removes a connection. f may be nil.
func (t *flows) forgetFlow(f *flow) {
	if f != nil {
		delete(t.all, f.flowEnds)
		delete(t.all, f.back.flowEnds)
	}
}

// reset resets the connections between two nodes, and returns their number.
func (s *packetSwitch) reset(a, b string) (n int) {
	s.flows.mu.Lock()
	defer s.flows.mu.Unlock()
	for _, f := range s.flows.all {
		if f.nodes == (pair{a, b}) && f.state == flowing {
			s.resetSender(f)
			s.resetSender(f.back)
			n++
		}
	}
	return n
}

// resetSender resets one end of a connection. The flows must be locked.
//
// A host accepts a reset only with the sequence number that it expects next, which lies between the
// two that are tried. Otherwise it answers with that number (RFC 5961), and this answer is refused.
// If no number is known, a SYN makes it give the same answer.
func (s *packetSwitch) resetSender(f *flow) {
	f.state = refused
	if s.flows.all[f.flowEnds] != f { // a new connection has the same ports
		return
	}
	if f.unseen && f.back.unseen {
		s.injectSegment(segment{from: f.to, to: f.from, flags: flagSYN})
		return
	}
	for _, seq := range []uint32{f.back.next, f.ack} {
		s.injectSegment(segment{from: f.to, to: f.from, seq: seq, flags: flagRST})
	}
}

// deliverLate resets the sender of a flow that was caught, and delivers what it sent when the trap
// is released, unless the trap drops it.
func (m *Mesh) deliverLate(f *flow, t *trap) {
	s, stop := &m.packets, m.ctx.Done()
	reset := func(f *flow) {
		s.flows.mu.Lock()
		defer s.flows.mu.Unlock()
		s.resetSender(f)
	}
	if !sleepUnlessStopped(gatherPeriod, stop) {
		return
	}
	reset(f)
	if t.drops {
		f.kept = nil
		reset(f.back)
		return
	}
	select {
	case <-t.released:
	case <-stop:
		return
	}
	cable := s.cableOf(f.nodes)
	for _, frame := range f.kept {
		cable.forward(frame)
	}
	f.kept = nil
	if sleepUnlessStopped(lingerPeriod, stop) {
		reset(f.back)
	}
}
