package memnet

import (
	"cmp"
	"net/netip"
	"syscall"
)

// This file has the calls on a TCP socket. Which error comes first, and which comes only once, follows Linux.

// streamState is the part of an endpoint that only TCP uses.
type streamState struct {
	// connection is nil before Connect, and after the connection has ended.
	connection *connection
	peerHost   *Host
	// dialed is set from the first call of Connect, and confirmed once a later call has reported the success.
	dialed, confirmed bool
	// atEOF is set if the inbox has all that the peer will send.
	atEOF bool
	// byName is set for a socket of Sockets.Dial.
	byName bool

	listening  bool
	backlog    int
	unaccepted []*endpoint
}

func (e *endpoint) isConnecting() bool  { return e.connection != nil && e.connection.peer == nil }
func (e *endpoint) isEstablished() bool { return e.connection != nil && e.connection.peer != nil }

// Read returns 0 at the end of the stream. With peek, the data stays for the next call.
func (s *Socket) Read(b []byte, peek bool) (n int, err error) {
	err = s.ifOpen(func() error {
		switch {
		case s.listening:
			return syscall.ENOTCONN
		case s.isFrozen():
			return syscall.EAGAIN
		case len(s.inbox) == 0:
			return s.whyNoInput()
		}
		for i := 0; i < len(s.inbox) && n < len(b); i++ {
			n += copy(b[n:], s.inbox[i].Data)
		}
		if !peek {
			s.consumeInbox(n)
		}
		return nil
	})
	return n, err
}

func (e *endpoint) whyNoInput() error {
	switch {
	case e.atEOF:
		return nil
	case e.err != nil, e.readShut:
		return e.takeError()
	case e.connection == nil:
		return syscall.ENOTCONN
	}
	return syscall.EAGAIN
}

// consumeInbox removes bytes from the inbox, which lets the peer send more.
func (e *endpoint) consumeInbox(count int) {
	e.unread -= count
	for count > 0 {
		first := &e.inbox[0]
		first.trace.markDelivered()
		if count < len(first.Data) {
			first.Data = first.Data[count:]
			break
		}
		count -= len(e.inbox.pop().Data)
	}
	if !e.isEstablished() {
		return
	}
	sender := e.connection.peer
	buffer := &e.options.ReceiveBuffer
	if e.unread == 0 && sender.filledWindow { // the reader keeps up
		sender.filledWindow = false
		buffer.growTo(min(2*buffer.Size, largestReceiveBuffer))
	}
	sender.transmitUnsent()
}

// Write takes as much as the send buffer has room for.
func (s *Socket) Write(b []byte) (n int, err error) {
	err = s.ifOpen(func() error {
		c := s.connection
		switch {
		case c == nil && s.isFrozen():
			// The writer must not learn of a reset before the reader does. gRPC would retry in a busy loop until then.
			n = len(b)
			return nil
		case c == nil, s.writeShut:
			return cmp.Or[error](s.takeError(), syscall.EPIPE)
		case s.isConnecting() && !s.network.conditions.NoWaiting:
			return syscall.EAGAIN
		case len(b) == 0:
			return nil
		}
		n = c.write(b)
		if n == 0 {
			return syscall.EAGAIN
		}
		return nil
	})
	return n, err
}

func (e *endpoint) shutdownStream() error {
	if e.connection == nil {
		e.confirmed = e.dialed
		return syscall.ENOTCONN
	}
	e.confirmed = true
	if e.writeShut {
		e.connection.writeFIN()
	}
	return nil
}

// disconnect makes a socket that listens, connects or has failed to connect like a new one.
func (e *endpoint) disconnect() {
	if e.isConnecting() {
		e.connection.endWithError(syscall.ECONNRESET)
	}
	e.closeStream()
	e.discardInput()
	e.streamState = streamState{}
	e.readShut = false
	e.writeShut = false
	e.local = netip.AddrPortFrom(e.requested.Addr(), e.local.Port())
}

func (e *endpoint) closeStream() {
	e.listening = false
	for _, waiting := range e.unaccepted {
		waiting.closeWithReset()
	}
	e.unaccepted = nil
	switch c := e.connection; {
	case c == nil:
	case c.isHeld():
		c.detachFromSocket()
	case e.isConnecting() && len(c.unsent) == 0:
		c.endWithError(nil)
	case e.unread > 0, e.options.ResetOnClose:
		c.abortWithReset(nil)
	default:
		c.detachFromSocket()
	}
}

func (e *endpoint) closeWithReset() {
	e.options.ResetOnClose = true
	e.close()
}

// loseConnection leaves what has arrived to be read. err may be nil.
func (e *endpoint) loseConnection(err error) {
	e.connection = nil
	e.err = err
	e.readShut = true
	e.writeShut = true
	e.wakeWaiters(Readable | Writable)
}
