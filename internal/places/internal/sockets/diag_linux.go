package sockets

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"slices"
	"syscall"
	"unsafe"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// The requests are made here because the requests of package netlink walk all sockets to find one, and
// return every socket that lingers after its connection has ended.

// query is the kernel's struct inet_diag_req_v2. Without a family it is the older struct inet_diag_req,
// which is for TCP only, and gets both families in one walk of the kernel's large table.
type query struct {
	family        uint8
	protocol      Protocol
	states        stateSet
	local, remote netip.AddrPort
}

func (q query) Len() int { return len(q.Serialize()) }

func (q query) Serialize() []byte {
	b := make([]byte, 56)
	b[0] = q.family
	b[1] = byte(q.protocol)
	b[2] = 1 << (netlink.INET_DIAG_INFO - 1)
	binary.NativeEndian.PutUint32(b[4:], uint32(q.states))
	binary.BigEndian.PutUint16(b[8:], q.local.Port())
	binary.BigEndian.PutUint16(b[10:], q.remote.Port())
	copy(b[12:], q.local.Addr().AsSlice())
	copy(b[28:], q.remote.Addr().AsSlice())
	binary.NativeEndian.PutUint64(b[48:], 1<<64-1) // any cookie
	if q.family == unix.AF_UNSPEC {
		return slices.Concat([]byte{0, 0, 0, b[2]}, b[8:], b[4:8], make([]byte, 4))
	}
	return b
}

func (q query) execute(flags int) (found []Socket, err error) {
	kind := nl.SOCK_DIAG_BY_FAMILY
	if q.family == unix.AF_UNSPEC {
		kind = 18 // TCPDIAG_GETSOCK
	}
	request := nl.NewNetlinkRequest(kind, flags)
	request.AddData(q)
	err = request.ExecuteIter(unix.NETLINK_SOCK_DIAG, uint16(kind), func(message []byte) bool {
		if s, ok := parseDiagMessage(q.protocol, message); ok {
			found = append(found, s)
		}
		return true
	})
	if errors.Is(err, nl.ErrDumpInterrupted) {
		err = nil // sockets come and go all the time
	}
	return found, err
}

// listBySockDiag implements listSockets with the kernel's sock_diag interface.
func listBySockDiag(p Protocol, set stateSet, port uint16) ([]Socket, error) {
	q := query{protocol: p, states: set, local: netip.AddrPortFrom(netip.Addr{}, port)}
	if p == TCP {
		if all, err := q.execute(unix.NLM_F_DUMP); err == nil {
			return all, nil
		}
	}
	q.family = unix.AF_INET
	v4, err := q.execute(unix.NLM_F_DUMP)
	if err != nil {
		return nil, err
	}
	q.family = unix.AF_INET6
	v6, err := q.execute(unix.NLM_F_DUMP)
	return append(v4, v6...), err
}

// lookUp returns the TCP socket with two addresses. Otherwise it returns a listener at the local
// one, or ENOENT, which is also the answer of a kernel that lacks sock_diag for TCP.
func lookUp(local, remote netip.AddrPort) ([]Socket, error) {
	q := query{family: unix.AF_INET6, protocol: TCP, states: anyState, local: local, remote: remote}
	if local.Addr().Is4() {
		q.family = unix.AF_INET // which also finds a socket of IPv6 with such an address, as Java has
	}
	return q.execute(0)
}

// parseDiagMessage reads the kernel's struct inet_diag_msg and its attributes.
func parseDiagMessage(p Protocol, b []byte) (s Socket, ok bool) {
	const size = 72
	if len(b) < size {
		return s, false
	}
	length := 16
	if b[0] == unix.AF_INET {
		length = 4
	}
	local, _ := netip.AddrFromSlice(b[8:][:length])
	remote, _ := netip.AddrFromSlice(b[24:][:length])
	s = Socket{
		Protocol: p,
		Local:    normalizedAddrPort(local, binary.BigEndian.Uint16(b[4:])),
		Remote:   normalizedAddrPort(remote, binary.BigEndian.Uint16(b[6:])),
		Cookie:   binary.NativeEndian.Uint64(b[44:]),
		Inode:    binary.NativeEndian.Uint32(b[68:]),
		state:    b[1],
	}
	attributes, _ := nl.ParseRouteAttr(b[size:])
	for _, a := range attributes {
		const received, sent = unsafe.Offsetof(unix.TCPInfo{}.Data_segs_in), unsafe.Offsetof(unix.TCPInfo{}.Data_segs_out)
		switch {
		case a.Attr.Type == netlink.INET_DIAG_INFO && p == TCP && len(a.Value) >= int(sent)+4:
			s.Sent, s.Received = binary.NativeEndian.Uint32(a.Value[sent:]), binary.NativeEndian.Uint32(a.Value[received:])
			s.Counted = true
		case a.Attr.Type == netlink.INET_DIAG_SKV6ONLY && len(a.Value) > 0:
			s.onlyV6 = a.Value[0] != 0
		}
	}
	return s, true
}

// Closings collects the last state of each TCP socket that ends. A nil Closings collects nothing.
type Closings struct {
	fd     int
	buffer [4096]byte
}

// WatchClosings starts to collect. It returns nil if the kernel does not report closings.
func WatchClosings() *Closings {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return nil
	}
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUF, 4<<20) // or as much as is allowed
	const groups = 1<<(unix.SKNLGRP_INET_TCP_DESTROY-1) | 1<<(unix.SKNLGRP_INET6_TCP_DESTROY-1)
	if unix.Bind(fd, &unix.SockaddrNetlink{Family: unix.AF_NETLINK, Groups: groups}) != nil {
		unix.Close(fd)
		return nil
	}
	return &Closings{fd: fd}
}

// Take returns the sockets that have ended since the last call, without waiting. The kernel reports
// each a moment after its end, and may keep as few as some hundred.
func (c *Closings) Take() (ended []Socket) {
	for c != nil {
		n, err := unix.Read(c.fd, c.buffer[:])
		if err == unix.ENOBUFS || err == unix.EINTR {
			continue
		}
		if err != nil {
			break
		}
		messages, _ := syscall.ParseNetlinkMessage(c.buffer[:n])
		for _, m := range messages {
			if s, ok := parseDiagMessage(TCP, m.Data); ok {
				ended = append(ended, s)
			}
		}
	}
	return ended
}

// Close stops collecting.
func (c *Closings) Close() {
	if c != nil {
		unix.Close(c.fd)
	}
}
