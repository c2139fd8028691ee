package helper

import (
	"bytes"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/vishvananda/netlink"
)

// socket is a TCP socket of this network namespace.
type socket struct {
	near, far   netip.AddrPort
	state       uint8
	inode, user uint32
}

func listSockets() (all []socket, err error) {
	for _, family := range []uint8{syscall.AF_INET, syscall.AF_INET6} {
		some, err := netlink.SocketDiagTCP(family)
		if err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) && family == syscall.AF_INET {
			return nil, fmt.Errorf("listing sockets: %w", err)
		}
		for _, s := range some {
			near, _ := netip.AddrFromSlice(s.ID.Source)
			far, _ := netip.AddrFromSlice(s.ID.Destination)
			all = append(all, socket{
				near: netip.AddrPortFrom(near.Unmap(), s.ID.SourcePort), far: netip.AddrPortFrom(far.Unmap(), s.ID.DestinationPort),
				state: s.State, inode: s.INode, user: s.UID,
			})
		}
	}
	return all, nil
}

// engineResolver is where Docker's own name server listens in a container.
var engineResolver = netip.AddrFrom4([4]byte{127, 0, 0, 11})

// Look returns what this container does now. With ownPorts, only the ports of its processes count.
func Look(ownPorts bool) (View, error) {
	sockets, err := listSockets()
	if err != nil {
		return View{}, err
	}
	var own map[string]bool
	if ownPorts {
		own = openFiles()
	}
	view := View{Worked: otherProcessesCPUTime()}
	listening := map[uint16]bool{}
	for _, s := range sockets {
		if s.state != netlink.TCP_LISTEN {
			continue
		}
		listening[s.near.Port()] = true
		foreign := ownPorts && !own[fmt.Sprintf("socket:[%d]", s.inode)]
		if !foreign && s.near.Addr() != engineResolver {
			view.Listening = append(view.Listening, s.near)
		}
	}
	for _, s := range sockets {
		switch {
		case s.state == netlink.TCP_LISTEN || s.state == netlink.TCP_SYN_SENT:
		case listening[s.near.Port()]:
			view.Callers = append(view.Callers, s.far)
		case s.state == netlink.TCP_ESTABLISHED:
			view.Outgoing = append(view.Outgoing, Connection{s.near, s.far})
			fallthrough
		default:
			view.Dialled = append(view.Dialled, s.far)
		}
	}
	slices.SortFunc(view.Listening, netip.AddrPort.Compare)
	slices.SortFunc(view.Dialled, netip.AddrPort.Compare)
	view.Dialled = slices.Compact(view.Dialled)
	return view, nil
}

// openFiles returns what the descriptors of all processes lead to, such as "socket:[1234]".
func openFiles() map[string]bool {
	open := map[string]bool{}
	descriptors, _ := filepath.Glob("/proc/[0-9]*/fd/*")
	for _, d := range descriptors {
		if target, err := os.Readlink(d); err == nil {
			open[target] = true
		}
	}
	return open
}

// otherProcessesCPUTime returns the processor time of the other processes and of their children that have ended.
func otherProcessesCPUTime() (total time.Duration) {
	const (
		tick      = 10 * time.Millisecond // USER_HZ is 100 on every platform of a release
		userField = 11                    // counted from the state; the three other times follow it
	)
	files, _ := filepath.Glob("/proc/[0-9]*/stat")
	for _, file := range files {
		fields := statFields(file)
		if len(fields) < userField+4 || file == fmt.Sprintf("/proc/%d/stat", os.Getpid()) {
			continue
		}
		for _, field := range fields[userField : userField+4] {
			ticks, _ := strconv.Atoi(string(field))
			total += time.Duration(ticks) * tick
		}
	}
	return total
}

// statFields returns the fields of a file such as /proc/1/stat, from the state on. It returns none for a
// process that has ended.
func statFields(file string) [][]byte {
	text, _ := os.ReadFile(file)
	return bytes.Fields(text[bytes.LastIndexByte(text, ')')+1:]) // the name may contain anything
}
