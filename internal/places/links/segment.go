package links

import (
	"encoding/binary"
	"net/netip"
	"slices"
)

// The flags of a TCP segment.
const (
	flagFIN = 1 << 0
	flagSYN = 1 << 1
	flagRST = 1 << 2
	flagACK = 1 << 4
)

const (
	protocolTCP = 6
	ipHeader    = 20 // bytes, without options
	ip6Header   = 40
	tcpHeader   = 20
)

// segment is the header of a TCP segment (RFC 9293), with the addresses of its packet.
type segment struct {
	from, to netip.AddrPort
	seq, ack uint32
	flags    byte
	window   uint16
}

// packet is an IP packet (RFC 791, RFC 8200). Unless it is TCP, its segment has only the addresses.
type packet struct {
	segment
	frame   []byte
	tcp     bool
	payload int // the number of bytes in the segment, with which the frame ends
}

// parsePacket reads the packet that begins at an offset of a frame.
func parsePacket(frame []byte, offset int) (p packet, ok bool) {
	from, to, tcp := parseIP(frame[min(offset, len(frame)):])
	p.frame = frame
	p.from, p.to = netip.AddrPortFrom(from, 0), netip.AddrPortFrom(to, 0)
	if len(tcp) < tcpHeader {
		return p, from.IsValid()
	}
	p.tcp = true
	p.payload = max(0, len(tcp)-int(tcp[12]>>4)*4)
	p.segment = segment{
		from: netip.AddrPortFrom(from, binary.BigEndian.Uint16(tcp)), to: netip.AddrPortFrom(to, binary.BigEndian.Uint16(tcp[2:])),
		seq: binary.BigEndian.Uint32(tcp[4:]), ack: binary.BigEndian.Uint32(tcp[8:]),
		flags: tcp[13], window: binary.BigEndian.Uint16(tcp[14:]),
	}
	return p, true
}

// parseIP returns the addresses of a packet, and its TCP segment if it has a whole one.
func parseIP(ip []byte) (from, to netip.Addr, tcp []byte) {
	switch {
	case len(ip) >= ipHeader && ip[0]>>4 == 4:
		fragment := binary.BigEndian.Uint16(ip[6:])&0x3fff != 0
		if length := int(ip[0]&15) * 4; ip[9] == protocolTCP && !fragment && length <= len(ip) {
			tcp = ip[length:]
		}
		return netip.AddrFrom4([4]byte(ip[12:])), netip.AddrFrom4([4]byte(ip[16:])), tcp
	case len(ip) >= ip6Header && ip[0]>>4 == 6:
		if ip[6] == protocolTCP {
			tcp = ip[ip6Header:]
		}
		return netip.AddrFrom16([16]byte(ip[8:])), netip.AddrFrom16([16]byte(ip[24:])), tcp
	}
	return from, to, nil
}

// Receiver returns the address to which an IP packet goes. It is not valid for anything else.
func Receiver(packet []byte) netip.Addr {
	_, to, _ := parseIP(packet)
	return to
}

// payloadBytes returns the bytes in the segment.
func (p packet) payloadBytes() []byte { return p.frame[len(p.frame)-p.payload:] }

// toAll reports whether a packet to an address that no host has is a multicast or a broadcast.
func (p packet) toAll() bool {
	to := p.to.Addr()
	return to.IsMulticast() || (to.Is4() && to.As4()[3] == 255)
}

// nextSequenceNumber returns the sequence number that follows the segment.
func (p packet) nextSequenceNumber() uint32 {
	if p.flags&(flagSYN|flagFIN) != 0 {
		return p.seq + uint32(p.payload) + 1
	}
	return p.seq + uint32(p.payload)
}

// appendTo appends a packet with the segment, which has no data.
func (g segment) appendTo(b []byte) []byte {
	const timeToLive = 64
	from, to := g.from.Addr().AsSlice(), g.to.Addr().AsSlice()
	var tcp [tcpHeader]byte
	binary.BigEndian.PutUint16(tcp[:], g.from.Port())
	binary.BigEndian.PutUint16(tcp[2:], g.to.Port())
	binary.BigEndian.PutUint32(tcp[4:], g.seq)
	binary.BigEndian.PutUint32(tcp[8:], g.ack)
	tcp[12], tcp[13] = tcpHeader/4<<4, g.flags
	binary.BigEndian.PutUint16(tcp[14:], g.window)
	// The sum also covers the protocol, the length and the addresses.
	binary.BigEndian.PutUint16(tcp[16:], checksum(protocolTCP+tcpHeader, slices.Concat(from, to, tcp[:])))

	if g.to.Addr().Is6() {
		return slices.Concat(b, []byte{6 << 4, 0, 0, 0, 0, tcpHeader, protocolTCP, timeToLive}, from, to, tcp[:])
	}
	ip := slices.Concat([]byte{4<<4 | ipHeader/4, 0, 0, ipHeader + tcpHeader, 0, 0, 0, 0, timeToLive, protocolTCP, 0, 0}, from, to)
	binary.BigEndian.PutUint16(ip[10:], checksum(0, ip))
	return slices.Concat(b, ip, tcp[:])
}

// checksum returns the Internet checksum of sum and an even number of bytes.
func checksum(sum uint32, b []byte) uint16 {
	for ; len(b) > 0; b = b[2:] {
		sum += uint32(binary.BigEndian.Uint16(b))
	}
	for sum > 0xffff {
		sum = sum>>16 + sum&0xffff
	}
	return ^uint16(sum)
}
