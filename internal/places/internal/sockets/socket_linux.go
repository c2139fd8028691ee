package sockets

import (
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"
)

// Protocol is TCP or UDP.
type Protocol uint8

// The protocols, by their numbers in IP.
const (
	TCP Protocol = unix.IPPROTO_TCP
	UDP Protocol = unix.IPPROTO_UDP
)

// Socket is one end of a connection, a listener, or a socket for datagrams.
type Socket struct {
	Protocol Protocol
	// Local and Remote are never IPv4 addresses in the form of IPv6. Remote has port 0 unless the
	// socket is connected.
	Local, Remote netip.AddrPort
	// Inode identifies the socket among the files of processes. It is 0 if no process has it: it was
	// closed, or is not accepted yet.
	Inode uint32
	// Cookie identifies the socket for all of its life. It is 0 without sock_diag.
	Cookie uint64
	// Sent and Received are numbers of segments with data, if Counted. Both return to 0 when the
	// socket's process aborts the connection.
	Sent, Received uint32
	Counted        bool

	state  uint8
	onlyV6 bool
}

// stateSet is a set of the kernel's states of sockets.
type stateSet uint32

const (
	anyState  stateSet = 1<<32 - 1
	listening stateSet = 1 << unix.BPF_TCP_LISTEN
	// connected are the states in which one end may still send. UDP uses the first, too.
	connected stateSet = 1<<unix.BPF_TCP_ESTABLISHED | 1<<unix.BPF_TCP_CLOSE_WAIT | 1<<unix.BPF_TCP_LAST_ACK |
		1<<unix.BPF_TCP_FIN_WAIT1 | 1<<unix.BPF_TCP_FIN_WAIT2 | 1<<unix.BPF_TCP_CLOSING
)

func (s Socket) isInState(set stateSet) bool { return set&(1<<s.state) != 0 }

// Abandoned reports whether the process of a TCP socket has closed it.
func (s Socket) Abandoned() bool {
	return s.Inode == 0 && !s.isInState(1<<unix.BPF_TCP_ESTABLISHED|1<<unix.BPF_TCP_CLOSE_WAIT)
}

// listSockets returns the sockets in some states, at one port or at all if port is 0.
func listSockets(p Protocol, set stateSet, port uint16) ([]Socket, error) {
	all, err := listBySockDiag(p, set, port)
	if err != nil {
		all, err = readTables(p)
	}
	return slices.DeleteFunc(all, func(s Socket) bool { return !s.isInState(set) || (port != 0 && s.Local.Port() != port) }), err
}

// Connected returns the sockets that have a peer.
func Connected(p Protocol) ([]Socket, error) { return listSockets(p, connected, 0) }

// Receivers returns the sockets that may get a new connection or a datagram for an address.
func Receivers(p Protocol, to netip.AddrPort) ([]Socket, error) {
	if to.Port() == 0 {
		return nil, nil
	}
	set := listening
	if p == UDP {
		set = anyState
	}
	all, err := listSockets(p, set, to.Port())
	addr := deliveryAddress(to.Addr())
	if exact := slices.DeleteFunc(slices.Clone(all), func(s Socket) bool { return s.Local.Addr() != addr }); len(exact) > 0 {
		return exact, err
	}
	return slices.DeleteFunc(all, func(s Socket) bool {
		bound := s.Local.Addr()
		sameFamily := bound.Is4() == addr.Is4() || (bound.Is6() && !s.onlyV6)
		return !bound.IsUnspecified() || !sameFamily || !isHere(addr)
	}), err
}

// deliveryAddress returns where the kernel delivers what is sent to an address.
func deliveryAddress(a netip.Addr) netip.Addr {
	switch a = a.Unmap().WithZone(""); a {
	case netip.IPv4Unspecified():
		return netip.AddrFrom4([4]byte{127, 0, 0, 1})
	case netip.IPv6Unspecified():
		return netip.IPv6Loopback()
	}
	return a
}

// isHere reports whether what is sent to an address may arrive at this machine.
func isHere(a netip.Addr) bool {
	if a.IsLoopback() || !a.IsGlobalUnicast() {
		return true
	}
	// Only an address of this machine, or one for broadcasts, can be bound.
	family := unix.AF_INET6
	at := unix.Sockaddr(&unix.SockaddrInet6{Addr: a.As16()})
	if a.Is4() {
		family = unix.AF_INET
		at = &unix.SockaddrInet4{Addr: a.As4()}
	}
	fd, err := unix.Socket(family, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return true
	}
	defer unix.Close(fd)
	return unix.Bind(fd, at) != unix.EADDRNOTAVAIL
}

func normalizedAddrPort(a netip.Addr, port uint16) netip.AddrPort {
	return netip.AddrPortFrom(a.Unmap().WithZone(""), port)
}
