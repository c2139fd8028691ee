package own

import (
	"fmt"
	"maps"
	"net"
	"os"
	"strings"
)

// The placeholders for the two parts of the address at which clients reach a node. A node or a port
// with the same name hides them.
const (
	ipName         = "ip"
	clientPortName = "client-port"
)

// The placeholders for all nodes. A node or a port with the same name hides them.
const (
	nodesName     = "nodes"
	addressesName = "addresses"
)

// withLists adds the placeholders for all nodes to values, one for each that the nodes have there:
//
//	${nodes}       n1=${n1} n2=${n2}
//	${nodes.ip}    n1=${n1.ip} n2=${n2.ip}
//	${addresses}   ${n1} ${n2}
func (f *file) withLists(values map[string]string) map[string]string {
	lists := map[string][]string{}
	for _, node := range f.names() {
		for name, value := range values {
			if part, ok := strings.CutPrefix(name, node+"."); ok {
				list := nodesName + "." + part
				lists[list] = append(lists[list], node+"="+value)
			}
		}
		if address, ok := values[node]; ok {
			lists[nodesName] = append(lists[nodesName], node+"="+address)
			lists[addressesName] = append(lists[addressesName], address)
		}
	}
	all := map[string]string{}
	for name, list := range lists {
		all[name] = strings.Join(list, " ")
	}
	maps.Copy(all, values)
	return all
}

// addHostAndPort adds the host and the port of an address to values.
func addHostAndPort(values map[string]string, prefix, address string) {
	values[prefix+ipName], values[prefix+clientPortName], _ = net.SplitHostPort(address)
}

// addressValues returns the parts of the addresses of all nodes, such as ${n2.ip}.
func (f *file) addressValues(address func(node string) string) map[string]string {
	values := map[string]string{}
	for _, n := range f.names() {
		addHostAndPort(values, n+".", address(n))
	}
	if !f.usesUsersHosts() {
		maps.Copy(values, f.store.placeholderValues(address))
	}
	return values
}

// nodeValues returns the placeholders in the command of a node: its folder, the addresses, the ports
// at which it listens, and the ports at which it reaches the others, over links that can be cut.
// port returns the port of a node: "" means the one at which the node itself listens.
func (f *file) nodeValues(name, dir string, address func(node string) string, port func(to string, i int) int) map[string]string {
	values := f.addressValues(address)
	addHostAndPort(values, "", address(name))
	addHostAndPort(values, "self.", address(name))
	values["node"], values["dir"], values["stalemate"] = name, dir, thisProgram()
	for i, p := range f.ports {
		values[p] = fmt.Sprint(port("", i))
		values["self."+p] = fmt.Sprint(port(name, i))
		for _, other := range f.names() {
			values[other+"."+p] = fmt.Sprint(port(other, i))
		}
	}
	if !f.ownAddresses() {
		maps.Copy(values, f.store.placeholderValues(func(server string) string { return fmt.Sprint("127.0.0.1:", port(server, 0)) }))
	}
	return f.withLists(values)
}

// clientValues returns the placeholders in the command of a client: its node, the address
// of that and of every other node, the path on which it reads and, for containers, their proxy.
func (f *file) clientValues(node, path string, address func(node string) string, proxy string) map[string]string {
	values := f.addressValues(address)
	if f.usesUsersHosts() {
		values["proxy"] = proxy
	}
	addHostAndPort(values, "", address(node))
	values["address"] = address(node)
	values["node"] = node
	values["path"] = path
	for _, n := range f.names() {
		values[n] = address(n)
	}
	return f.withLists(values)
}

// setupValues returns the placeholders of setup: where clients reach each node and, for
// processes, the ports at which the other nodes do.
func (f *file) setupValues(address func(node string) string, peerPorts map[string]string) map[string]string {
	values := f.addressValues(address)
	values["stalemate"] = thisProgram()
	for _, node := range f.names() {
		values[node] = address(node)
		for _, port := range f.ports {
			if !f.usesUsersHosts() {
				values[node+"."+port] = peerPorts[node+"."+port]
			}
		}
	}
	return f.withLists(values)
}

// thisProgram returns the path of this program, for files that use its key-value
// store.
func thisProgram() string {
	path, err := os.Executable()
	if err != nil {
		return "stalemate"
	}
	return path
}
