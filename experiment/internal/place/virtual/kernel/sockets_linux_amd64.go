package kernel

import (
	"cmp"
	"errors"
	"io"
	"math/bits"
	"net"
	"net/netip"
	"os"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/internal/place/virtual/memnet"
	"github.com/stalemate-io/stalemate/experiment/internal/seeded"
)

// socket is one of TCP or UDP that does not block, as package net makes them.
type socket struct {
	owner         *memnet.Sockets
	family, kind  int
	local, remote netip.AddrPort
	// end is a Conn, a Listener or a PacketConn of memnet, or nil until it is known which.
	end interface {
		AwaitInput(wait bool) error
		SetReadDeadline(time.Time) error
		Close() error
	}
	writeDeadline time.Time
}

func (c call) newSocket() (int, error) {
	s := &socket{family: c.number(0), kind: c.number(1) &^ (unix.SOCK_NONBLOCK | unix.SOCK_CLOEXEC)}
	switch {
	case c.process == nil, c.process.ended:
		return 0, syscall.ENETDOWN
	case s.family != unix.AF_INET && s.family != unix.AF_INET6:
		return 0, syscall.EAFNOSUPPORT
	case s.kind != unix.SOCK_STREAM && s.kind != unix.SOCK_DGRAM, c.number(2) == unix.IPPROTO_MPTCP:
		return 0, syscall.EPROTONOSUPPORT
	}
	s.owner = c.process.Sockets
	return c.kernel.addSocket(s), nil
}

func (d *descriptors) addSocket(s *socket) (fd int) {
	d.sockets = append(d.sockets, s)
	return seeded.FirstSocket + len(d.sockets) - 1
}

func (d *descriptors) socketOf(fd uintptr) *socket {
	if i := int(fd - seeded.FirstSocket); i < len(d.sockets) {
		return d.sockets[i]
	}
	return nil
}

func (c call) onSocket() (int, error) {
	s := c.kernel.socketOf(c.Args[0])
	if s == nil {
		return 0, syscall.EBADF
	}
	switch c.Number {
	case unix.SYS_READ:
		return s.receive(c.bytes(1), nil, nil)
	case unix.SYS_RECVFROM:
		if c.number(3)&unix.MSG_PEEK != 0 {
			return 0, syscall.EOPNOTSUPP
		}
		return s.receive(c.bytes(1), c.Pointer(4), (*uint32)(c.Pointer(5)))
	case unix.SYS_RECVMSG:
		m := (*unix.Msghdr)(c.Pointer(1))
		m.Controllen = 0
		return s.receive(unsafe.Slice(m.Iov.Base, m.Iov.Len), unsafe.Pointer(m.Name), &m.Namelen)
	case unix.SYS_WRITE:
		return c.send(s, c.bytes(1), s.remote)
	case unix.SYS_WRITEV:
		return c.send(s, c.written(), s.remote)
	case unix.SYS_SENDTO:
		return c.send(s, c.bytes(1), cmp.Or(addressAt(c.Pointer(4)), s.remote))
	case unix.SYS_SENDMSG:
		m := (*unix.Msghdr)(c.Pointer(1))
		return c.send(s, gather(m.Iov, int(m.Iovlen)), cmp.Or(addressAt(unsafe.Pointer(m.Name)), s.remote))
	case unix.SYS_ACCEPT4:
		return c.accept(s)
	}
	return 0, c.setUp(s)
}

// setUp answers the calls that have no result.
func (c call) setUp(s *socket) error {
	switch c.Number {
	case unix.SYS_BIND:
		s.local = addressAt(c.Pointer(1))
		return s.bindPackets()
	case unix.SYS_LISTEN:
		return s.listen()
	case unix.SYS_CONNECT:
		return c.connect(s, addressAt(c.Pointer(1)))
	case unix.SYS_GETSOCKNAME:
		s.putAddress(s.local, c.Pointer(1), (*uint32)(c.Pointer(2)))
	case unix.SYS_GETPEERNAME:
		if !s.remote.IsValid() {
			return syscall.ENOTCONN
		}
		s.putAddress(s.remote, c.Pointer(1), (*uint32)(c.Pointer(2)))
	case unix.SYS_SETSOCKOPT: // no option has an effect
	case unix.SYS_GETSOCKOPT:
		clear(unsafe.Slice((*byte)(c.Pointer(3)), *(*uint32)(c.Pointer(4))))
	case unix.SYS_SHUTDOWN:
		if conn, ok := s.end.(*memnet.Conn); ok && c.number(1) != unix.SHUT_RD {
			return conn.CloseWrite()
		}
	case unix.SYS_CLOSE:
		s.close()
		c.kernel.sockets[c.Args[0]-seeded.FirstSocket] = nil
	default:
		return syscall.EOPNOTSUPP
	}
	return nil
}

func (s *socket) close() {
	if s.end != nil {
		_ = s.end.Close() // it may be closed already
	}
}

// bindPackets binds a socket of UDP, unless that has been done. One of TCP is bound when it listens or connects.
func (s *socket) bindPackets() error {
	if s.kind != unix.SOCK_DGRAM || s.end != nil {
		return nil
	}
	packets, err := s.owner.ListenPacket(s.local)
	if err == nil {
		s.end = packets
		s.local = packets.Source(s.remote)
	}
	return err
}

func (s *socket) listen() error {
	l, err := s.owner.Listen(s.local)
	if err == nil {
		s.end = l
		s.local = l.Addr().(*net.TCPAddr).AddrPort()
	}
	return err
}

func (c call) connect(s *socket, to netip.AddrPort) (err error) {
	if s.kind == unix.SOCK_DGRAM {
		s.remote = to
		return s.bindPackets()
	}
	var conn *memnet.Conn
	c.kernel.unlocked(func() { conn, err = s.owner.Connect(s.local, to) })
	if err == nil {
		s.end = conn
		s.local, s.remote = conn.Ends()
	}
	return err
}

func (c call) accept(s *socket) (int, error) {
	l, listens := s.end.(*memnet.Listener)
	if !listens {
		return 0, syscall.EINVAL
	}
	if err := l.AwaitInput(false); err != nil {
		return 0, err
	}
	accepted, err := l.Accept()
	if err != nil {
		return 0, err
	}
	conn := accepted.(*memnet.Conn)
	other := &socket{owner: s.owner, family: s.family, kind: s.kind, end: conn}
	other.local, other.remote = conn.Ends()
	s.putAddress(other.remote, c.Pointer(1), (*uint32)(c.Pointer(2)))
	return c.kernel.addSocket(other), nil
}

// receive writes the sender of a packet to from, unless that is nil.
func (s *socket) receive(b []byte, from unsafe.Pointer, size *uint32) (int, error) {
	if s.end == nil {
		return 0, syscall.ENOTCONN
	}
	if s.end.AwaitInput(false) != nil {
		return 0, syscall.EAGAIN
	}
	switch end := s.end.(type) {
	case *memnet.Conn:
		n, err := end.Read(b)
		if errors.Is(err, io.EOF) {
			return 0, nil
		}
		return n, err
	case *memnet.PacketConn:
		data, sender, err := end.Receive()
		s.putAddress(sender, from, size)
		return copy(b, data), err
	}
	return 0, syscall.ENOTCONN
}

// longestPacket is that of UDP over IPv4.
const longestPacket = 65507

func (c call) send(s *socket, b []byte, to netip.AddrPort) (n int, err error) {
	switch end := s.end.(type) {
	case *memnet.Conn:
		c.kernel.unlocked(func() { n, err = end.Write(b) })
		return n, err
	case *memnet.PacketConn:
		if len(b) > longestPacket {
			return 0, syscall.EMSGSIZE
		}
		if err := end.Send(b, to); !errors.Is(err, syscall.ECONNREFUSED) { // UDP does not tell that nobody is there
			return len(b), err
		}
		return len(b), nil
	}
	return 0, syscall.ENOTCONN
}

// addressAt reads a sockaddr of C. It returns the zero value for nil.
func addressAt(p unsafe.Pointer) netip.AddrPort {
	if p == nil {
		return netip.AddrPort{}
	}
	if a := (*unix.RawSockaddrInet4)(p); a.Family == unix.AF_INET {
		return netip.AddrPortFrom(netip.AddrFrom4(a.Addr), bits.ReverseBytes16(a.Port))
	}
	a := (*unix.RawSockaddrInet6)(p)
	return netip.AddrPortFrom(netip.AddrFrom16(a.Addr).Unmap(), bits.ReverseBytes16(a.Port))
}

// putAddress writes a sockaddr of the socket's family and its size, unless p is nil.
func (s *socket) putAddress(a netip.AddrPort, p unsafe.Pointer, size *uint32) {
	var ip [16]byte
	if !a.Addr().IsUnspecified() {
		ip = a.Addr().As16()
	}
	switch port := bits.ReverseBytes16(a.Port()); {
	case p == nil:
	case s.family == unix.AF_INET:
		*(*unix.RawSockaddrInet4)(p) = unix.RawSockaddrInet4{Family: unix.AF_INET, Port: port, Addr: [4]byte(ip[12:])}
		*size = unix.SizeofSockaddrInet4
	default:
		*(*unix.RawSockaddrInet6)(p) = unix.RawSockaddrInet6{Family: unix.AF_INET6, Port: port, Addr: ip}
		*size = unix.SizeofSockaddrInet6
	}
}

func (k *Kernel) Poll(op seeded.PollOp, fd uintptr, mode int, timeout int64) seeded.PollResult {
	k.mu.Lock()
	defer k.mu.Unlock()
	s := k.socketOf(fd)
	if s == nil || s.end == nil {
		return seeded.PollClosed
	}
	var err error
	switch {
	case op == seeded.PollUnblock:
		s.close()
	case op == seeded.PollSetDeadline:
		s.setDeadline(mode, time.Duration(timeout))
	case mode == 'r':
		k.unlocked(func() { err = s.end.AwaitInput(op == seeded.PollWait) })
	case !s.writeDeadline.IsZero() && !time.Now().Before(s.writeDeadline):
		return seeded.PollTimedOut
	case op == seeded.PollWait && errors.Is(s.end.AwaitInput(false), net.ErrClosed): // a write itself waits for room
		return seeded.PollClosed
	}
	switch err {
	case net.ErrClosed:
		return seeded.PollClosed
	case os.ErrDeadlineExceeded:
		return seeded.PollTimedOut
	}
	return seeded.PollReady
}

// setDeadline ignores errors, since the next read or write reports a closed socket.
func (s *socket) setDeadline(mode int, timeout time.Duration) {
	var deadline time.Time
	if timeout != 0 {
		deadline = time.Now().Add(timeout.Round(time.Microsecond))
	}
	if timeout > 0 { // the node's readings of the clock are some nanoseconds ahead of ours
		deadline = deadline.Add(time.Microsecond)
	}
	if mode != 'w' {
		_ = s.end.SetReadDeadline(deadline)
	}
	if mode != 'r' {
		s.writeDeadline = deadline
	}
	if conn, ok := s.end.(*memnet.Conn); ok && mode != 'r' {
		_ = conn.SetWriteDeadline(deadline)
	}
}
