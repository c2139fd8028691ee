package docker

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/stalemate-io/stalemate/internal/places/internal/fleet"
	"github.com/stalemate-io/stalemate/internal/places/internal/logins"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// pollInterval is the pause between two looks at containers that start or end.
const pollInterval = 200 * time.Millisecond

func (e *Engine) inspectContainer(ctx context.Context, id string) (container.InspectResponse, error) {
	c, err := e.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	return c.Container, err
}

// findContainers finds the containers that run.
func (a *Adopted) findContainers(ctx context.Context) error {
	if a.choice.Compose != "" {
		return a.findServices(ctx)
	}
	for _, name := range a.choice.Containers {
		c, err := a.engine.inspectContainer(ctx, name)
		if errdefs.IsNotFound(err) {
			return fmt.Errorf("no container %q: docker ps lists their names", name)
		}
		if err != nil {
			return err
		}
		if !c.State.Running || c.State.Paused {
			return fmt.Errorf("the container %s is %s: expected it to run", name, c.State.Status)
		}
		if slices.ContainsFunc(slices.Collect(maps.Values(a.all)), func(other *adoptedContainer) bool { return other.id == c.ID }) {
			return fmt.Errorf("the container %s is named twice: expected each once", name)
		}
		a.all[name] = &adoptedContainer{name: name, id: c.ID, seen: c}
	}
	return nil
}

// candidateNames lists the containers that may be nodes.
func (a *Adopted) candidateNames() []string {
	switch {
	case a.choice.Compose == "":
		return a.choice.Containers
	case a.choice.Services != nil:
		return a.choice.Services
	}
	return slices.Sorted(maps.Keys(a.all))
}

// likelyNodes lists the candidates whose Compose service looks like a node.
func (a *Adopted) likelyNodes() []string {
	return slices.DeleteFunc(slices.Clone(a.candidateNames()), func(name string) bool { return !a.all[name].likely })
}

// startHelpers starts a helper beside each container. A run that neither shapes links nor reads files
// can do without, if this program cannot run in containers and their ports are published.
func (a *Adopted) startHelpers(ctx context.Context) (err error) {
	a.image, err = a.engine.ownImage(ctx, func(ref string) {
		a.printProgress("the helpers' image %s will stay in the engine; stalemate clean removes it", ref)
	})
	if err != nil && (a.choice.Breaks || a.choice.ReadsFiles) {
		return err
	}
	if err != nil {
		a.printProgress("clients reach only published ports: %v", err)
	}
	return systems.Each(a.all, func(c *adoptedContainer) error {
		if a.choice.Serves == nil && !slices.Contains(a.candidateNames(), c.name) {
			return nil
		}
		return a.unlessEnded(ctx, c, a.registerAndStartHelper(ctx, c))
	})
}

// unlessEnded drops the error of a helper whose container has ended meanwhile. refreshContainer deals with that.
func (a *Adopted) unlessEnded(ctx context.Context, c *adoptedContainer, err error) error {
	if err == nil {
		return nil
	}
	now, unknown := a.engine.inspectContainer(ctx, c.id)
	if unknown == nil && now.State.Running && !now.State.Restarting && now.State.StartedAt == a.lastSeenState(c).State.StartedAt {
		return err
	}
	if a.choice.Serves == nil { // nobody follows it
		return cmp.Or(a.unexpectedExit(c), err)
	}
	return nil
}

// findCluster decides which containers are nodes and which work with them, and leaves the rest alone.
func (a *Adopted) findCluster(ctx context.Context) (err error) {
	a.cluster, err = a.fleet.Find(ctx, fleet.Search{
		Adoption: a.choice.toAdoption(), Candidates: a.candidateNames(), Named: a.choice.Compose == "" || a.choice.Services != nil,
		Likely: a.likelyNodes(), Follow: a.refreshContainer, Say: a.printProgress,
	})
	if err != nil {
		return logins.Explain(err, a.loginSettings())
	}
	a.fleet.Keep(a.cluster.Members())
	if a.choice.Instances.Names == nil { // which need no port
		a.cluster.Introduce(a.printProgress, func(node string) string { return cmp.Or(a.Published(node), fmt.Sprint("port ", a.fleet.Port(node))) })
	}
	for _, text := range slices.Concat(a.cluster.Limits, a.cluster.Strangers) {
		a.addWarning("%s", text)
	}
	return nil
}

// loginSettings returns the environment and command of the containers that look like nodes. If none does, it
// returns them for all containers that may be nodes.
func (a *Adopted) loginSettings() []logins.Settings {
	names := a.likelyNodes()
	if len(names) == 0 {
		names = a.candidateNames()
	}
	var all []logins.Settings
	for _, name := range names {
		config := a.lastSeenState(a.all[name]).Config
		all = append(all, logins.Settings{Container: name, Variables: config.Env, Command: slices.Concat(config.Entrypoint, config.Cmd)})
	}
	return all
}

// refreshContainer looks again at a container that does not serve yet. While a project starts, the engine may
// restart a node until what it depends on is there.
func (a *Adopted) refreshContainer(ctx context.Context, name string) error {
	c := a.all[name]
	now, err := a.engine.inspectContainer(ctx, c.id)
	switch {
	case errdefs.IsNotFound(err): // it was started with --rm
		return fleet.ErrFinished
	case err != nil || now.State.Restarting:
		return err
	case !now.State.Running && now.State.ExitCode == 0:
		return fleet.ErrFinished
	case !now.State.Running:
		return a.unexpectedExit(c)
	case now.State.StartedAt == a.lastSeenState(c).State.StartedAt:
		return nil
	}
	a.mu.Lock()
	c.seen = now
	a.mu.Unlock()
	return a.unlessEnded(ctx, c, a.registerAndStartHelper(ctx, c))
}

// toAdoption is the opposite of Choice.Of.
func (c Choice) toAdoption() systems.Adoption {
	return systems.Adoption{Port: c.Port, OtherPorts: c.OtherPorts, Serves: c.Serves, Usable: c.Usable, Roster: c.Roster, FixedRoster: c.FixedRoster}
}
