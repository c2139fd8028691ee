package systems

import "slices"

// NodeRole is the part that a node plays in a cluster. A node may have several, as a broker of
// Kafka that is also a controller does. In most systems all nodes are alike, and have none.
type NodeRole string

// The roles.
const (
	// Controller is a node that can lead the cluster.
	Controller NodeRole = "controller"
	// Broker is a node that serves keys, and can lead them.
	Broker NodeRole = "broker"
	// Store is a server in which the other nodes keep their state, such as Kafka's ZooKeeper.
	Store NodeRole = "store"
)

// NodeRoles lists the roles.
func NodeRoles() []NodeRole { return []NodeRole{Controller, Broker, Store} }

// RoleSizes says how many nodes have each role.
type RoleSizes struct{ Controllers, Brokers, Stores int }

// Of returns how many nodes have a role.
func (s RoleSizes) Of(role NodeRole) int {
	switch role {
	case Controller:
		return s.Controllers
	case Broker:
		return s.Brokers
	case Store:
		return s.Stores
	}
	return 0
}

// NodesOf returns the nodes of a cluster that have a role; none if its nodes have no roles.
func NodesOf(c Cluster, role NodeRole) []string {
	if nodesOf := c.Abilities().NodesOf; nodesOf != nil {
		return nodesOf(role)
	}
	return nil
}

// Breakable lists all that a fault can hit in a cluster: its nodes, and the servers of its store.
func Breakable(c Cluster) []string { return slices.Concat(c.Nodes(), NodesOf(c, Store)) }

func roleSizesOf(c Cluster) RoleSizes {
	return RoleSizes{len(NodesOf(c, Controller)), len(NodesOf(c, Broker)), len(NodesOf(c, Store))}
}
