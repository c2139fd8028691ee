package simfaults

import (
	"context"
	"fmt"
	"math/rand/v2"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/nemesis"
)

// Begin begins the fault of a line of a schedule now. It lasts as long as the line says.
func Begin(k *toys.Cluster, step nemesis.Step, rng *rand.Rand) error {
	if !canInject(step.Fault()) {
		return fmt.Errorf("the simulator cannot play %s", step.What())
	}
	_, heal, err := injectFault(k, step.Fault(), step.Plan, rng)
	if err == nil && step.For() > 0 {
		k.At(k.Now()+step.For(), heal)
	}
	return err
}

// planner chooses the targets of a fault.
type planner func(context.Context, systems.Cluster, *rand.Rand) (nemesis.Disruption, error)

// injectFault begins a fault now, and returns it as the history records it.
func injectFault(k *toys.Cluster, f nemesis.Fault, plan planner, rng *rand.Rand) (whole histories.Fault, heal func(), err error) {
	// No leader can be elected while virtual time stands still, so the fault must not wait for one.
	over, cancel := context.WithCancel(context.Background())
	cancel()
	c := &recordingCluster{of: k}
	d, err := plan(over, c, rng)
	if err != nil {
		return whole, nil, err
	}
	if err := d.Begin(context.Background()); err != nil {
		return whole, nil, err
	}
	whole = histories.Fault{Name: f.Name(), Targets: d.Targets, What: d.What, Deposes: d.Deposes, Traits: f.Traits(), Declared: true}
	return whole, k.Inject(whole, c.requestedParts()), nil
}
