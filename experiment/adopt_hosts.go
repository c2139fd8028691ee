package experiment

import (
	"cmp"
	"context"

	"github.com/stalemate-io/stalemate/places"
	"github.com/stalemate-io/stalemate/places/docker"
	"github.com/stalemate-io/stalemate/places/kubernetes"
	"github.com/stalemate-io/stalemate/systems"
)

// hostChoice says in which containers or pods of the user a cluster is looked for.
type hostChoice interface {
	// find returns an error if this machine cannot reach such hosts.
	find(context.Context) error
	// shape returns what is known about the cluster before it is found.
	shape() systems.Shape
	// adopt finds the cluster, and keeps its logs in dir.
	adopt(ctx context.Context, dir string) (adopted, error)
}

// adopted is containers or pods in which a cluster was found.
type adopted interface {
	systems.Adopted
	systems.Site
	systems.Logged
	// Others lists those that work with the nodes.
	Others() []string
}

// enoughNodes is a size of a cluster that allows all faults.
const enoughNodes = 5

// chosenContainers is a hostChoice in Docker.
type chosenContainers struct{ docker.Choice }

func (chosenContainers) find(ctx context.Context) error { return docker.Find(ctx) }

func (c chosenContainers) shape() systems.Shape {
	return systems.Shape{Nodes: max(enoughNodes, len(c.Services)+len(c.Containers))}
}

func (c chosenContainers) adopt(ctx context.Context, dir string) (adopted, error) {
	c.Breaks = places.HardwareOf(ctx)&systems.Dials != 0
	return docker.Adopt(ctx, c.Choice, dir)
}

// chosenPods is a hostChoice in Kubernetes.
type chosenPods struct {
	pods   *kubernetes.Pods // nil until they were found
	system systems.Adopting
	port   int // for clients, or 0 for the usual one
}

// find has nothing to do, since FindPods has reached the cluster.
func (chosenPods) find(context.Context) error { return nil }

func (c chosenPods) shape() systems.Shape {
	if c.pods == nil {
		return systems.Shape{Nodes: enoughNodes, Pods: true}
	}
	return systems.Shape{Nodes: len(c.pods.Names()), Pods: true}
}

func (c chosenPods) adoption() systems.Adoption {
	a := c.system.Adoption()
	a.Port = cmp.Or(c.port, a.Port)
	return a
}

func (c chosenPods) adopt(ctx context.Context, dir string) (adopted, error) {
	return c.pods.Adopt(ctx, c.adoption(), dir)
}
