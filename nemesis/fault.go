package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/systems"
)

// Fault is a kind of failure.
type Fault struct {
	name      string
	available func(systems.Shape) error
	plan      func(context.Context, systems.Cluster, *rand.Rand) (Disruption, error)
}

// New returns a fault that only some systems have; see Settings.Own.
func New(name string, available func(systems.Shape) error, plan func(context.Context, systems.Cluster, *rand.Rand) (Disruption, error)) Fault {
	return Fault{name, available, plan}
}

// Name returns the fault's name on the command line and in histories.
func (f Fault) Name() string { return f.name }

// Available returns an error if the fault is not possible in a cluster of this shape,
// with the reason.
func (f Fault) Available(s systems.Shape) error { return f.available(s) }

// Plan chooses targets. It queries the cluster as needed and changes nothing.
func (f Fault) Plan(ctx context.Context, c systems.Cluster, rng *rand.Rand) (Disruption, error) {
	return f.plan(ctx, c, rng)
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
	// Commands are the commands that Begin and End run, if they are defined by the user.
	Commands []string
	// Healing is how long End may take, 0 for the usual limit.
	Healing time.Duration
	// Deposes is true if the first target is the leader, and is meant to lose that role.
	Deposes bool
	// NoEffect, if not nil, is called before End. It says why the disruption has changed
	// nothing, or returns "".
	NoEffect func() string
}

// ErrLeftBroken is returned by End if nothing else may be disrupted afterwards.
var ErrLeftBroken = errors.New("it could not be healed")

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
}

// DefaultDelay is the delay of a slow link: far above a healthy round trip, far below the
// time after which a follower considers its leader dead.
const DefaultDelay = 100 * time.Millisecond

// DefaultHold is how long a push is delayed: longer than its sender is likely to wait for
// the answer.
const DefaultHold = 10 * time.Second

// All lists the faults, in the order in which they are documented.
func All(s Settings) []Fault {
	if s.Delay <= 0 {
		s.Delay = DefaultDelay
	}
	if s.Hold <= 0 {
		s.Hold = DefaultHold
	}
	return slices.Concat(
		aimed("isolate", linksNeeded(2), isolate),
		aimed("lose-store", serversNeeded, loseStore),
		aimed("lose-peers", serversNeeded, losePeers),
		aimed("pause", nodesNeeded(1), pause),
		aimed("kill", nodesNeeded(1), kill),
		[]Fault{
			{"cut-one-way", linksNeeded(2), cutOneWay},
			{"halves", linksNeeded(2), halves},
			{"bridge", linksNeeded(3), bridge},
			{"slow-link", leaderNeeded(delaysNeeded), slowLink(s.Delay)},
			{"late-push", pushesNeeded, latePush(s.Hold)},
		},
		s.Own,
	)
}

// possible returns the faults that a cluster can have, or all of them if its shape is not
// known.
func possible(all []Fault, shape *systems.Shape) []Fault {
	if shape == nil {
		return all
	}
	return slices.DeleteFunc(all, func(f Fault) bool { return f.Available(*shape) != nil })
}

// Names lists the faults' names.
func Names() []string { return names(All(Settings{})) }

func names(faults []Fault) (names []string) {
	for _, f := range faults {
		names = append(names, f.Name())
	}
	return names
}

// Parse converts a comma-separated list of names into faults. An empty list and "none"
// mean no fault; the first word of a name selects all faults that begin with it, so
// "kill" means kill-leader and kill-node.
func Parse(list string, s Settings) ([]Fault, error) {
	if list = strings.TrimSpace(list); list == "" || list == "none" {
		return nil, nil
	}
	all := All(s)
	var faults []Fault
	for name := range strings.SplitSeq(list, ",") {
		name = strings.TrimSpace(name)
		before := len(faults)
		for _, f := range all {
			if f.Name() == name || strings.HasPrefix(f.Name(), name+"-") {
				faults = append(faults, f)
			}
		}
		if len(faults) == before {
			return nil, fmt.Errorf("no fault %q: expected %s, separated by commas, or none",
				name, strings.Join(names(possible(all, s.Shape)), ", "))
		}
	}
	return faults, nil
}
