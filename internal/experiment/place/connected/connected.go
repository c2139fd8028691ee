// Package connected is the place of a cluster that somebody else runs. Its nodes can be used, but only the
// system's own faults can break them, such as the commands of an experiment file.
package connected

import (
	"context"
	"errors"

	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Deployment is systems.Connected.
type Deployment struct{ System systems.System }

var _ place.Deployment = Deployment{}

func (p Deployment) Describe() plan.Site {
	site := plan.SiteOf(p.System, systems.Connected)
	site.Starting = "connecting to"
	site.Remote = true
	return site
}

func (p Deployment) Check() error { return p.System.Check(systems.Connected) }

// Schedule ignores the faults of a system that has none of its own.
func (Deployment) Schedule(run *plan.Plan) error {
	if run.Site.OwnFaults != nil {
		return run.DrawFaults()
	}
	run.Faults = ""
	run.Schedule = ""
	return nil
}

func (p Deployment) Find(ctx context.Context, _ place.Needs) error {
	if err := p.System.Find(ctx, systems.Connected, systems.NoHardware); !errors.Is(err, systems.ErrToFetch) {
		return err
	}
	return nil
}

func (p Deployment) Start(ctx context.Context, needs place.Needs) (*place.Cluster, error) {
	running, err := p.System.Start(ctx, systems.Connected, needs.Dir, systems.Needs{Hide: needs.Hide})
	if err != nil {
		return nil, err
	}
	return &place.Cluster{ClusterWithAbilities: systems.WithAbilities(running)}, nil
}
