package docker

import (
	"context"
	"maps"
	"slices"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/stalemate-io/stalemate/internal/places/internal/compose"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Tmpfs has the folders of each container that a kill would empty, and that may hold its data.
type Tmpfs map[string][]string

func (t Tmpfs) add(name string, st compose.Storage, m systems.Marks) {
	if folders := st.AtRisk(m); len(folders) > 0 {
		t[name] = folders
	}
}

// Tmpfs returns what kills would empty in the containers that may be nodes, before they are adopted.
func (c Choice) Tmpfs(ctx context.Context) (Tmpfs, error) {
	e, err := Connect(ctx)
	if err != nil {
		return nil, err
	}
	defer e.Close()
	all := Tmpfs{}
	existing := map[string]container.InspectResponse{}
	for _, name := range c.Containers {
		if found, err := e.inspectContainer(ctx, name); err == nil { // Adopt reports the error
			existing[name] = found
		}
	}
	if c.Compose != "" {
		p, err := e.findProject(ctx, c)
		if err != nil {
			return nil, err
		}
		for _, service := range p.mayBeKilled() {
			for _, found := range p.own[service] {
				existing[p.nameIn(service, found)] = found
			}
			if p.own[service] == nil {
				all.add(service, p.config.Storage(service), c.Marks)
			}
		}
	}
	return all, e.addTmpfs(ctx, all, existing, c.Marks)
}

// mayBeKilled lists the services that may turn out to be nodes.
func (p *project) mayBeKilled() []string {
	switch {
	case p.config == nil:
		return p.servicesWithContainers()
	case len(p.needs.Servers) == 0:
		return p.needs.All
	}
	return slices.DeleteFunc(slices.Clone(p.needs.All), func(service string) bool { return !p.config.HasImageOf(service, p.needs.Servers) })
}

// Tmpfs returns what kills would empty in the nodes and the containers that work with them.
func (a *Adopted) Tmpfs(ctx context.Context) (Tmpfs, error) {
	members := map[string]container.InspectResponse{}
	for _, name := range slices.Concat(a.Nodes(), a.Others()) {
		members[name] = a.lastSeenState(a.all[name])
	}
	all := Tmpfs{}
	return all, a.engine.addTmpfs(ctx, all, members, a.choice.Marks)
}

func (e *Engine) addTmpfs(ctx context.Context, to Tmpfs, containers map[string]container.InspectResponse, m systems.Marks) error {
	for name, c := range containers {
		st := compose.Storage{
			Tmpfs:    slices.Collect(maps.Keys(c.HostConfig.Tmpfs)),
			Settings: slices.Concat(c.Args, c.Config.Env),
		}
		for _, point := range c.Mounts {
			inMemory := point.Type == mount.TypeTmpfs
			if point.Type == mount.TypeVolume {
				v, err := e.api.VolumeInspect(ctx, point.Name, client.VolumeInspectOptions{})
				if err != nil {
					return err
				}
				inMemory = compose.InMemory(v.Volume.Options)
			}
			if inMemory {
				st.Tmpfs = append(st.Tmpfs, point.Destination)
			} else if point.RW {
				st.Lasting = append(st.Lasting, point.Destination)
			}
		}
		to.add(name, st, m)
	}
	return nil
}
