package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"

	"github.com/stalemate-io/stalemate/internal/places/internal/compose"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// project is the Compose project of a Choice, and what the engine has of it.
type project struct {
	compose.Project
	given []string // the files that the user named

	// config is nil if containers run but Compose cannot resolve their files, and unresolved says why.
	config     *compose.Config
	unresolved error
	needs      compose.Needs

	own      map[string][]container.InspectResponse // by service: the containers that come from the given files
	everyone []container.Summary                    // all containers of the engine

	remarks, warnings []string
}

// findProject finds the project that a choice means. It changes nothing.
func (e *Engine) findProject(ctx context.Context, c Choice) (*project, error) {
	p, err := c.loadProject(ctx)
	if err != nil {
		return nil, err
	}
	if p.everyone, err = e.allContainers(ctx); err != nil {
		return nil, err
	}
	if err := p.chooseName(ctx); err != nil {
		return nil, err
	}
	p.followLabels()
	if err := e.inspectOwn(ctx, p); err != nil {
		return nil, err
	}
	also := slices.Clone(c.Services)
	for service, containers := range p.own {
		if c.Profiles == nil || anyRuns(containers) { // the labels do not name the profiles
			also = append(also, service)
		}
	}
	if p.config, p.unresolved = p.Resolve(ctx, also); p.unresolved != nil {
		if ctx.Err() != nil || !anyRuns(p.containersOf(p.servicesWithContainers())) {
			return nil, p.unresolved
		}
		return p, nil
	}
	p.Name = p.config.Name
	if err := p.checkServices(ctx, c.Services); err != nil {
		if c.Instances.Names != nil {
			return nil, fmt.Errorf("%w. Under instances, name services; one with replicas stands for all its containers", err)
		}
		return nil, err
	}
	for name, s := range p.config.Services {
		s.Defaults = e.defaultsOf(ctx, cmp.Or(s.Image, p.Name+"-"+name))
	}
	p.needs = p.config.Needs(c.Services, c.Marks)
	for _, service := range p.needs.Doubtful {
		if anyRuns(p.own[service]) { // it can be asked what it is
			p.needs.All = append(p.needs.All, service)
		}
	}
	slices.Sort(p.needs.All)
	return p, p.refuseForeign()
}

// loadProject returns the project as the choice and the environment describe it.
func (c Choice) loadProject(ctx context.Context) (*project, error) {
	envFiles := c.EnvFiles
	if listed := os.Getenv("COMPOSE_ENV_FILES"); envFiles == nil && listed != "" {
		envFiles = strings.Split(listed, ",")
	}
	p := &project{given: compose.Absolute("", c.Files())}
	p.Project = compose.Project{
		Files: slices.Clone(p.given), Name: cmp.Or(c.Project, os.Getenv("COMPOSE_PROJECT_NAME")),
		Profiles: c.Profiles, EnvFiles: compose.Absolute("", envFiles),
	}
	for _, file := range slices.Concat(p.Files, p.EnvFiles) {
		if _, err := os.Stat(file); err != nil {
			return nil, err
		}
	}
	p.Files = append(p.Files, p.Implied(ctx)...)
	return p, nil
}

// fromFiles reports whether a container with these labels is a service of the given files.
func (p *project) fromFiles(labels map[string]string) bool {
	origin := compose.Origin(labels)
	if compose.OneOff(labels) || !origin.Reads(p.given...) {
		return false
	}
	// A project of another folder may read them too, after its own.
	return compose.SameFile(filepath.Dir(origin.Files[0]), filepath.Dir(p.given[0]))
}

func (p *project) ownsContainer(labels map[string]string) bool {
	return labels[compose.ProjectLabel] == p.Name && p.fromFiles(labels)
}

// chooseName takes the name of the project that was made from the files, unless the user gave one.
func (p *project) chooseName(ctx context.Context) error {
	found := map[string]bool{}
	for _, c := range p.everyone {
		if p.fromFiles(c.Labels) {
			found[c.Labels[compose.ProjectLabel]] = true
		}
	}
	names := slices.Sorted(maps.Keys(found))
	switch {
	case p.Name != "" || len(names) == 0:
		return nil
	case len(names) == 1:
		p.Name = names[0]
		p.remarks = append(p.remarks, "found the Compose project "+p.Name)
		return nil
	}
	usual, err := p.Resolve(ctx, nil)
	if err != nil || !found[usual.Name] {
		return errors.Join(fmt.Errorf("several projects were made from %s: expected --project-name with %s", p.given[0], systems.Either(names)), err)
	}
	p.Name = usual.Name
	p.remarks = append(p.remarks, fmt.Sprintf("found the Compose projects %s, and took %s; --project-name chooses another", strings.Join(names, ", "), p.Name))
	return nil
}

// followLabels takes from the containers what the user told Compose and did not tell us: more files,
// env files and the folder.
func (p *project) followLabels() {
	var others bool
	for _, c := range p.everyone {
		if !p.ownsContainer(c.Labels) {
			continue
		}
		origin := compose.Origin(c.Labels)
		if !p.Reads(origin.Files...) && allExist(origin.Files...) {
			p.Files = origin.Files
			others = true
		}
		if p.EnvFiles == nil && allExist(origin.EnvFiles...) {
			p.EnvFiles = origin.EnvFiles
		}
		if allExist(origin.Dir) && origin.Dir != p.projectDir() {
			p.Dir = origin.Dir // as it was spelt, since paths are part of a service's hash
		}
	}
	if others {
		p.warnings = append(p.warnings, "the containers were made from more files than --compose names: "+strings.Join(p.Files, ", "))
	} else if implied := p.Files[len(p.given):]; len(implied) > 0 {
		p.remarks = append(p.remarks, "added "+strings.Join(implied, ", ")+", as docker compose up does")
	}
}

func allExist(paths ...string) bool {
	return !slices.ContainsFunc(paths, func(path string) bool {
		_, err := os.Stat(path)
		return err != nil
	})
}

// inspectOwn fills p.own from p.everyone.
func (e *Engine) inspectOwn(ctx context.Context, p *project) error {
	p.own = map[string][]container.InspectResponse{}
	for _, listed := range p.everyone {
		if !p.ownsContainer(listed.Labels) {
			continue
		}
		c, err := e.inspectContainer(ctx, listed.ID)
		if err != nil {
			return err
		}
		service := listed.Labels[compose.ServiceLabel]
		p.own[service] = append(p.own[service], c)
	}
	return nil
}

func (p *project) servicesWithContainers() []string { return slices.Sorted(maps.Keys(p.own)) }

func (p *project) containersOf(services []string) (all []container.InspectResponse) {
	for _, service := range services {
		all = append(all, p.own[service]...)
	}
	return all
}

func anyRuns(all []container.InspectResponse) bool {
	return slices.ContainsFunc(all, func(c container.InspectResponse) bool { return c.State.Running })
}

// checkServices returns an error if the files lack a named service, or have none that is active.
func (p *project) checkServices(ctx context.Context, named []string) error {
	for _, service := range named {
		if p.config.Services[service] == nil && !anyRuns(p.own[service]) {
			all, err := p.AllServices(ctx)
			return cmp.Or(err, fmt.Errorf("%s has no service %q: expected %s", p.given[0], service, systems.Either(all)))
		}
	}
	if len(p.config.Services) > 0 && p.Profiles == nil {
		return nil
	}
	profiles, err := p.AllProfiles(ctx)
	if err != nil {
		return err
	}
	for _, profile := range p.Profiles {
		if profile != "*" && !slices.Contains(profiles, profile) {
			return fmt.Errorf("%s has no profile %q: expected %s", p.given[0], profile, cmp.Or(systems.Either(profiles), "no --profile"))
		}
	}
	switch {
	case len(p.config.Services) > 0:
		return nil
	case len(profiles) == 0:
		return fmt.Errorf("%s has no services", p.given[0])
	}
	return fmt.Errorf("every service of %s is in a profile: expected --profile with %s", p.given[0], systems.Either(profiles))
}

// defaultsOf returns what an image says about its containers, or nothing if the engine lacks it.
func (e *Engine) defaultsOf(ctx context.Context, image string) (d compose.Defaults) {
	found, err := e.api.ImageInspect(ctx, image)
	if err != nil || found.Config == nil {
		return d
	}
	d.Command = slices.Concat(found.Config.Entrypoint, found.Config.Cmd)
	for exposed := range found.Config.ExposedPorts {
		if port, err := network.ParsePort(exposed); err == nil {
			d.Ports = append(d.Ports, int(port.Num()))
		}
	}
	return d
}

// projectDir returns the folder that Compose uses as the project directory.
func (p *project) projectDir() string { return cmp.Or(p.Dir, filepath.Dir(p.Files[0])) }
