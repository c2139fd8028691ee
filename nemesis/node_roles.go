package nemesis

import (
	"context"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/systems"
)

// roleTargets returns the targets that stay within one role. The name of the role alone is any one
// of its nodes, as in kill-broker. The others put it before a plain target, as in kill-store-leader.
func roleTargets() (all []target) {
	for _, role := range systems.NodeRoles() {
		for _, t := range slices.Concat(usualTargets, furtherTargets) {
			if role != systems.Broker || !t.byRole() { // brokers lead keys, not each other
				all = append(all, t.withinRole(role))
			}
		}
	}
	return all
}

// withinRole returns the target that chooses in the same way, among the nodes of a role.
func (t target) withinRole(role systems.NodeRole) target {
	plain := t
	t.role = role
	t.plain = plain.name
	t.name = Target(role)
	if plain.name != AtNode {
		t.name += "-" + plain.name
	}
	if role == systems.Store && plain.byRole() {
		t.title = "the store's " + plain.title
		t.takes = nil // its servers have no names such as follower-1, and may have changed places
	}
	if t.takes != nil {
		t.takes = func(s systems.Shape) (least, most int) { return plain.takes(systems.Shape{Nodes: s.Roles.Of(role)}) }
	}
	return t
}

// noRoleError is a role that no node has. It rules out hundreds of faults in most clusters, so its text
// is made only if somebody reads it.
type noRoleError systems.NodeRole

func (e noRoleError) Error() string { return "no node has the role " + string(e) }

// roleNeeded returns an error unless at least one node, and at least least, have a role.
func roleNeeded(s systems.Shape, role systems.NodeRole, minNodes int) error {
	switch have := s.Roles.Of(role); {
	case have == 0:
		return noRoleError(role)
	case have < minNodes:
		return fmt.Errorf("needs at least %d nodes with the role %s, the cluster has %d", minNodes, role, have)
	}
	return nil
}

// awaitStoreLeader asks for the leader of a cluster's store, repeatedly during an election.
func awaitStoreLeader(ctx context.Context, c systems.Cluster) (string, error) {
	storeLeader := systems.AbilitiesOf(c).StoreLeader
	if storeLeader == nil {
		return "", errNoTarget
	}
	return awaitLeader(ctx, storeLeader)
}

// storeFailoverCheck returns a function that reports whether another server than old leads the store.
func storeFailoverCheck(c systems.Cluster, old string) func(context.Context) bool {
	return func(ctx context.Context) bool {
		leader, err := awaitStoreLeader(ctx, c)
		return err == nil && leader != old
	}
}

// roleGroups returns the nodes of each role, or all nodes as one group if they have no roles. A node
// may be in several groups. The store is not among the nodes.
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

// A quota says how many nodes of each group are taken.
type quota struct {
	size func(nodes int) int
	// atLeast says what to do with a node that is in two groups, of which one has its share already.
	// It is taken for a majority, which every group has to lose, and not for a minority.
	atLeast bool
}

// chooseNodes returns the first of the candidates that fill the quota.
func (q quota) chooseNodes(candidates []string, groups [][]string) (taken []string) {
	if !q.atLeast { // it is also no more than that share of all nodes
		all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(groups...))))
		groups = append(slices.Clip(groups), all)
	}
	for _, node := range candidates {
		var hasRoom, isFull bool
		for _, group := range groups {
			if !slices.Contains(group, node) {
				continue
			}
			if len(group)-len(without(group, taken...)) < q.size(len(group)) {
				hasRoom = true
			} else {
				isFull = true
			}
		}
		if hasRoom && (q.atLeast || !isFull) {
			taken = append(taken, node)
		}
	}
	return taken
}

// maxNodes returns how many nodes take returns at most. The majorities of three controllers and of four
// brokers are five nodes together, one more than a majority of seven.
func (q quota) maxNodes(s systems.Shape) int {
	limit := q.size(s.Nodes)
	if q.atLeast && s.Roles.Controllers > 0 && s.Roles.Brokers > 0 {
		limit = max(limit, min(s.Nodes, q.size(s.Roles.Controllers)+q.size(s.Roles.Brokers)))
	}
	return limit
}

// eligibleNodes returns the nodes that a script may name for the fault.
func (f Fault) eligibleNodes(c systems.Cluster) []string {
	switch {
	case f.role != "":
		return systems.NodesOf(c, f.role)
	case f.Family() == Topics:
		return systems.NodesOf(c, systems.Broker)
	case f.target == AtNode:
		return systems.Breakable(c)
	}
	return c.Nodes()
}

// checkNamedNodes returns an error if the fault cannot hit one of some nodes.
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
	anyLeader := func(context.Context) (string, error) { return all[0], nil }
	for _, step := range s {
		if step.event != nil && isGroupWord(step.event.node) {
			if _, err := resolveWatchedNodes(context.Background(), c, step.event.node, anyLeader); err != nil {
				return fmt.Errorf("%s: on %s: %w", step.position, step.event.node, err)
			}
		}
		named := slices.DeleteFunc(slices.Clone(step.nodes), func(word string) bool { return !slices.Contains(all, word) })
		if err := step.fault.checkNamedNodes(c, named); err != nil {
			return fmt.Errorf("%s: %s: %w", step.position, step.fault.name, err)
		}
	}
	return nil
}
