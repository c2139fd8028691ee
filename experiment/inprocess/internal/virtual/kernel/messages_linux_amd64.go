package kernel

import (
	"fmt"
	"net/netip"
	"slices"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// This file has the calls that send and receive on a socket.

func (c call) writeSocket(s *socket) (int, error) {
	data := c.ioBuffers().joinedBytes()
	if len(data) == 0 && c.Number == unix.SYS_WRITEV { // unlike write, it then sends no packet and reports no error
		return 0, nil
	}
	return c.send(s, data, nil, 0)
}

func (c call) sendTo(s *socket) (int, error) {
	return c.send(s, c.bytesArg(1), c.bytesArg(4), c.intArg(3))
}

func (c call) sendMessage(s *socket) (int, error) {
	return c.sendByHeader(s, (*unix.Msghdr)(c.Pointer(1)), c.intArg(2))
}

// ignoredControls only choose among routes and sources, of which a node has one.
var ignoredControls = []optionName{
	{unix.IPPROTO_IP, unix.IP_TOS}, {unix.IPPROTO_IP, unix.IP_TTL}, {unix.IPPROTO_IP, unix.IP_PKTINFO},
	{unix.IPPROTO_IPV6, unix.IPV6_TCLASS}, {unix.IPPROTO_IPV6, unix.IPV6_HOPLIMIT}, {unix.IPPROTO_IPV6, unix.IPV6_PKTINFO},
}

func (c call) sendByHeader(s *socket, m *unix.Msghdr, flags int) (int, error) {
	controls, err := unix.ParseSocketControlMessage(slices.Clone(unsafe.Slice(m.Control, m.Controllen)))
	if err != nil {
		return 0, err
	}
	for _, control := range controls {
		if name := (optionName{int(control.Header.Level), int(control.Header.Type)}); !slices.Contains(ignoredControls, name) {
			return 0, c.refuseUnsupported("the control message "+name.String(), syscall.EINVAL)
		}
	}
	var address []byte
	if m.Name != nil {
		address = unsafe.Slice(m.Name, m.Namelen)
	}
	return c.send(s, buffers{vector: unsafe.Slice(m.Iov, m.Iovlen)}.joinedBytes(), address, flags)
}

// send ignores the address on a stream. It may be empty.
func (c call) send(s *socket, data, address []byte, flags int) (int, error) {
	supported := unix.MSG_DONTWAIT | unix.MSG_NOSIGNAL | unix.MSG_CONFIRM | unix.MSG_EOR
	if s.kind == unix.SOCK_STREAM {
		supported |= unix.MSG_MORE
	}
	if flags&^supported != 0 {
		return 0, c.refuseUnsupported(fmt.Sprintf("sending with the flags %#x", flags&^supported), syscall.EOPNOTSUPP)
	}
	if s.kind == unix.SOCK_STREAM {
		return c.transferAll(s.blockingTimeout(s.sendTimeout, flags), data, s.Write)
	}
	if len(address) == 0 {
		return len(data), s.SendPacket(data, netip.AddrPort{})
	}
	to, err := c.readAddress(s, address)
	if err != nil {
		return 0, err
	}
	return len(data), s.SendPacket(data, to)
}

// transferAll repeats a read or a write until it is complete, the stream ends, or a time has passed.
func (c call) transferAll(timeout time.Duration, data []byte, transfer func([]byte) (int, error)) (done int, err error) {
	_, err = c.retryWhileBlocked(timeout, func() (int, error) {
		for {
			n, err := transfer(data[done:])
			done += n
			if n == 0 || done == len(data) || timeout == 0 {
				return 0, err
			}
		}
	})
	if done > 0 {
		return done, nil
	}
	return 0, err
}

func (c call) readSocket(s *socket) (int, error) {
	if c.Args[2] == 0 {
		return 0, nil
	}
	return c.receive(s, c.ioBuffers(), new(unix.Msghdr), 0)
}

func (c call) receiveFrom(s *socket) (int, error) {
	var m unix.Msghdr
	if sender := c.resultBufferArg(4); sender.size != nil {
		m = unix.Msghdr{Name: sender.start, Namelen: *sender.size}
	}
	n, err := c.receive(s, c.ioBuffers(), &m, c.intArg(3))
	storeResult(c, 5, m.Namelen)
	return n, err
}

func (c call) receiveMessage(s *socket) (int, error) {
	return c.receiveByHeader(s, (*unix.Msghdr)(c.Pointer(1)), c.intArg(2))
}

func (c call) receiveByHeader(s *socket, m *unix.Msghdr, flags int) (int, error) {
	return c.receive(s, buffers{vector: unsafe.Slice(m.Iov, m.Iovlen)}, m, flags)
}

// receive writes the data to some buffers, and all else to a header.
func (c call) receive(s *socket, b buffers, m *unix.Msghdr, flags int) (int, error) {
	const supported = unix.MSG_DONTWAIT | unix.MSG_PEEK | unix.MSG_TRUNC | unix.MSG_WAITALL | unix.MSG_CMSG_CLOEXEC | unix.MSG_NOSIGNAL
	if flags&^supported != 0 {
		return 0, c.refuseUnsupported(fmt.Sprintf("receiving with the flags %#x", flags&^supported), syscall.EOPNOTSUPP)
	}
	timeout := s.blockingTimeout(s.receiveTimeout, flags)
	if s.kind == unix.SOCK_DGRAM {
		return c.retryWhileBlocked(timeout, func() (int, error) { return s.receivePacket(b, m, flags) })
	}
	m.Namelen = 0
	m.Controllen = 0
	m.Flags = 0
	data := b.joinedBytes()
	defer b.copyFrom(data)
	if flags&(unix.MSG_WAITALL|unix.MSG_PEEK) == unix.MSG_WAITALL {
		return c.transferAll(timeout, data, func(rest []byte) (int, error) { return s.Read(rest, false) })
	}
	return c.retryWhileBlocked(timeout, func() (int, error) { return s.Read(data, flags&unix.MSG_PEEK != 0) })
}

func (s *socket) receivePacket(b buffers, m *unix.Msghdr, flags int) (int, error) {
	packet, err := s.ReceivePacket(flags&unix.MSG_PEEK != 0)
	if err != nil {
		return 0, err
	}
	n := b.copyFrom(packet.Data)
	s.putAddress(packet.From, resultBuffer{m.Name, &m.Namelen})
	m.Flags = 0
	if n < len(packet.Data) {
		m.Flags |= unix.MSG_TRUNC
	}
	controls := s.controlsFor(packet.To.Addr())
	if len(controls) > int(m.Controllen) {
		m.Flags |= unix.MSG_CTRUNC
		controls = nil
	}
	m.SetControllen(copy(unsafe.Slice(m.Control, m.Controllen), controls))
	if flags&unix.MSG_TRUNC != 0 {
		return len(packet.Data), nil
	}
	return n, nil
}

// controlsFor returns the control messages that the socket's options ask for, given the destination of a packet.
func (s *socket) controlsFor(to netip.Addr) (all []byte) {
	add := func(level, option, kind int, data []byte) {
		if s.stored[optionName{level, option}] != 0 {
			header := unix.Cmsghdr{Len: uint64(unix.CmsgLen(len(data))), Level: int32(level), Type: int32(kind)}
			all = slices.Concat(all, bytesOf(&header), data, make([]byte, unix.CmsgSpace(len(data))-int(header.Len)))
		}
	}
	const loopbackIndex, ethernetIndex = 1, 2
	index := ethernetIndex
	if to.IsLoopback() {
		index = loopbackIndex
	}
	add(unix.IPPROTO_IPV6, unix.IPV6_RECVPKTINFO, unix.IPV6_PKTINFO, bytesOf(&unix.Inet6Pktinfo{Addr: to.As16(), Ifindex: uint32(index)}))
	if to.Is4() {
		add(unix.IPPROTO_IP, unix.IP_PKTINFO, unix.IP_PKTINFO, bytesOf(&unix.Inet4Pktinfo{Ifindex: int32(index), Spec_dst: to.As4(), Addr: to.As4()}))
		add(unix.IPPROTO_IP, unix.IP_RECVTOS, unix.IP_TOS, []byte{0})
	} else {
		add(unix.IPPROTO_IPV6, unix.IPV6_RECVTCLASS, unix.IPV6_TCLASS, bytesOf(new(int32)))
	}
	return all
}

// batchEntry is struct mmsghdr.
type batchEntry struct {
	header unix.Msghdr
	length uint32
}

// inBatches returns the handler of sendmmsg or recvmmsg. These fail only if their first message does.
func inBatches(one func(call, *socket, *unix.Msghdr, int) (int, error)) socketHandler {
	return func(c call, s *socket) (int, error) {
		batch := sliceAt[batchEntry](c, 1)
		flags := c.intArg(3)
		for i := range batch {
			n, err := one(c, s, &batch[i].header, flags&^unix.MSG_WAITFORONE)
			if err != nil && i == 0 {
				return 0, err
			}
			if err != nil {
				return i, nil
			}
			batch[i].length = uint32(n)
			if flags&unix.MSG_WAITFORONE != 0 {
				flags |= unix.MSG_DONTWAIT
			}
		}
		return len(batch), nil
	}
}
