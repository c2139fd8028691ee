//go:build linux && (amd64 || arm64)

package disk

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"
)

// addressArguments are the calls that dial, and their argument with the address, which its length
// follows, or with the messages.
var addressArguments = map[uint32]int{unix.SYS_CONNECT: 1, unix.SYS_SENDTO: 4, unix.SYS_SENDMSG: 1, unix.SYS_SENDMMSG: 1}

// unheldFlag in the flags of sendmsg lets the wrapper send its listener, before anybody could answer.
// It is MSG_SYN, which programs do not use and Unix sockets ignore.
const unheldFlag = unix.MSG_SYN

// dial reports the addresses of a call, and lets the call continue.
func (d *Disk) dial(l *listener, r request, arg int) {
	defer l.answerCall(r.id, 0)
	// read fills as much as it can of a buffer from the caller's memory.
	read := func(address uint64, into []byte) []byte {
		if address == 0 || len(into) == 0 {
			return nil
		}
		n, err := r.read(address, into)
		switch {
		case errors.Is(err, unix.EFAULT) || !l.isCallWaiting(r.id): // the call does nothing
			return nil
		case err != nil:
			d.missed.Store(true)
			return nil
		}
		return into[:n]
	}
	report := func(address uint64, length uint32) {
		if to, ok := internetAddress(read(address, make([]byte, min(length, unix.SizeofSockaddrInet6)))); ok {
			d.config.Dialled(to)
		}
	}
	// Both struct msghdr and struct mmsghdr begin with the address and its length.
	const begin, size, maxMessages = 12, 64, 1024
	count := uint32(1)
	switch r.number {
	case unix.SYS_SENDMSG:
	case unix.SYS_SENDMMSG:
		count = min(uint32(r.args[arg+1]), maxMessages)
	default:
		report(r.args[arg], uint32(r.args[arg+1]))
		return
	}
	for m := range slices.Chunk(read(r.args[arg], make([]byte, size*count)), size) {
		if len(m) >= begin {
			report(binary.NativeEndian.Uint64(m), binary.NativeEndian.Uint32(m[8:]))
		}
	}
}

// internetAddress decodes a struct sockaddr_in or sockaddr_in6.
func internetAddress(raw []byte) (_ netip.AddrPort, ok bool) {
	if len(raw) < unix.SizeofSockaddrInet4 {
		return netip.AddrPort{}, false
	}
	var host netip.Addr
	switch family := binary.NativeEndian.Uint16(raw); {
	case family == unix.AF_INET:
		host, ok = netip.AddrFromSlice(raw[4:8])
	case family == unix.AF_INET6 && len(raw) >= 24:
		host, ok = netip.AddrFromSlice(raw[8:24])
	}
	return netip.AddrPortFrom(host.Unmap(), binary.BigEndian.Uint16(raw[2:])), ok
}

// SeesDials reports whether Config.Dialled has been told every address so far. A process can
// forbid others to read its memory.
func (d *Disk) SeesDials() bool { return d.config.Dialled != nil && !d.missed.Load() }
