// Package place says what a place is: where the nodes of a system run during an experiment. Each place is
// one package below this one:
//
//	started     processes or containers that the system starts itself
//	connected   a cluster that somebody else runs
//	containers  containers of the user
//	pods        pods of the user
//	remote      hosts of the user, through ssh
//	simulator   the toys in virtual time
//
// Virtual time is a place too, in experiment/inprocess/internal/virtual. Each place implements [Deployment].
// Package guest has what containers, pods and hosts share. CONTRIBUTING.md says how to add a place.
package place

import (
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
	"github.com/stalemate-io/stalemate/nemesis"
)

// Deployment is a system together with where it runs. It has no state, so it may be started many times.
type Deployment interface {
	plan.Deployment
	// Find returns why this machine cannot meet the needs of a run, or nil. It changes nothing.
	Find(context.Context, Needs) error
	// Start returns once the nodes serve. Closing the cluster leaves the place as it was found, and so
	// does a Start that fails.
	Start(context.Context, Needs) (*Cluster, error)
}

// Needs is what a run asks of a place. The zero value asks for a cluster in which nothing is broken.
type Needs struct {
	// Dir is for the files of the nodes, and for journals of what has to be undone after a kill.
	Dir string
	// FinalDir is as in systems.Needs. It is only for a place that starts the nodes.
	FinalDir string
	// Faults lists the faults that may be injected, and Hardware is what the nodes need for them.
	Faults   []nemesis.Fault
	Hardware systems.Hardware
	// Confirmed is set if the faults may hit nodes that the run did not start.
	Confirmed bool
	// Accepts, if not nil, returns an error if the run cannot be done on a cluster of some shape. A place
	// that learns of a limit early asks this before it waits for the nodes.
	Accepts func(systems.Shape) error
	// Say, if not nil, is told what the user should know at once.
	Say func(text string)
	// Hide is as in systems.Needs.
	Hide secrets.Hider
	// Identity and Stopped are as in systems.Needs. They are only for a place that starts the nodes.
	Identity *systems.Identity
	Stopped  bool
	// Print, if not nil, takes each line that a node prints, in a place that HandsOverLines.
	Print func(node, line string)
}

// NeedsOf returns the needs of a plan, without Dir and Say.
func NeedsOf(p *plan.Plan) Needs {
	return Needs{Faults: p.PossibleFaults(), Hardware: p.Hardware(), Accepts: p.Accepts}
}

// HowToConfirm ends the error of a run that would break nodes which it did not start.
const HowToConfirm = "--yes allows it, or Experiment.Confirmed in Go"

// HasFault reports whether a list has a real fault. The step of a schedule that only waits has the zero Fault.
func HasFault(faults []nemesis.Fault) bool {
	return slices.ContainsFunc(faults, func(f nemesis.Fault) bool { return f.Name() != "" })
}

// Cluster is a system that runs in a place. A place adds its own abilities to the system's abilities. Each
// other field may be nil.
type Cluster struct {
	systems.ClusterWithAbilities

	// Shape is the cluster's real shape, if the site's shape was Guessed.
	Shape *systems.Shape
	// Hosts says where stalemate clean finds the user's containers or pods.
	Hosts *load.Hosts
	// Tmpfs has the folders of each node that a kill empties.
	Tmpfs map[string][]string

	// Observe makes record the function that is told what the place itself does to a node, such as a
	// restart by Kubernetes. Nil ends that.
	Observe func(record func(histories.Fault))
	// Listens returns an error unless a node accepts connections of clients.
	Listens func(ctx context.Context, node string) error
	// LateCrashes waits until the place has shown all nodes that have ended, and returns how they did.
	LateCrashes func(context.Context) error
	// AwaitLoss returns true once the nodes are out of reach for good, and false when the context is over. The run then
	// ends at once, with the error of Died.
	AwaitLoss func(context.Context) bool
	// Warnings returns what the verdict should say about the place.
	Warnings func() []string

	// Simulate is set, in place of all other fields, if the place plays the clients and the faults itself.
	// It writes the whole history or none, and returns the same as leadership.OffsetsBehind.
	Simulate func(context.Context, *plan.Plan, *runs.Run) (behind map[string]int64, err error)
}
