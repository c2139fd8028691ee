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
	otherName string // accepted in place of name, if not ""
	family    Family
	traits    histories.Traits
	available func(systems.Shape) error
	hardware  systems.Hardware // that nodes must be started with
	// deposes is true if it costs a leader its role, and stops if its nodes do not run meanwhile.
	deposes, stops bool
	// alone is true if it hits one node, and nothing else may be broken meanwhile.
	alone bool
	// onRequest is true if it breaks what servers may assume, or needs further settings.
	onRequest bool
	// expiresLeases is true of ExpireStandbys.
	expiresLeases bool
	// rolls is true of RollingRestart.
	rolls bool
	// besideStore is true if it separates a node from the store, or from all but the store.
	besideStore bool
	// cutsFrom is the role from whose nodes it separates a node, if it is only one.
	cutsFrom systems.NodeRole
	// amount is the default of its argument. checkAmount is nil if it has none.
	amount      string
	checkAmount func(string) error
	strike      func(systems.Cluster, hit) Disruption
}

// killing are the traits of an action that kills nodes and starts them again.
const killing = histories.Kills | histories.Restarts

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

// of returns the actions as members of the family.
func (f Family) of(actions ...action) []action {
	for i := range actions {
		actions[i].family = f
	}
	return actions
}

// hit is what an action is applied to.
type hit struct {
	nodes  []string
	who    string // the nodes, as the subject of a sentence
	amount string
	rng    *rand.Rand
}

// is returns the sentence that the nodes are in some state.
func (h hit) is(state string) string {
	if len(h.nodes) > 1 {
		return h.who + " are " + state
	}
	return h.who + " is " + state
}

// at returns a fault for each of the targets.
func (a action) at(targets []target) (faults []Fault) {
	for _, t := range targets {
		if (a.alone && t.several) || (a.besideStore && t.role == systems.Store) {
			continue
		}
		if t.role != "" && t.role == a.cutsFrom {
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
			d := a.strike(c, hit{nodes, who, aim.amount, aim.rng})
			d.Deposes = f.deposes
			if a.deposes && t.role == systems.Store && t.plain == AtLeader && len(systems.NodesOf(c, systems.Store)) > 2 { // fewer can elect no successor
				d.replaced = storeReplaced(c, nodes[0])
			}
			return d, nil
		}
		faults = append(faults, f)
	}
	return faults
}

// each calls do for all nodes at once.
func each(nodes []string, do func(node string) error) error {
	errs := make([]error, len(nodes))
	var wait sync.WaitGroup
	for i, node := range nodes {
		wait.Go(func() { errs[i] = do(node) })
	}
	wait.Wait()
	return errors.Join(errs...)
}
