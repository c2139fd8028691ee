package nemesis

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/systems"
)

// action is what a fault does to its nodes. With a target it is a Fault.
type action struct {
	name      string
	alias     string // accepted in place of name, if not ""
	family    Family
	traits    histories.Traits
	available func(systems.Shape) error
	hardware  systems.Hardware // that nodes must be started with
	// deposes is true if it costs a leader its role, and stops if its nodes do not run meanwhile.
	deposes, stopsNodes bool
	// exclusive is true if it hits one node, and nothing else may be broken meanwhile.
	exclusive bool
	// onRequest is true if it breaks what servers may assume, or needs further settings.
	onRequest bool
	// expiresLeases is true of ExpireStandbys.
	expiresLeases bool
	// isRollingRestart is true of RollingRestart.
	isRollingRestart bool
	// excludesStoreTargets is true if it separates a node from the store, or from all but the store.
	excludesStoreTargets bool
	// cutsFromRole is the role from whose nodes it separates a node, if it is only one.
	cutsFromRole systems.NodeRole
	// amount is the default of its argument. checkAmount is nil if it has none.
	amount      string
	checkAmount func(string) error
	disrupt     func(systems.Cluster, actionArgs) Disruption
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
	Members   Family = "members" // who they are, and which version they run
	Own       Family = "own"     // see Settings.Own
)

// assignTo returns the actions as members of the family.
func (f Family) assignTo(actions ...action) []action {
	for i := range actions {
		actions[i].family = f
	}
	return actions
}

// actionArgs is what an action is applied to.
type actionArgs struct {
	nodes   []string
	subject string // the nodes, as the subject of a sentence
	amount  string
	rng     *rand.Rand
}

// describeAs returns the sentence that the nodes are in some state.
func (h actionArgs) describeAs(state string) string {
	if len(h.nodes) > 1 {
		return h.subject + " are " + state
	}
	return h.subject + " is " + state
}

// faultsAt returns a fault for each of the targets.
func (a action) faultsAt(targets []target) (faults []Fault) {
	for _, t := range targets {
		if (a.exclusive && t.several) || (a.excludesStoreTargets && t.role == systems.Store) {
			continue
		}
		if t.role != "" && t.role == a.cutsFromRole {
			t.least = max(t.least, 2)
		}
		f := Fault{
			name: a.name + "-" + string(t.name), action: a, target: t.name, role: t.role, plain: t.plain,
			deposes: a.deposes && t.deposes(), takes: t.takes, available: t.needs(a.available),
		}
		f.plan = func(ctx context.Context, c systems.Cluster, aim aim) (Disruption, error) {
			nodes, who, err := t.nodes(ctx, c, aim)
			if err != nil {
				return Disruption{}, err
			}
			d := a.disrupt(c, actionArgs{nodes, who, aim.amount, aim.rng})
			d.Deposes = f.deposes
			if a.deposes && t.role == systems.Store && t.plain == AtLeader && len(systems.NodesOf(c, systems.Store)) > 2 { // fewer can elect no successor
				d.replaced = storeFailoverCheck(c, nodes[0])
			}
			return d, nil
		}
		faults = append(faults, f)
	}
	return faults
}

// forEachNode calls do for all nodes at once.
func forEachNode(nodes []string, do func(node string) error) error {
	errs := make([]error, len(nodes))
	var wait sync.WaitGroup
	for i, node := range nodes {
		wait.Go(func() { errs[i] = do(node) })
	}
	wait.Wait()
	return errors.Join(errs...)
}
