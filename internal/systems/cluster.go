package systems

import (
	"context"
	"time"
)

// Cluster is a running system with the methods that a nemesis needs. Every method may
// be called from any goroutine. Close ends all that the cluster started, heals
// nothing and is safe to call twice.
type Cluster interface {
	// Nodes lists the names of the nodes, always in the same order.
	Nodes() []string
	// Leader asks the nodes which one leads now. It returns an error if no node says that
	// it leads.
	Leader(ctx context.Context) (string, error)
	// Kill ends a node without warning, as kill -9 does; Start brings it back
	// on the same data and returns once it serves.
	Kill(ctx context.Context, node string) error
	Start(ctx context.Context, node string) error
	// Pause stops a node's execution, as SIGSTOP does, and Resume continues it. The
	// node's connections stay open meanwhile.
	Pause(ctx context.Context, node string) error
	Resume(ctx context.Context, node string) error
	// Links returns the directed links between nodes; nil if this deployment cannot break
	// links.
	Links() Links
	// Close stops every process, container, namespace and route of the
	// cluster.
	Close() error
	// Died reports which nodes ended by themselves, including servers that they depend
	// on; nil if none did, or if that cannot be found out.
	Died() error
	// Abilities returns what else the cluster can do.
	Abilities() ClusterAbilities
}

// Hosts are the nodes of a Cluster, whoever runs them: everything that can be done to them
// without knowing the system.
type Hosts interface {
	Nodes() []string
	// ClientAddr returns the host:port at which clients reach a node; empty for an unknown
	// name.
	ClientAddr(node string) string
	Kill(ctx context.Context, node string) error
	// Terminate sends a node SIGTERM, and returns once it has exited. No exit status counts as a crash. A node
	// that still runs after its grace period is killed, and the error is then a *ShutdownTimeoutError.
	Terminate(ctx context.Context, node string) error
	// Start does not wait until the node serves.
	Start(ctx context.Context, node string) error
	Pause(ctx context.Context, node string) error
	Resume(ctx context.Context, node string) error
	Links() Links
	// Machine returns the disk and the clock of a node, or nil unless it was started with some Hardware.
	Machine(node string) Machine
	// Died reports which nodes ended by themselves.
	Died() error
	Close() error
}

// Link is the direction from one node to another.
type Link struct{ From, To string }

// Links breaks directed links between nodes of a cluster. A link carries what one
// node sends to another; cutting it leaves the opposite direction intact.
type Links interface {
	// Cut drops everything that from sends to to, until Heal. Connections stay
	// open, as they do when a cable is pulled.
	Cut(from, to string) error
	// Delay delays everything that from sends to to by d, until Heal.
	Delay(from, to string, d time.Duration) error
	// Heal restores the link.
	Heal(from, to string) error
	// LinkAbilities returns what else the links can do.
	LinkAbilities() LinkAbilities
}

// Shape describes what can be broken in a cluster. It is known before there is a
// cluster, so that impossible faults are refused before anything starts.
type Shape struct {
	// Nodes is the number of nodes, Servers the number of other servers that they depend
	// on, and Pushed the number of nodes to which one of them pushes its decisions (see
	// ClusterAbilities.Pushed).
	Nodes, Servers, Pushed int
	Links                  LinkFaults
	// Foreign is a cluster that somebody else runs, whose nodes are not ours to break.
	Foreign bool
	// Leaderless is a cluster whose leader cannot be found out.
	Leaderless bool
	// FixedLeader is a cluster in which no other node takes the leader's place by itself.
	FixedLeader bool
	// WhyUnbreakable says why links cannot be cut, and what to change, if the system knows.
	WhyUnbreakable string
	// WhyUnkillable, if not empty, says why a node that was ended could not be started again, and what to change.
	WhyUnkillable string
	// Equipment is set by ShapeIn.
	Equipment Equipment
	// Reconfigurable and Upgradable say that ClusterAbilities.RemoveMember and Upgrade can be used.
	Reconfigurable, Upgradable bool
	// Terminable says that ClusterAbilities.Terminate can be used. ShapeIn sets it for all processes and containers.
	Terminable bool
	// Roles is zero unless the cluster has ClusterAbilities.NodesOf.
	Roles RoleSizes
	// KeyLeaders says that clients work on keys with leaders of their own: see Workload.KeyLeaders.
	KeyLeaders bool
	// BrokerLeads is as in ClusterAbilities. The followers are then the other brokers.
	BrokerLeads bool
	// StoreLeaderless is a cluster whose store's leader cannot be found out.
	StoreLeaderless bool
	// Pods says that ClusterAbilities.Delete can be used.
	Pods bool
	// Updates is zero unless the cluster has ClusterAbilities.Updates.
	Updates Updates
	// Administered says that the cluster has ClusterAbilities.TopicAdmin.
	Administered bool
	// Election says that the nodes are the instances of an application: see ElectionWorkload.
	Election bool
	// Proxied says that the nodes of an experiment file are cut off by proxies, which keep their connections open.
	Proxied bool
}

// Comeback describes how a pod would come back if it ended now.
type Comeback struct {
	// Delay is how long Kubernetes may take to start it again.
	Delay time.Duration
	// KillWipes and DeleteWipes say whether it would have lost its data.
	KillWipes, DeleteWipes bool
}

// LinkFaults is the kind of faults that links between nodes can have.
type LinkFaults int

// The kinds of link faults.
const (
	Unbreakable LinkFaults = iota
	CutAndSlowed
)

// ShapeOf returns the shape of a running cluster.
func ShapeOf(c Cluster) Shape {
	s := Shape{Nodes: len(c.Nodes()), Roles: roleSizesOf(c)}
	can := c.Abilities()
	if can.Dependencies != nil {
		s.Servers = len(can.Dependencies())
	}
	s.Terminable = can.Terminate != nil
	s.BrokerLeads = can.BrokerLeads != nil && can.BrokerLeads()
	if can.Pushed != nil {
		s.Pushed = len(can.Pushed())
	}
	if can.Updates != nil {
		s.Updates = can.Updates()
	}
	s.Administered = can.TopicAdmin != nil
	if c.Links() != nil {
		s.Links = CutAndSlowed
	}
	return s
}
