package docker

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"

	"github.com/stalemate-io/stalemate/internal/places/internal/compose"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// findServices finds the containers of the Compose project that run, after it has started the services that
// the cluster needs.
func (a *Adopted) findServices(ctx context.Context) error {
	for i, service := range a.choice.Services {
		if slices.Contains(a.choice.Services[:i], service) {
			return fmt.Errorf("the service %s is named twice: expected each once", service)
		}
	}
	p, err := a.engine.findProject(ctx, a.choice)
	if err != nil {
		return err
	}
	for _, text := range p.remarks {
		a.printProgress("%s", text)
	}
	for _, text := range p.warnings {
		a.addWarning("%s", text)
	}
	if p.config == nil {
		a.addWarning("the containers that run are used without a look at their Compose file: %v", p.unresolved)
		return a.takeContainers(p)
	}
	a.warnOutdated(ctx, p)
	if err := a.startServices(ctx, p); err != nil {
		return err
	}
	return a.takeContainers(p)
}

// warnOutdated warns about containers of the cluster that "docker compose up" would replace.
func (a *Adopted) warnOutdated(ctx context.Context, p *project) {
	existing := slices.DeleteFunc(slices.Clone(p.needs.All), func(service string) bool { return p.own[service] == nil })
	hashes, err := p.Hashes(ctx, p.config, existing)
	if err != nil {
		a.addWarning("the containers could not be compared with their Compose file: %v", err)
		return
	}
	outdated := slices.DeleteFunc(existing, func(service string) bool {
		return hashes[service] == "" || !slices.ContainsFunc(p.own[service], func(c container.InspectResponse) bool {
			return c.Config.Labels[compose.HashLabel] != hashes[service]
		})
	})
	if len(outdated) > 0 {
		a.addWarning("the containers of %s are older than their Compose file, or were made with other variables, and are tested as they are; to update them, run %s",
			strings.Join(outdated, ", "), p.Hint(append([]string{"up", "--detach"}, outdated...)...))
	}
}

// takeContainers fills a.all with the containers that run, and replaces the services of the choice by
// the names of their containers.
func (a *Adopted) takeContainers(p *project) error {
	of := map[string][]string{}
	for _, service := range p.servicesWithContainers() {
		for _, c := range p.own[service] {
			name := a.nameOf(p, service, c)
			of[service] = append(of[service], name)
			likely := a.choice.Services == nil && (publishesPort(c, a.choice.Port) || (slices.Contains(p.needs.Servers, service) && !isDone(c)))
			found := &adoptedContainer{name: name, id: c.ID, likely: likely, seen: c}
			switch {
			case c.State.Running && !c.State.Paused:
				a.all[name] = found
			case !likely && !slices.Contains(a.choice.Services, service):
			case a.undo.wasStartedByRun(c.ID):
				return a.unexpectedExit(found)
			case p.config == nil:
				return fmt.Errorf("%s is %s, and cannot be started: %w", name, c.State.Status, p.unresolved)
			}
		}
	}
	var chosen []string
	for _, service := range a.choice.Services {
		running := slices.DeleteFunc(of[service], func(name string) bool { return a.all[name] == nil })
		if len(running) == 0 {
			return fmt.Errorf("%s has no running container of a service %q: expected %s", a.choice.Compose, service, systems.Either(p.servicesWithContainers()))
		}
		chosen = append(chosen, slices.Sorted(slices.Values(running))...)
	}
	a.choice.Services = chosen
	if len(a.all) == 0 {
		return fmt.Errorf("no service of %s runs; start the nodes, or name them with --services", a.choice.Compose)
	}
	return a.checkInstances(of)
}

// nameIn returns what a container is called in a run: like its service, unless that has several.
func (p *project) nameIn(service string, c container.InspectResponse) string {
	if len(p.own[service]) > 1 {
		return strings.TrimPrefix(c.Name, "/")
	}
	return service
}

// publishesPort reports whether a container publishes a port when it runs.
func publishesPort(c container.InspectResponse, port int) bool {
	for exposed := range c.HostConfig.PortBindings {
		if int(exposed.Num()) == port {
			return true
		}
	}
	return false
}
