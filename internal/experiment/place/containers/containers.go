// Package containers is the place of nodes in containers that the user has, or that a Compose file of the
// user describes.
package containers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/place/guest"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/nemesis"
)

// Deployment is a system in such containers.
type Deployment struct {
	guest.Guest
	// Chosen names the containers. What it says about the system is filled in from the guest.
	Chosen docker.Choice
}

var _ place.Deployment = Deployment{}

// Recorded returns the containers that Start has recorded for an earlier run.
func Recorded(g guest.Guest, recorded load.Hosts) Deployment {
	return Deployment{Guest: g, Chosen: docker.Choice{Containers: recorded.Containers}}
}

// Choice returns the containers, and how the nodes are found among them.
func (p Deployment) Choice() docker.Choice { return p.choiceFor(p.AdoptionIn("")) }

func (p Deployment) choiceFor(adoption systems.Adoption) docker.Choice {
	choice := p.Chosen.Of(adoption)
	if marks := p.System.Abilities().Marks; marks != nil {
		choice.Marks = marks()
	}
	return choice
}

func (p Deployment) Describe() plan.Site {
	named := len(p.Chosen.Services) + len(p.Chosen.Containers)
	site := p.Site("in these containers", systems.Shape{Nodes: max(guest.EnoughNodes, named)})
	site.StartsNodes = p.Chosen.Compose != "" // package experiment asks Docker whether the project runs already
	return site
}

func (p Deployment) Check() error {
	if err := p.Guest.Check(); err != nil {
		return err
	}
	for _, file := range slices.Concat(p.Chosen.Files(), p.Chosen.EnvFiles) {
		if _, err := os.Stat(file); err != nil && !p.Described { // whose files a run reports
			return err
		}
	}
	return nil
}

// Find also refuses a run that the Compose file shows to be impossible, since a cluster may take minutes to start.
func (p Deployment) Find(ctx context.Context, needs place.Needs) error {
	if err := docker.Find(ctx); err != nil {
		return err
	}
	narrow := p.AdoptionIn("").Narrow
	if narrow == nil || needs.Accepts == nil {
		return nil
	}
	preview, err := p.Choice().Preview(ctx)
	if err != nil {
		return nil // Start reports it, after the files of the clients
	}
	shape := narrow(p.Describe().Shape, preview.Environments)
	return needs.Accepts(Narrow(shape, preview.Containers, ""))
}

func (p Deployment) Start(ctx context.Context, needs place.Needs) (*place.Cluster, error) {
	adoption, err := p.Prepare(needs.Dir)
	if err != nil {
		return nil, err
	}
	choice := p.choiceFor(adoption)
	choice.Breaks = BreaksLinks(needs)
	choice.Hide = needs.Hide
	choice.Trace = docker.Trace{Say: needs.Say}
	if needs.Accepts != nil {
		choice.Trace.Found = func(found *docker.Adopted) error {
			return needs.Accepts(Narrow(p.Describe().Shape, found.Count(), found.WhyUnbreakable()))
		}
	}
	found, err := docker.Adopt(ctx, choice, needs.Dir)
	if err != nil {
		return nil, err
	}
	tmpfs, err := found.Tmpfs(ctx)
	if err == nil && Kills(needs.Faults) {
		err = found.Killable()
	}
	if err := cmp.Or(err, refuseUnconfirmed(found, needs)); err != nil {
		return nil, errors.Join(err, found.Close())
	}
	c, err := p.Connect(ctx, adoption, found, needs)
	if err != nil {
		return nil, err
	}
	c.Tmpfs = tmpfs
	c.Hosts.Containers = found.IDs()
	c.Hosts.AreTemporary = found.Temporary()
	if c.Shape == nil && found.WhyUnbreakable() != "" { // an experiment file cannot know that, so the run has to plan again
		c.Shape = new(p.Describe().Shape)
	}
	if c.Shape != nil {
		*c.Shape = Narrow(*c.Shape, found.Count(), found.WhyUnbreakable())
	}
	return c, nil
}

// refuseUnconfirmed covers what the Compose file could not show before the start: a container that was
// running already may turn out to be a member of the cluster.
func refuseUnconfirmed(found *docker.Adopted, needs place.Needs) error {
	others := found.NotStartedByRun()
	if needs.Confirmed || !place.HasFault(needs.Faults) || len(others) == 0 {
		return nil
	}
	return &plan.RefusedError{Err: fmt.Errorf("this injects faults into %s, which stalemate did not start. %s", english.List(others), place.HowToConfirm)}
}

// BreaksLinks reports whether the containers need links. A run that leaves the network alone has none.
func BreaksLinks(needs place.Needs) bool {
	networked := func(f nemesis.Fault) bool { return f.Family() == nemesis.Network }
	return needs.Hardware&systems.Dials != 0 || slices.ContainsFunc(needs.Faults, networked)
}

// Kills reports whether one of some faults ends a container, which empties its tmpfs.
// A shutdown counts too. A power loss does not, since a run refuses it here.
func Kills(faults []nemesis.Fault) bool {
	return slices.ContainsFunc(faults, func(f nemesis.Fault) bool {
		isPlainKill := f.Traits().Any(histories.Kills) && !f.Traits().Any(histories.CutsPower|histories.Wipes)
		return isPlainKill || f.Action() == nemesis.Terminate
	})
}

// Narrow takes from a shape what is impossible whichever of so many containers are the nodes.
func Narrow(shape systems.Shape, containers int, whyUnbreakable string) systems.Shape {
	if containers == 1 {
		shape.Nodes = 1
	}
	if whyUnbreakable != "" {
		shape.Links = systems.Unbreakable
		shape.WhyUnbreakable = whyUnbreakable
	}
	return shape
}
