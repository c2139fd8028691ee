package nemesis

import (
	"cmp"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// roleLinkActions returns the actions that cut a node off from all nodes of one role, in clusters
// such as Kafka's. Each is combined with a target to make a fault, such as lose-controllers-broker.
//
// A broker that loses the controllers is replaced as leader, while its followers still fetch from
// it. A broker that loses the other brokers remains leader, but has no followers.
func roleLinkActions() []action {
	controllers := loseRole("lose-controllers", systems.Controller)
	controllers.deposes = true
	return Network.assignTo(controllers, loseRole("lose-brokers", systems.Broker))
}

// bothRolesNeeded returns an error unless the cluster has controllers and brokers, and their links
// can be cut.
func bothRolesNeeded(s systems.Shape) error {
	return cmp.Or(roleNeeded(s, systems.Controller, 1), roleNeeded(s, systems.Broker, 1), linksNeeded(2)(s))
}

// loseRole returns the action that cuts nodes off from all nodes with the given role.
func loseRole(name string, role systems.NodeRole) action {
	cutOffFromRole := func(c systems.Cluster, args actionArgs) Disruption {
		return cutOff(c, args, systems.NodesOf(c, role), "cut off from the "+string(role)+"s")
	}
	return action{name: name, available: bothRolesNeeded, excludesStoreTargets: true, cutsFromRole: role, disrupt: cutOffFromRole}
}
