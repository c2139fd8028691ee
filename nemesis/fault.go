package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Fault is a kind of failure.
type Fault struct {
	name      string
	available func(systems.Shape) error
	plan      func(context.Context, systems.Cluster, aim) (Disruption, error)
	action    action
	target    Target
	deposes   bool
	// takes returns how many of a cluster's nodes a script may name; it is nil for none.
	takes func(systems.Shape) (least, most int)
	// role and plain are those of the target. key is the key whose leader it hits, if one was named.
	role  systems.NodeRole
	plain Target
	key   string
}

// New returns a fault that only some systems have; see Settings.Own. It never overlaps with
// another, and has no traits until WithTraits gives it some.
func New(name string, available func(systems.Shape) error, plan func(context.Context, systems.Cluster, *rand.Rand) (Disruption, error)) Fault {
	return Fault{
		name: name, available: available, action: action{family: Own, exclusive: true},
		plan: func(ctx context.Context, c systems.Cluster, a aim) (Disruption, error) {
			if given, ok := c.(systems.ClusterWithAbilities); ok {
				c = given.Running // the fault knows its system's own type
			}
			return plan(ctx, c, a.rng)
		},
	}
}

// Name returns the fault's name on the command line and in histories.
func (f Fault) Name() string { return f.name }

// Available returns an error if the fault is not possible in a cluster of this shape,
// with the reason.
func (f Fault) Available(s systems.Shape) error { return f.available(s) }

// Plan chooses targets. It queries the cluster as needed and changes nothing.
func (f Fault) Plan(ctx context.Context, c systems.Cluster, rng *rand.Rand) (Disruption, error) {
	return f.plan(ctx, c, aim{rng: rng, amount: f.action.amount, leader: func(ctx context.Context) (string, error) { return leader(ctx, c) }})
}

// Action returns the fault's name without its target; "" for a system's own fault.
func (f Fault) Action() string { return f.action.name }

// Deposes reports whether the fault hits a leader, and is meant to cost it that role.
func (f Fault) Deposes() bool { return f.deposes }

// Target returns what the fault is aimed at; "" if it chooses nodes or links in a way of its own.
func (f Fault) Target() Target { return f.target }

// Role returns the role within which the fault chooses its nodes, or "".
func (f Fault) Role() systems.NodeRole { return f.role }

// PlainTarget returns the target without its role: AtAll for both kill-all and kill-broker-all.
func (f Fault) PlainTarget() Target { return cmp.Or(f.plain, f.target) }

// Family returns the part of a system that the fault breaks.
func (f Fault) Family() Family { return f.action.family }

// Traits returns what the fault does to its targets. A history records them.
func (f Fault) Traits() histories.Traits { return f.action.traits }

// WithTraits returns the fault with these traits.
func (f Fault) WithTraits(t histories.Traits) Fault {
	f.action.traits = t
	return f
}

// Hardware returns what nodes must be started with for the fault.
func (f Fault) Hardware() systems.Hardware { return f.action.hardware }

// Alone reports whether the fault cannot overlap with others, in any cluster.
func (f Fault) Alone() bool { return f.action.exclusive }

// OnRequest reports whether the fault should be used only if it is asked for by name: it breaks what
// servers may assume, or needs further settings.
func (f Fault) OnRequest() bool { return f.action.onRequest }

func (f Fault) further() bool {
	return f.role != "" || f.target == AtKeyLeader || slices.ContainsFunc(furtherTargets, func(t target) bool { return t.name == f.target })
}

// checkCount returns an error unless a script may name so many of a cluster's nodes.
func (f Fault) checkCount(named int, shape systems.Shape) error {
	if named == 0 {
		return nil
	}
	if f.takes == nil {
		return errors.New("expected no nodes after it, since it chooses them itself")
	}
	least, most := f.takes(shape)
	if f.action.exclusive && f.target != "" {
		most = 1
	}
	switch {
	case named < least:
		return fmt.Errorf("it names too few nodes: expected at least %d, found %d", least, named)
	case named > most:
		return fmt.Errorf("it names too many nodes: expected at most %d, found %d", most, named)
	}
	return nil
}

// Disruption is a fault with its targets chosen.
type Disruption struct {
	// Targets are the target nodes.
	Targets []string
	// What describes in a sentence what is done to them.
	What string
	// Begin starts the disruption, End undoes it. End is called regardless of what Begin
	// returned, since a disruption may begin in part.
	Begin, End func(context.Context) error
	// Commands name the commands that Begin and End run, if they are defined by the user.
	Commands []string
	// Healing is how long End may take, 0 for the usual limit.
	Healing time.Duration
	// Deposes is true if the first target is a leader, and is meant to lose all that it leads.
	Deposes bool
	// DeposesKeys stands for Deposes if a target is known to lead a key: see Nemesis.KeyLeaders.
	DeposesKeys bool
	// NoEffect, if not nil, is called before End. It says why the disruption has changed
	// nothing, or returns "".
	NoEffect func() string

	links    *brokenLinks                // if it breaks nothing else
	losses   func() []histories.DiskLoss // if it is a power loss; called after Begin
	restarts func() []string             // the nodes that End starts again, if it may start any
	wipes    bool                        // its targets lose their data, although the fault does not ask for that
	cutFrom  string                      // as in histories.Fault
	amount   string                      // if it was chosen at random
	replaced func(context.Context) bool  // takes the place of Succession.Replaced for the store's leader

	// rolls is true of a whole rolling restart, which the injector carries out as one disruption for each
	// target. These are its stages.
	rolls  bool
	stages []Disruption
	// shutdownTimeouts, if not nil, is called after Begin. It returns the targets that ignored SIGTERM for too long.
	shutdownTimeouts func() []*systems.ShutdownTimeoutError
}

// ErrLeftBroken is returned by End if nothing else may be disrupted afterwards.
var ErrLeftBroken = errors.New("it could not be healed")

// Faulting is a systems.System that has faults of its own, for Settings.Own.
type Faulting interface {
	OwnFaults() []Fault
}

// OwnFaultsOf returns the faults that only one system has.
func OwnFaultsOf(s systems.System) []Fault {
	if has, ok := s.(Faulting); ok {
		return has.OwnFaults()
	}
	return nil
}

// Settings are what the faults need to know besides the cluster.
type Settings struct {
	// Delay is how long a slow link delays its traffic.
	Delay time.Duration
	// Hold is how long a late push is delayed.
	Hold time.Duration
	// Own are the system's own faults.
	Own []Fault
	// Shape, if not nil, is that of the cluster: errors then suggest only faults that it
	// can have.
	Shape *systems.Shape
	// Signs are the events in the nodes' logs that a script can wait for, unless LateLogs says
	// that logs can only be read after the run.
	Signs    systems.Signs
	LateLogs bool
}

// DefaultDelay is the delay of a slow link: far above a healthy round trip, far below the
// time after which a follower considers its leader dead.
const DefaultDelay = 100 * time.Millisecond

// DefaultHold is how long a push is delayed: longer than its sender is likely to wait for
// the answer.
const DefaultHold = 10 * time.Second
