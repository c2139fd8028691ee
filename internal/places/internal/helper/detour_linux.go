package helper

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/internal/places/links"
)

// detour takes the packets to some addresses out of the network stack, and puts them back later.
type detour struct {
	tun   *os.File
	index int // of its interface
	table int // of its routes; 0 for the main one

	mu sync.RWMutex
	// exits has a raw socket for each diverted address. They share none, since the packets to a peer
	// that has ended fill its buffer.
	exits map[netip.Addr]int
	// entrances has the raw sockets for packets to the container itself, by their address family.
	entrances map[int]int
	filters   savedPathFilters
}

const (
	tunName = "stalemate%d"
	// tunQueue is how many packets may wait to be read.
	tunQueue = 8192
	// tunMTU is the largest possible MTU. Each route has the MTU of its exit.
	tunMTU = 1<<16 - 1
)

func openDetour() (*detour, error) {
	fd, err := openTUN()
	if errors.Is(err, unix.EPERM) {
		err = fmt.Errorf("%w; faults of the network need this device, which some container runtimes deny, such as runc 1.2.0 to 1.2.3", err)
	}
	if err != nil {
		return nil, fmt.Errorf("/dev/net/tun: %w", err)
	}
	index, err := createTUN(fd)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("creating a TUN interface: %w", err), unix.Close(fd))
	}
	return &detour{tun: os.NewFile(uintptr(fd), "tun"), index: index, exits: map[netip.Addr]int{}, entrances: map[int]int{}, filters: savedPathFilters{}}, nil
}

// openTUN opens the device of TUN interfaces. A pod's container has no file for it, but may create one.
func openTUN() (fd int, err error) {
	const device, major, minor = "/dev/net/tun", 10, 200
	if _, err := os.Stat(device); errors.Is(err, fs.ErrNotExist) {
		_ = os.Mkdir(filepath.Dir(device), 0o755) // it may exist
		if err := unix.Mknod(device, unix.S_IFCHR|0o600, int(unix.Mkdev(major, minor))); err != nil {
			return 0, err
		}
	}
	return unix.Open(device, unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
}

func createTUN(fd int) (index int, err error) {
	request, err := unix.NewIfreq(tunName)
	if err != nil {
		return 0, err
	}
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, request); err != nil {
		return 0, err
	}
	link, err := netlink.LinkByName(request.Name())
	if err != nil {
		return 0, err
	}
	return link.Attrs().Index, errors.Join(netlink.LinkSetTxQLen(link, tunQueue), netlink.LinkSetMTU(link, tunMTU), netlink.LinkSetUp(link))
}

// divertAddresses makes the packets to these addresses, and no others, take the detour.
func (d *detour) divertAddresses(addresses []netip.Addr) (err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for address, exit := range d.exits {
		if !slices.Contains(addresses, address) {
			err = errors.Join(err, netlink.RouteDel(d.routeFor(address)), unix.Close(exit))
			delete(d.exits, address)
		}
	}
	for _, address := range addresses {
		if _, diverted := d.exits[address]; diverted {
			continue
		}
		if failed := d.add(address); failed != nil {
			err = errors.Join(err, fmt.Errorf("the route to %v: %w", address, failed))
		}
	}
	return err
}

// routeFor returns the route into the detour. It is more specific than any other to the address.
func (d *detour) routeFor(to netip.Addr) *netlink.Route {
	return &netlink.Route{LinkIndex: d.index, Table: d.table, Dst: prefixOf(to)}
}

func (d *detour) add(address netip.Addr) error {
	usual, err := netlink.RouteGet(address.AsSlice())
	if errors.Is(err, unix.ENETUNREACH) { // it is on a network that the container cannot reach
		return nil
	}
	if err != nil {
		return err
	}
	link, err := net.InterfaceByIndex(usual[0].LinkIndex)
	if err != nil {
		return err
	}
	if err := errors.Join(d.openEntrance(familyOf(address)), d.filters.loosenFilter(link)); err != nil {
		return err
	}
	exit, err := rawSocket(familyOf(address))
	if err != nil {
		return err
	}
	route := d.routeFor(address)
	route.Src = usual[0].Src
	route.MTU = link.MTU
	// The kernel ignores the route for a socket that is bound to another interface.
	if err = unix.BindToDevice(exit, link.Name); err == nil {
		err = netlink.RouteAdd(route)
	}
	if err != nil {
		return errors.Join(err, unix.Close(exit))
	}
	d.exits[address] = exit
	return nil
}

func (d *detour) openEntrance(family int) error {
	if _, open := d.entrances[family]; open {
		return nil
	}
	entrance, err := rawSocket(family)
	if err == nil {
		d.entrances[family] = entrance
	}
	return err
}

func familyOf(address netip.Addr) int {
	if address.Is6() {
		return unix.AF_INET6
	}
	return unix.AF_INET
}

// rawSocket opens a socket that sends whole packets, and loses them rather than wait.
func rawSocket(family int) (int, error) {
	fd, err := unix.Socket(family, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.IPPROTO_RAW)
	return fd, os.NewSyscallError("socket", err)
}

// send sends a packet to a diverted address, or else to the container itself.
func (d *detour) send(packet []byte, outward bool) (int, error) {
	to := links.Receiver(packet)
	d.mu.RLock()
	defer d.mu.RUnlock()
	fd, open := d.entrances[familyOf(to)]
	if outward {
		fd, open = d.exits[to]
	}
	if !open {
		return 0, fmt.Errorf("no route to %v", to)
	}
	var address unix.Sockaddr = &unix.SockaddrInet6{Addr: to.As16()}
	if to.Is4() {
		address = &unix.SockaddrInet4{Addr: to.As4()}
	}
	return len(packet), unix.Sendto(fd, packet, 0, address)
}

// close leaves the network as it was. The mesh has ended, and closed the TUN interface.
func (d *detour) close() error {
	for _, fd := range d.exits {
		_ = unix.Close(fd)
	}
	for _, fd := range d.entrances {
		_ = unix.Close(fd)
	}
	return d.filters.restoreFilters()
}

// containerWire is the links.Wire of the container itself.
type containerWire struct{ *detour }

// Read skips the multicasts with which the kernel announces a new interface.
func (w containerWire) Read(packet []byte) (int, error) {
	for {
		n, err := w.tun.Read(packet)
		if err != nil || !links.Receiver(packet[:n]).IsMulticast() {
			return n, err
		}
	}
}

func (w containerWire) Write(packet []byte) (int, error) { return w.send(packet, false) }
func (w containerWire) Close() error                     { return w.tun.Close() }
func (containerWire) Header() []byte                     { return nil }

// peerWire is the wire of a peer. Nothing is read from it, since the peer's packets reach the container
// directly.
type peerWire struct {
	*detour
	closed chan struct{}
	once   *sync.Once
}

func newOutward(d *detour) peerWire { return peerWire{d, make(chan struct{}), new(sync.Once)} }

func (w peerWire) Read([]byte) (int, error) {
	<-w.closed
	return 0, os.ErrClosed
}

func (w peerWire) Write(packet []byte) (int, error) { return w.send(packet, true) }
func (peerWire) Header() []byte                     { return nil }

func (w peerWire) Close() error {
	w.once.Do(func() { close(w.closed) })
	return nil
}
