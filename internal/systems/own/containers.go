package own

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// composeProject is what a file says about a Compose project.
type composeProject struct {
	name                      string
	files, profiles, envFiles []string
	// unresolved says why its replicas are not known, or is nil.
	unresolved error
}

// checkProject returns an error if the file describes a project without naming its files.
func (f *file) checkProject() error {
	if key := f.firstKey("project-name", "profile", "env-file"); key != "" && f.compose.files == nil {
		return f.fail(f.line[key], "%s has no effect without compose, the Compose file", key)
	}
	return nil
}

// usesUsersHosts reports whether the nodes are containers, pods or hosts of the user.
func (f *file) usesUsersHosts() bool {
	return f.compose.files != nil || f.containers || f.pods != nil || f.ssh != nil
}

// Choice returns the containers that are the nodes, if they are containers.
func (s *System) Choice() (c docker.Choice, ok bool) {
	c.Port = portNumber(s.ports[0])
	if s.containers {
		c.Containers = s.names()
	} else if files := s.resolvePaths(s.compose.files); files != nil {
		c.Compose = files[0]
		c.MoreFiles = files[1:]
		c.Services = s.serviceNames()
		c.Project = s.compose.name
		c.Profiles = s.compose.profiles
		c.EnvFiles = s.resolvePaths(s.compose.envFiles)
	}
	return c, s.containers || s.compose.files != nil
}

// findReplicas replaces each service among the instances that has several containers by these
// containers. If Compose fails, the run says so later.
func (s *System) findReplicas() {
	choice, _ := s.Choice()
	if choice.Compose == "" || !s.isElection() {
		return
	}
	replicas, err := choice.Replicas(context.Background())
	s.compose.unresolved = err
	for _, service := range s.memberNodes() {
		names := replicas[service]
		if names == nil {
			continue
		}
		i := slices.Index(s.names(), service)
		var nodes []node
		for _, name := range names {
			nodes = append(nodes, node{name: name, service: service, line: s.nodes[i].line})
		}
		s.nodes = slices.Replace(s.nodes, i, i+1, nodes...)
		if listed := slices.Index(s.instances, service); listed >= 0 {
			s.instances = slices.Replace(slices.Clone(s.instances), listed, listed+1, names...)
		}
	}
}

// serviceNames lists the Compose services that the nodes belong to.
func (f *file) serviceNames() (services []string) {
	for i, n := range f.nodes {
		if n.service == "" || i == 0 || n.service != f.nodes[i-1].service {
			services = append(services, cmp.Or(n.service, n.name))
		}
	}
	return services
}

// resolvePaths resolves relative paths against the folder of the file.
func (f *file) resolvePaths(paths []string) (all []string) {
	for _, path := range paths {
		if !filepath.IsAbs(path) {
			path = filepath.Join(filepath.Dir(f.path), path)
		}
		all = append(all, path)
	}
	return all
}

// Client returns the file's client, unless that consists of HTTP requests.
func (s *System) Client() string { return s.client }

// Delegate checks a file whose client belongs to a built-in system, which then takes the place of s.
// It returns the first workload that has the file's read paths, and these with their promises.
func (s *System) Delegate(to systems.Description) (workload string, reads []systems.Path, err error) {
	if !s.usesUsersHosts() {
		return "", nil, s.fail(s.line["client"], "the client %s needs compose, containers, pods or ssh. For other nodes, use stalemate run %[1]s, with --addr if they run already", to.Name)
	}
	unusedKeys := []string{"processes", "addresses", "setup", "ready", "start", "leader", "writes", "roles", "serves", "key-leader", "role", "leader-only"}
	if key := s.firstKey(append(unusedKeys, applicationKeys...)...); key != "" {
		return "", nil, s.fail(s.line[key], "%s has no effect with the client %s, which finds the nodes and their leader by itself", key, to.Name)
	}
	if s.containers && s.line["compose"]+s.line["services"] > 0 {
		return "", nil, s.fail(s.line["containers"], "expected compose or containers, found both")
	}
	if len(s.faults) > 0 {
		return "", nil, s.fail(s.faults[0].line, "faults with commands cannot be used with the client %s", to.Name)
	}
	named := slices.IndexFunc(s.given, func(g Given) bool { return g.Name == "workload" })
	var offered, known []string
	for _, w := range to.Workloads {
		if named >= 0 && s.given[named].Value != w.Name {
			continue
		}
		names := xslices.ConvertAll(w.Paths, func(path systems.Path) string { return path.Name })
		if !slices.ContainsFunc(s.reads, func(read systems.Path) bool { return !slices.Contains(names, read.Name) }) {
			return w.Name, s.reads, nil
		}
		known = append(known, names...)
		offered = append(offered, systems.Either(names)+" (workload "+w.Name+")")
	}
	if offered == nil {
		return to.Workloads[0].Name, nil, nil // the setting workload reports the mistake
	}
	for _, read := range s.reads {
		if meant := suggest.Closest(read.Name, known); meant != "" && meant != read.Name {
			return "", nil, s.fail(s.line["reads"], "%s has no read path %q; %s", to.Name, read.Name, suggest.Question(meant))
		}
	}
	return "", nil, s.fail(s.line["reads"], "expected read paths of %s: %s", to.Name, strings.Join(offered, "; "))
}
