package memnet

import (
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"net"
	"net/netip"
	"syscall"
	"time"
)

// This file wraps sockets in the interfaces of package net, for nodes that are given their network as arguments.
// Their addresses are the names of hosts.

// defaultKeepAlive is package net's default for the idle time and for the interval of probes.
const defaultKeepAlive = 15 * time.Second

// noWaitingBuffer is the size of both buffers under Conditions.NoWaiting.
const noWaitingBuffer = 16 << 20

func (s *Sockets) newStreamByName() *Socket {
	e := s.newEndpoint(TCP, netip.IPv4Unspecified())
	e.byName = true
	e.options.KeepAlive = true
	e.options.KeepIdle = defaultKeepAlive
	e.options.KeepInterval = defaultKeepAlive
	if e.network.conditions.NoWaiting {
		e.options.SendBuffer.Size = noWaitingBuffer
		e.options.ReceiveBuffer.Size = noWaitingBuffer
	}
	return e.newSocket()
}

func (s *Sockets) openCatchAlls() {
	s.catchAll[TCP] = s.newStreamByName()
	s.catchAll[TCP].listening = true
	s.catchAll[TCP].backlog = largestBacklog
	s.catchAll[UDP] = s.newEndpoint(UDP, netip.IPv4Unspecified()).newSocket()
	s.catchAll[UDP].options.ReceiveBuffer.Size = math.MaxInt
}

// socketWrapper has what the three wrappers share.
type socketWrapper struct {
	socket        *Socket
	local, remote net.Addr
}

func (n socketWrapper) LocalAddr() net.Addr                { return n.local }
func (n socketWrapper) SetDeadline(t time.Time) error      { return n.setDeadline(Readable|Writable, t) }
func (n socketWrapper) SetReadDeadline(t time.Time) error  { return n.setDeadline(Readable, t) }
func (n socketWrapper) SetWriteDeadline(t time.Time) error { return n.setDeadline(Writable, t) }

func (n socketWrapper) setDeadline(what Readiness, t time.Time) error {
	return n.opError("set", n.socket.SetDeadlineFor(what, t))
}

// Close may be called after a crash has closed the socket.
func (n socketWrapper) Close() error {
	_ = n.socket.Close()
	return nil
}

func (n socketWrapper) opError(op string, err error) error {
	if err == nil {
		return nil
	}
	return &net.OpError{Op: op, Net: n.local.Network(), Source: n.local, Addr: n.remote, Err: err}
}

// retryWhenReady repeats a call whenever the socket is ready, until it need not wait.
func (n socketWrapper) retryWhenReady(op string, what Readiness, call func() error) error {
	err := n.socket.CheckDeadline(what)
	for err == nil {
		if err = call(); !errors.Is(err, syscall.EAGAIN) {
			break
		}
		err = n.socket.Await(what)
	}
	return n.opError(op, err)
}

func (h *Host) shownAs(address netip.AddrPort) net.Addr {
	if h.network.conditions.Ports {
		return net.TCPAddrFromAddrPort(address)
	}
	return h.addr
}

// conn implements net.Conn.
type conn struct {
	socketWrapper
	// writer is a lock that keeps the parts of one write together. A wait for a mutex would stop synctest's clock.
	writer chan struct{}
}

func newConn(s *Socket) *conn {
	return &conn{socketWrapper{s, s.owner.host.shownAs(s.local), s.peerHost.shownAs(s.remote)}, make(chan struct{}, 1)}
}

func (c *conn) RemoteAddr() net.Addr { return c.remote }
func (c *conn) Close() error         { return c.opError("close", c.socket.Close()) }

// CloseWrite ends the stream to the peer, as net.TCPConn.CloseWrite does.
func (c *conn) CloseWrite() error {
	s := c.socket
	return c.opError("close", s.ifOpen(func() error {
		s.writeShut = true
		_ = s.shutdownStream() // a read reports that the connection is gone
		s.wakeWaiters(Writable)
		return nil
	}))
}

func (c *conn) Read(b []byte) (n int, err error) {
	if len(b) == 0 {
		return 0, c.opError("read", c.socket.CheckDeadline(Readable))
	}
	err = c.retryWhenReady("read", Readable, func() (err error) {
		n, err = c.socket.Read(b, false)
		return err
	})
	if n == 0 && err == nil {
		return 0, io.EOF
	}
	return n, err
}

func (c *conn) Write(b []byte) (written int, err error) {
	c.writer <- struct{}{}
	defer func() { <-c.writer }()
	err = c.retryWhenReady("write", Writable, func() error {
		n, err := c.socket.Write(b[written:])
		written += n
		if err == nil && written < len(b) {
			return syscall.EAGAIN
		}
		return err
	})
	return written, err
}

// Dial connects to a host by its name, with any port or none.
func (s *Sockets) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	s.host.network.Lock()
	socket := s.newStreamByName()
	s.host.network.Unlock()
	to, err := s.resolveAddress(address)
	if err = cmp.Or(ctx.Err(), err); err == nil {
		err = socket.Connect(to)
	}
	if errors.Is(err, syscall.EINPROGRESS) {
		err = socket.awaitHandshake(ctx)
	}
	if err != nil {
		_ = socket.Close() // the end of the context may have closed it
		s.delayRefusal()
		return nil, &net.OpError{Op: "dial", Net: network, Addr: Addr(address), Err: err}
	}
	return newConn(socket), nil
}

func (s *Socket) awaitHandshake(ctx context.Context) error {
	if s.network.conditions.NoWaiting {
		return s.TakeError()
	}
	stop := context.AfterFunc(ctx, func() { _ = s.Close() })
	err := s.Await(Writable)
	if !stop() {
		return ctx.Err()
	}
	return cmp.Or(err, s.TakeError())
}

// maxInstantRefusals is how many dials are refused at once. A node that dials again without a pause would stop the
// clock, so further refusals take refusalDelay.
const (
	maxInstantRefusals = 100
	refusalDelay       = time.Millisecond
)

func (s *Sockets) delayRefusal() {
	n := s.host.network
	n.Lock()
	if n.now()-s.refusedAt >= refusalDelay {
		s.refusedAt = n.now()
		s.refusals = 0
	}
	s.refusals++
	tooOften := s.refusals > maxInstantRefusals
	n.Unlock()
	if tooOften {
		time.Sleep(refusalDelay)
	}
}

// listener implements net.Listener.
type listener struct{ socketWrapper }

// Listener accepts the connections to all ports that the host has never bound.
func (s *Sockets) Listener() net.Listener {
	const shownPort = 1
	return &listener{socketWrapper{socket: s.catchAll[TCP], local: s.host.shownAs(netip.AddrPortFrom(s.host.ip, shownPort))}}
}

func (l *listener) Addr() net.Addr { return l.local }

func (l *listener) Accept() (net.Conn, error) {
	var accepted *Socket
	err := l.retryWhenReady("accept", Readable, func() (err error) {
		accepted, _, err = l.socket.Accept()
		return err
	})
	if err != nil {
		return nil, err
	}
	return newConn(accepted), nil
}

// packetConn implements net.PacketConn.
type packetConn struct{ socketWrapper }

// PacketConn receives the packets for all ports that the host has never bound. Its packets may have any size.
func (s *Sockets) PacketConn() net.PacketConn {
	return &packetConn{socketWrapper{socket: s.catchAll[UDP], local: s.host.addr}}
}

// ReadFrom cuts a packet that is longer than b, as UDP does.
func (c *packetConn) ReadFrom(b []byte) (int, net.Addr, error) {
	var m Message
	err := c.retryWhenReady("read", Readable, func() (err error) {
		m, err = c.socket.ReceivePacket(false)
		return err
	})
	if err != nil {
		return 0, nil, err
	}
	return copy(b, m.Data), m.sender, nil
}

func (c *packetConn) WriteTo(b []byte, to net.Addr) (int, error) {
	address, err := c.socket.owner.resolveAddress(to.String())
	if err == nil {
		err = c.socket.SendPacket(b, address)
	}
	if err != nil {
		return 0, c.opError("write", err)
	}
	return len(b), nil
}
