// Package started is the place of nodes that a system starts itself, as processes or in containers.
package started

import (
	"context"
	"errors"
	"net"
	"slices"

	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/nemesis"
)

// Deployment is systems.Processes or systems.Containers.
type Deployment struct {
	System systems.System
	Kind   systems.Place
}

var _ place.Deployment = Deployment{}

func (p Deployment) Describe() plan.Site {
	site := plan.SiteOf(p.System, p.Kind)
	site.Starting = "starting"
	site.StartsNodes = true
	return site
}

func (p Deployment) Check() error                { return p.System.Check(p.Kind) }
func (Deployment) Schedule(run *plan.Plan) error { return run.DrawFaults() }

// Find looks for the system's software, and for what gives the nodes their own clocks and disks.
func (p Deployment) Find(ctx context.Context, needs place.Needs) error {
	if err := p.System.Find(ctx, p.Kind, needs.Hardware); err != nil && !errors.Is(err, systems.ErrToFetch) {
		return err
	}
	if _, ownClock := p.System.(*toys.System); needs.Hardware&systems.Clocks != 0 && !ownClock {
		if _, err := places.FindFaketime(); err != nil {
			return err
		}
	}
	if needs.Hardware&systems.Disks != 0 {
		return places.FindDisks(ctx, p.Kind)
	}
	return nil
}

func (p Deployment) Start(ctx context.Context, needs place.Needs) (*place.Cluster, error) {
	running, err := p.System.Start(ctx, p.Kind, needs.Dir, systems.Needs{
		Hardware: needs.Hardware, Hide: needs.Hide, FinalDir: needs.FinalDir, Identity: needs.Identity, Stopped: needs.Stopped,
	})
	if err != nil {
		return nil, err
	}
	c := &place.Cluster{ClusterWithAbilities: systems.WithAbilities(running)}
	terminates := func(f nemesis.Fault) bool { return f.Action() == nemesis.Terminate }
	if slices.ContainsFunc(needs.Faults, terminates) && c.Can.Terminate == nil {
		return nil, errors.Join(errors.New("the fault terminate needs a cluster with the ability Terminate"), running.Close())
	}
	if address := c.Can.ClientAddr; address != nil {
		c.Listens = func(ctx context.Context, node string) error { return checkListening(ctx, address(node)) }
	}
	return c, nil
}

func checkListening(ctx context.Context, address string) error {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	return conn.Close()
}
