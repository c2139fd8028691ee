package nemesis

import (
	"context"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// In some clusters, nodes have roles. In Kafka, a node is a controller, a broker or both, and the
// ZooKeeper servers that Kafka depends on have the role "store". This file makes faults respect
// roles:
//
//   - It adds targets that stay within one role. A target is the rule by which a fault chooses its
//     nodes. For example, kill-broker-minority kills a minority of the brokers.
//   - It makes the targets "minority" and "majority" count the nodes of each role separately. See
//     quota.
//   - It checks that the nodes that a script names have the role that their fault needs.

// roleTargets returns the targets that stay within one role. The name of the role alone means any
// one of its nodes, as in kill-broker. The other targets put the role before a plain target (one
// without a role), as in kill-store-leader.
func roleTargets() (all []target) {
	for _, role := range systems.NodeRoles() {
		for _, t := range slices.Concat(usualTargets, furtherTargets) {
			// There is no broker-leader or broker-follower, since brokers lead keys and not each
			// other.
			isLeaderOrFollower := t.byRole()
			if role != systems.Broker || !isLeaderOrFollower {
				all = append(all, t.withinRole(role))
			}
		}
	}
	return all
}

// withinRole returns the target that chooses like t, but only among the nodes of a role.
func (t target) withinRole(role systems.NodeRole) target {
	plain := t
	t.role = role
	t.plain = plain.name
	t.name = Target(role)
	if plain.name != AtNode {
		t.name += "-" + plain.name
	}
	isLeaderOrFollower := plain.byRole()
	if role == systems.Store && isLeaderOrFollower {
		// The title comes before the node's name in the fault's description.
		t.title = "the store's " + plain.title
		// Setting takes to nil forbids a script to name nodes for this target. Relative names such
		// as follower-1 do not cover the store, and a real name may belong to a server that no
		// longer leads or follows when the script is replayed.
		t.takes = nil
	}
	// takes says how many nodes a script may name. Compute that from the nodes of the role alone.
	if t.takes != nil {
		t.takes = func(s systems.Shape) (least, most int) { return plain.takes(systems.Shape{Nodes: s.Roles.Of(role)}) }
	}
	return t
}

// noRoleError says that no node has a role. It rules out hundreds of faults in most clusters, so it
// is a type whose text is built only if somebody reads it.
type noRoleError systems.NodeRole

func (e noRoleError) Error() string { return "no node has the role " + string(e) }

// roleNeeded returns an error if no node has the role, or fewer than minNodes have it.
func roleNeeded(s systems.Shape, role systems.NodeRole, minNodes int) error {
	switch have := s.Roles.Of(role); {
	case have == 0:
		return noRoleError(role)
	case have < minNodes:
		return fmt.Errorf("needs at least %d nodes with the role %s, the cluster has %d", minNodes, role, have)
	}
	return nil
}

// awaitStoreLeader returns the leader of the cluster's store. It retries during an election.
func awaitStoreLeader(ctx context.Context, c systems.Cluster) (string, error) {
	storeLeader := c.Abilities().StoreLeader
	if storeLeader == nil {
		return "", errNoTarget
	}
	return awaitLeader(ctx, storeLeader)
}

// storeFailoverCheck returns a function that reports whether the store has a leader other than old.
func storeFailoverCheck(c systems.Cluster, old string) func(context.Context) bool {
	return func(ctx context.Context) bool {
		leader, err := awaitStoreLeader(ctx, c)
		return err == nil && leader != old
	}
}

// roleGroups returns the controllers, the brokers and the remaining nodes, leaving out empty
// groups. A node may be both controller and broker. The store's servers are in no group.
func roleGroups(c systems.Cluster) (groups [][]string) {
	rest := c.Nodes()
	for _, role := range []systems.NodeRole{systems.Controller, systems.Broker} {
		if nodes := systems.NodesOf(c, role); len(nodes) > 0 {
			groups = append(groups, nodes)
			rest = without(rest, nodes...)
		}
	}
	if len(rest) > 0 {
		groups = append(groups, rest)
	}
	return groups
}

// quota says how many nodes a fault takes from each of the roleGroups. For example, with three
// controllers and five separate brokers, a majority is two controllers and three brokers.
type quota struct {
	// size returns that number for a group of some size.
	size func(nodes int) int
	// atLeast is true if size is a lower bound, as for a majority, and false if it is an upper
	// bound, as for a minority.
	//
	// That matters for a node that is both controller and broker. Suppose that enough controllers
	// have been taken, but not enough brokers. A majority takes the node, since it needs more
	// brokers. A minority skips the node, since it must not take another controller.
	atLeast bool
}

// chooseNodes returns the nodes that fill the quota of each group. It prefers earlier candidates.
func (q quota) chooseNodes(candidates []string, groups [][]string) (taken []string) {
	// An upper bound also applies to all nodes together.
	if !q.atLeast {
		all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(groups...))))
		groups = append(slices.Clip(groups), all)
	}
	for _, node := range candidates {
		var someGroupHasRoom, someGroupIsFull bool
		for _, group := range groups {
			if !slices.Contains(group, node) {
				continue
			}
			takenFromGroup := len(group) - len(without(group, taken...))
			if takenFromGroup < q.size(len(group)) {
				someGroupHasRoom = true
			} else {
				someGroupIsFull = true
			}
		}
		if someGroupHasRoom && (q.atLeast || !someGroupIsFull) {
			taken = append(taken, node)
		}
	}
	return taken
}

// maxNodes returns the most nodes that chooseNodes can return in a cluster. That can exceed the
// quota of the whole cluster: majorities of three controllers and of four brokers are five nodes
// together, while a majority of seven is four.
func (q quota) maxNodes(s systems.Shape) int {
	limit := q.size(s.Nodes)
	if q.atLeast && s.Roles.Controllers > 0 && s.Roles.Brokers > 0 {
		limit = max(limit, min(s.Nodes, q.size(s.Roles.Controllers)+q.size(s.Roles.Brokers)))
	}
	return limit
}

// eligibleNodes returns the nodes that a script may name for the fault. Faults that change topics
// need a broker. The target "node" accepts any server (systems.Breakable), including the servers of
// the store.
func (f Fault) eligibleNodes(c systems.Cluster) []string {
	switch {
	case f.role != "":
		return systems.NodesOf(c, f.role)
	case f.Family() == Topics:
		return systems.NodesOf(c, systems.Broker)
	case f.action.hitsOnlyVoters:
		return voters(c)
	case f.target == AtNode:
		return systems.Breakable(c)
	}
	return c.Nodes()
}

// checkNamedNodes returns an error if one of the nodes that a script names is not eligible.
func (f Fault) checkNamedNodes(c systems.Cluster, nodes []string) error {
	eligible := f.eligibleNodes(c)
	if wrong := without(nodes, eligible...); len(wrong) > 0 && len(eligible) > 0 {
		return fmt.Errorf("it cannot hit %s: expected %s", wrong[0], systems.Either(eligible))
	}
	return nil
}

// CheckCluster returns an error if the script names a node that a cluster does not have, or that
// lacks the role that its fault is aimed at.
func (s Script) CheckCluster(c systems.Cluster) error {
	all := systems.Breakable(c)
	if err := s.CheckNodes(all); err != nil {
		return err
	}
	// An event clause such as "on follower fsync" must refer to at least one node. That does not
	// depend on who leads, so any node can stand in for the leader.
	anyLeader := func(context.Context) (string, error) { return all[0], nil }
	for _, step := range s {
		if step.event != nil && isGroupWord(step.event.node) {
			if _, err := resolveWatchedNodes(context.Background(), c, step.event.node, anyLeader); err != nil {
				return fmt.Errorf("%s: on %s: %w", step.position, step.event.node, err)
			}
		}
		// A relative name such as follower-1 can be checked only when its fault begins.
		named := slices.DeleteFunc(slices.Clone(step.nodes), func(word string) bool { return !slices.Contains(all, word) })
		if err := step.fault.checkNamedNodes(c, named); err != nil {
			return fmt.Errorf("%s: %s: %w", step.position, step.fault.name, err)
		}
	}
	return nil
}
