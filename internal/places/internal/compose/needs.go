package compose

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// Needs are the services that a cluster needs. All lists are sorted.
type Needs struct {
	// Servers are the services that were named, or that look like servers of the system.
	Servers []string
	// Core has them and all that they depend on or refer to.
	Core []string
	// All has Core and the servers of the system's partners, with what these servers need.
	All []string
	// Doubtful are not in All, and may be servers as well as jobs. If no server is recognised and some
	// service looks like a job, all are.
	Doubtful []string
	// Omitted are not in All, although they look like servers.
	Omitted []string
}

// Needs chooses the services for a cluster. named are its nodes, if the user has named them. Without
// these and without marks, all active services are needed.
func (c *Config) Needs(named []string, m systems.Marks) Needs {
	active := c.servicesWhere(func(name string) bool { return !c.Services[name].Dormant })
	roles := c.serviceRoles(m)
	servers := c.servicesWhere(func(name string) bool { return roles[name] == server })
	var partners []string
	for _, partner := range m.Partners {
		for name, r := range c.serviceRoles(partner) {
			if r == server && slices.Contains(active, name) {
				partners = append(partners, name)
			}
		}
	}
	likely := slices.Concat(partners, c.servicesWhere(func(name string) bool { return roles[name] != bystander }))
	switch {
	case len(named) > 0:
		core := c.withDependencies(named, likely)
		return Needs{Servers: slices.Sorted(slices.Values(named)), Core: core, All: core, Omitted: withoutServices(servers, core)}
	case len(m.Ports)+len(m.Variables)+len(m.Programs)+len(m.Names) == 0:
		return Needs{All: c.withDependencies(active, nil)}
	case len(servers) == 0:
		all := c.withDependencies(active, nil)
		if slices.ContainsFunc(all, func(name string) bool { return c.suggestsJob(name, m) }) {
			return Needs{Doubtful: active}
		}
		return Needs{All: all}
	}
	all := c.withDependencies(slices.Concat(servers, partners), likely)
	unclear := c.servicesWhere(func(name string) bool { return roles[name] == doubtful && slices.Contains(active, name) })
	return Needs{Servers: servers, Core: c.withDependencies(servers, likely), All: all, Doubtful: withoutServices(unclear, all)}
}

func withoutServices(services, others []string) []string {
	return slices.DeleteFunc(slices.Clone(services), func(name string) bool { return slices.Contains(others, name) })
}

// servicesWhere lists the services that are to have containers, and meet a condition.
func (c *Config) servicesWhere(meets func(service string) bool) []string {
	return slices.DeleteFunc(c.Names(), func(name string) bool { return c.Services[name].scaledToZero() || !meets(name) })
}

// Replicas returns how many containers the service has.
func (s *Service) Replicas() int { return *cmp.Or(s.Scale, s.Deploy.Replicas, new(1)) }

func (s *Service) scaledToZero() bool { return s.Replicas() == 0 }

// withDependencies returns services with all that they depend on, or name as hosts. A bare word may as well be
// a user or a database, so it names only one of the likely hosts.
func (c *Config) withDependencies(services, likely []string) []string {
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
		words, hosts := s.mentionedWords()
		for _, other := range c.servicesWhere(func(other string) bool { return !c.Services[other].Dormant }) {
			mentioned := hosts
			if slices.Contains(likely, other) {
				mentioned = words
			}
			if slices.ContainsFunc(c.hostNames(other), func(host string) bool { return mentioned[strings.ToLower(host)] }) {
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

var (
	// hostOrFolder matches a word that may be a host, with the slashes before it and the port after it.
	hostOrFolder = regexp.MustCompile(`(/*)(\w[\w.-]*)(:\d)?`)
	// hostsVariable matches the name of a variable that has hosts.
	hostsVariable = regexp.MustCompile(`(?i)(HOST(NAME)?S?|ADDR(ESS)?(ES)?|SERVERS?|NODES|CONNECT)$`)
)

// mentionedWords returns the words of the environment and the command in lower case, and separately the words that
// are used like hosts.
func (s *Service) mentionedWords() (words, hosts map[string]bool) {
	words = map[string]bool{}
	hosts = map[string]bool{}
	read := func(text string, hasHosts bool) {
		for _, match := range hostOrFolder.FindAllStringSubmatch(strings.ToLower(text), -1) {
			slashes, word, port := match[1], match[2], match[3]
			if slashes == "/" {
				continue
			}
			short, _, _ := strings.Cut(word, ".") // a network's name may follow
			words[short] = true
			words[word] = true
			if hasHosts || slashes != "" || port != "" {
				hosts[short] = true
			}
			if short != word {
				hosts[word] = true
			}
		}
	}
	for _, arg := range slices.Concat(s.Entrypoint, s.Command) {
		read(arg, false)
	}
	for name, value := range s.Environment {
		read(value, hostsVariable.MatchString(name))
	}
	return words, hosts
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

// Depth returns the length of the longest chain of dependencies below a service. Compose refuses cycles.
func (c *Config) Depth(service string) (depth int) {
	if s := c.Services[service]; s != nil {
		for dependency := range s.DependsOn {
			depth = max(depth, 1+c.Depth(dependency))
		}
	}
	return depth
}
