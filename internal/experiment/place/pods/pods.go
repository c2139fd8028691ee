// Package pods is the place of nodes in pods of Kubernetes that the user has.
package pods

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/place/guest"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/places/kubernetes"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// Deployment is a system in such pods.
type Deployment struct {
	guest.Guest
	// Pods is nil until they were found, which a plan does not need.
	Pods *kubernetes.Pods
}

var _ place.Deployment = Deployment{}

// Recorded finds the pods that Start has recorded for an earlier run.
func Recorded(ctx context.Context, g guest.Guest, recorded load.Hosts) (Deployment, error) {
	var choice kubernetes.Choice
	if err := json.Unmarshal(recorded.Pods, &choice); err != nil {
		return Deployment{}, err
	}
	found, err := kubernetes.Find(ctx, choice)
	return Deployment{Guest: g, Pods: found}, err
}

func (p Deployment) Describe() plan.Site {
	shape := systems.Shape{Nodes: guest.EnoughNodes, Pods: true}
	if p.Pods != nil {
		shape.Nodes = len(p.Pods.Names())
	}
	return p.Site("in these pods", shape)
}

// NeedsOf returns what some faults do to the pods.
func (p Deployment) NeedsOf(faults []nemesis.Fault) kubernetes.Needs {
	adoption := p.AdoptionIn("")
	n := kubernetes.Needs{Port: adoption.Port, ReadsFiles: adoption.ReadsFiles}
	if len(adoption.Instances.Names) > 0 {
		n.Instances = &adoption.Instances
	}
	for _, f := range faults {
		switch f.Family() {
		case nemesis.Network:
			n.Breaks = true
		case nemesis.Processes:
			n.Pauses = n.Pauses || f.Traits().Any(histories.Pauses)
			n.Kills = n.Kills || f.Traits().Any(histories.Kills)
			n.Deletes = n.Deletes || f.Action() == nemesis.DeletePod || f.Action() == nemesis.Terminate
		}
	}
	return n
}

// Find returns why Kubernetes would not allow the run, or nil.
func (p Deployment) Find(ctx context.Context, needs place.Needs) error {
	return p.Pods.Check(ctx, p.NeedsOf(needs.Faults))
}

func (p Deployment) Start(ctx context.Context, needs place.Needs) (*place.Cluster, error) {
	if p.Pods == nil {
		return nil, errors.New("the pods were not looked for: see FindPods")
	}
	pinned, err := json.Marshal(p.Pods.Pinned())
	if err != nil {
		return nil, err
	}
	adoption, err := p.Prepare(needs.Dir)
	if err != nil {
		return nil, err
	}
	found, err := p.Pods.Adopt(ctx, kubernetes.Run{Needs: p.NeedsOf(needs.Faults), Say: needs.Say, Hide: needs.Hide}, adoption, needs.Dir)
	if err != nil {
		return nil, err
	}
	c, err := p.Connect(ctx, adoption, found, needs)
	if err != nil {
		return nil, err
	}
	if c.Shape != nil {
		c.Shape.Pods = true
	}
	c.Hosts.Pods = pinned
	c.Observe = found.Observe
	c.LateCrashes = func(ctx context.Context) error { return errors.Join(found.CatchUp(ctx), found.Died()) }
	c.Can.Delete = found.Delete
	c.Can.Comeback = found.Comeback
	tellSystem := c.Can.NoteFaults
	c.Can.NoteFaults = func(inForce bool) {
		found.SetFaulty(inForce)
		if tellSystem != nil {
			tellSystem(inForce)
		}
	}
	return c, nil
}
