package docker

import (
	"context"
	"strings"

	"github.com/moby/moby/api/types/container"
)

// Preview is what a Compose file shows about a cluster before it is started.
type Preview struct {
	// Containers is the number of all containers that Adopt would start, or 0 if that is not known.
	Containers int
	// Environments has the variables of each container that is a server of the system. It is nil if
	// some service may or may not be a server.
	Environments []map[string]string
}

// Preview reads the Compose files of the choice, and changes nothing. The result is empty if the choice has none, or
// if a container of the project runs. Such a project may have more members than its files show, and can be asked.
func (c Choice) Preview(ctx context.Context) (Preview, error) {
	if c.Compose == "" {
		return Preview{}, nil
	}
	e, err := Connect(ctx)
	if err != nil {
		return Preview{}, err
	}
	defer e.Close()
	p, err := e.findProject(ctx, c)
	if err != nil || anyRuns(p.containersOf(p.servicesWithContainers())) {
		return Preview{}, err
	}
	var preview Preview
	for _, service := range p.needs.All {
		preview.Containers += len(p.environmentsOf(service))
	}
	for _, service := range p.config.CertainServers(c.Marks) {
		preview.Environments = append(preview.Environments, p.environmentsOf(service)...)
	}
	return preview, nil
}

// environmentsOf returns the variables of each container that a service has once it is started. Containers
// that exist are started as they are, even if their file has changed.
func (p *project) environmentsOf(service string) (all []map[string]string) {
	for _, c := range p.own[service] {
		all = append(all, environmentOf(c))
	}
	if all != nil {
		return all
	}
	s := p.config.Services[service]
	for range s.Replicas() {
		all = append(all, s.Environment)
	}
	return all
}

func environmentOf(c container.InspectResponse) map[string]string {
	environment := map[string]string{}
	for _, variable := range c.Config.Env {
		name, value, _ := strings.Cut(variable, "=")
		environment[name] = value
	}
	return environment
}
