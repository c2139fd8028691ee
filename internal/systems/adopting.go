package systems

import (
	"context"
	"errors"
	"net"
)

// Adoption says how the nodes of a system are found among containers, and how they are used.
type Adoption struct {
	// Port is the usual port for clients.
	Port int
	// Serves returns nil if a node serves clients at a host:port, and otherwise why not. It is called
	// again after an error, unless that is a DeniedError.
	Serves func(ctx context.Context, address string) error
	// Connect is like System.Start with Connected for nodes that serve. The cluster does not have
	// to break or close them. It fails if they are not one cluster.
	Connect func(context.Context, Adopted) (Running, error)
	// ReadsFiles is true if the cluster calls Adopted.ReadFile to find its leader.
	ReadsFiles bool
	// NeedsFailoverManager is true if only another program, such as Patroni or Sentinel, replaces a leader. A system that
	// finds one in the cluster sets Usual.Session.
	NeedsFailoverManager bool

	// CheckFiles, if not nil, reads the files with which clients log in. It is called before anything starts.
	CheckFiles func() error
	// Usable, if not nil, is for nodes that serve at several ports, of which clients may not be able to
	// use all. It returns nil if they can use the one of a container that this program reaches at address.
	Usable func(ctx context.Context, site Site, container, address string) error
	// PeersUseOtherPorts is true if the nodes never reach each other at their port for clients. On the user's own
	// hosts, faults then spare that port, which other programs there may need.
	PeersUseOtherPorts bool
	// OtherPorts are the usual ports of servers for which Serves returns ErrOtherRole.
	OtherPorts []int
	// Roster returns the system's own list of its members. It is called again and again while they
	// start, as soon as one serves. Without it, every container that serves is a node.
	Roster func(context.Context, Site) ([]RosterEntry, error)
	// FixedRoster is true if that list also has the members that have not started yet.
	FixedRoster bool
	// Narrow, if not nil, corrects a guessed shape by the environment variables of the servers, before these are started.
	// A run is refused if it is impossible with the result, so what the variables leave open has to stay as it is.
	Narrow func(guessed Shape, environments []map[string]string) Shape
	// Workload and Faults, if set, are the defaults in containers, where faults are possible.
	Workload, Faults string
	// Instances is zero unless the nodes belong to an application.
	Instances Instances
}

// HostSettings lists the settings that name the user's containers, pods or hosts, among which a cluster is looked for.
func HostSettings() []string { return []string{"compose", "containers", "pods", "ssh"} }

// ErrOtherRole is returned by Adoption.Serves for a server that belongs to the system, but is no node.
var ErrOtherRole = errors.New("it has another role than to serve clients")

// These may be in a DeniedError of Adoption.Serves, for nodes that serve at several ports.
var (
	// ErrOtherClients marks a port that is for clients with other settings, such as a login or TLS. If
	// another port rejects the clients' credentials, that is reported instead.
	ErrOtherClients = errors.New("the port is for clients with other settings")
	// ErrUnknownPort marks one that does not even tell whether it is for clients. A node that is starting
	// gets time to open another.
	ErrUnknownPort = errors.New("the port may be for other nodes")
)

// Adopted are nodes in containers. They are named by their services or containers.
type Adopted interface {
	Hosts
	// Named returns the container that the others reach at a host name or an IP address, or "". It
	// may be one that serves no clients.
	Named(host string) string
	// ReadFile returns a small file of a container.
	ReadFile(ctx context.Context, node, path string) ([]byte, error)
}

// Site is the containers among which a cluster is looked for. The Adopted that stalemate gives to
// Adoption.Connect is a Site too.
//
// An advertised address is one that the system itself reports for a member, such as kafka1:9092,
// 172.18.0.3:6379 or localhost:19092. It may mean nothing on this machine.
type Site interface {
	// Nodes lists the containers that serve clients, as far as they are known.
	Nodes() []string
	// ClientAddr returns the host:port at which this program reaches such a container.
	ClientAddr(node string) string
	// Locate returns the container to which an advertised address leads, or "". The port may be missing.
	Locate(address string) string
	// Reach returns a host:port at which this program reaches an advertised address, also while that
	// container is cut off and after it has restarted.
	Reach(address string) (string, error)
	// HostAbilities returns what else the containers can do.
	HostAbilities() HostAbilities
}

// SiteOf returns the Site of some nodes. If they have none, addresses are taken to work on this machine.
func SiteOf(hosts Adopted) Site {
	if site, ok := hosts.(Site); ok {
		return site
	}
	return plainSite{hosts}
}

type plainSite struct{ Adopted }

func (s plainSite) Locate(address string) string {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return s.Named(address)
	}
	for _, node := range s.Nodes() {
		if _, at, _ := net.SplitHostPort(s.ClientAddr(node)); at == port && s.Named(host) == "" {
			return node
		}
	}
	return s.Named(host)
}

func (plainSite) Reach(address string) (string, error) { return address, nil }

func (plainSite) HostAbilities() HostAbilities { return HostAbilities{} }

// RosterEntry is a member of a cluster, as the cluster lists it.
type RosterEntry struct {
	// Name is what the system calls it, such as "broker 2", and Role what it is, such as "Sentinel". A
	// member with two roles has two entries.
	Name, Role string
	// Addresses are the advertised ones. The first that Site.Locate knows counts.
	Addresses []string
	// Container takes the place of Addresses if it is known by other means.
	Container string
	// Node is true if clients are to use it. It then has to serve. A container that serves and is no
	// member, such as a proxy, is left alone.
	Node bool
}

// Spread returns the addresses of all containers behind some advertised addresses: see HostAbilities.Spread.
func Spread(site Site, addresses ...string) (all []string) {
	spread := site.HostAbilities().Spread
	if spread == nil {
		return addresses
	}
	for _, address := range addresses {
		all = append(all, spread(address)...)
	}
	return all
}
