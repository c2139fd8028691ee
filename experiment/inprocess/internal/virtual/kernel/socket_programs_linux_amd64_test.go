package kernel

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"hash/crc32"
	"net/netip"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestSocketsAnswerAsOnLinux(t *testing.T) {
	needs.Declare(t, needs.Slow)
	compareWithLinux(t, runSocketProgram, onLinuxNetwork)
}

// settleTime is the pause after each call, in which its packets arrive.
const settleTime = time.Millisecond

type socketProgram struct {
	*program
	kind    int
	sockets []*drawnSocket
	opened  int
}

type drawnSocket struct {
	name                    string
	host, family, fd, epoll int
	// bound is the IP address that it has got, or "".
	bound string
}

func runSocketProgram(base *program) {
	p := &socketProgram{program: base, kind: unix.SOCK_STREAM}
	oneOf(base, p.useConnection, p.useConnection, p.useAddresses, p.usePackets, p.cutConnection, p.cutConnection, p.cutHandshake, p.fillBuffers)()
	for len(p.sockets) > 0 {
		s := p.sockets[0]
		p.poll(s)
		p.receive(s)
		p.close(s)
	}
}

func (p *socketProgram) do(s *drawnSocket, number uintptr, details string, args ...int) int {
	defer time.Sleep(settleTime)
	return p.noteResult(number, s.name+" "+details, p.try(s.host, number, append([]int{s.fd}, args...)...))
}

func (p *socketProgram) add(host, family, fd int) *drawnSocket {
	p.opened++
	s := &drawnSocket{name: fmt.Sprint(hostNames[host], p.opened), host: host, family: family, fd: fd, epoll: p.try(host, unix.SYS_EPOLL_CREATE1)}
	p.try(host, unix.SYS_EPOLL_CTL, s.epoll, unix.EPOLL_CTL_ADD, fd, addressOf(p.program, &unix.EpollEvent{Events: allEvents}))
	p.sockets = append(p.sockets, s)
	p.note("%s has the family %d and the type %d", s.name, family, p.kind)
	return s
}

// open sets the options that package net sets.
func (p *socketProgram) open(host, family int) *drawnSocket {
	s := p.add(host, family, p.try(host, unix.SYS_SOCKET, family, p.kind|unix.SOCK_NONBLOCK))
	if p.kind == unix.SOCK_STREAM {
		p.try(host, unix.SYS_SETSOCKOPT, s.fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, addressOf(p.program, new(1)), 4)
		p.try(host, unix.SYS_SETSOCKOPT, s.fd, unix.IPPROTO_TCP, unix.TCP_NODELAY, addressOf(p.program, new(1)), 4)
	}
	return s
}

func (p *socketProgram) close(s *drawnSocket) {
	p.do(s, unix.SYS_CLOSE, "")
	p.try(s.host, unix.SYS_CLOSE, s.epoll)
	p.sockets = slices.DeleteFunc(p.sockets, func(other *drawnSocket) bool { return other == s })
}

func (p *socketProgram) closeWithReset(s *drawnSocket) {
	p.do(s, unix.SYS_SETSOCKOPT, "SO_LINGER", unix.SOL_SOCKET, unix.SO_LINGER, addressOf(p.program, &unix.Linger{Onoff: 1}), unix.SizeofLinger)
	p.close(s)
}

func (p *socketProgram) set(s *drawnSocket, level, option, value int) {
	p.do(s, unix.SYS_SETSOCKOPT, fmt.Sprint(level, option, value), level, option, addressOf(p.program, &value), 4)
	p.get(s, level, option)
}

func (p *socketProgram) get(s *drawnSocket, level, option int) {
	var value int32
	result := p.try(s.host, unix.SYS_GETSOCKOPT, s.fd, level, option, addressOf(p.program, &value), addressOf(p.program, new(4)))
	p.noteResult(unix.SYS_GETSOCKOPT, fmt.Sprint(s.name, " ", level, option), cmp.Or(result, int(value)))
}

// portOf differs between the hosts, since our loopback addresses may lead from one to the other.
func portOf(host int) int { return 1000 * (1 + host) }

func (s *drawnSocket) sockaddr(ip string, port int) []byte {
	raw := binary.BigEndian.AppendUint16([]byte{byte(s.family), 0}, uint16(port))
	address := netip.MustParseAddr(ip).As16()
	if s.family == unix.AF_INET {
		return slices.Concat(raw, address[12:], make([]byte, 8))
	}
	return slices.Concat(raw, make([]byte, 4), address[:], make([]byte, 4))
}

// withoutDynamicPort shows a sockaddr. Both kernels choose ports from 32768 on.
func withoutDynamicPort(raw []byte) string {
	if len(raw) > 3 && raw[2] >= 0x80 {
		copy(raw[2:], "\xff\xff")
	}
	return hex.EncodeToString(raw)
}

func (p *socketProgram) withAddress(s *drawnSocket, number uintptr, ip string, port int) int {
	raw := s.sockaddr(ip, port)
	result := p.do(s, number, fmt.Sprint(ip, " ", port), p.buffer(raw), len(raw))
	if s.bound == "" && !netip.MustParseAddr(ip).IsUnspecified() && (result == 0 || number == unix.SYS_CONNECT) {
		s.bound = ip
	}
	return result
}

func (p *socketProgram) accept(l *drawnSocket) *drawnSocket {
	peer := make([]byte, unix.SizeofSockaddrInet6)
	fd := p.try(l.host, unix.SYS_ACCEPT4, l.fd, p.buffer(peer), addressOf(p.program, new(len(peer))), unix.SOCK_NONBLOCK)
	if p.noteResult(unix.SYS_ACCEPT4, l.name+" "+withoutDynamicPort(peer), min(fd, 0)) < 0 {
		return nil
	}
	return p.add(l.host, l.family, fd)
}

const allEvents = unix.POLLIN | unix.POLLOUT | unix.POLLRDHUP

func (p *socketProgram) poll(s *drawnSocket) {
	entry := &unix.PollFd{Fd: int32(s.fd), Events: allEvents}
	event := new(unix.EpollEvent)
	p.try(s.host, unix.SYS_POLL, addressOf(p.program, entry), 1, 0)
	p.try(s.host, unix.SYS_EPOLL_WAIT, s.epoll, addressOf(p.program, event), 1, 0)
	p.note("poll and epoll %s = %#x %#x", s.name, entry.Revents, event.Events)
}

func (p *socketProgram) inspect(s *drawnSocket) {
	value := make([]byte, unix.SizeofSockaddrInet6)
	switch number := oneOf[uintptr](p.program, unix.SYS_GETSOCKNAME, unix.SYS_GETPEERNAME, unix.SYS_GETSOCKOPT, unix.SYS_IOCTL); number {
	case unix.SYS_GETSOCKOPT:
		p.get(s, unix.SOL_SOCKET, oneOf(p.program, unix.SO_ERROR, unix.SO_ERROR, unix.SO_TYPE, unix.SO_ACCEPTCONN))
	case unix.SYS_IOCTL:
		p.do(s, number, "SIOCINQ", unix.SIOCINQ, p.buffer(value))
		p.note("  %x", value[:4])
	default:
		p.do(s, number, "", p.buffer(value), addressOf(p.program, new(len(value))))
		p.note("  %s", withoutDynamicPort(value))
	}
}

func (p *socketProgram) send(s *drawnSocket) {
	b := p.data(oneOf(p.program, 0, 2, 5, 300))
	switch size := fmt.Sprint(len(b)); {
	case p.IntN(2) == 0:
		p.do(s, unix.SYS_WRITE, size, p.buffer(b), len(b))
	case p.IntN(2) == 0:
		p.do(s, unix.SYS_WRITEV, size, addressOf(p.program, p.vector(b)), 2)
	default:
		p.do(s, unix.SYS_SENDMSG, size, addressOf(p.program, &unix.Msghdr{Iov: p.vector(b), Iovlen: 2}), unix.MSG_NOSIGNAL)
	}
}

func (p *socketProgram) receive(s *drawnSocket) {
	b := make([]byte, oneOf(p.program, 3, 1000, 1000))
	from := make([]byte, unix.SizeofSockaddrInet6)
	control := make([]byte, 200)
	batch := []batchEntry{
		{header: unix.Msghdr{Iov: p.vector(b), Iovlen: 2, Name: &from[0], Namelen: uint32(len(from)), Control: &control[0], Controllen: uint64(len(control))}},
		{header: unix.Msghdr{Iov: p.vector(make([]byte, 4)), Iovlen: 2}},
	}
	m := &batch[0].header
	flags := oneOf(p.program, 0, 0, unix.MSG_PEEK, unix.MSG_WAITALL)
	result := 0
	switch way := p.IntN(5); {
	case way == 0:
		result = p.do(s, unix.SYS_READV, "", addressOf(p.program, m.Iov), 2)
	case way == 1:
		result = p.do(s, unix.SYS_RECVFROM, fmt.Sprint(flags), p.buffer(b), len(b), flags, p.buffer(from), addressOf(p.program, &m.Namelen))
	case way == 2:
		result = p.do(s, unix.SYS_RECVMSG, fmt.Sprint(flags), addressOf(p.program, m), flags)
	case way == 3 && p.kind == unix.SOCK_DGRAM:
		result = p.do(s, unix.SYS_RECVMMSG, "", addressOf(p.program, &batch[0]), len(batch), unix.MSG_TRUNC)
	default:
		result = p.do(s, unix.SYS_READ, "", p.buffer(b), len(b))
	}
	if result >= 0 {
		p.note("  %x %s %d %x %x %d %d", crc32.ChecksumIEEE(b), withoutDynamicPort(from), m.Namelen, m.Flags, bytes.TrimRight(control, "\x00"), batch[0].length, batch[1].length)
	}
}

func (p *socketProgram) shutdown(s *drawnSocket) {
	how := oneOf(p.program, unix.SHUT_WR, unix.SHUT_WR, unix.SHUT_RD, unix.SHUT_RDWR)
	p.do(s, unix.SYS_SHUTDOWN, fmt.Sprint(how), how)
}

// steps makes some calls on any sockets. The silent host, unless it is -1, makes none that sends something.
func (p *socketProgram) steps(limit, silent int) {
	for range p.IntN(limit + 1) {
		if len(p.sockets) == 0 {
			return
		}
		s := oneOf(p.program, p.sockets...)
		if s.host == silent || p.IntN(2) == 0 {
			oneOf(p.program, p.poll, p.inspect, p.receive, p.receive)(s)
		} else {
			oneOf(p.program, p.send, p.send, p.send, p.send, p.send, p.shutdown, p.close, p.closeWithReset)(s)
		}
	}
}

func (p *socketProgram) listen(host, backlog int) *drawnSocket {
	l := p.open(host, unix.AF_INET6)
	p.withAddress(l, unix.SYS_BIND, "::", portOf(host))
	p.do(l, unix.SYS_LISTEN, fmt.Sprint(backlog), backlog)
	return l
}

// connect returns the ends of a connection from the first host to some host.
func (p *socketProgram) connect(host int) (near, far *drawnSocket) {
	l := p.listen(host, 5)
	defer p.close(l)
	near = p.open(0, unix.AF_INET)
	p.withAddress(near, unix.SYS_CONNECT, hostIPs[host], portOf(host))
	return near, cmp.Or(p.accept(l), near) // a late handshake only makes the lines differ
}

func (p *socketProgram) useConnection() {
	p.connect(p.IntN(2))
	p.steps(30, -1)
}

// drawIP returns an address of the socket's host.
func (p *socketProgram) drawIP(s *drawnSocket) string {
	if s.family == unix.AF_INET6 && p.IntN(2) == 0 {
		return "::1"
	}
	return oneOf(p.program, "127.0.0.1", hostIPs[s.host])
}

// drawPeer keeps a socket with a loopback address on that address.
func (p *socketProgram) drawPeer(s *drawnSocket) (ip string, port int) {
	switch {
	case s.bound == "127.0.0.1", s.bound == "::1":
		return s.bound, portOf(s.host)
	case s.bound == "" && p.IntN(2) == 0:
		return p.drawIP(s), portOf(s.host)
	}
	host := p.IntN(2)
	return hostIPs[host], portOf(host)
}

func (p *socketProgram) openAny() *drawnSocket {
	return p.open(oneOf(p.program, 0, 0, 1), oneOf(p.program, unix.AF_INET, unix.AF_INET6))
}

func (p *socketProgram) bindAny(s *drawnSocket) bool {
	if p.IntN(3) == 0 {
		p.set(s, unix.IPPROTO_IPV6, unix.IPV6_V6ONLY, 1)
	}
	wildcard := map[int]string{unix.AF_INET: "0.0.0.0", unix.AF_INET6: "::"}[s.family]
	return p.withAddress(s, unix.SYS_BIND, oneOf(p.program, wildcard, wildcard, wildcard, p.drawIP(s), p.drawIP(s), hostIPs[1-s.host]), portOf(s.host)) == 0
}

// useAddresses sends nothing to sockets that share a port, since either may get it.
func (p *socketProgram) useAddresses() {
	shares := p.IntN(3) == 0
	if shares {
		p.kind = oneOf(p.program, unix.SOCK_STREAM, unix.SOCK_DGRAM)
	}
	for range 2 + p.IntN(3) {
		s := p.openAny()
		if shares {
			p.set(s, unix.SOL_SOCKET, oneOf(p.program, unix.SO_REUSEPORT, unix.SO_REUSEPORT, unix.SO_REUSEADDR), oneOf(p.program, 1, 1, 0))
		}
		if p.bindAny(s) && p.IntN(4) > 0 {
			p.do(s, unix.SYS_LISTEN, "", 10)
		}
	}
	for i := 0; i < 3 && !shares; i++ {
		s := p.openAny()
		ip, port := p.drawPeer(s)
		for range 1 + p.IntN(3) {
			p.withAddress(s, unix.SYS_CONNECT, ip, port)
		}
		p.accept(oneOf(p.program, p.sockets...))
		p.steps(6, -1)
	}
}

func (p *socketProgram) usePackets() {
	p.kind = unix.SOCK_DGRAM
	for range 3 {
		s := p.openAny()
		p.bindAny(s)
		name := oneOf(p.program, optionName{unix.IPPROTO_IP, unix.IP_PKTINFO}, optionName{unix.IPPROTO_IP, unix.IP_RECVTOS}, optionName{unix.IPPROTO_IPV6, unix.IPV6_RECVPKTINFO})
		p.set(s, name.level, name.number, p.IntN(2))
	}
	for i := 0; i < 10 && len(p.sockets) > 0; i++ {
		s := oneOf(p.program, p.sockets...)
		ip, port := p.drawPeer(s)
		to := s.sockaddr(ip, port)
		b := p.data(oneOf(p.program, 0, 6, 6, 6, 2000, 65528))
		one := batchEntry{header: unix.Msghdr{Name: &to[0], Namelen: uint32(len(to)), Iov: p.vector(b), Iovlen: 2}}
		switch details := fmt.Sprint(ip, " ", len(b)); p.IntN(8) {
		case 0, 1:
			p.withAddress(s, unix.SYS_CONNECT, ip, port)
		case 2:
			p.cut(p.IntN(3) == 0, p.IntN(3) == 0)
		case 3:
			s = p.open(s.host, s.family) // which is not connected, and so gets no error between the two packets
			p.do(s, unix.SYS_SENDMMSG, details, addressOf(p.program, &[2]batchEntry{one, one}), 2)
		default:
			p.do(s, unix.SYS_SENDTO, details, p.buffer(b), len(b), 0, p.buffer(to), len(to))
		}
		p.steps(2, p.IntN(2))
	}
}

func (p *socketProgram) cut(fromA, fromB bool) {
	p.note("cut from a: %v, from b: %v", fromA, fromB)
	p.setCut(0, fromA)
	p.setCut(1, fromB)
}

// wait is given times that are far from whole seconds, at which timeouts come.
func (p *socketProgram) wait(ms int) {
	p.note("wait %d ms", ms)
	time.Sleep(time.Duration(ms) * time.Millisecond)
	for _, s := range p.sockets {
		p.poll(s)
	}
}

// limitSilence may make a connection end after 2 or 3 s without an answer.
func (p *socketProgram) limitSilence(s *drawnSocket) {
	if p.IntN(2) == 0 {
		p.set(s, unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, 1900)
	}
	if p.IntN(2) == 0 {
		p.set(s, unix.IPPROTO_TCP, unix.TCP_KEEPIDLE, 1)
		p.set(s, unix.IPPROTO_TCP, unix.TCP_KEEPINTVL, 1)
		p.set(s, unix.IPPROTO_TCP, unix.TCP_KEEPCNT, oneOf(p.program, 0, 2, 2))
		p.set(s, unix.SOL_SOCKET, unix.SO_KEEPALIVE, 1)
	}
}

// cutConnection lets only one host send during the cut. Otherwise their retransmissions would race.
func (p *socketProgram) cutConnection() {
	near, far := p.connect(1)
	p.limitSilence(oneOf(p.program, near, far))
	p.steps(3, -1)
	p.wait(300) // for delayed acknowledgements
	sender := p.IntN(2)
	p.cut(sender == 0 || p.IntN(3) > 0, sender == 1 || p.IntN(3) > 0)
	p.steps(8, 1-sender)
	if p.IntN(2) == 0 {
		p.wait(1100)
		p.wait(2300)
		return
	}
	p.cut(false, false)
	p.wait(1400)
	p.steps(8, -1)
}

func (p *socketProgram) cutHandshake() {
	l := p.listen(1, 0)
	s := p.open(0, unix.AF_INET)
	switch p.IntN(3) {
	case 0:
		p.set(s, unix.IPPROTO_TCP, unix.TCP_SYNCNT, 1)
	case 1:
		p.set(s, unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, 2500)
	}
	if ways := p.IntN(4); ways == 0 { // this fills the backlog
		p.withAddress(p.open(0, unix.AF_INET), unix.SYS_CONNECT, hostIPs[1], portOf(1))
	} else {
		p.cut(ways&1 != 0, ways&2 != 0)
	}
	p.withAddress(s, unix.SYS_CONNECT, hostIPs[1], portOf(1))
	p.steps(4, -1)
	if p.IntN(2) == 0 {
		p.wait(1500)
		p.wait(2200)
		return
	}
	p.cut(false, false)
	for i := 0; i < 2 && slices.Contains(p.sockets, l); i++ {
		p.wait(1300)
		p.accept(l)
	}
	p.wait(1100)
	p.steps(6, -1)
}

// pump reads or writes until that fails, or has had to wait for a while.
func (p *socketProgram) pump(s *drawnSocket, number uintptr) (total int) {
	const size, limit = 16 << 10, 16 << 20
	buffer := p.buffer(make([]byte, size))
	n := 0
	for idle := 0; idle < 15 && total < limit; idle++ {
		if n = p.try(s.host, number, s.fd, buffer, size); n > 0 {
			total += n
			idle = 0
		} else if n == -int(unix.EAGAIN) {
			time.Sleep(20 * time.Millisecond)
		} else {
			break
		}
	}
	p.noteResult(number, s.name+" until the end", n)
	return total
}

func (p *socketProgram) fillBuffers() {
	near, far := p.connect(p.IntN(2))
	limit := 8 << 20
	if p.IntN(3) > 0 {
		limit = 512 << 10
		p.set(near, unix.SOL_SOCKET, unix.SO_SNDBUF, oneOf(p.program, 1, 20000, 100000))
	}
	timesOut := p.IntN(4) == 0
	if timesOut {
		p.set(near, unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, 1900)
	}
	written := p.pump(near, unix.SYS_WRITE)
	p.note("from 32 KiB to %d bytes are written: %v", limit, 32<<10 <= written && written <= limit)
	p.poll(near)
	switch {
	case timesOut:
		p.wait(3700)
		p.send(near)
		p.close(far)
	case p.IntN(3) == 0:
		p.close(far)
	default:
		oneOf(p.program, p.close, p.poll, p.shutdown, p.closeWithReset)(near)
		p.note("all are read: %v", p.pump(far, unix.SYS_READ) == written)
	}
}
