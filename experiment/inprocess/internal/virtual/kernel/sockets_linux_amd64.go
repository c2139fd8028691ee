package kernel

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memnet"
)

// socket is a descriptor of memnet, which decides what each call does. This package only translates the arguments.
type socket struct {
	*memnet.Socket
	*socketSettings
}

// socketSettings are shared by the duplicates of a socket.
type socketSettings struct {
	opener       *Process
	family, kind int
	nonblocking  bool
	// These limit the calls that block, unless they are 0.
	receiveTimeout, sendTimeout time.Duration
	linger                      unix.Linger
	// stored has the values of options that memnet does not know.
	stored map[optionName]int
}

func (c call) newSocket() (int, error) {
	settings := &socketSettings{
		opener: c.process, family: c.intArg(0), kind: c.intArg(1) &^ (unix.SOCK_NONBLOCK | unix.SOCK_CLOEXEC),
		nonblocking: c.intArg(1)&unix.SOCK_NONBLOCK != 0, stored: map[optionName]int{},
	}
	switch protocol := c.intArg(2); {
	case !c.isOfNode(), c.process.ended:
		return 0, syscall.ENETDOWN
	case settings.family == unix.AF_UNIX:
		return c.addDescriptor(c.newUnixFile())
	case settings.family != unix.AF_INET && settings.family != unix.AF_INET6:
		return 0, c.refuseUnsupported(fmt.Sprint("a socket of the family ", settings.family), syscall.EAFNOSUPPORT)
	case protocol == unix.IPPROTO_MPTCP: // package net tries it for each listener, and then uses TCP
		return 0, syscall.EPROTONOSUPPORT
	case settings.kind != unix.SOCK_STREAM && settings.kind != unix.SOCK_DGRAM, protocol != 0 && protocol != settings.protocol():
		return 0, c.refuseUnsupported("a socket for neither TCP nor UDP", syscall.EPROTONOSUPPORT)
	}
	protocol := memnet.TCP
	if settings.kind == unix.SOCK_DGRAM {
		protocol = memnet.UDP
	}
	wildcard := netip.IPv4Unspecified()
	if settings.family == unix.AF_INET6 {
		wildcard = netip.IPv6Unspecified()
	}
	return c.kernel.addSocket(&socket{c.process.Sockets.Open(protocol, wildcard), settings}), nil
}

func (s *socketSettings) protocol() int {
	if s.kind == unix.SOCK_DGRAM {
		return unix.IPPROTO_UDP
	}
	return unix.IPPROTO_TCP
}

func (d *descriptors) addSocket(s *socket) (fd int) {
	d.sockets = append(d.sockets, s)
	return seeded.FirstSocket + len(d.sockets) - 1
}

// socketOf returns nil for any descriptor that is not an open socket.
func (d *descriptors) socketOf(fd uintptr) *socket {
	if i := fd - seeded.FirstSocket; i < uintptr(len(d.sockets)) {
		return d.sockets[i]
	}
	return nil
}

// blockingTimeout returns for how long a call may block, given the socket's timeout for it and the call's flags.
func (s *socket) blockingTimeout(timeout time.Duration, flags int) time.Duration {
	if s.nonblocking || flags&unix.MSG_DONTWAIT != 0 {
		return 0
	}
	return cmp.Or(timeout, noTimeout)
}

func (c call) bind(s *socket) (int, error) {
	address, err := c.readAddress(s, c.bytesArg(1))
	if err != nil {
		return 0, err
	}
	return 0, s.Bind(address)
}

func (c call) listen(s *socket) (int, error) { return 0, s.Listen(c.intArg(1)) }

func (c call) connect(s *socket) (int, error) {
	to, err := c.readAddress(s, c.bytesArg(1))
	if err != nil {
		return 0, err
	}
	pending := s.Connect(to)
	if s.nonblocking || (!errors.Is(pending, syscall.EINPROGRESS) && !errors.Is(pending, syscall.EALREADY)) {
		return 0, pending
	}
	_, err = c.retryWhileBlocked(s.blockingTimeout(s.sendTimeout, 0), func() (int, error) {
		if err := s.Connect(to); !errors.Is(err, syscall.EALREADY) {
			return 0, err
		}
		return 0, syscall.EAGAIN
	})
	if errors.Is(err, syscall.EAGAIN) {
		return 0, pending
	}
	return 0, err
}

func (c call) accept(s *socket) (int, error) {
	return c.retryWhileBlocked(s.blockingTimeout(s.receiveTimeout, 0), func() (int, error) {
		accepted, peer, err := s.Accept()
		if err != nil {
			return 0, err
		}
		settings := *s.socketSettings
		settings.stored = maps.Clone(s.stored)
		settings.nonblocking = c.Number == unix.SYS_ACCEPT4 && c.intArg(3)&unix.SOCK_NONBLOCK != 0
		s.putAddress(peer, c.resultBufferArg(1))
		return c.kernel.addSocket(&socket{accepted, &settings}), nil
	})
}

func (c call) getLocalAddress(s *socket) (int, error) {
	local, _ := s.Addresses()
	s.putAddress(local, c.resultBufferArg(1))
	return 0, nil
}

func (c call) getRemoteAddress(s *socket) (int, error) {
	_, remote := s.Addresses()
	if !remote.IsValid() {
		return 0, syscall.ENOTCONN
	}
	s.putAddress(remote, c.resultBufferArg(1))
	return 0, nil
}

func (c call) shutdown(s *socket) (int, error) {
	ways := [...]memnet.Readiness{unix.SHUT_RD: memnet.Readable, unix.SHUT_WR: memnet.Writable, unix.SHUT_RDWR: memnet.Readable | memnet.Writable}
	if c.Args[1] >= uintptr(len(ways)) {
		return 0, syscall.EINVAL
	}
	return 0, s.Shutdown(ways[c.Args[1]])
}

func (c call) duplicateSocket(s *socket) (int, error) {
	return c.kernel.addSocket(&socket{s.Duplicate(), s.socketSettings}), nil
}

func (c call) duplicateSocketTo(*socket) (int, error) {
	return 0, c.refuseUnsupported("dup2 of a socket", syscall.EBADF)
}

func (c call) statSocket(*socket) (int, error) {
	storeResult(c, 1, unix.Stat_t{Mode: unix.S_IFSOCK | 0o777, Nlink: 1, Ino: uint64(c.Args[0])})
	return 0, nil
}

// controlSocket answers fcntl.
func (c call) controlSocket(s *socket) (int, error) {
	switch command := c.intArg(1); {
	case command == unix.F_DUPFD, command == unix.F_DUPFD_CLOEXEC:
		return c.duplicateSocket(s)
	case command == unix.F_GETFD: // no child process can inherit it
		return unix.FD_CLOEXEC, nil
	case command == unix.F_SETFD:
		return 0, nil
	case command == unix.F_GETFL && s.nonblocking:
		return unix.O_RDWR | unix.O_NONBLOCK, nil
	case command == unix.F_GETFL:
		return unix.O_RDWR, nil
	case command == unix.F_SETFL && c.intArg(2)&unix.O_ASYNC == 0:
		s.nonblocking = c.intArg(2)&unix.O_NONBLOCK != 0
		return 0, nil
	}
	return 0, c.refuseUnsupported(fmt.Sprint("the command ", c.intArg(1), " of fcntl on a socket"), syscall.EINVAL)
}

// measureQueue answers ioctl.
func (c call) measureQueue(s *socket) (int, error) {
	switch status := s.Status(); {
	case c.Args[1] != unix.SIOCINQ && c.Args[1] != unix.SIOCOUTQ:
		return 0, c.refuseUnsupported(fmt.Sprintf("the request %#x of ioctl on a socket", c.Args[1]), syscall.ENOTTY)
	case status.Listening:
		return 0, syscall.EINVAL
	case c.Args[1] == unix.SIOCINQ:
		storeResult(c, 2, int32(status.Unread))
	default:
		storeResult(c, 2, int32(status.Unacknowledged))
	}
	return 0, nil
}
