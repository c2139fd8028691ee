package docker

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"

	"github.com/stalemate-io/stalemate/internal/places/internal/compose"
	"github.com/stalemate-io/stalemate/internal/text/shell"
)

// Compose knows a project only by its name, which all files of a folder share, and so do folders of
// the same name. This file finds what Compose would take for the project's own, and is not.

// refuseForeign returns an error if another file has made a container for a service that is needed.
func (p *project) refuseForeign() error {
	var foreign []container.Summary
	for _, c := range p.everyone {
		needed := slices.Contains(p.needs.All, c.Labels[compose.ServiceLabel])
		if needed && c.Labels[compose.ProjectLabel] == p.Name && !compose.OneOff(c.Labels) && !p.ownsContainer(c.Labels) {
			foreign = append(foreign, c)
		}
	}
	if foreign == nil {
		return nil
	}
	var names []string
	for _, c := range foreign {
		names = append(names, nameOf(c))
	}
	slices.Sort(names)
	origin := compose.Origin(foreign[0].Labels)
	test := "--containers " + shell.Word(strings.Join(names, ","))
	if origin.Files != nil && allExist(origin.Files...) {
		test = ""
		for _, file := range origin.Files {
			test += " --compose " + shell.Word(file)
		}
	}
	return fmt.Errorf("the project %s has containers that come from %s, not from %s: %s\n"+
		"To test them, use %s\nTo start your file beside them, add --project-name with a new name\nTo remove them, run %s",
		p.Name, originOf(foreign[0]), strings.Join(p.given, " and "), strings.Join(names, ", "),
		strings.TrimSpace(test), compose.Project{Name: p.Name}.Hint("down"))
}

// nameOf returns the name of a container. Its other names belong to links.
func nameOf(c container.Summary) string {
	for _, name := range c.Names {
		if name = strings.TrimPrefix(name, "/"); !strings.Contains(name, "/") {
			return name
		}
	}
	return c.ID
}

// originOf says where a container comes from.
func originOf(c container.Summary) string {
	files := compose.Origin(c.Labels).Files
	switch {
	case files == nil:
		return "no known file"
	case !allExist(files...):
		return strings.Join(files, " and ") + " (moved or deleted since)"
	}
	return strings.Join(files, " and ")
}

// refuseTaken returns an error if a container for one of these services would need the name of another
// container, or would write to the data of a project in another folder.
func (p *project) refuseTaken(services []string) error {
	for _, service := range services {
		s := p.config.Services[service]
		for _, c := range p.everyone {
			if p.ownsContainer(c.Labels) {
				continue
			}
			if nameOf(c) == s.ContainerName {
				return fmt.Errorf("%s needs the container name %s, which is taken by a container from %s; remove or rename that one, or test it with --containers",
					service, s.ContainerName, originOf(c))
			}
			origin := compose.Origin(c.Labels)
			if origin.Name != p.Name || compose.SameFile(origin.Dir, p.projectDir()) {
				continue
			}
			for _, mount := range s.Volumes {
				v, named := p.config.Volumes[mount.Source]
				if named && !v.External && slices.ContainsFunc(c.Mounts, func(m container.MountPoint) bool { return m.Name == v.Name }) {
					return fmt.Errorf("%s would write to the volume %s, which belongs to %s from %s; add --project-name with a new name",
						service, v.Name, nameOf(c), originOf(c))
				}
			}
		}
	}
	return nil
}

// refuseReplacing returns an error if Compose would replace a network to start these services. It does
// so if the file defines the network otherwise, and first stops the containers on it.
func (p *project) refuseReplacing(services []string, networks []network.Summary) error {
	for _, service := range services {
		for _, key := range slices.Sorted(maps.Keys(p.config.Services[service].Networks)) {
			wanted := p.config.Networks[key]
			for _, n := range networks {
				same := n.Labels[compose.ProjectLabel] == p.Name && n.Labels[compose.NetworkLabel] == key
				if hash := n.Labels[compose.HashLabel]; same && !wanted.External && hash != "" && hash != wanted.Hash {
					return fmt.Errorf("the network %s was made from another definition than that in %s, so Compose would replace it; add --project-name with a new name, or first run %s",
						n.Name, p.given[0], p.Hint("up", "--detach"))
				}
			}
		}
	}
	return nil
}
