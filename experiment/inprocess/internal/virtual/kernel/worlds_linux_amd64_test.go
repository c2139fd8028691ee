package kernel

import (
	"context"
	"errors"
	"io/fs"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memdisk"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memnet"
	"github.com/stalemate-io/stalemate/internal/systems"
)

var (
	hostNames = []string{"a", "b"}
	hostIPs   = []string{"10.77.0.1", "10.77.0.2"}
)

// simulation is a world on our kernel.
type simulation struct {
	*Kernel
	network  *memnet.Network
	disk     *memdisk.Disk
	healDisk func()
	// asGuest makes each call go through copies of its data, and compares it with the outlook of its socket.
	asGuest  bool
	outlooks map[*socket]outlook
}

func inSimulation(t *testing.T, asGuest bool, f func(world)) {
	synctest.Test(t, func(t *testing.T) {
		dir, err := filepath.EvalSymlinks(t.TempDir())
		check(err)
		s := &simulation{network: memnet.New(hostNames, memnet.Conditions{}, rand.New(rand.NewPCG(1, 1))), healDisk: func() {}}
		s.asGuest = asGuest
		s.outlooks = map[*socket]outlook{}
		s.Kernel = New(func(r Remark) { t.Error(r) })
		s.disk = memdisk.New(memdisk.Options{
			Dir: dir, Waiting: new(atomic.Int64), SyncTime: func() time.Duration { return 0 }, MayFail: func() bool { return true },
		})
		s.Add(1, &Process{Sockets: s.network.Host("a").Boot(), Files: s.disk.Mount(), Dir: dir})
		s.Add(2, &Process{Sockets: s.network.Host("b").Boot(), Dir: os.DevNull})
		f(s)
	})
}

func (s *simulation) call(host int, number uintptr, args [6]uintptr) (int, error) {
	if s.asGuest {
		return s.callAsGuest(seeded.Process(1+host), &seeded.SystemCall{Number: number, Args: args})
	}
	return s.handleSyscall(seeded.Process(1+host), &seeded.SystemCall{Number: number, Args: args})
}

func (s *simulation) setCut(from int, cut bool) {
	change := s.network.Heal
	if cut {
		change = s.network.Cut
	}
	check(change(hostNames[from], hostNames[1-from]))
}

func (s *simulation) setFull(full bool) {
	s.healDisk()
	_, s.healDisk, _ = s.disk.BreakDisk(systems.DiskFault{Full: full})
}

func (s *simulation) dir() string { return s.processes[1].Dir }

// restart damages each file before the power loss, which then has to restore it from the mirror. So any write that
// has missed the mirror shows.
func (s *simulation) restart() {
	p := newProgram(s, 0)
	check(filepath.WalkDir(s.dir(), func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			fd := p.try(0, unix.SYS_OPEN, p.buffer([]byte(name+"\x00")), unix.O_WRONLY)
			p.try(0, unix.SYS_WRITE, fd, p.buffer([]byte("damage")), len("damage"))
			p.try(0, unix.SYS_CLOSE, fd)
		}
		return err
	}))
	s.processes[1].Files.Detach()
	s.End(s.processes[1])
	_, err := s.disk.LosePower(context.Background(), systems.PowerCut{Names: true})
	check(err)
}

// linux is a world on the real kernel. Each host is a network namespace, and the disk is a small tmpfs.
type linux struct {
	namespaces []int
	mount      string
	filler     *os.File
}

// onLinuxNetwork uses up the thread of its goroutine.
func onLinuxNetwork(f func(world)) {
	runtime.LockOSThread()
	l := new(linux)
	for range hostNames {
		check(unix.Unshare(unix.CLONE_NEWNET))
		fd, err := unix.Open("/proc/thread-self/ns/net", unix.O_RDONLY, 0)
		check(err)
		defer unix.Close(fd)
		l.namespaces = append(l.namespaces, fd)
		_ = os.WriteFile("/proc/sys/net/ipv4/icmp_ratemask", []byte("0"), 0) // few programs would reach the limit
	}
	check(netlink.LinkAdd(&netlink.Veth{
		LinkAttrs: netlink.LinkAttrs{Name: hostNames[1], HardwareAddr: hardwareAddress(1), TxQLen: -1},
		PeerName:  hostNames[0], PeerHardwareAddr: hardwareAddress(0), PeerNamespace: netlink.NsFd(l.namespaces[0]),
	}))
	for host, name := range hostNames {
		check(netlink.LinkSetUp(l.device(host, "lo")))
		device := l.device(host, name)
		check(netlink.AddrAdd(device, &netlink.Addr{IPNet: &net.IPNet{IP: net.ParseIP(hostIPs[host]), Mask: net.CIDRMask(24, 32)}}))
		check(netlink.LinkSetUp(device))
	}
	for host, name := range hostNames {
		deadline := time.Now().Add(time.Minute)
		for l.device(host, name).Attrs().OperState != netlink.OperUp {
			if time.Now().After(deadline) {
				panic("timed out waiting for the device " + name + " to come up")
			}
			time.Sleep(10 * time.Millisecond)
		}
		l.setCut(host, false)
	}
	f(l)
}

func hardwareAddress(host int) net.HardwareAddr { return net.HardwareAddr{2, 0, 0, 0, 0, byte(host)} }

// device also moves the thread to the host.
func (l *linux) device(host int, name string) netlink.Link {
	check(unix.Setns(l.namespaces[host], unix.CLONE_NEWNET))
	device, err := netlink.LinkByName(name)
	check(err)
	return device
}

// setCut sends the packets to a hardware address that nobody has, so the sender does not learn of their loss.
func (l *linux) setCut(from int, cut bool) {
	to := hardwareAddress(1 - from)
	if cut {
		to = hardwareAddress(len(hostNames))
	}
	index := l.device(from, hostNames[from]).Attrs().Index
	check(netlink.NeighSet(&netlink.Neigh{LinkIndex: index, State: netlink.NUD_PERMANENT, IP: net.ParseIP(hostIPs[1-from]), HardwareAddr: to}))
}

func (l *linux) call(host int, number uintptr, args [6]uintptr) (int, error) {
	if number == unix.SYS_SOCKET && args[0] != unix.AF_UNIX {
		check(unix.Setns(l.namespaces[host], unix.CLONE_NEWNET))
	}
	return (&seeded.SystemCall{Number: number, Args: args}).PassOn()
}

// onLinuxDisk uses up the thread of its goroutine, which gets a working directory of its own.
func onLinuxDisk(f func(world)) {
	runtime.LockOSThread()
	mount, err := os.MkdirTemp("", "")
	check(err)
	check(unix.Mount("tmpfs", mount, "tmpfs", 0, "size=1m"))
	defer func() { check(unix.Unmount(mount, unix.MNT_DETACH)) }()
	l := &linux{mount: mount}
	l.filler, err = os.OpenFile(mount+"/filler", os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	check(errors.Join(err, os.Mkdir(l.dir(), 0o700), unix.Unshare(unix.CLONE_FS), unix.Chdir(l.dir())))
	defer l.filler.Close()
	f(l)
}

var megabyte = make([]byte, 1<<20)

func (l *linux) setFull(full bool) {
	if full {
		_, _ = l.filler.Write(megabyte) // as much as fits
	} else {
		check(l.filler.Truncate(0))
	}
}

func (l *linux) dir() string { return l.mount + "/dir" }
func (*linux) restart()      {}
