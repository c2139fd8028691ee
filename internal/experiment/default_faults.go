package experiment

import (
	"context"

	"github.com/stalemate-io/stalemate/internal/experiment/place/containers"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// withoutDefaultFaultsIfRunning removes the default fault if the experiment names a Compose project that already
// runs. A plan cannot know that, since it does not ask Docker.
func (x Experiment) withoutDefaultFaultsIfRunning(ctx context.Context) Experiment {
	if x.Faults != systems.DefaultFaults {
		return x
	}
	in, err := x.chosenPlace()
	contained, isContained := in.(containers.Deployment)
	if err != nil || !isContained {
		return x
	}
	// If Docker cannot be asked, the project may be running. The start of the run reports such an error.
	if isRunning, err := contained.Choice().Running(ctx); isRunning || err != nil {
		x.Faults = "none"
	}
	return x
}
