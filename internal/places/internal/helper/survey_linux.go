package helper

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
)

// Some fields of /proc/PID/stat, counted from the state.
const (
	parentField    = 1
	sessionField   = 3
	startTimeField = 19
)

// statNumber returns a field of a process, or 0 if that has ended.
func statNumber(process, field int) int {
	fields := statFields(fmt.Sprintf("/proc/%d/stat", process))
	if len(fields) <= field {
		return 0
	}
	n, _ := strconv.Atoi(string(fields[field]))
	return n
}

// processTree has the parent of each process that runs.
type processTree map[int]int

func readProcessTree() processTree {
	tree := processTree{}
	for _, process := range numbersIn("/proc") {
		if !hasEnded(process) {
			tree[process] = statNumber(process, parentField)
		}
	}
	return tree
}

// isInFamily reports whether a process is root or one of its descendants.
func (tree processTree) isInFamily(process, root int) bool {
	for range len(tree) { // a tree that was read while processes ended may have a cycle
		if process == root || process == 0 {
			break
		}
		process = tree[process]
	}
	return process == root && root != 0
}

// selectProcesses returns the matching processes in ascending order.
func (tree processTree) selectProcesses(matches func(process int) bool) []int {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(tree)), func(process int) bool { return !matches(process) })
}

// socketHolders returns the processes that have each socket open, by its inode.
func socketHolders() map[uint32][]int {
	holders := map[uint32][]int{}
	descriptors, _ := filepath.Glob("/proc/[0-9]*/fd/*")
	for _, descriptor := range descriptors {
		target, _ := os.Readlink(descriptor)
		var inode uint32
		if _, err := fmt.Sscanf(target, "socket:[%d]", &inode); err == nil {
			process, _ := strconv.Atoi(strings.Split(descriptor, "/")[2])
			holders[inode] = append(holders[inode], process)
		}
	}
	return holders
}

// socketTable has the processes of this host and their sockets at one time.
type socketTable struct {
	tree    processTree
	sockets []socket
	holders map[uint32][]int // see socketHolders
}

func readSocketTable() (socketTable, error) {
	sockets, err := listSockets()
	return socketTable{tree: readProcessTree(), sockets: sockets, holders: socketHolders()}, err
}

// listServers returns the servers of this host without their units. It leaves out the first process and sshd, and
// anything else that this helper descends from.
func (t socketTable) listServers() (servers []Server) {
	var listeners []int
	for _, s := range t.sockets {
		for _, process := range t.holders[s.inode] {
			if s.state == netlink.TCP_LISTEN && process != 1 && !t.tree.isInFamily(os.Getpid(), process) {
				listeners = append(listeners, process)
			}
		}
	}
	slices.Sort(listeners)
	for _, root := range slices.Compact(listeners) {
		isWorker := slices.ContainsFunc(t.sockets, func(s socket) bool {
			return s.state == netlink.TCP_LISTEN && slices.Contains(t.holders[s.inode], root) && inheritedFromParent(t.tree, root, t.holders[s.inode])
		})
		if !isWorker {
			servers = append(servers, t.describeFamily(root))
		}
	}
	return servers
}

// describeFamily describes a process and its descendants as a server.
func (t socketTable) describeFamily(root int) Server {
	isOfServer := func(process int) bool { return t.tree.isInFamily(process, root) }
	own := xslices.Filter(t.sockets, func(s socket) bool { return slices.ContainsFunc(t.holders[s.inode], isOfServer) })
	return describeServer(root, own, t.holders)
}

func listServersWithUnits() ([]Server, error) {
	table, err := readSocketTable()
	return table.withManagers(xslices.ConvertAll(table.listServers(), table.withOwnUnit)), err
}

// inheritedFromParent reports whether a process shares a socket with its parent. That does not count if the parent is
// the first process, which opens the sockets of some services for them.
func inheritedFromParent(tree processTree, process int, holders []int) bool {
	return tree[process] != 1 && slices.Contains(holders, tree[process])
}

// describeServer is given the sockets of a process and its descendants. The ports at which only a descendant listens
// belong to another server, such as a database below its supervisor.
func describeServer(root int, sockets []socket, holders map[uint32][]int) Server {
	server := Server{PID: root, Program: programName(root)}
	var familyPorts []uint16
	for _, s := range sockets {
		if s.state != netlink.TCP_LISTEN {
			continue
		}
		familyPorts = append(familyPorts, s.near.Port())
		if slices.Contains(holders[s.inode], root) {
			server.Ports = append(server.Ports, int(s.near.Port()))
		}
	}
	slices.Sort(server.Ports)
	server.Ports = slices.Compact(server.Ports)
	for _, s := range sockets {
		if s.state == netlink.TCP_ESTABLISHED && !slices.Contains(familyPorts, s.near.Port()) {
			server.Outgoing = append(server.Outgoing, Connection{s.near, s.far})
		}
	}
	return server
}

// serverAt returns the server that listens at a port, without its unit. Its PID is 0 if there is none.
func (t socketTable) serverAt(port int) Server {
	return xslices.Find(t.listServers(), func(s Server) bool { return slices.Contains(s.Ports, port) })
}

// javaClass matches an argument such as kafka.Kafka.
var javaClass = regexp.MustCompile(`^(?:[a-z]\w*\.)+[A-Z]\w*$`)

func programName(process int) string {
	name := commandName(process)
	arguments, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", process))
	for argument := range bytes.SplitSeq(arguments, []byte{0}) {
		if name == "java" && javaClass.Match(argument) {
			return name + " " + string(argument)
		}
	}
	return name
}

func commandName(process int) string {
	name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", process))
	return strings.TrimSpace(string(name))
}

func listOwnersPrograms(tree processTree) map[int][]string {
	byUser := map[uint32][]string{}
	for process := range tree {
		var status unix.Stat_t
		if unix.Stat(fmt.Sprint("/proc/", process), &status) == nil {
			byUser[status.Uid] = xslices.AppendNew(byUser[status.Uid], programName(process))
		}
	}
	byPort := map[int][]string{}
	sockets, _ := listSockets() // listServersWithUnits reports the error
	for _, s := range sockets {
		if s.state == netlink.TCP_LISTEN {
			byPort[int(s.near.Port())] = byUser[s.user]
		}
	}
	return byPort
}

func surveyHost() (Host, error) {
	name, nameErr := os.Hostname()
	addresses, addressErr := ownAddresses()
	servers, err := listServersWithUnits()
	addresses = slices.DeleteFunc(addresses, func(a netip.Addr) bool { return !a.IsGlobalUnicast() })
	return Host{Name: name, Addresses: addresses, Servers: servers, OwnersPrograms: listOwnersPrograms(readProcessTree())}, cmp.Or(nameErr, addressErr, err)
}
