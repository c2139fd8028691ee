package docker

import (
	"cmp"
	"context"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// Choice says which of the user's containers are the nodes of a cluster.
type Choice struct {
	// Compose is a Compose file, and Services names the services in it that are nodes. Without
	// Services, each service that Serves is a node.
	Compose  string
	Services []string
	// MoreFiles are Compose files that follow Compose. Without any, the override file is added that
	// "docker compose up" would read.
	MoreFiles []string
	// Project, Profiles and EnvFiles are what Compose takes as --project-name, --profile and --env-file.
	Project            string
	Profiles, EnvFiles []string
	// Marks tell which services have to be started, if Services does not.
	Marks systems.Marks
	// Instances is zero unless the nodes belong to an application. See systems.Adoption.
	Instances systems.Instances
	// Containers are names or ids of containers, instead of Compose.
	Containers []string

	// Port is the port at which a node listens for clients, inside its container. If Serves is set,
	// it is only the usual one, and others are tried too.
	Port int
	// Serves returns nil if a node serves clients at a host:port of this machine.
	Serves func(ctx context.Context, address string) error
	// Usable, Roster, FixedRoster and OtherPorts are as in systems.Adoption.
	Usable      func(ctx context.Context, site systems.Site, container, address string) error
	Roster      func(context.Context, systems.Site) ([]systems.RosterEntry, error)
	FixedRoster bool
	OtherPorts  []int
	// Breaks says that links will be cut, and ReadsFiles that ReadFile will be called.
	Breaks, ReadsFiles bool
	// Trace has the functions that Adopt calls on its way.
	Trace Trace
	// Hide is as in systems.Needs.
	Hide secrets.Hider
}

// Of returns the choice for a system. A Port that is set stays.
func (c Choice) Of(a systems.Adoption) Choice {
	c.Port = cmp.Or(c.Port, a.Port)
	c.OtherPorts = a.OtherPorts
	c.Serves = a.Serves
	c.Usable = a.Usable
	c.Roster = a.Roster
	c.FixedRoster = a.FixedRoster
	c.ReadsFiles = a.ReadsFiles
	c.Instances = a.Instances
	return c
}

// Files returns Compose and MoreFiles, or nil if the choice has no Compose file.
func (c Choice) Files() []string {
	if c.Compose == "" {
		return nil
	}
	return append([]string{c.Compose}, c.MoreFiles...)
}

// Running reports whether containers of the choice run already, so that Adopt would not start them.
func (c Choice) Running(ctx context.Context) (bool, error) {
	if c.Compose == "" {
		return true, nil
	}
	e, err := Connect(ctx)
	if err != nil {
		return false, err
	}
	defer e.Close()
	p, err := e.findProject(ctx, c)
	if err != nil {
		return false, err
	}
	return p.config == nil || anyRuns(p.containersOf(p.needs.All)), nil
}
