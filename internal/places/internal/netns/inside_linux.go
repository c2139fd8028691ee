package netns

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strconv"
	"syscall"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// wrapFlag, as the first argument, makes any program that imports this package the wrapper. The
// others are the descriptor of a socket to its parent, the address with its prefix length, and the
// program's path and arguments. Without a program, the wrapper makes sockets for a Dialer.
const wrapFlag = "--stalemate-network"

// The wrapper is here and not a command, so that it also works in tests and in users' programs.
// During init the goroutine stays on its thread, whose capabilities the program inherits.
func init() {
	if len(os.Args) < 4 || os.Args[1] != wrapFlag {
		return
	}
	parent, _ := strconv.Atoi(os.Args[2])
	unix.CloseOnExec(parent)
	wire, err := setUpInterfaces(os.Args[3])
	if sendDescriptor(parent, wire, err) != nil || err != nil {
		unix.Exit(1)
	}
	if len(os.Args) < 6 {
		makeSockets(parent)
		unix.Exit(0)
	}
	if err = unix.Prctl(unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0); err == nil {
		err = syscall.Exec(os.Args[4], os.Args[5:], os.Environ())
	}
	fmt.Fprintf(os.Stderr, "%s: %v\n", os.Args[4], err)
	unix.Exit(127)
}

// setUpInterfaces sets up the interfaces of this namespace, and returns the wire.
func setUpInterfaces(address string) (wire int, err error) {
	prefix, err := netip.ParsePrefix(address)
	if err != nil {
		return -1, err
	}
	// Servers may use any port, and should see no address but their own. Neither is essential.
	_ = os.WriteFile("/proc/sys/net/ipv4/ip_unprivileged_port_start", []byte("0"), 0)
	_ = os.WriteFile("/proc/sys/net/ipv6/conf/default/disable_ipv6", []byte("1"), 0)

	h, err := netlink.NewHandle(unix.NETLINK_ROUTE)
	if err != nil {
		return -1, err
	}
	defer h.Close()
	near := netlink.NewVeth(netlink.NewLinkAttrs())
	near.Name, near.HardwareAddr, near.PeerName = "eth0", hardwareAddress, "wire"
	if err := h.LinkAdd(near); err != nil {
		return -1, fmt.Errorf("creating a veth pair: %w", err)
	}
	far, err := h.LinkByName(near.PeerName)
	if err != nil {
		return -1, err
	}
	const loopback = 1 // its index
	err = errors.Join(
		h.LinkSetUp(&netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: loopback}}),
		h.LinkSetARPOff(near), h.LinkSetUp(far), h.LinkSetUp(near),
		h.AddrAdd(near, &netlink.Addr{IPNet: ipNet(prefix)}),
		h.RouteAdd(&netlink.Route{LinkIndex: near.Index, Scope: netlink.SCOPE_LINK, Dst: ipNet(multicast)}),
	)
	if err != nil {
		return -1, fmt.Errorf("setting up %s: %w", near.Name, err)
	}
	return packetSocket(far.Attrs().Index)
}

var multicast = netip.MustParsePrefix("224.0.0.0/4")

func ipNet(p netip.Prefix) *net.IPNet {
	return &net.IPNet{IP: p.Addr().AsSlice(), Mask: net.CIDRMask(p.Bits(), 32)}
}

// bufferSize is how much a wire holds until it is read, if net.core.rmem_max allows that.
const bufferSize = 4 << 20

// packetSocket opens a socket for the IPv4 frames of an interface.
func packetSocket(index int) (int, error) {
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return -1, fmt.Errorf("opening a packet socket: %w", err)
	}
	ipv4 := binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, unix.ETH_P_IP))
	return fd, errors.Join(
		// With this header, large segments and unfinished checksums pass as they do on a veth.
		unix.SetsockoptInt(fd, unix.SOL_PACKET, unix.PACKET_VNET_HDR, 1),
		// The queue of a new interface may drop frames for up to a second.
		unix.SetsockoptInt(fd, unix.SOL_PACKET, unix.PACKET_QDISC_BYPASS, 1),
		unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUF, bufferSize),
		unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: ipv4, Ifindex: index}),
	)
}

// makeSockets answers each message of the parent with a TCP socket, until the parent is gone.
func makeSockets(parent int) {
	for {
		n, err := unix.Read(parent, make([]byte, 1))
		if err == unix.EINTR {
			continue
		}
		if n <= 0 {
			return
		}
		fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
		if sendDescriptor(parent, fd, err) != nil {
			return
		}
	}
}

// sendDescriptor gives a descriptor to the parent, or the error that prevented it.
func sendDescriptor(parent, fd int, failure error) error {
	if failure != nil {
		return unix.Sendmsg(parent, []byte(failure.Error()), nil, nil, 0)
	}
	defer unix.Close(fd)
	return unix.Sendmsg(parent, []byte{0}, unix.UnixRights(fd), nil, 0)
}
