package nemesis

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Most faults combine an action, such as kill or isolate, with a target, such as the leader or a
// minority. For example, the action "kill" at the target "leader" is the Fault "kill-leader". This
// file defines actions, and builds faults from them. target.go defines the targets.
//
// A Fault only describes a kind of failure. Its plan function chooses the nodes for one use, and
// returns a Disruption, whose Begin breaks these nodes and whose End heals them. The store is the
// group of servers that the nodes depend on, such as Kafka's ZooKeeper.

// action is what a fault does to the nodes that its target has chosen.
type action struct {
	name   string
	alias  string // another accepted name, or ""
	family Family
	// traits tell the checker what the action does to a node. The history records them.
	traits histories.Traits
	// available returns why the action is impossible in a cluster of some shape, or nil.
	available func(systems.Shape) error
	// hardware is the simulated disk or clock that nodes must be started with.
	hardware systems.Hardware
	// deposes is true if a leader that is hit loses its role. stopsNodes is true if the nodes do
	// not run while the fault is in force.
	deposes, stopsNodes bool
	// exclusive is true if the action hits only one node, and must not overlap with another fault.
	exclusive bool
	// onRequest is true if the action is used only when the user names it, because it breaks what
	// servers may assume, or needs further settings.
	onRequest bool
	// expiresLeases is true only for the fault expire-standbys, which must last longer than a
	// lease.
	expiresLeases bool
	// isRollingRestart is true for rolling-restart and rolling-upgrade, which last until every node
	// has been restarted.
	isRollingRestart bool
	// hitsOnlyVoters is true if the action changes the members of a quorum. Kafka's brokers are none.
	hitsOnlyVoters bool
	// excludesStoreTargets is true if the action cannot be aimed at the store's servers. For
	// example, lose-store cuts a node off from the store, so it makes no sense for a server of the
	// store.
	excludesStoreTargets bool
	// cutsFromRole is set if the action cuts a node off from all nodes of one role, as lose-brokers
	// does. To aim it at a node of that same role, the role needs a second node.
	cutsFromRole systems.NodeRole
	// amount is the default of the action's argument, such as "200ms". checkAmount validates an
	// argument, and is nil if the action takes none.
	amount      string
	checkAmount func(string) error
	// disrupt returns the Disruption that applies the action to some nodes. Nothing happens until
	// its Begin is called.
	disrupt func(systems.Cluster, actionArgs) Disruption
}

// killTraits are the traits of an action that kills nodes and starts them again.
const killTraits = histories.Kills | histories.Restarts

// Family is the part of a system that a fault breaks.
type Family string

// The families.
const (
	Network   Family = "network"
	Processes Family = "processes"
	Disks     Family = "disks"
	Clocks    Family = "clocks"
	Members   Family = "members" // the membership, and the version that members run
	Own       Family = "own"     // see Settings.Own
)

// assignTo sets the family of the actions, and returns them.
func (f Family) assignTo(actions ...action) []action {
	for i := range actions {
		actions[i].family = f
	}
	return actions
}

// actionArgs are the arguments of one use of an action.
type actionArgs struct {
	nodes   []string
	subject string // names the nodes in a sentence, such as "leader n1"
	amount  string
	rng     *rand.Rand
}

// describeAs returns a sentence such as "leader n1 is paused" for the state "paused".
func (args actionArgs) describeAs(state string) string {
	if len(args.nodes) > 1 {
		return args.subject + " are " + state
	}
	return args.subject + " is " + state
}

// faultsAt returns a fault for each of the targets that the action can be aimed at.
func (a action) faultsAt(targets []target) (faults []Fault) {
	for _, t := range targets {
		hitsTooManyNodes := a.exclusive && t.several
		hitsExcludedStore := a.excludesStoreTargets && t.role == systems.Store
		if hitsTooManyNodes || hitsExcludedStore {
			continue
		}
		if t.role != "" && t.role == a.cutsFromRole {
			t.least = max(t.least, 2) // the minimum number of nodes with that role
		}
		faults = append(faults, a.faultAt(t))
	}
	return faults
}

// faultAt combines the action with one target.
func (a action) faultAt(t target) Fault {
	deposes := a.deposes && t.deposes()
	// t.plain is the target without its role, such as "leader" for "store-leader".
	deposesStoreLeader := a.deposes && t.role == systems.Store && t.plain == AtLeader
	plan := func(ctx context.Context, c systems.Cluster, aim aim) (Disruption, error) {
		if a.hitsOnlyVoters {
			aim.spared = slices.Concat(aim.spared, without(c.Nodes(), voters(c)...))
		}
		nodes, subject, err := t.nodes(ctx, c, aim)
		if err != nil {
			return Disruption{}, err
		}
		d := a.disrupt(c, actionArgs{nodes: nodes, subject: subject, amount: aim.amount, rng: aim.rng})
		d.Deposes = deposes
		// Let the fault last until the store has a new leader. With fewer than three servers,
		// it cannot elect one.
		if deposesStoreLeader && len(systems.NodesOf(c, systems.Store)) > 2 {
			d.replaced = storeFailoverCheck(c, nodes[0])
		}
		return d, nil
	}
	available := t.needs(a.available)
	if a.hitsOnlyVoters {
		available = votersNeeded(t, available)
	}
	return Fault{
		name: a.name + "-" + string(t.name), action: a, target: t.name, role: t.role, plain: t.plain,
		deposes: deposes, takes: t.takes, available: available, plan: plan,
	}
}

// forEachNode calls do for all nodes in parallel, and joins the errors.
func forEachNode(nodes []string, do func(node string) error) error {
	errs := make([]error, len(nodes))
	var wait sync.WaitGroup
	for i, node := range nodes {
		wait.Go(func() { errs[i] = do(node) })
	}
	wait.Wait()
	return errors.Join(errs...)
}
