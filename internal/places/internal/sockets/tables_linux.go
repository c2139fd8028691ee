package sockets

import (
	"encoding/binary"
	"encoding/hex"
	"net/netip"
	"os"
	"strconv"
	"strings"
)

// readTables returns all sockets of a protocol from /proc/net.
func readTables(p Protocol) (all []Socket, err error) {
	path := "/proc/net/tcp"
	if p == UDP {
		path = "/proc/net/udp"
	}
	v4, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	v6, _ := os.ReadFile(path + "6") // IPv6 may be turned off
	for line := range strings.Lines(string(v4) + string(v6)) {
		// sl local remote state queues timer retransmits uid timeout inode
		fields := strings.Fields(line)
		if len(fields) < 10 {
			continue
		}
		state, _ := strconv.ParseUint(fields[3], 16, 8)
		inode, _ := strconv.ParseUint(fields[9], 10, 32)
		s := Socket{Protocol: p, Local: tableAddress(fields[1]), Remote: tableAddress(fields[2]), Inode: uint32(inode), state: uint8(state)}
		if s.Local.IsValid() {
			all = append(all, s)
		}
	}
	return all, nil
}

// tableAddress parses an address, which is hexadecimal in words of the machine's byte order.
func tableAddress(text string) netip.AddrPort {
	host, number, _ := strings.Cut(text, ":")
	b, _ := hex.DecodeString(host)
	for word := b; len(word) >= 4; word = word[4:] {
		binary.NativeEndian.PutUint32(word, binary.BigEndian.Uint32(word))
	}
	addr, _ := netip.AddrFromSlice(b)
	port, _ := strconv.ParseUint(number, 16, 16)
	return normalizedAddrPort(addr, uint16(port))
}
