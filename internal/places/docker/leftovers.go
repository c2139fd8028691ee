package docker

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

// Leftover is what a run has on an engine.
type Leftover struct {
	// Run is the value of the run's label.
	Run string
	// Containers and Networks are the numbers of each.
	Containers, Networks int
	// Alive reports that the run is in progress: the process that created it is
	// connected, so none of its hosts has ended.
	Alive bool
}

// Leftovers lists what runs have on the engine. Runs that are not alive were killed.
func (e *Engine) Leftovers(ctx context.Context) ([]Leftover, error) {
	containers, err := e.containers(ctx, runLabel)
	if err != nil {
		return nil, err
	}
	networks, err := e.api.NetworkList(ctx, client.NetworkListOptions{Filters: labelled(runLabel)})
	if err != nil {
		return nil, err
	}
	// A node that the engine has paused keeps its host from ending. Only old versions
	// paused nodes in that way.
	runs, ended := map[string]*Leftover{}, map[string]bool{}
	of := func(labels map[string]string) *Leftover {
		name := labels[runLabel]
		if runs[name] == nil {
			runs[name] = &Leftover{Run: name}
		}
		return runs[name]
	}
	for _, c := range containers {
		l := of(c.Labels)
		l.Containers++
		ended[l.Run] = ended[l.Run] || c.State == container.StatePaused
		if c.Labels[hostLabel] != "" {
			l.Alive = true
			ended[l.Run] = ended[l.Run] || c.State == container.StateExited || c.State == container.StateDead
		}
	}
	for _, n := range networks.Items {
		of(n.Labels).Networks++
	}
	var all []Leftover
	for name, l := range runs {
		l.Alive = l.Alive && !ended[name]
		all = append(all, *l)
	}
	slices.SortFunc(all, func(a, b Leftover) int { return cmp.Compare(a.Run, b.Run) })
	return all, nil
}

// Remove removes what a run has on the engine, whether it is in progress or not.
func (e *Engine) Remove(ctx context.Context, l Leftover) error { return e.remove(ctx, l.Run) }

// remove removes the containers and networks of a run.
func (e *Engine) remove(ctx context.Context, run string) error {
	containers, err := e.containers(ctx, runLabel+"="+run)
	if err != nil {
		return fmt.Errorf("what is left of run %s: %w", run, err)
	}
	// Nodes are removed before the hosts that they are in, all of a kind at the same
	// time.
	var nodes, hosts []string
	for _, c := range containers {
		if c.Labels[hostLabel] == "" {
			nodes = append(nodes, c.ID)
		} else {
			hosts = append(hosts, c.ID)
		}
	}
	for _, ids := range [][]string{nodes, hosts} {
		if err := e.removeContainers(ctx, ids); err != nil {
			return err
		}
	}
	networks, err := e.api.NetworkList(ctx, client.NetworkListOptions{Filters: labelled(runLabel + "=" + run)})
	if err != nil {
		return err
	}
	for _, n := range networks.Items {
		if _, err := e.api.NetworkRemove(ctx, n.ID, client.NetworkRemoveOptions{}); ignoreGone(err) != nil {
			return err
		}
	}
	return nil
}

// removeContainers removes containers and their volumes, all at the same time.
func (e *Engine) removeContainers(ctx context.Context, ids []string) error {
	return forAll(ids, func(id string) error {
		_, err := e.api.ContainerRemove(ctx, id, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
		return err
	})
}

// RemoveImages removes the images that contain this program, of all builds, and returns how many
// it has removed. Those that a container has stay.
func (e *Engine) RemoveImages(ctx context.Context) (int, error) {
	images, err := e.api.ImageList(ctx, client.ImageListOptions{Filters: labelled(imageLabel)})
	if err != nil {
		return 0, err
	}
	removed := 0
	for _, image := range images.Items {
		_, err := e.api.ImageRemove(ctx, image.ID, client.ImageRemoveOptions{})
		switch {
		case err == nil:
			removed++
		case !errdefs.IsConflict(err) && !errdefs.IsNotFound(err):
			return removed, err
		}
	}
	return removed, nil
}

func (e *Engine) containers(ctx context.Context, label string) ([]container.Summary, error) {
	list, err := e.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: labelled(label)})
	return list.Items, err
}

func labelled(label string) client.Filters { return client.Filters{}.Add("label", label) }
