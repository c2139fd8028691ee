package memnet

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"time"
)

// Conn is one end of a connection.
type Conn struct {
	network             *Network
	sockets             *Sockets
	in, out             *pipe
	local, remote       netip.AddrPort
	closed, writeClosed bool
	// needsPort is set at the far end of Sockets.Connect.
	needsPort bool
	// trap catches what is written next, and then breaks this end.
	trap *hold

	readDeadline, writeDeadline time.Duration
}

// newConnection returns the ends of a connection on two links.
func newConnection(there, back *link, from, to netip.AddrPort) (near, far *Conn) {
	n := there.from.network
	out := &pipe{network: n, link: there, port: to.Port(), resetAt: never}
	in := &pipe{network: n, link: back, port: to.Port(), resetAt: never, back: out}
	out.back = in
	near = &Conn{network: n, in: in, out: out, local: from, remote: to, readDeadline: never, writeDeadline: never}
	far = &Conn{network: n, in: out, out: in, local: to, remote: from, readDeadline: never, writeDeadline: never}
	return near, far
}

// Ends returns the addresses that TCP would have.
func (c *Conn) Ends() (local, remote netip.AddrPort) { return c.local, c.remote }

func (c *Conn) LocalAddr() net.Addr  { return c.out.link.from.shownAs(c.local) }
func (c *Conn) RemoteAddr() net.Addr { return c.out.link.to.shownAs(c.remote) }

func (h *Host) shownAs(address netip.AddrPort) net.Addr {
	if h.network.conditions.Ports {
		return net.TCPAddrFromAddrPort(address)
	}
	return h.addr
}

func (c *Conn) opError(op string, err error) error {
	return &net.OpError{Op: op, Net: c.LocalAddr().Network(), Source: c.LocalAddr(), Addr: c.RemoteAddr(), Err: err}
}

func (c *Conn) Read(b []byte) (int, error) {
	n := c.network
	n.mu.Lock()
	defer n.mu.Unlock()
	now, err := c.awaitInput(len(b) > 0)
	if err != nil && !errors.Is(err, ErrNoInput) {
		return 0, c.opError("read", err)
	}
	switch count, ended := c.in.read(b, now); {
	case count > 0, len(b) == 0:
		return count, nil
	case ended:
		return 0, io.EOF
	}
	return 0, c.opError("read", syscall.ECONNRESET)
}

// ErrNoInput says that a socket would have to wait.
var ErrNoInput = errors.New("nothing has arrived")

// AwaitInput returns nil once Read would not wait, or else net.ErrClosed or os.ErrDeadlineExceeded. Unless wait
// is set, it returns ErrNoInput in place of waiting.
func (c *Conn) AwaitInput(wait bool) error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	_, err := c.awaitInput(wait)
	return err
}

func (c *Conn) awaitInput(wait bool) (now time.Duration, err error) {
	defer c.in.alarm.ring()
	for {
		now = c.network.now()
		next := never
		if c.sockets.host.frozen == 0 {
			next = c.in.nextReadTime()
		}
		switch {
		case c.closed:
			return now, net.ErrClosed
		case c.readDeadline <= now:
			return now, os.ErrDeadlineExceeded
		case next <= now:
			return now, nil
		case !wait:
			return now, ErrNoInput
		}
		c.in.alarm.sleep(&c.network.mu, now, min(c.readDeadline, next))
	}
}

// mostUnread is how many bytes a connection takes before its writer has to wait, and looks again after fullPause.
const (
	mostUnread = 16 << 20
	fullPause  = time.Millisecond
)

func (c *Conn) Write(b []byte) (int, error) {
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

func (c *Conn) tryWrite(b []byte) (full bool, err error) {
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

func (c *Conn) Close() error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	if c.closed {
		return c.opError("close", net.ErrClosed)
	}
	c.close()
	return nil
}

// CloseWrite ends the stream to the peer, as that of net.TCPConn does.
func (c *Conn) CloseWrite() error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	if c.closed {
		return c.opError("close", net.ErrClosed)
	}
	c.writeClosed = true
	c.out.write(nil)
	return nil
}

func (c *Conn) close() {
	if c.closed {
		return
	}
	c.closed = true
	c.sockets.conns = slices.DeleteFunc(c.sockets.conns, func(other *Conn) bool { return other == c })
	c.in.unread = true
	for _, s := range c.in.sent {
		s.trace.unwanted(c.network.now())
	}
	c.in.sent = nil
	c.in.size = 0
	c.in.alarm.ring()
	c.out.write(nil)
}

func (c *Conn) SetDeadline(t time.Time) error {
	if err := c.SetReadDeadline(t); err != nil {
		return err
	}
	return c.SetWriteDeadline(t)
}

func (c *Conn) SetReadDeadline(t time.Time) error {
	return c.setDeadline(&c.readDeadline, t)
}

func (c *Conn) SetWriteDeadline(t time.Time) error {
	return c.setDeadline(&c.writeDeadline, t)
}

func (c *Conn) setDeadline(deadline *time.Duration, t time.Time) error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	if c.closed {
		return c.opError("set", net.ErrClosed)
	}
	*deadline = c.network.toNetworkClock(t)
	if deadline == &c.readDeadline {
		c.in.alarm.ringAt(c.network.now(), *deadline)
	}
	return nil
}
