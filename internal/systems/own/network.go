package own

import (
	"context"
	"fmt"
	"net"
	"os/exec"
	"slices"
	"strconv"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/places"
)

// ownAddresses reports whether the nodes are processes with their own IP addresses. They are if a
// command names such an address, or if ports gives the number of the port that all of them use.
func (f *file) ownAddresses() bool {
	switch {
	case f.foreign || f.usesUsersHosts() || len(f.nodes) == 0 || slices.Contains(f.ports, ipName):
		return false
	case portNumber(f.ports[0]) != 0 && !f.nodesUse(f.ports[0]):
		return true
	}
	return f.nodesUse(ipName) || slices.ContainsFunc(append(f.names(), "self"), func(node string) bool { return f.nodesUse(node + "." + ipName) })
}

// nodesUse reports whether the command of any node has a placeholder.
func (f *file) nodesUse(name string) bool {
	return slices.ContainsFunc(f.nodes, func(n node) bool { return uses(n.command, name) })
}

// portNumber returns the port that an entry of ports is, or 0 if it is a name.
func portNumber(entry string) int {
	n, err := strconv.ParseUint(entry, 10, 16)
	if err != nil {
		return 0
	}
	return int(n)
}

// firstNamedPort is the lowest number of a port that has a name, on nodes with their own addresses.
const firstNamedPort = 7001

// portNumbers returns the ports of nodes with their own addresses.
func (f *file) portNumbers() []int {
	numbers := make([]int, len(f.ports))
	next := firstNamedPort
	for i, entry := range f.ports {
		if numbers[i] = portNumber(entry); numbers[i] == 0 {
			for slices.Contains(f.ports, strconv.Itoa(next)) {
				next++
			}
			numbers[i] = next
			next++
		}
	}
	return numbers
}

// checkPorts returns an error if it is not known at which port clients reach the nodes.
func (f *file) checkPorts() error {
	if first := f.ports[0]; f.ownAddresses() && f.needsPort() && portNumber(first) == 0 && !f.nodesUse(first) && !f.nodesUse("self."+first) && !f.nodesUse(clientPortName) {
		return f.fail(max(f.line["ports"], f.line["processes"]), "expected the port at which the nodes listen for clients: give its number, as in ports: 6379, or use ${%s} in their commands", first)
	}
	return nil
}

// findNetwork returns why the nodes cannot have their own addresses on this machine, or nil.
func (f *file) findNetwork() error {
	if err := places.FindNetwork(); err != nil {
		return fmt.Errorf("%s gives each node its own IP address, but %w\nInstead, the nodes can share 127.0.0.1: see docs/reference/experiment-files.md#nodes-behind-proxies", f.path, err)
	}
	return nil
}

// dialFunc opens a connection to a node, as net.Dialer.DialContext does.
type dialFunc func(ctx context.Context, network, address string) (net.Conn, error)

// dial is how the built-in clients reach the nodes.
func (c *cluster) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if c.network != nil {
		return c.network.Dial(ctx, address)
	}
	return inflight.Dial(ctx, network, address)
}

// commandStarter returns the local.Command.Starter for a command that has to reach the nodes.
func (c *cluster) commandStarter() func(*exec.Cmd) error {
	if c.network == nil {
		return nil
	}
	return c.network.Join
}
