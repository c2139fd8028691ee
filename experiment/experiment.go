// Package experiment describes a test of real servers, which [github.com/stalemate-io/stalemate.Run] then runs.
package experiment

import (
	"context"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/runs"
)

// Experiment says which system is tested, what its clients do, and which faults it gets.
type Experiment struct {
	// Store is the folder in which the run is kept.
	Store string
	// Confirmed allows faults on nodes that the run did not start, as --yes does.
	Confirmed bool

	described experiment.Experiment
}

// ReadFile reads an experiment file.
func ReadFile(name string) (Experiment, error) {
	described, err := experiment.ReadFile(name)
	return Experiment{Store: described.Store, described: described}, err
}

// Record does the experiment, and returns its folder without a verdict.
func (x Experiment) Record(ctx context.Context) (*runs.Run, error) {
	x.described.Store = x.Store
	x.described.Confirmed = x.Confirmed
	return x.described.Record(ctx)
}
