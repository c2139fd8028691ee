package compose

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/systems"
)

// Needs are the services that a cluster needs. All lists are sorted.
type Needs struct {
	// Servers are the services that were named, or that look like servers of the system.
	Servers []string
	// Core has them and all that they depend on or refer to.
	Core []string
	// All has Core and the services that may belong to the cluster too.
	All []string
	// Unsure, if not empty, says why All has every service.
	Unsure string
}

// Needs chooses the services for a cluster. named are its nodes, if the user has named them.
// In doubt it takes too many, since a cluster that lacks a member may pass where the whole would not.
func (c *Config) Needs(named []string, m systems.Marks) Needs {
	if len(named) > 0 {
		core := c.closure(named)
		return Needs{Servers: slices.Sorted(slices.Values(named)), Core: core, All: core}
	}
	var n Needs
	related := c.where(func(s *Service) bool { return s.Serves(m) || s.Defaults.have(m) })
	n.Servers = c.where(func(s *Service) bool { return s.Serves(m) })
	if len(n.Servers) == 0 {
		n.Servers = related
	}
	n.Core = c.closure(n.Servers)
	switch {
	case len(n.Servers) == 0:
		n.Unsure = "none is recognised as a node"
	case m.DialledBy != "":
		n.Unsure = m.DialledBy + " may be among them"
	}
	partners := c.where(func(s *Service) bool { return slices.ContainsFunc(m.Partners, s.Serves) })
	related = append(related, partners...)
	more := slices.DeleteFunc(c.where(func(s *Service) bool { return !s.Dormant }), func(name string) bool {
		return n.Unsure == "" && !c.HasImageOf(name, related)
	})
	n.All = c.closure(slices.Concat(n.Core, more))
	return n
}

// where lists the services that are to have containers, and meet a condition.
func (c *Config) where(meets func(*Service) bool) []string {
	return slices.DeleteFunc(c.Names(), func(name string) bool { return c.Services[name].scaledToZero() || !meets(c.Services[name]) })
}

func (s *Service) scaledToZero() bool {
	return (s.Scale != nil && *s.Scale == 0) || (s.Deploy.Replicas != nil && *s.Deploy.Replicas == 0)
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

// closure returns services with all that they depend on, or name as hosts.
func (c *Config) closure(services []string) []string {
	in := map[string]bool{}
	var add func(name string)
	add = func(name string) {
		s := c.Services[name]
		if s == nil || in[name] {
			return
		}
		in[name] = true
		for dependency := range s.DependsOn {
			add(dependency)
		}
		hosts := s.mentionedHosts()
		for other, o := range c.Services {
			if !o.Dormant && !o.scaledToZero() && slices.ContainsFunc(c.hostNames(other), func(host string) bool { return hosts[strings.ToLower(host)] }) {
				add(other)
			}
		}
	}
	for _, name := range services {
		add(name)
	}
	return slices.Sorted(maps.Keys(in))
}

// hostNames returns what other containers can dial to reach a service.
func (c *Config) hostNames(service string) []string {
	s := c.Services[service]
	names := []string{service, s.Hostname, s.ContainerName, c.Name + "-" + service + "-1", c.Name + "_" + service + "_1"}
	for _, n := range s.Networks {
		names = append(append(names, n.Address), n.Aliases...)
	}
	return names
}

// hostOrFolder matches a word that may be a host, with the slashes before it.
var hostOrFolder = regexp.MustCompile(`(/*)(\w[\w.-]*)`)

// mentionedHosts returns the words of the environment and the command that may be hosts, in lower case.
func (s *Service) mentionedHosts() map[string]bool {
	hosts := map[string]bool{}
	for _, text := range slices.Concat(s.Entrypoint, s.Command, slices.Collect(maps.Values(s.Environment))) {
		for _, match := range hostOrFolder.FindAllStringSubmatch(strings.ToLower(text), -1) {
			if match[1] == "/" {
				continue
			}
			short, _, _ := strings.Cut(match[2], ".") // a network's name may follow
			hosts[short] = true
			hosts[match[2]] = true
		}
	}
	return hosts
}

// Serves reports whether a service has marks of a server. Those of its image count unless it runs
// another program than the image would.
func (s *Service) Serves(m systems.Marks) bool {
	own := Defaults{Command: slices.Concat(s.Entrypoint, s.Command)}
	for _, port := range s.Ports {
		own.Ports = append(own.Ports, port.Target)
	}
	for _, exposed := range s.Expose {
		number, _, _ := strings.Cut(exposed, "/")
		if port, err := strconv.Atoi(number); err == nil {
			own.Ports = append(own.Ports, port)
		}
	}
	configured := slices.ContainsFunc(m.Variables, func(name string) bool { return s.Environment[name] != "" })
	asImage := len(own.Command) == 0 || strings.HasPrefix(own.Command[0], "-")
	return configured || own.have(m) || (asImage && s.Defaults.have(m))
}

func (d Defaults) have(m systems.Marks) bool {
	return slices.ContainsFunc(d.Ports, func(port int) bool { return slices.Contains(m.Ports, port) }) ||
		slices.ContainsFunc(programs(d.Command), func(name string) bool { return slices.Contains(m.Programs, name) })
}

// programs returns the names of what a command runs: its first word, the word after a start script,
// and the first word of each statement of an inline script.
func programs(command []string) (names []string) {
	for i, arg := range command {
		if i > 0 && path.Ext(command[i-1]) != ".sh" && command[i-1] != "-c" && !strings.ContainsAny(arg, " \n") {
			continue
		}
		for statement := range strings.FieldsFuncSeq(arg, func(r rune) bool { return strings.ContainsRune(";&|\n", r) }) {
			words := slices.DeleteFunc(strings.Fields(statement), func(word string) bool { return word == "exec" })
			if len(words) > 0 {
				names = append(names, path.Base(words[0]))
			}
		}
	}
	return names
}

// Awaited reports whether some service waits for this one to meet a condition.
func (c *Config) Awaited(service, condition string) bool {
	for _, s := range c.Services {
		if s.DependsOn[service].Condition == condition {
			return true
		}
	}
	return false
}

// MayBeJob reports whether nothing says that a service is meant to keep running.
func (c *Config) MayBeJob(service string) bool {
	s := c.Services[service]
	return len(s.Ports)+len(s.Expose) == 0 && s.Restart != "always" && s.Restart != "unless-stopped" && !c.Awaited(service, Healthy)
}

// Depth returns the length of the longest chain of dependencies below a service. Compose refuses cycles.
func (c *Config) Depth(service string) (depth int) {
	if s := c.Services[service]; s != nil {
		for dependency := range s.DependsOn {
			depth = max(depth, 1+c.Depth(dependency))
		}
	}
	return depth
}
