// Package rostertest has a Site for tests, whose containers are servers of this machine.
package rostertest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/roster"
)

// Site is a systems.Site and a systems.Adopted in which nothing can be broken.
type Site struct {
	systems.Foreign
	// Serving has the client address of each node.
	Serving map[string]string
	// Containers has the container of each advertised address except the addresses in Serving.
	Containers map[string]string
	// Others has the address at which each container that is no node is reached.
	Others map[string]string
}

// HostAbilities implements systems.Site.
func (*Site) HostAbilities() systems.HostAbilities {
	return systems.HostAbilities{}
}

// Of returns a Site with the nodes of a cluster.
func Of(c roster.Nodes) *Site {
	s := &Site{Serving: map[string]string{}, Containers: map[string]string{}, Others: map[string]string{}}
	for _, node := range c.Nodes() {
		s.Serving[node] = c.ClientAddr(node)
	}
	return s
}

// Nodes lists the nodes, sorted by name.
func (s *Site) Nodes() []string { return slices.Sorted(maps.Keys(s.Serving)) }

// ClientAddr returns the address in Serving.
func (s *Site) ClientAddr(node string) string { return s.Serving[node] }

// Locate looks for the whole address.
func (s *Site) Locate(address string) string {
	for node, at := range s.Serving {
		if at == address {
			return node
		}
	}
	return s.Containers[address]
}

// Named is like Locate.
func (s *Site) Named(host string) string { return s.Locate(host) }

// Reach returns the address in Others.
func (s *Site) Reach(address string) (string, error) {
	if at, ok := s.Others[s.Locate(address)]; ok {
		return at, nil
	}
	return "", fmt.Errorf("%s cannot be reached", address)
}

// ReadFile is unsupported.
func (s *Site) ReadFile(context.Context, string, string) ([]byte, error) {
	return nil, errors.ErrUnsupported
}

// Roles describes entries as "CONTAINER ROLE", sorted and separated by commas. The container is "?"
// if there is none, and an entry that is no node is in parentheses.
func (s *Site) Roles(entries []systems.RosterEntry) string {
	var all []string
	for _, e := range entries {
		container := e.Container
		if container == "" {
			container = roster.Locate(s, e.Addresses)
		}
		text := cmp.Or(container, "?") + " " + e.Role
		if !e.Node {
			text = "(" + text + ")"
		}
		all = append(all, text)
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}

// Expect fails the test unless a system lists the Roles that it wants.
func (s *Site) Expect(t *testing.T, system systems.System, want string) {
	t.Helper()
	entries, err := system.Abilities().Adoption().Roster(t.Context(), s)
	if got := s.Roles(entries); got != want || err != nil {
		t.Errorf("the roster is %q, want %q; %v", got, want, err)
	}
}

// Denied fails the test unless err ends the search for a cluster, and contains want.
func Denied(t *testing.T, err error, want string) {
	t.Helper()
	if _, denied := errors.AsType[*systems.DeniedError](err); !denied || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want a DeniedError with %q", err, want)
	}
}
