package memnet

import (
	"container/list"
	"slices"
	"syscall"
	"time"

	"github.com/stalemate-io/stalemate/internal/reading/messagelog"
)

// connection is one end of a TCP connection. It may outlive its socket, since it still sends what was written.
//
// A segment moves from unsent to inFlight if the link is open and the peer's receive buffer has room. It then
// arrives in the peer's inbox. It takes room in the send buffer until the peer's host can acknowledge it.
type connection struct {
	network *Network
	listed  *list.Element // in network.connections
	socket  *endpoint
	peer    *connection // nil during the handshake
	link    *link
	port    uint16 // that was dialled
	flow    Flow

	unsent, inFlight messageQueue
	// These count bytes, and a FIN as one. unacknowledged includes the other two.
	unacknowledged, flying, arrived int
	// These are set when a buffer has been too small, which makes it grow.
	filledBuffer, filledWindow bool
	arrival                    event

	awaitsSYNACK, wroteFIN, gotFIN bool
	// ended is set once the host has forgotten the connection. It then answers with a reset, unless it ended inOrder.
	ended, inOrder bool
	// trap becomes the hold at the next write.
	trap, hold *messageHold
	timeoutState
}

type segmentKind uint8

const (
	dataSegment segmentKind = iota
	finSegment
	resetSegment
)

func newConnection(e *endpoint, l *link) *connection {
	c := &connection{network: e.network, socket: e, link: l}
	c.listed = c.network.connections.PushBack(c)
	c.arrival.run = c.deliverNextSegment
	c.alarm.run = c.checkTimeouts
	c.waitingSince = c.network.now()
	if l.from == l.to {
		e.options.SendBuffer.growTo(firstLoopbackSendBuffer)
	}
	e.connection = c
	e.peerHost = l.to
	return c
}

func (c *connection) isOrphan() bool     { return c.socket.connection != c }
func (c *connection) isHeld() bool       { return c.hold != nil && !c.hold.released }
func (c *connection) hearsPeer() bool    { return !c.link.back.cut && !c.link.to.powerless }
func (c *connection) canReachPeer() bool { return !c.link.cut && c.hearsPeer() }

// hasRoom reports whether a third of the send buffer is free, which is when Linux wakes a writer.
func (c *connection) hasRoom() bool { return c.unacknowledged <= c.socket.options.SendBuffer.Size/3*2 }

// write returns how many bytes it has taken.
func (c *connection) write(b []byte) int {
	n := c.network
	room := max(0, c.socket.options.SendBuffer.Size-c.unacknowledged)
	if room == 0 || !n.conditions.NoWaiting {
		b = b[:min(len(b), room)]
	}
	if len(b) > 0 {
		c.springTrap()
		data := slices.Clone(b)
		c.enqueueSegment(Message{Data: data, trace: n.traceSent(c.link, TCP, c.port, c.flow, data)})
	}
	c.filledBuffer = c.filledBuffer || !c.hasRoom()
	return len(b)
}

// springTrap acts like a proxy that keeps what is written from now on, and resets the writer's side.
func (c *connection) springTrap() {
	if c.trap == nil || c.trap.released {
		return
	}
	c.hold = c.trap
	c.trap = nil
	c.hold.caught++
	c.network.runAt(c.network.drawArrival(c.link.back), func() {
		if !c.isOrphan() {
			c.detachFromSocket()
			c.socket.loseConnection(syscall.ECONNRESET)
		}
	})
}

func (c *connection) writeFIN() {
	if !c.wroteFIN {
		c.wroteFIN = true
		c.enqueueSegment(Message{kind: finSegment})
	}
}

// detachFromSocket separates the connection from its socket, and ends the stream.
func (c *connection) detachFromSocket() {
	c.socket.connection = nil
	c.heardAt = c.network.now()
	c.writeFIN()
	c.scheduleNextTimeout()
}

func (c *connection) enqueueSegment(m Message) {
	if c.unacknowledged == 0 {
		c.waitingSince = c.network.now()
	}
	c.unacknowledged += max(1, len(m.Data))
	c.link.countMessage()
	c.unsent = append(c.unsent, m)
	m.trace.markHeld(c.blockedBy())
	c.transmitUnsent()
	c.scheduleNextTimeout()
}

// blockedBy returns the fault that keeps the connection from sending, or "".
func (c *connection) blockedBy() messagelog.Cause {
	switch {
	case c.link.cut, c.peer == nil && c.link.back.cut:
		return messagelog.Partition
	case c.link.from.frozen > 0:
		return messagelog.SenderPause
	case c.isHeld():
		return messagelog.Hold
	case c.link.to.powerless:
		return messagelog.PowerLoss
	}
	return ""
}

// transmitUnsent sends the queued segments, as far as the link and the peer's receive buffer allow.
func (c *connection) transmitUnsent() {
	for len(c.unsent) > 0 && c.peer != nil && c.blockedBy() == "" {
		receiver := c.peer.socket
		window := receiver.options.ReceiveBuffer.Size - c.flying
		if !c.peer.isOrphan() {
			window -= receiver.unread
		}
		next := &c.unsent[0]
		if len(next.Data) <= window {
			c.putInFlight(c.unsent.pop())
			continue
		}
		c.filledWindow = true
		if window >= receiver.options.ReceiveBuffer.Size/4 { // so that small reads do not cause as many small segments
			c.putInFlight(Message{Data: next.Data[:window], trace: next.trace})
			*next = Message{Data: next.Data[window:]}
		}
		return
	}
}

// bytesPerMicrosecond is the bandwidth of a connection. Without a limit, an endless stream would all but stop the clock.
const bytesPerMicrosecond = 1000

func (c *connection) putInFlight(m Message) {
	m.due = c.network.drawArrival(c.link)
	if last := len(c.inFlight) - 1; last >= 0 {
		m.due = max(m.due, c.inFlight[last].due)
	}
	m.due += time.Duration(len(m.Data)/bytesPerMicrosecond) * time.Microsecond
	m.trace.underWay(m.due)
	c.flying += len(m.Data)
	c.inFlight = append(c.inFlight, m)
	c.network.scheduleBy(&c.arrival, m.due)
}

// deliverNextSegment hands the first segment in flight to the peer.
func (c *connection) deliverNextSegment() {
	m := c.inFlight.pop()
	c.flying -= len(m.Data)
	if len(c.inFlight) > 0 {
		c.network.schedule(&c.arrival, c.inFlight[0].due)
	}
	if m.kind == resetSegment {
		c.peer.receiveReset()
		return
	}
	c.arrived += max(1, len(m.Data))
	c.peer.receive(m)
	c.takeAnswer()
}

func (c *connection) receive(m Message) {
	e := c.socket
	c.heardAt = m.due
	switch {
	case c.ended:
		m.trace.markNoReceiver()
	case m.kind == finSegment:
		c.gotFIN = true
		if !c.isOrphan() {
			e.atEOF = true
			e.readShut = true
			e.wakeWaiters(Readable)
		}
		c.endIfComplete()
	case c.isOrphan(), e.readShut && c.wroteFIN: // nobody will read it
		m.trace.markNoReceiver()
		c.receiveReset()
	default:
		e.inbox = append(e.inbox, m)
		e.unread += len(m.Data)
		e.wakeWaiters(Readable)
	}
}

// takeAnswer gets what the peer's host says to a segment that has reached it.
func (c *connection) takeAnswer() {
	switch {
	case c.ended, !c.hearsPeer():
	case c.peer.ended && !c.peer.inOrder:
		c.peer.sendReset()
	default:
		c.acknowledgeArrived()
	}
}

// acknowledgeArrived frees the send buffer of what has arrived.
func (c *connection) acknowledgeArrived() {
	c.heardAt = c.network.now()
	c.waitingSince = c.heardAt
	c.probes = 0
	c.unacknowledged -= c.arrived
	buffer := &c.socket.options.SendBuffer
	if c.filledBuffer {
		buffer.growTo(min(buffer.Size+c.arrived, largestSendBuffer))
		c.filledBuffer = !c.hasRoom()
		c.socket.wakeWaiters(Writable)
	}
	c.arrived = 0
	c.scheduleNextTimeout()
	c.endIfComplete()
}

// resume does at once what TCP would do at its next retransmission. It is called when a fault has changed.
func (c *connection) resume() {
	if c.peer == nil {
		c.sendSYN()
		return
	}
	if c.arrived > 0 && !c.link.cut {
		c.takeAnswer()
	}
	c.transmitUnsent()
}

// sendReset sends a reset, which unlike other segments is not sent again if it is lost.
func (c *connection) sendReset() {
	c.link.countMessage()
	if c.peer != nil && !c.link.cut && !c.link.from.powerless {
		c.putInFlight(Message{kind: resetSegment})
	}
}

func (c *connection) receiveReset() {
	switch {
	case c.isHeld():
	case c.gotFIN && !c.wroteFIN:
		c.endWithError(syscall.EPIPE)
	default:
		c.endWithError(syscall.ECONNRESET)
	}
}

// abortWithReset ends the connection and tells the peer.
func (c *connection) abortWithReset(err error) {
	c.endWithError(err)
	c.sendReset()
}

func (c *connection) endIfComplete() {
	if c.wroteFIN && c.gotFIN && c.unacknowledged == 0 {
		c.inOrder = true
		c.endWithError(nil)
	}
}

// endWithError forgets the connection, and gives its socket an error, which may be nil. Segments in flight still arrive.
func (c *connection) endWithError(err error) {
	if c.ended {
		return
	}
	c.ended = true
	c.network.connections.Remove(c.listed)
	c.network.cancel(&c.alarm)
	cause := messagelog.Reset
	if c.link.from.sockets == nil {
		cause = messagelog.SenderCrash
	}
	c.unsent.dropAll(cause)
	if !c.isOrphan() {
		c.socket.loseConnection(err)
	}
}

// dropOutput loses all that has not arrived yet. The caller must then end the connection.
func (c *connection) dropOutput(cause messagelog.Cause) {
	c.inFlight.dropAll(cause)
	c.unsent.dropAll(cause)
	c.network.cancel(&c.arrival)
}

func (q *messageQueue) dropAll(cause messagelog.Cause) {
	for _, m := range *q {
		m.trace.markDropped(cause)
	}
	*q = nil
}
