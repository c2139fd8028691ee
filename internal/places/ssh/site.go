package ssh

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file has the methods through which a system finds and reaches its nodes: see systems.Site and systems.Adopted.

// Nodes lists the hosts that serve clients.
func (a *Adopted) Nodes() []string { return slices.Clone(a.cluster.Nodes) }

// Others lists the hosts that serve no clients but work with the nodes, so that a partition has to cut them off too.
func (a *Adopted) Others() []string { return slices.Clone(a.cluster.Others) }

// Strangers has a sentence for each member that the cluster lists, and that is in none of the hosts.
func (a *Adopted) Strangers() []string { return slices.Clone(a.cluster.Strangers) }

// ClientAddr returns an address on this machine that leads through the node's helper.
func (a *Adopted) ClientAddr(node string) string { return a.fleet.ClientAddr(node) }

// Named is the same as Locate.
func (a *Adopted) Named(host string) string { return a.Locate(host) }

// Locate returns the member to which an advertised address leads, or "".
func (a *Adopted) Locate(address string) string {
	if name := a.fleet.Locate(address); a.member(name) != nil {
		return name
	}
	return ""
}

// Reach returns a host:port at which this program reaches an advertised address.
func (a *Adopted) Reach(address string) (string, error) { return a.fleet.Reach(address) }

// HostAbilities implements systems.Site.
func (a *Adopted) HostAbilities() systems.HostAbilities {
	return systems.HostAbilities{Proxy: a.fleet.Proxy}
}

// Warnings returns the warnings about the hosts, for the verdict.
func (a *Adopted) Warnings() []string {
	ended := background.Map(a.memberHosts(), describeEndedNeighbours)
	return slices.Concat(a.warnings, slices.Concat(ended...))
}

// Machine returns nil: the disks and clocks of the user's hosts are never broken.
func (*Adopted) Machine(string) systems.Machine { return nil }
