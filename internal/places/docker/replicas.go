package docker

import (
	"context"
	"fmt"
	"slices"

	"github.com/moby/moby/api/types/container"

	"github.com/stalemate-io/stalemate/internal/places/internal/compose"
)

// Replicas returns names for the containers of each of the Services that has several, such as worker-1 and worker-2.
// A run knows the containers by these names if they are among the Instances. It needs Compose, but no engine.
func (c Choice) Replicas(ctx context.Context) (map[string][]string, error) {
	p, err := c.loadProject(ctx)
	if err != nil {
		return nil, err
	}
	config, err := p.Resolve(ctx, c.Services)
	if err != nil {
		return nil, err
	}
	names := map[string][]string{}
	for _, service := range c.Services {
		if s := config.Services[service]; s != nil && s.Replicas() > 1 {
			for i := range s.Replicas() {
				names[service] = append(names[service], replicaName(service, fmt.Sprint(i+1)))
			}
		}
	}
	return names, nil
}

func replicaName(service, number string) string { return service + "-" + number }

// nameOf returns what a container is called in a run.
func (a *Adopted) nameOf(p *project, service string, c container.InspectResponse) string {
	if name := replicaName(service, c.Config.Labels[compose.NumberLabel]); slices.Contains(a.choice.Instances.Names, name) && p.own[name] == nil {
		return name
	}
	return p.nameIn(service, c)
}

// checkInstances returns an error if a project was scaled by hand. An instance that the run does not know could lead
// unseen.
func (a *Adopted) checkInstances(containersOf map[string][]string) error {
	const remedy = "give its service as many containers as its Compose file does, or name the containers under containers"
	isInstance := func(name string) bool { return slices.Contains(a.choice.Instances.Names, name) }
	for _, name := range a.choice.Instances.Names {
		if a.all[name] == nil {
			return fmt.Errorf("the instance %s has no container of its own; %s", name, remedy)
		}
	}
	for _, names := range containersOf {
		stranger := slices.IndexFunc(names, func(name string) bool { return a.all[name] != nil && !isInstance(name) })
		if stranger >= 0 && slices.ContainsFunc(names, isInstance) {
			return fmt.Errorf("the container %s is one more than the Compose file has; %s", names[stranger], remedy)
		}
	}
	return nil
}
