package kernel

import (
	"math/bits"
	"net/netip"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// resultBuffer is the caller's memory for an address or an option. size says how much room it has, and then how much
// is used. Both may be nil.
type resultBuffer struct {
	start *byte
	size  *uint32
}

func (c call) resultBufferArg(i int) resultBuffer {
	return resultBuffer{(*byte)(c.Pointer(i)), (*uint32)(c.Pointer(i + 1))}
}

func (r resultBuffer) put(value []byte) {
	if r.start != nil && r.size != nil {
		*r.size = uint32(copy(unsafe.Slice(r.start, *r.size), value))
	}
}

// bytesOf returns the memory of a value of C.
func bytesOf[T any](value *T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(value)), unsafe.Sizeof(*value))
}

// decodeCValue reads a value with C's memory layout from raw bytes.
func decodeCValue[T any](raw []byte) (value T, err error) {
	if memory := bytesOf(&value); copy(memory, raw) < len(memory) {
		return value, syscall.EINVAL
	}
	return value, nil
}

var broadcast = netip.AddrFrom4([4]byte{255, 255, 255, 255})

// readAddress reads a sockaddr.
func (c call) readAddress(s *socket, raw []byte) (address netip.AddrPort, err error) {
	a, err := decodeCValue[unix.RawSockaddrInet4](raw)
	ip := netip.AddrFrom4(a.Addr)
	switch {
	case err != nil:
	case a.Family == unix.AF_UNSPEC:
		err = c.refuseUnsupported("an address of AF_UNSPEC", syscall.EAFNOSUPPORT)
	case a.Family == unix.AF_INET6 && s.family == unix.AF_INET6:
		var long unix.RawSockaddrInet6
		long, err = decodeCValue[unix.RawSockaddrInet6](raw)
		ip = netip.AddrFrom16(long.Addr).Unmap()
	case a.Family != unix.AF_INET:
		err = syscall.EAFNOSUPPORT
	}
	if err == nil && (ip.IsMulticast() || ip == broadcast) {
		err = c.refuseUnsupported("multicast or broadcast", syscall.ENETUNREACH)
	}
	return netip.AddrPortFrom(ip, bits.ReverseBytes16(a.Port)), err
}

// putAddress writes a sockaddr of the socket's family.
func (s *socket) putAddress(a netip.AddrPort, to resultBuffer) {
	ip := a.Addr().As16()
	port := bits.ReverseBytes16(a.Port())
	if s.family == unix.AF_INET {
		to.put(bytesOf(&unix.RawSockaddrInet4{Family: unix.AF_INET, Port: port, Addr: [4]byte(ip[12:])}))
	} else {
		to.put(bytesOf(&unix.RawSockaddrInet6{Family: unix.AF_INET6, Port: port, Addr: ip}))
	}
}
