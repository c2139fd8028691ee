package experiment

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/places"
	"github.com/stalemate-io/stalemate/places/docker"
	"github.com/stalemate-io/stalemate/places/kubernetes"
	"github.com/stalemate-io/stalemate/systems"
)

// adopting is a system whose nodes are containers or pods of the user.
type adopting struct {
	systems.System
	systems.Adopting
	chosen hostChoice
	found  *systems.Shape // nil until the containers were seen
	hosts  adopted        // after Start
}

// Describe names no fault that only the system has as the test of a failover, since those need nodes that
// a run has started.
func (a *adopting) Describe() systems.Description {
	d := a.System.Describe()
	if _, own := d.Faults[d.Failover.Fault]; own {
		d.Failover.Fault = "isolate-leader"
	}
	return d
}

func (a *adopting) Find(ctx context.Context, _ systems.Place) error { return a.chosen.find(ctx) }

// Shape is that of a cluster in which all faults on containers are possible, until the real one is known.
func (a *adopting) Shape(systems.Place) systems.Shape {
	if a.found != nil {
		return *a.found
	}
	shape := a.chosen.shape()
	shape.Servers = 1
	shape.Links = systems.CutAndSlowed
	if a.System.Shape(systems.Connected).Roles.Brokers > 0 {
		shape.Roles = systems.RoleSizes{Controllers: shape.Nodes, Brokers: shape.Nodes, Stores: shape.Nodes}
		shape.Pushed = shape.Nodes
	}
	return shape
}

func (a *adopting) Signs() systems.Signs {
	if s, ok := a.System.(systems.Logging); ok {
		return s.Signs()
	}
	return nil
}

func (a *adopting) Phrases() systems.Phrases {
	if s, ok := a.System.(systems.Phrasing); ok {
		return s.Phrases()
	}
	return systems.Phrases{}
}

func (a *adopting) Choice() (docker.Choice, bool) {
	containers, ok := a.chosen.(chosenContainers)
	return containers.Choice, ok
}

// Start finds the nodes, and connects to them.
func (a *adopting) Start(ctx context.Context, _ systems.Place, dir string) (_ systems.Running, err error) {
	adoption := a.Adoption()
	if a.hosts, err = a.chosen.adopt(ctx, dir); err != nil {
		return nil, err
	}
	running, err := adoption.Connect(ctx, restarting{a.hosts, adoption.Serves})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%w; --services, --containers or --pods names the nodes", err), a.hosts.Close())
	}
	shape := systems.ShapeOf(a.cluster(running))
	shape.Links = systems.CutAndSlowed // also if this run has not opened them
	shape.Pods = a.chosen.shape().Pods
	if containers, ok := a.hosts.(*docker.Adopted); ok && containers.WhyUnbreakable() != "" {
		shape.WhyUnbreakable = containers.WhyUnbreakable()
		shape.Links = systems.Unbreakable
	}
	a.found = &shape
	return running, nil
}

// cluster returns a running system together with the containers that work with its nodes.
func (a *adopting) cluster(running systems.Running) systems.Cluster {
	others := slices.DeleteFunc(a.hosts.Others(), func(name string) bool { return slices.Contains(running.Nodes(), name) })
	if pods, ok := a.hosts.(systems.Supervised); ok {
		return supervised{dependent{running, others}, pods}
	}
	return dependent{running, others}
}

// supervised is a cluster in pods.
type supervised struct {
	dependent
	systems.Supervised
}

// restarting are containers whose Start returns once the node serves.
type restarting struct {
	adopted
	serves func(ctx context.Context, address string) error
}

// Spread implements systems.Spreading.
func (r restarting) Spread(address string) []string { return systems.Spread(r.adopted, address) }

// Start starts a node again if it exits, as an operator would. A broker of Kafka does while its old
// session with ZooKeeper lasts.
func (r restarting) Start(ctx context.Context, node string) error {
	for {
		if err := r.adopted.Start(ctx, node); err != nil || r.ClientAddr(node) == "" {
			return err
		}
		err := systems.Await(ctx, r, node+" to serve", func() error { return r.serves(ctx, r.ClientAddr(node)) })
		if died, ok := errors.AsType[*places.DiedError](err); !ok || died.Node != node {
			return err
		}
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return err
		}
	}
}

// dependent is a cluster in containers, with those that work with its nodes.
type dependent struct {
	systems.Running
	others []string
}

func (d dependent) Dependencies() []string { return slices.Clone(d.others) }

func (d dependent) NodesOf(role systems.NodeRole) []string { return systems.NodesOf(d.Running, role) }

func (d dependent) StoreLeader(ctx context.Context) (string, error) {
	if s, ok := d.Running.(systems.Specialized); ok {
		return s.StoreLeader(ctx)
	}
	return "", errors.ErrUnsupported
}

func (d dependent) Pushed() []string {
	if p, ok := d.Running.(systems.Pushing); ok {
		return p.Pushed()
	}
	return nil
}

func (d dependent) HoldPush(to string, hold time.Duration) error {
	if p, ok := d.Running.(systems.Pushing); ok {
		return p.HoldPush(to, hold)
	}
	return errors.ErrUnsupported
}

func (d dependent) PushHeld(to string) bool {
	p, ok := d.Running.(systems.PushCounting)
	return !ok || p.PushHeld(to)
}

// cluster returns what the nemesis acts on.
func (r *recording) cluster() systems.Cluster {
	if a, ok := r.System.(*adopting); ok {
		return a.cluster(r.running)
	}
	return r.running
}

// nodeNamed returns the node that clients know by a name.
func (r *recording) nodeNamed(name string) string { return cmp.Or(r.aliases()[name], name) }

func (r *recording) aliases() map[string]string {
	if c, ok := r.running.(systems.Aliased); ok {
		return c.Aliases()
	}
	return nil
}

// Shape returns what can be broken in the system of an experiment. If the experiment Adopts
// containers, it connects to them.
func (x Experiment) Shape(ctx context.Context) (systems.Shape, error) {
	if _, err := x.FindPods(ctx); err != nil {
		return systems.Shape{}, err
	}
	p := &plan{Experiment: x}
	err := p.adopt()
	if err == nil && x.Adopts() {
		err = p.visit(ctx)
	}
	return p.shape(), err
}

// visit starts the system outside of a run, and ends it.
func (p *plan) visit(ctx context.Context) error {
	dir, err := os.MkdirTemp("", "stalemate-containers-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	unguard, err := p.guardContainers(dir)
	if err != nil {
		return err
	}
	defer unguard()
	running, err := p.System.Start(places.WithHardware(ctx, systems.Dials), p.Place, filepath.Join(dir, NodesDir))
	if err != nil {
		return err
	}
	return running.Close()
}

// choosing is a System whose nodes may be containers of the user.
type choosing interface {
	Choice() (c docker.Choice, ok bool)
}

func (p *plan) choice() (docker.Choice, bool) {
	if s, ok := p.System.(choosing); ok {
		return s.Choice()
	}
	return docker.Choice{}, false
}

// startSystem starts the system of a run. If that takes containers of the user, the plan keeps them.
func (p *plan) startSystem(ctx context.Context, dir string) (systems.Running, error) {
	ctx = docker.WithTrace(ctx, docker.Trace{Say: p.watch.Say, Found: func(a *docker.Adopted) error {
		p.containers = a
		return p.checkEarly(a.Count(), a.WhyUnbreakable())
	}})
	if p.pods != nil {
		ctx = kubernetes.WithRun(ctx, kubernetes.Run{Needs: p.podNeeds(), Say: p.watch.Say, Adopted: func(a *kubernetes.Adopted) { p.inPods = a }})
	}
	return p.System.Start(places.WithHardware(ctx, p.hardware()), p.Place, dir)
}

// checkEarly refuses faults that are impossible whichever of some containers are the nodes. That saves the
// wait until these serve.
func (p *plan) checkEarly(containers int, whyUnbreakable string) error {
	shape := p.shape()
	if containers == 1 {
		shape.Nodes = 1
	}
	if whyUnbreakable != "" {
		shape.Links = systems.Unbreakable
		shape.WhyUnbreakable = whyUnbreakable
	}
	given := p.given
	given.found = &shape
	return given.Check()
}
