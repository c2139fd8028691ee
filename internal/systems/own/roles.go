package own

import (
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// nodesWithRole lists the nodes that have one role.
type nodesWithRole struct {
	nodes []string
	line  int
}

// readRoles reads the nodes of each role:
//
//	roles:
//	  controller: c
//	  broker: [b1, b2, b3]
func (f *file) readRoles(n *yaml.Node) error {
	f.roles = map[systems.NodeRole]nodesWithRole{}
	return f.entries(n, func(key, value *yaml.Node) error {
		role := systems.NodeRole(key.Value)
		if !slices.Contains(systems.NodeRoles(), role) {
			return f.fail(key.Line, "no role %q; %s", role, suggest.Or(key.Value, systems.NodeRoles(),
				"expected broker for nodes that hold the data, controller for those that choose their leaders, or store for a service such as ZooKeeper"))
		}
		c := nodesWithRole{line: key.Line}
		if err := f.words(value, "the name of a node", &c.nodes); err != nil {
			return err
		}
		if len(c.nodes) == 0 {
			return f.fail(key.Line, "expected at least one node with the role %s", role)
		}
		f.roles[role] = c
		return nil
	})
}

// checkRoles returns what is wrong with roles and serves.
func (f *file) checkRoles() error {
	if f.roles == nil {
		if f.line["serves"] > 0 {
			return f.fail(f.line["serves"], "serves names roles, and the file has none. Add them, such as\n  roles: {controller: c, broker: [b1, b2, b3]}")
		}
		return nil
	}
	for _, role := range systems.NodeRoles() {
		c := f.roles[role]
		for _, node := range c.nodes {
			if !slices.Contains(f.names(), node) {
				return f.fail(c.line, "no node %q: expected %s", node, systems.Either(f.names()))
			}
			if role != systems.Store && f.hasRole(node, systems.Store) {
				return f.fail(c.line, "%s belongs to the store, so it cannot be a %s too", node, role)
			}
		}
	}
	for _, node := range f.memberNodes() {
		if !f.hasRole(node, systems.Controller) && !f.hasRole(node, systems.Broker) {
			return f.fail(f.line["roles"], "expected a role for every node, found none for %s", node)
		}
	}
	if len(f.memberNodes()) == 0 {
		return f.fail(f.line["roles"], "expected a broker or a controller, since the store only serves those")
	}
	return f.checkServes()
}

func (f *file) checkServes() error {
	var possible []string
	for _, role := range []systems.NodeRole{systems.Broker, systems.Controller} {
		if len(f.NodesOf(role)) > 0 {
			possible = append(possible, string(role))
		}
	}
	if f.line["serves"] > 0 && len(f.serves) == 0 {
		return f.fail(f.line["serves"], "serves: expected %s, found nothing", systems.Either(possible))
	}
	for _, role := range f.serves {
		if !slices.Contains(possible, role) {
			return f.fail(f.line["serves"], "serves: expected %s, found %q", systems.Either(possible), role)
		}
	}
	for _, node := range f.writes {
		if !slices.Contains(f.servingNodes(), node) {
			return f.fail(f.line["writes"], "%s does not serve clients: expected %s, or its role in serves", node, systems.Either(f.servingNodes()))
		}
	}
	if f.hasRole(f.leader, systems.Store) {
		return f.fail(f.line["leader"], "%s belongs to the store: expected %s", f.leader, systems.Either(f.memberNodes()))
	}
	return nil
}

func (f *file) hasRole(node string, role systems.NodeRole) bool {
	return slices.Contains(f.roles[role].nodes, node) || (role == systems.Store && slices.Contains(f.store.nodes, node))
}

// nodesWhere lists the nodes that pass a test, in the order of the file.
func (f *file) nodesWhere(test func(node string) bool) []string {
	return slices.DeleteFunc(f.names(), func(node string) bool { return !test(node) })
}

// NodesOf lists the nodes that have a role, in the order of the file.
func (f *file) NodesOf(role systems.NodeRole) []string {
	if role == systems.Store && f.line[storeName] > 0 && f.store.outside == "" {
		return f.store.serverNames()
	}
	return f.nodesWhere(func(node string) bool { return f.hasRole(node, role) })
}

// memberNodes lists the instances, or else the nodes that do not belong to the store.
func (f *file) memberNodes() []string {
	if f.instances != nil {
		return slices.Clone(f.instances)
	}
	return f.nodesWhere(func(node string) bool { return !f.hasRole(node, systems.Store) })
}

// servingNodes lists the nodes that serve clients. By default these are the brokers, if there are any.
func (f *file) servingNodes() []string {
	if f.serves != nil {
		return f.nodesWhere(func(node string) bool {
			return slices.ContainsFunc(f.serves, func(role string) bool { return f.hasRole(node, systems.NodeRole(role)) })
		})
	}
	if brokers := f.NodesOf(systems.Broker); len(brokers) > 0 {
		return brokers
	}
	return f.memberNodes()
}

// Nodes lists the nodes that serve clients.
func (r *registers) Nodes() []string { return r.servingNodes() }

// brokerLeads reports whether the leader is the one broker that leads all keys. If keys have leaders
// of their own, the leader is a controller, as in Kafka.
func (f *file) brokerLeads() bool {
	return len(f.NodesOf(systems.Broker)) > 0 && !f.isSharded() && !f.hasRole(f.leader, systems.Controller) &&
		(f.serves == nil || slices.Contains(f.serves, string(systems.Broker)))
}

// BrokerLeads implements systems.ClusterAbilities.BrokerLeads.
func (c *cluster) BrokerLeads() bool { return c.brokerLeads() }

// Dependencies implements systems.ClusterAbilities.Dependencies.
func (c *cluster) Dependencies() []string { return c.dependencyNodes() }

func (f *file) dependencyNodes() []string {
	if f.store.outside != "" {
		return f.store.serverNames()
	}
	return f.NodesOf(systems.Store)
}

// addRoles adds the roles to the shape of a cluster.
func (f *file) addRoles(s *systems.Shape) {
	s.Roles = systems.RoleSizes{
		Controllers: len(f.NodesOf(systems.Controller)),
		Brokers:     len(f.NodesOf(systems.Broker)),
		Stores:      len(f.NodesOf(systems.Store)),
	}
	s.Servers = len(f.dependencyNodes())
	s.StoreLeaderless = s.Roles.Stores > 0 && !f.asksStore()
	s.BrokerLeads = f.brokerLeads()
}
