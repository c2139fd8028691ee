package helper

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
)

// A manager is the main process of a unit that keeps a connection to a server of that unit, as Patroni does to
// PostgreSQL. It decides the server's role, and may restart it. So faults treat the whole unit as the server.
//
// The connection tells a manager from sshd, cron or a runner of CI, in whose unit a server may have been started by hand.

// managerOf returns the manager of a server in a unit, or 0.
func (t socketTable) managerOf(server int, unit string) int {
	main := mainProcessOf(unit)
	if main == 0 || t.tree.isInFamily(main, server) {
		return 0
	}
	isOfServer := func(process int) bool { return t.tree.isInFamily(process, server) }
	for own, peer := range t.localPeers() {
		if slices.Contains(t.holders[own], main) && slices.ContainsFunc(t.holders[peer], isOfServer) {
			return main
		}
	}
	return 0
}

// localPeers returns the other end of each connection within this host, by the inodes of the sockets.
func (t socketTable) localPeers() map[uint32]uint32 {
	inodes := map[Connection]uint32{}
	for _, s := range t.sockets {
		inodes[Connection{Near: s.near, Far: s.far}] = s.inode
	}
	peers, _ := listUnixPeers() // without them, a manager is missed, and kills are refused
	for c, inode := range inodes {
		if peer, isLocal := inodes[Connection{Near: c.Far, Far: c.Near}]; isLocal {
			peers[inode] = peer
		}
	}
	return peers
}

// withManagers gives each server the connections of its manager. It also gets the manager's ports, unless the manager
// is a server with a unit in its own right.
func (t socketTable) withManagers(servers []Server) []Server {
	var merged []int
	for i := range servers {
		server := &servers[i]
		if server.Manager == 0 {
			continue
		}
		manager := t.describeFamily(server.Manager)
		server.Outgoing = append(server.Outgoing, manager.Outgoing...)
		hasOwnUnit := slices.ContainsFunc(servers, func(s Server) bool { return s.PID == manager.PID && s.Unit != "" })
		if !hasOwnUnit {
			server.Ports = append(server.Ports, manager.Ports...)
			merged = append(merged, manager.PID)
		}
	}
	return slices.DeleteFunc(servers, func(s Server) bool { return slices.Contains(merged, s.PID) })
}

// watchdogDevices is the beginning of their paths.
const watchdogDevices = "/dev/watchdog"

var errHoldsWatchdog = errors.New("its unit has armed the watchdog device, so a pause or a kill would reboot the host; " +
	"turn the watchdog off for the test, or use terminate and faults of the network")

// hasFileOpen reports whether a process has a file open whose path begins with a prefix.
func hasFileOpen(process int, prefix string) bool {
	dir := fmt.Sprintf("/proc/%d/fd", process)
	return slices.ContainsFunc(numbersIn(dir), func(descriptor int) bool {
		path, _ := os.Readlink(fmt.Sprint(dir, "/", descriptor))
		return strings.HasPrefix(path, prefix)
	})
}
