package ssh

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/places/internal/helper"
)

// This file decides which servers and ports of a host belong to the cluster. Faults leave all others alone.

// member is a host of the cluster.
type member struct {
	hostView
	// clientPort is 0 unless it is a node. listedPorts are those that the cluster's own list of members has for it.
	clientPort  int
	listedPorts []int

	// servers are those of the cluster. Pauses and kills hit the first. The list is empty if the helper is not root, and
	// cannot see them.
	servers []helper.Server
	// ports are those at which the servers of other hosts may reach them.
	ports []int
}

func (m *member) knownPorts() []int { return append([]int{m.clientPort}, m.listedPorts...) }

// call is a connection from a server of the cluster to a port of another server.
type call struct {
	program string // that listens
	port    int
}

// chooseServers sets the servers of each member: those at its known ports, and all that these are connected to, as a
// broker is to ZooKeeper. It returns the connections that lead from one host to another.
func chooseServers(members []*member) (calls []call) {
	for _, m := range members {
		for _, port := range m.knownPorts() {
			m.addServerAt(port)
		}
	}
	for before := -1; before < countServers(members); {
		before = countServers(members)
		for _, from := range members {
			for _, far := range from.farEnds() {
				to := memberAt(members, from, far.Addr())
				if to == nil {
					continue
				}
				to.addServerAt(int(far.Port()))
				if server, isFound := serverAt(to.servers, int(far.Port())); isFound && to != from {
					calls = xslices.AppendNew(calls, call{server.Program, int(far.Port())})
				}
			}
		}
	}
	return calls
}

func (m *member) addServerAt(port int) {
	server, isFound := serverAt(m.Servers, port)
	if _, isChosen := serverAt(m.servers, port); isFound && !isChosen {
		m.servers = append(m.servers, server)
	}
}

func serverAt(servers []helper.Server, port int) (_ helper.Server, isFound bool) {
	i := slices.IndexFunc(servers, func(s helper.Server) bool { return slices.Contains(s.Ports, port) })
	if i < 0 {
		return helper.Server{}, false
	}
	return servers[i], true
}

func countServers(members []*member) (n int) {
	for _, m := range members {
		n += len(m.servers)
	}
	return n
}

// farEnds returns what the member's servers are connected to.
func (m *member) farEnds() (all []netip.AddrPort) {
	for _, server := range m.servers {
		for _, c := range server.Outgoing {
			all = append(all, c.Far)
		}
	}
	return all
}

// memberAt returns the member that another reaches at an address, or nil.
func memberAt(members []*member, from *member, address netip.Addr) *member {
	if address.IsLoopback() {
		return from
	}
	return xslices.Find(members, func(m *member) bool { return slices.Contains(m.Addresses, address) })
}

// unnamedPartners has a sentence for each managed server that is connected to a machine outside the members. The store
// in which its manager keeps the leader's lock may be there, and a partition would then depose nobody.
func unnamedPartners(members []*member) (sentences []string) {
	for _, m := range members {
		for _, server := range m.servers {
			isOutside := func(c helper.Connection) bool { return memberAt(members, m, c.Far.Addr()) == nil }
			if i := slices.IndexFunc(server.Outgoing, isOutside); i >= 0 && server.Manager != 0 {
				sentences = append(sentences, fmt.Sprintf("%s on %s is connected to %s, which cannot be cut off; name that host too, with --ssh",
					server.Unit, m.name, server.Outgoing[i].Far))
			}
		}
	}
	return sentences
}

// firstEphemeralPort is where the range begins from which Linux takes the ports of outgoing connections.
const firstEphemeralPort = 32768

// portsOf returns the ports of a member that faults of the network hit. With sparesClients, the port for clients is
// one of them only if a server is seen to use it.
func portsOf(m *member, members []*member, calls []call, sparesClients bool) []int {
	ports := slices.Clone(m.listedPorts)
	for _, server := range m.servers {
		for _, port := range server.Ports {
			// A port that Java has chosen for JMX is another after a restart, and any program may then get the old one.
			isRandom := port >= firstEphemeralPort && port != m.clientPort && !isOpenElsewhere(port, m, members)
			if !isRandom {
				ports = append(ports, port)
			}
		}
	}
	if sparesClients {
		ports = slices.DeleteFunc(ports, func(port int) bool { return port == m.clientPort })
	}
	// A server may open a port only in some role, as ZooKeeper's leader does.
	for _, c := range calls {
		runsProgram := slices.ContainsFunc(m.servers, func(s helper.Server) bool { return s.Program == c.program })
		_, isTaken := serverAt(m.Servers, c.port)
		_, isOurs := serverAt(m.servers, c.port)
		if runsProgram && (isOurs || !isTaken) {
			ports = append(ports, c.port)
		}
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}

func isOpenElsewhere(port int, m *member, members []*member) bool {
	return slices.ContainsFunc(members, func(other *member) bool {
		_, isOpen := serverAt(other.servers, port)
		return isOpen && other != m
	})
}

// mainPort returns a port at which the first server always listens.
func (m *member) mainPort() int {
	for _, port := range m.knownPorts() {
		if slices.Contains(m.servers[0].Ports, port) {
			return port
		}
	}
	return m.servers[0].Ports[0]
}
