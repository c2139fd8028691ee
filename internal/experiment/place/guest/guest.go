// Package guest has what the places containers, pods and remote share. A guest is a system whose nodes are looked
// for among hosts of the user, which are containers, pods or machines.
package guest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Guest is a system, and how its nodes are found and used.
type Guest struct {
	System systems.System
	// AdoptionIn is given the folder for the files of the nodes.
	AdoptionIn func(dir string) systems.Adoption
	// Kind is what run.json calls the place.
	Kind systems.Place
	// Described is true if the system knows its nodes and their shape, as a system from an experiment file does.
	Described bool
}

// BuiltIn returns a system as a guest, if it can be one. port is where its nodes listen for clients, or 0
// for the usual port.
func BuiltIn(s systems.System, port int) (_ Guest, ok bool) {
	adoption := s.Abilities().Adoption
	in := func(string) systems.Adoption {
		a := adoption()
		a.Port = cmp.Or(port, a.Port)
		return a
	}
	return Guest{System: s, AdoptionIn: in, Kind: systems.Connected}, adoption != nil
}

// EnoughNodes is a size of a cluster that allows all faults.
const EnoughNodes = 5

// Site describes the guest among some hosts. Until its cluster is known, it has a shape in which all
// faults of such hosts are possible. Faults that only a built-in system has need nodes that it has started.
func (g Guest) Site(where string, hosts systems.Shape) plan.Site {
	site := plan.SiteOf(g.System, g.Kind)
	site.Where = where
	site.UsersHosts = true
	site.Starting = "starting"
	if g.Kind == systems.Connected {
		site.Starting = "connecting to"
	}
	if g.Described {
		site.Shape.Terminable = true
		return site
	}
	hosts.Terminable = true
	hosts.Servers = 1
	hosts.Links = systems.CutAndSlowed
	if site.Shape.Roles.Brokers > 0 {
		hosts.Roles = systems.RoleSizes{Controllers: hosts.Nodes, Brokers: hosts.Nodes, Stores: hosts.Nodes}
		hosts.Pushed = hosts.Nodes
		hosts.Updates.By = systems.ByPush
	}
	hosts.Administered = site.Shape.Administered
	site.Shape = hosts
	site.Guessed = true
	site.NeedsFailoverManager = g.AdoptionIn("").NeedsFailoverManager
	site.OwnFaults = nil
	return site
}

// Check checks the system's settings. A built-in one gets an address that stands for the addresses of the hosts:
// systems.System has only one Check, which demands an address of an existing cluster.
func (g Guest) Check() error {
	if g.Described {
		return g.System.Check(g.Kind)
	}
	settings := g.System.Settings()
	i := slices.IndexFunc(settings, func(s systems.Setting) bool { return s.Name == "addr" })
	if i < 0 {
		return nil
	}
	addr := settings[i]
	if addr.String() != "" {
		return errors.New("--addr cannot be used with --compose, --containers, --pods or --ssh, which find the addresses")
	}
	return errors.Join(addr.Set("container:1"), g.System.Check(g.Kind), addr.Set(""))
}

// Schedule implements place.Deployment. It has the plan choose when faults happen, or read its schedule.
func (Guest) Schedule(run *plan.Plan) error { return run.DrawFaults() }

// Prepare returns the adoption for the files of the nodes in dir, once the clients' own files are in order.
func (g Guest) Prepare(dir string) (systems.Adoption, error) {
	adoption := g.AdoptionIn(dir)
	if adoption.CheckFiles == nil {
		return adoption, nil
	}
	return adoption, adoption.CheckFiles()
}

// Hosts are containers or pods in which a cluster was found.
type Hosts interface {
	systems.Adopted
	systems.Site
	// Others lists the containers or pods that work with the nodes, but are not nodes themselves.
	Others() []string
	// Strangers has a sentence for each member that the cluster lists, and that is in none of the hosts.
	Strangers() []string
	Warnings() []string
}

// RefuseIncomplete refuses faults unless the hosts have the whole cluster. A fault could not hit the missing member,
// and might take the majority from a cluster that it means to leave one.
func RefuseIncomplete(hosts Hosts, needs place.Needs) error {
	strangers := hosts.Strangers()
	preparesFaults := place.HasFault(needs.Faults) || needs.Hardware&systems.Dials != 0
	if !preparesFaults || len(strangers) == 0 {
		return nil
	}
	return &plan.RefusedError{Err: fmt.Errorf("faults need all members of the cluster: %s", strings.Join(strangers, ". "))}
}

// Connect returns the cluster in some hosts. If that fails, it closes them.
func (g Guest) Connect(ctx context.Context, adoption systems.Adoption, found Hosts, needs place.Needs) (*place.Cluster, error) {
	if err := RefuseIncomplete(found, needs); err != nil {
		return nil, errors.Join(err, found.Close())
	}
	hosts := &restartingHosts{Hosts: found, adoption: adoption}
	running, err := adoption.Connect(ctx, hosts)
	if err != nil {
		if _, denied := errors.AsType[*systems.DeniedError](err); !denied && !g.Described {
			err = fmt.Errorf("%w; --services, --containers, --pods or --ssh names the nodes", err)
		}
		return nil, errors.Join(err, hosts.Close())
	}
	c := &place.Cluster{ClusterWithAbilities: systems.WithAbilities(running), Hosts: &load.Hosts{}, Warnings: hosts.Warnings}
	if g.Described {
		return c, nil
	}
	c.Can.Terminate = hosts.Terminate
	c.Can.Dependencies = func() []string {
		return slices.DeleteFunc(hosts.Others(), func(name string) bool { return slices.Contains(running.Nodes(), name) })
	}
	c.Shape = new(systems.ShapeOf(c.ClusterWithAbilities))
	c.Shape.Links = systems.CutAndSlowed // also if this run has not opened them
	return c, nil
}
