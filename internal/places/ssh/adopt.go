package ssh

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/places/internal/fleet"
	"github.com/stalemate-io/stalemate/internal/places/internal/helper"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// Run is what Adopt has to know about a run.
type Run struct {
	// HasFaults is set if the run injects any fault, and BreaksLinks if one is of the network.
	HasFaults, BreaksLinks bool
	// Marks tell the system's servers from the hosts' other services.
	Marks systems.Marks
	// Dir is the folder for the servers' logs. If it is empty, they are not kept.
	Dir string
	// Say, if not nil, is told what the user should know at once.
	Say func(text string)
	// Hide is as in systems.Needs.
	Hide secrets.Hider
	// ClosesHosts makes Adopted.Close close the hosts too.
	ClosesHosts bool
}

// Adopted is the user's hosts while a run uses them as its nodes.
type Adopted struct {
	hosts *Hosts
	run   Run

	fleet    *fleet.Fleet
	cluster  fleet.Cluster
	members  []*member
	links    *fleet.Links // nil unless the run BreaksLinks
	warnings []string

	stopLogs func() // nil unless they are followed
	closed   sync.Once
}

var (
	_ systems.Adopted = (*Adopted)(nil)
	_ systems.Site    = (*Adopted)(nil)
)

// Adopt finds the nodes of a system among the hosts. Without faults, it changes nothing on them.
func (h *Hosts) Adopt(ctx context.Context, run Run, of systems.Adoption) (*Adopted, error) {
	a := &Adopted{hosts: h, run: run, fleet: fleet.New()}
	a.fleet.Remote = true
	a.fleet.Noun = "host"
	a.fleet.Resolve = h.resolve
	if err := a.open(ctx, of); err != nil {
		return nil, errors.Join(err, a.Close())
	}
	return a, nil
}

func (a *Adopted) open(ctx context.Context, of systems.Adoption) error {
	if err := a.hosts.reconnect(ctx); err != nil {
		return err
	}
	if a.run.HasFaults {
		if err := onEach(a.hosts.all, func(h *host) error { return h.claim(ctx) }); err != nil {
			return err
		}
	}
	views, err := a.hosts.survey(ctx)
	if err != nil {
		return err
	}
	if a.cluster, err = a.findCluster(ctx, views, of); err != nil {
		return err
	}
	if err := a.chooseMembers(views, of); err != nil {
		return err
	}
	if err := a.manageServers(ctx); err != nil {
		return err
	}
	a.warnings = slices.Concat(a.cluster.Limits, a.cluster.Strangers)
	if err := a.followLogs(ctx); err != nil {
		return err
	}
	for _, warning := range a.warnings {
		a.say("%s", warning)
	}
	return a.openLinks()
}

func (a *Adopted) say(format string, args ...any) {
	if a.run.Say != nil {
		a.run.Say(fmt.Sprintf(format, args...))
	}
}

func (a *Adopted) findCluster(ctx context.Context, views []hostView, of systems.Adoption) (fleet.Cluster, error) {
	for _, view := range views {
		if err := a.tellFleet(view, nil, of); err != nil {
			return fleet.Cluster{}, err
		}
	}
	// The hosts do not count as named. So only the usual ports are asked, as long as one host has them open.
	return a.fleet.Find(ctx, fleet.Search{
		Adoption: of, Candidates: a.hosts.choice.Names(), Say: a.say,
		Follow: func(_ context.Context, name string) error { return a.host(name).errIfLost() },
	})
}

func (a *Adopted) tellFleet(view hostView, ports []int, of systems.Adoption) error {
	described := fleet.Host{Name: view.name, Aliases: []string{view.name, view.Name}, Addresses: view.Addresses, Ports: ports, Software: view.name}
	h := a.host(view.name)
	isUsual := func(port int) bool { return port == of.Port || slices.Contains(of.OtherPorts, port) }
	mayAsk := func(port int) bool {
		return isUsual(port) || (port != h.sshPort && mayBeOfSystem(view, port, a.run.Marks))
	}
	return a.fleet.Set(described, borrowedHelper{h.Client, mayAsk})
}

// mayBeOfSystem reports whether a port may belong to a server of a system. A question in the wrong protocol could
// disturb any other service. Without root, only the user behind a port is known.
func mayBeOfSystem(view hostView, port int, marks systems.Marks) bool {
	programs := strings.Join(view.OwnersPrograms[port], "\n")
	if server, isKnown := serverAt(view.Servers, port); isKnown {
		programs = server.Program
	}
	return slices.ContainsFunc(slices.Concat(marks.Names, marks.Programs), func(name string) bool { return strings.Contains(programs, name) })
}

// borrowedHelper is a helper as a fleet uses it for one run.
type borrowedHelper struct {
	*helper.Client
	mayAsk func(port int) bool
}

// Close does nothing, since the helper may serve further runs.
func (borrowedHelper) Close() error { return nil }

// Look leaves out the ports that a search must not ask.
func (b borrowedHelper) Look(ctx context.Context, ownPorts bool) (helper.View, error) {
	view, err := b.Client.Look(ctx, ownPorts)
	view.Listening = slices.DeleteFunc(view.Listening, func(at netip.AddrPort) bool { return !b.mayAsk(int(at.Port())) })
	return view, err
}

// chooseMembers decides which servers and ports belong to the cluster, and leaves out the hosts that have none.
func (a *Adopted) chooseMembers(views []hostView, of systems.Adoption) error {
	for _, view := range views {
		if slices.Contains(a.cluster.Members(), view.name) {
			a.members = append(a.members, &member{hostView: view, clientPort: a.fleet.Port(view.name), listedPorts: a.cluster.Ports[view.name]})
		}
	}
	calls := chooseServers(a.members)
	// Without root, nothing shows whether such a host has a server.
	a.members = slices.DeleteFunc(a.members, func(m *member) bool {
		return a.hosts.asRoot && m.clientPort == 0 && len(m.listedPorts)+len(m.servers) == 0
	})
	a.cluster.Others = slices.DeleteFunc(a.cluster.Others, func(name string) bool { return a.member(name) == nil })
	a.fleet.Keep(a.cluster.Members())
	for _, m := range a.members {
		m.ports = portsOf(m, a.members, calls, of.PeersUseOtherPorts)
		if err := a.tellFleet(m.hostView, m.ports, of); err != nil {
			return err
		}
	}
	return nil
}

// manageServers tells each helper which server the faults hit.
func (a *Adopted) manageServers(ctx context.Context) error {
	return onEach(a.memberHosts(), func(h *host) error {
		m := a.member(h.name)
		_, isNodeVisible := serverAt(m.servers, m.clientPort)
		switch {
		case len(m.servers) == 0 || (m.clientPort != 0 && !isNodeVisible):
			m.servers = nil
			if a.hosts.asRoot {
				return fmt.Errorf("no process listens at port %d; start the server first", slices.Max(m.knownPorts()))
			}
			return nil
		case m.servers[0].Program == "docker-proxy" && a.run.HasFaults:
			return errors.New("its server runs in a container, and faults on the host would not reach it; " +
				"name the containers of one engine with --containers, or give them the host's network")
		}
		return h.Manage(ctx, helper.Management{Port: m.mainPort(), StartCommand: a.startCommandOf(m), LoginShell: h.shell})
	})
}

// startCommandOf returns the user's command if the member runs what the nodes do. It would start the wrong server on
// the ZooKeeper host of a Kafka cluster.
func (a *Adopted) startCommandOf(m *member) string {
	isLikeNode := slices.ContainsFunc(a.members, func(node *member) bool {
		server, isFound := serverAt(node.Servers, node.clientPort)
		return isFound && server.Program == m.servers[0].Program
	})
	if !isLikeNode {
		return ""
	}
	return a.hosts.choice.StartCommand
}

func (a *Adopted) openLinks() error {
	if !a.run.BreaksLinks {
		return nil
	}
	partners := unnamedPartners(a.members)
	for _, text := range partners {
		a.say("%s", text)
	}
	a.warnings = append(a.warnings, partners...)
	a.links = a.fleet.OpenLinks(slices.Concat(a.cluster.Strangers, partners))
	return a.links.Prepare()
}

func (a *Adopted) host(name string) *host {
	return xslices.Find(a.hosts.all, func(h *host) bool { return h.name == name })
}

func (a *Adopted) member(name string) *member {
	return xslices.Find(a.members, func(m *member) bool { return m.name == name })
}

func (a *Adopted) memberHosts() []*host {
	return xslices.ConvertAll(a.members, func(m *member) *host { return a.host(m.name) })
}

// Close undoes all faults, and returns once each server that they have ended listens again. It is safe to call twice.
func (a *Adopted) Close() (err error) {
	a.closed.Do(func() {
		// The helper of a lost connection does this by itself.
		connected := xslices.Filter(a.memberHosts(), (*host).hasHelper)
		err = onEach(connected, func(h *host) error { return h.Restore(context.Background()) })
		if a.stopLogs != nil {
			a.stopLogs()
		}
		a.fleet.Close()
		if a.run.ClosesHosts {
			a.hosts.Close()
		}
	})
	return err
}
