package nemesis

import (
	"cmp"

	"github.com/stalemate-io/stalemate/systems"
)

// roleLinkActions cut the links between a node and one role. A broker that loses the controllers is
// replaced while its followers still fetch from it. One that loses the brokers stays in office alone.
func roleLinkActions() []action {
	controllers := loseRole("lose-controllers", systems.Controller)
	controllers.deposes = true
	return Network.assignTo(controllers, loseRole("lose-brokers", systems.Broker))
}

func bothRolesNeeded(s systems.Shape) error {
	return cmp.Or(roleNeeded(s, systems.Controller, 1), roleNeeded(s, systems.Broker, 1), linksNeeded(2)(s))
}

func loseRole(name string, role systems.NodeRole) action {
	cutOffFromRole := func(c systems.Cluster, h actionArgs) Disruption {
		return cutOff(c, h, systems.NodesOf(c, role), "cut off from the "+string(role)+"s")
	}
	return action{name: name, available: bothRolesNeeded, excludesStoreTargets: true, cutsFromRole: role, disrupt: cutOffFromRole}
}
