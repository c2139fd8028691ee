package fleet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// Cluster is the hosts that a search has found.
type Cluster struct {
	// Nodes serve clients. Others work with them, so that a partition has to cut them off too.
	Nodes, Others []string
	// Roles says what the members are, as far as the system tells.
	Roles []Role
	// Ports has the ports of the addresses that the system lists for each member.
	Ports map[string][]int
	// Fronts answer for the cluster without being members, as proxies do.
	Fronts []string
	// Strangers has a sentence for each member that is none of the hosts, and Limits for anything
	// else that limits a run.
	Strangers, Limits []string
	// Dialled has the addresses to which each node is connected, and that no host has.
	Dialled map[string][]netip.Addr
}

// Role is the hosts that have one.
type Role struct {
	Name  string
	Hosts []string
}

// Members lists the nodes and the others.
func (c Cluster) Members() []string { return slices.Concat(c.Nodes, c.Others) }

// Introduce says what was found. where returns the address or the port of a node.
func (c Cluster) Introduce(say func(format string, args ...any), where func(node string) string) {
	var nodes []string
	for _, node := range c.Nodes {
		nodes = append(nodes, node+" at "+where(node))
	}
	say("found the nodes %s", strings.Join(nodes, ", "))
	unknown := slices.Clone(c.Others)
	for _, role := range c.Roles {
		say("role %s: %s", role.Name, strings.Join(role.Hosts, ", "))
		unknown = slices.DeleteFunc(unknown, func(name string) bool { return slices.Contains(role.Hosts, name) })
	}
	if len(unknown) > 0 {
		say("they work with %s", strings.Join(unknown, ", "))
	}
	for _, name := range c.Fronts {
		say("%s only passes requests on, and is left alone", name)
	}
}

// buildCluster returns the cluster as it is known, or why it cannot be used.
func (s *search) buildCluster(ctx context.Context) (c Cluster, err error) {
	if err := s.errIfHostsMissing(); err != nil {
		return c, err
	}
	for _, name := range s.servingHosts() {
		switch m, _ := s.rosterEntryOf(name); {
		case s.isBystander(name):
			if err := s.checkFront(ctx, name); err != nil {
				return c, err
			}
			c.Fronts = append(c.Fronts, name)
		case s.roster == nil || m.Node:
			c.Nodes = append(c.Nodes, name)
		}
	}
	if len(c.Nodes) == 0 {
		return c, fmt.Errorf("%s passes requests on, but is no member of the cluster: its members are %s; name their %ss with --services, --containers, --pods or --ssh",
			strings.Join(s.servingHosts(), ", "), describeAll(s.roster), s.fleet.Noun)
	}
	for _, name := range s.servingHosts() {
		if !slices.Contains(c.Nodes, name) {
			s.fleet.setPort(name, 0)
		}
	}
	if s.unlisted != nil {
		c.Limits = append(c.Limits, fmt.Sprintf("the cluster does not list its members, so a partition may miss some: %v", s.unlisted))
	}
	s.addRoster(&c)
	s.addOthers(ctx, &c)
	return c, nil
}

// errIfHostsMissing returns an error if no host serves, or one does not that has to. A denial is the whole error.
func (s *search) errIfHostsMissing() error {
	var required, failures []error
	for _, name := range s.Candidates {
		c := s.hosts[name]
		if s.fleet.Port(name) != 0 {
			continue
		}
		failures = append(failures, s.whyNot(c))
		if s.mustServe(name) && !errors.Is(c.ended, ErrFinished) {
			required = append(required, s.whyNot(c))
		}
	}
	if required != nil {
		failures = required
	}
	denied := slices.IndexFunc(failures, isDenial)
	switch {
	case denied >= 0 && (required != nil || len(s.servingHosts()) == 0):
		return failures[denied]
	case required != nil:
		return fmt.Errorf("not every node serves clients; look at their logs, or if these are no nodes, name those that are with --services, --containers, --pods or --ssh:\n%w", errors.Join(required...))
	case len(s.servingHosts()) == 0:
		return fmt.Errorf("no %s serves clients of this system, whose usual port is %d; check that you named the right system, and see in the %[1]ss' logs whether they have started:\n%[3]w",
			s.fleet.Noun, s.Port, errors.Join(failures...))
	}
	return nil
}

// whyNot returns why a host does not serve.
func (s *search) whyNot(c *candidate) error {
	h := s.fleet.get(c.name)
	var ports []string
	for _, port := range h.openPorts() {
		ports = append(ports, strconv.Itoa(port))
	}
	switch {
	case errors.Is(c.ended, ErrFinished):
		return fmt.Errorf("%s: %w", c.name, c.ended)
	case c.ended != nil || c.failure.err != nil:
		return cmp.Or(c.ended, c.failure.err)
	case ports != nil:
		return fmt.Errorf("%s listens only at %s", c.name, strings.Join(ports, ", "))
	case h.helper == nil:
		return fmt.Errorf("%s publishes no port", c.name)
	}
	return fmt.Errorf("%s listens at no port that may be of this system", c.name)
}

// checkFront returns an error if a host that serves and is not in the roster belongs to another cluster.
// A proxy, unlike such a node, is not in its own answer either.
func (s *search) checkFront(ctx context.Context, name string) error {
	roster, _ := s.fleet.rosterOf(ctx, s.Adoption, []string{name})
	if !slices.ContainsFunc(roster, func(m member) bool { return m.Container == name }) {
		return nil
	}
	return fmt.Errorf("expected one cluster, but %s is not among %s; name the nodes of one with --services, --containers, --pods or --ssh", name, describeAll(s.roster))
}

// addRoster adds the members that are no nodes, and the roles of all.
func (s *search) addRoster(c *Cluster) {
	c.Ports = map[string][]int{}
	for _, m := range s.roster {
		name := m.Container
		if name == "" {
			c.Strangers = append(c.Strangers, fmt.Sprintf("%s is in none of the given %ss; name its %[2]s too", describeMember(m), s.fleet.Noun))
			continue
		}
		for _, address := range m.Addresses {
			if _, port := splitAddress(address); port != 0 {
				c.Ports[name] = append(c.Ports[name], port)
			}
		}
		if !slices.Contains(c.Members(), name) {
			c.Others = append(c.Others, name)
			if m.Node {
				c.Limits = append(c.Limits, name+" is a member that is not among the nodes, so nobody asks it whether it leads; name it too")
			}
		}
		i := slices.IndexFunc(c.Roles, func(r Role) bool { return r.Name == m.Role })
		if i < 0 {
			i = len(c.Roles)
			c.Roles = append(c.Roles, Role{Name: m.Role})
		}
		if !slices.Contains(c.Roles[i].Hosts, name) {
			c.Roles[i].Hosts = append(c.Roles[i].Hosts, name)
			slices.Sort(c.Roles[i].Hosts)
		}
	}
}

// addOthers adds the hosts that work with the nodes although no roster lists them, such as the etcd
// of Patroni: hosts that the user has named, hosts that a node has dialled, and servers like these.
func (s *search) addOthers(ctx context.Context, c *Cluster) {
	c.Dialled = map[string][]netip.Addr{}
	var partners []string
	for _, node := range c.Nodes {
		view, _ := s.fleet.fetchView(ctx, node) // without a helper, nothing is cut
		if s.fleet.get(node).Shares != "" {
			continue // the connections are not its own
		}
		for _, to := range view.Dialled {
			if name := s.fleet.Locate(to.Addr().String()); name != "" {
				partners = append(partners, name)
			} else if !slices.Contains(c.Dialled[node], to.Addr()) {
				c.Dialled[node] = append(c.Dialled[node], to.Addr())
			}
		}
	}
	// Nodes that reach each other through a proxy would go around a partition that leaves it alone.
	c.Fronts = slices.DeleteFunc(c.Fronts, func(name string) bool { return slices.Contains(partners, name) })
	models := slices.Concat(partners, c.Members())
	for _, name := range s.fleet.hostNames() {
		host := s.hosts[name]
		if host.ended != nil || slices.Contains(c.Members(), name) || slices.Contains(c.Fronts, name) {
			continue
		}
		named := s.Named && slices.Contains(s.Candidates, name)
		alike := s.runsSameSoftware(name, models) && len(s.fleet.get(name).openPorts()) > 0
		if named || alike || host.otherRole || slices.Contains(partners, name) {
			c.Others = append(c.Others, name)
		}
	}
	slices.Sort(c.Others)
}

func describeMember(m member) string {
	if m.Container != "" {
		return m.Container
	}
	if len(m.Addresses) == 0 {
		return m.Name
	}
	return m.Name + " at " + m.Addresses[0]
}

func describeAll(roster []member) string {
	var all []string
	for _, m := range roster {
		if text := describeMember(m); !slices.Contains(all, text) {
			all = append(all, text)
		}
	}
	return strings.Join(all, ", ")
}
