package memnet

import (
	"io"
	"net"
	"os"
	"slices"
	"syscall"
	"time"
)

// conn is one end of a connection.
type conn struct {
	network             *Network
	sockets             *Sockets
	in, out             *pipe
	local, remote       Addr
	closed, writeClosed bool
	// trap catches what is written next, and then breaks this end.
	trap *hold

	readDeadline, writeDeadline time.Duration
}

// newConnection returns the ends of a connection on two links.
func newConnection(there, back *link) (near, far *conn) {
	n := there.from.network
	out := &pipe{network: n, link: there, resetAt: never}
	in := &pipe{network: n, link: back, resetAt: never, back: out}
	out.back = in
	near = &conn{network: n, in: in, out: out, local: there.from.addr, remote: there.to.addr, readDeadline: never, writeDeadline: never}
	far = &conn{network: n, in: out, out: in, local: there.to.addr, remote: there.from.addr, readDeadline: never, writeDeadline: never}
	return near, far
}

func (c *conn) LocalAddr() net.Addr  { return c.local }
func (c *conn) RemoteAddr() net.Addr { return c.remote }

func (c *conn) opError(op string, err error) error {
	return &net.OpError{Op: op, Net: c.LocalAddr().Network(), Source: c.LocalAddr(), Addr: c.RemoteAddr(), Err: err}
}

func (c *conn) Read(b []byte) (int, error) {
	n := c.network
	n.mu.Lock()
	defer n.mu.Unlock()
	defer c.in.alarm.ring()
	for {
		now := n.now()
		switch {
		case c.closed:
			return 0, c.opError("read", net.ErrClosed)
		case c.readDeadline <= now:
			return 0, c.opError("read", os.ErrDeadlineExceeded)
		case len(b) == 0:
			return 0, nil
		case c.sockets.host.frozen > 0:
			c.in.alarm.sleep(&n.mu, now, c.readDeadline)
			continue
		}
		switch count, ended := c.in.read(b, now); {
		case count > 0:
			return count, nil
		case ended:
			return 0, io.EOF
		case c.in.resetAt <= now:
			return 0, c.opError("read", syscall.ECONNRESET)
		}
		c.in.alarm.sleep(&n.mu, now, min(c.readDeadline, c.in.nextReadTime()))
	}
}

// mostUnread is how many bytes a connection takes before its writer has to wait, and looks again after fullPause.
const (
	mostUnread = 16 << 20
	fullPause  = time.Millisecond
)

func (c *conn) Write(b []byte) (int, error) {
	for {
		full, err := c.tryWrite(b)
		if err != nil {
			return 0, c.opError("write", err)
		}
		if !full {
			return len(b), nil
		}
		time.Sleep(fullPause)
	}
}

func (c *conn) tryWrite(b []byte) (full bool, err error) {
	n := c.network
	n.mu.Lock()
	defer n.mu.Unlock()
	switch now := n.now(); {
	case c.closed:
		return false, net.ErrClosed
	case c.writeDeadline <= now:
		return false, os.ErrDeadlineExceeded
	case c.in.resetAt <= now && c.sockets.host.frozen > 0:
		// The writer must not learn of the reset before the reader does. gRPC would retry in a busy loop until then.
		return false, nil
	case c.in.resetAt <= now, c.writeClosed:
		return false, syscall.EPIPE
	case c.out.size > mostUnread:
		return true, nil
	case len(b) == 0:
		return false, nil
	}
	if c.trap != nil && !c.trap.released {
		c.trap.caught++
		c.out.hold = c.trap
		c.in.resetIn(n.drawArrival(c.in.link))
	}
	c.trap = nil
	c.out.write(slices.Clone(b))
	return false, nil
}

func (c *conn) Close() error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	if c.closed {
		return c.opError("close", net.ErrClosed)
	}
	c.close()
	return nil
}

// CloseWrite ends the stream to the peer, as that of net.TCPConn does.
func (c *conn) CloseWrite() error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	if c.closed {
		return c.opError("close", net.ErrClosed)
	}
	c.writeClosed = true
	c.out.write(nil)
	return nil
}

func (c *conn) close() {
	if c.closed {
		return
	}
	c.closed = true
	c.sockets.conns = slices.DeleteFunc(c.sockets.conns, func(other *conn) bool { return other == c })
	c.in.unread = true
	c.in.sent = nil
	c.in.size = 0
	c.in.alarm.ring()
	c.out.write(nil)
}

func (c *conn) SetDeadline(t time.Time) error {
	if err := c.SetReadDeadline(t); err != nil {
		return err
	}
	return c.SetWriteDeadline(t)
}

func (c *conn) SetReadDeadline(t time.Time) error {
	return c.setDeadline(&c.readDeadline, t)
}

func (c *conn) SetWriteDeadline(t time.Time) error {
	return c.setDeadline(&c.writeDeadline, t)
}

func (c *conn) setDeadline(deadline *time.Duration, t time.Time) error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	if c.closed {
		return c.opError("set", net.ErrClosed)
	}
	*deadline = c.network.toNetworkClock(t)
	if deadline == &c.readDeadline {
		c.in.alarm.ring()
	}
	return nil
}
