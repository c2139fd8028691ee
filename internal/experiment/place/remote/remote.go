// Package remote is the place of nodes on the user's own hosts, which are reached through ssh.
package remote

import (
	"context"
	"errors"
	"slices"

	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/place/guest"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/places/ssh"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// Deployment is a system on such hosts.
type Deployment struct {
	guest.Guest
	Choice ssh.Choice
	// Hosts, if not nil, are connections that several runs share. Otherwise each Start has its own.
	Hosts *ssh.Hosts
}

var _ place.Deployment = Deployment{}

func (p Deployment) Describe() plan.Site {
	return p.Site("on these hosts", systems.Shape{Nodes: len(p.Choice.Destinations)})
}

// Find returns nil, since only a login shows what a host lacks.
func (Deployment) Find(context.Context, place.Needs) error { return nil }

// Preview returns lines that say what faults would hit on each host. It changes nothing. It refuses a run that needs
// kills where the servers could not be started again, and faults in a part of a cluster.
func (p Deployment) Preview(ctx context.Context, needs place.Needs) (lines []string, err error) {
	adoption, err := p.Prepare("")
	if err != nil {
		return nil, err
	}
	found, err := p.adopt(ctx, ssh.Run{}, adoption)
	if err != nil {
		return nil, err
	}
	err = guest.RefuseIncomplete(found, needs)
	if err == nil && needs.Accepts != nil {
		shape := p.Describe().Shape
		shape.WhyUnkillable = found.WhyUnkillable()
		err = needs.Accepts(shape)
	}
	return found.Describe(), errors.Join(err, found.Close())
}

func (p Deployment) adopt(ctx context.Context, run ssh.Run, adoption systems.Adoption) (_ *ssh.Adopted, err error) {
	if marks := p.System.Abilities().Marks; marks != nil {
		run.Marks = marks()
	}
	hosts := p.Hosts
	if hosts == nil {
		if hosts, err = ssh.Connect(ctx, p.Choice, run.HasFaults); err != nil {
			return nil, err
		}
		run.ClosesHosts = true
	}
	return hosts.Adopt(ctx, run, adoption)
}

func (p Deployment) Start(ctx context.Context, needs place.Needs) (*place.Cluster, error) {
	adoption, err := p.Prepare(needs.Dir)
	if err != nil {
		return nil, err
	}
	isOfNetwork := func(f nemesis.Fault) bool { return f.Family() == nemesis.Network }
	found, err := p.adopt(ctx, ssh.Run{
		HasFaults: place.HasFault(needs.Faults), BreaksLinks: slices.ContainsFunc(needs.Faults, isOfNetwork),
		Dir: needs.Dir, Say: needs.Say, Hide: needs.Hide,
	}, adoption)
	if err != nil {
		return nil, err
	}
	c, err := p.Connect(ctx, adoption, found, needs)
	if err != nil {
		return nil, err
	}
	c.AwaitLoss = found.AwaitLoss
	c.Hosts.SSH = p.Choice.Destinations
	if why := found.WhyUnkillable(); why != "" {
		if c.Shape == nil { // an experiment file cannot know that, so the run has to plan again
			c.Shape = new(p.Describe().Shape)
		}
		c.Shape.WhyUnkillable = why
	}
	return c, nil
}
