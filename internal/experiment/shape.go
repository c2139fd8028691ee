package experiment

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/place/guest"
	"github.com/stalemate-io/stalemate/internal/experiment/place/pods"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Shapes returns the shapes that a system may have: one for each of its places, and one for
// containers or pods of the user.
func Shapes(s systems.System) (all []systems.Shape) {
	all = xslices.ConvertAll(s.Describe().Places, func(p systems.Place) systems.Shape { return systems.ShapeIn(s, p) })
	if g, ok := guest.BuiltIn(s, 0); ok {
		all = append(all, pods.Deployment{Guest: g}.Describe().Shape)
	}
	keyLeaders := slices.ContainsFunc(s.Describe().Workloads, func(w systems.Workload) bool { return w.KeyLeaders })
	for i := range all {
		all[i].KeyLeaders = keyLeaders
	}
	return all
}

// Shape returns what can be broken in the system of an experiment. If the experiment Adopts
// containers, it connects to them.
func (x Experiment) Shape(ctx context.Context) (systems.Shape, error) {
	if _, err := x.FindPods(ctx); err != nil {
		return systems.Shape{}, err
	}
	in, err := x.chosenPlace()
	if err != nil {
		return systems.Shape{}, err
	}
	shape := in.Describe().Shape
	if x.Adopts() {
		err = withRunningSystem(ctx, in, place.Needs{Hardware: systems.Dials}, func(c *place.Cluster) error {
			if c.Shape != nil {
				shape = *c.Shape
			}
			return nil
		})
	}
	if _, isRefused := errors.AsType[*plan.RefusedError](err); isRefused {
		err = &RefusedError{err}
	}
	return plan.ShapeUnder(x.Workload, x.System, shape), err
}

// withRunningSystem starts a system outside of a run, calls use, and ends it.
func withRunningSystem(ctx context.Context, in place.Deployment, needs place.Needs, use func(*place.Cluster) error) error {
	dir, err := os.MkdirTemp("", "stalemate-visit-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	stopWatchdog, err := place.StartWatchdog(in.Describe(), dir)
	if err != nil {
		return err
	}
	defer stopWatchdog()
	needs.Dir = filepath.Join(dir, runs.NodesDir)
	c, err := in.Start(ctx, needs)
	if err != nil {
		return err
	}
	return errors.Join(use(c), c.Close())
}
