package compose

import (
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// serviceRole is what a service is to a system, as far as that shows before it runs.
type serviceRole int

const (
	bystander serviceRole = iota // an application or a job
	doubtful
	server
)

// serviceRoles returns the role of each service.
func (c *Config) serviceRoles(m systems.Marks) map[string]serviceRole {
	certain := c.servicesWhere(func(name string) bool { return c.roleOf(name, m, nil) == server })
	all := map[string]serviceRole{}
	for name := range c.Services {
		all[name] = c.roleOf(name, m, certain)
	}
	return all
}

// CertainServers lists the services that are servers of a system. It returns nil if some other service may be one too.
func (c *Config) CertainServers(m systems.Marks) []string {
	roles := c.serviceRoles(m)
	if len(c.servicesWhere(func(name string) bool { return roles[name] == doubtful })) > 0 {
		return nil
	}
	return c.servicesWhere(func(name string) bool { return roles[name] == server })
}

// roleOf returns the role of a service. The images of servers count as marks.
//
// A job often has the image of the servers, and through an anchor their variables and ports too. So
// these are enough only for a service that has no command of its own. An image inherits the ports of the
// one that it is built from, so its ports count only if it has no others.
func (c *Config) roleOf(service string, m systems.Marks, servers []string) serviceRole {
	s := c.Services[service]
	runs := s.ownPrograms()
	asImage := s.runsImage(runs)
	if asImage {
		runs.paths = append(runs.paths, s.Defaults.programsOfCommand().paths...)
	}
	inheritsPort := len(s.Defaults.Ports) > 0 && allIn(s.Defaults.Ports, m.Ports)
	hasUsualName := slices.Contains(m.Names, withoutNumber(service))
	isMarked := s.hasMarks(m) || hasUsualName || c.HasImageOf(service, servers) || (inheritsPort && s.Build == nil)
	hasIdentity := c.hasOwnValue(service, m.Variables)
	isOpaque := runs.hasUnknownScript(m.Tools)
	switch {
	case c.Awaited(service, Completed):
		return bystander
	case runs.containsAny(m.Programs), s.publishesOnFixedPort(m.Ports):
		return server
	case asImage && isMarked && !s.Defaults.programsOfCommand().containsAny(m.Tools):
		return server
	case isOpaque && hasIdentity && runs.containsAny(m.Tools):
		return doubtful
	case isOpaque && hasIdentity:
		return server
	case runs.containsAny(m.Tools):
		return bystander
	case hasIdentity, isOpaque && (isMarked || inheritsPort):
		return doubtful
	case asImage && (inheritsPort || slices.Contains(m.Names, c.unbuiltFolder(service))):
		return doubtful
	}
	return bystander
}

func allIn(ports, usual []int) bool {
	return !slices.ContainsFunc(ports, func(port int) bool { return !slices.Contains(usual, port) })
}

func anyIn(ports, usual []int) bool {
	return slices.ContainsFunc(ports, func(port int) bool { return slices.Contains(usual, port) })
}

// unbuiltFolder returns the name of the folder from which the image of a service has yet to be built. It
// returns "" for the project's own folder.
func (c *Config) unbuiltFolder(service string) string {
	s := c.Services[service]
	if s.Build == nil || s.Defaults.Command != nil || filepath.Base(s.Build.Context) == c.Name {
		return ""
	}
	return filepath.Base(s.Build.Context)
}

// runsImage reports whether a service that runs some programs starts what its image would.
func (s *Service) runsImage(runs commandPrograms) bool {
	if len(s.Entrypoint) == 0 && (len(s.Command) == 0 || strings.HasPrefix(s.Command[0], "-") || path.Ext(s.Command[0]) == ".conf") {
		return true
	}
	usual := s.Defaults.programsOfCommand().paths
	return len(usual) > 0 && runs.containsAny(usual[len(usual)-1:])
}

// hasMarks reports whether a service names a port, a variable or an image of a server.
func (s *Service) hasMarks(m systems.Marks) bool {
	var ports []int
	for _, port := range s.Ports {
		ports = append(ports, port.Target)
	}
	for _, exposed := range s.Expose {
		number, _, _ := strings.Cut(exposed, "/")
		if port, err := strconv.Atoi(number); err == nil {
			ports = append(ports, port)
		}
	}
	image, _, _ := strings.Cut(s.Image, "@")
	image, _, _ = strings.Cut(path.Base(image), ":")
	isConfigured := slices.ContainsFunc(m.Variables, func(name string) bool { return s.Environment[name] != "" })
	return isConfigured || anyIn(ports, m.Ports) || slices.Contains(m.Names, image)
}

// publishesOnFixedPort reports whether one of the ports has a port of the machine, which no copy could share.
func (s *Service) publishesOnFixedPort(ports []int) bool {
	return slices.ContainsFunc(s.Ports, func(p Port) bool { return p.Published != "" && slices.Contains(ports, p.Target) })
}

// hasOwnValue reports whether a service gives one of the variables a value that no other does, such as an id.
func (c *Config) hasOwnValue(service string, variables []string) bool {
	return slices.ContainsFunc(variables, func(variable string) bool {
		value := c.Services[service].Environment[variable]
		alike := c.servicesWhere(func(other string) bool { return c.Services[other].Environment[variable] == value })
		return value != "" && len(alike) == 1
	})
}

// HasImageOf reports whether a service has the image or the build of one of the others.
func (c *Config) HasImageOf(service string, others []string) bool {
	s := c.Services[service]
	return slices.ContainsFunc(others, func(name string) bool {
		other := c.Services[name]
		if other == nil {
			return false
		}
		sameBuild := s.Build != nil && other.Build != nil && *s.Build == *other.Build
		return sameBuild || (s.Image != "" && s.Image == other.Image)
	})
}
