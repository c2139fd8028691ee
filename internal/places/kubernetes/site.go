package kubernetes

import (
	"path/filepath"
	"slices"

	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file has the methods through which a system and a run use adopted pods, which are the user's own pods
// while they serve as the nodes of a run. adopt.go sets them up. Most methods delegate to package fleet.

// Nodes lists the pods that serve clients.
func (a *Adopted) Nodes() []string { return slices.Clone(a.cluster.Nodes) }

// Others lists the pods that serve no clients but work with the nodes, so that a partition has to cut them off too.
func (a *Adopted) Others() []string { return slices.Clone(a.cluster.Others) }

// ClientAddr returns where clients reach a node, also after its pod was replaced.
func (a *Adopted) ClientAddr(node string) string { return a.fleet.ClientAddr(node) }

// Named implements systems.Adopted. It is the same as Locate.
func (a *Adopted) Named(host string) string { return a.Locate(host) }

// Locate implements systems.Site. It returns the pod to which an advertised address leads, or "" if that pod is
// neither in Nodes nor in Others.
func (a *Adopted) Locate(address string) string {
	if name := a.fleet.Locate(address); a.all[name] != nil {
		return name
	}
	return ""
}

// Reach implements systems.Site. It returns a host:port at which this program reaches an advertised address.
func (a *Adopted) Reach(address string) (string, error) { return a.fleet.Reach(address) }

// Spread implements systems.HostAbilities.Spread. It returns an address for each pod behind the address of a Service,
// and any other address as it is.
func (a *Adopted) Spread(address string) []string { return a.fleet.Spread(address) }

// Proxy returns the host:port of a SOCKS5 proxy, through which programs reach the nodes by their own names.
func (a *Adopted) Proxy() (string, error) { return a.fleet.Proxy() }

// Links returns the links between the pods. It returns nil if the run has no network faults (see Needs.Breaks).
func (a *Adopted) Links() systems.Links {
	if a.links == nil {
		return nil // a nil *fleet.Links would make an interface value that is not nil
	}
	return a.links
}

// Log returns the file that has what a server prints during the run.
func (a *Adopted) Log(node string) string { return filepath.Join(a.dir, node, runfolder.ServerLog) }

// Warnings returns the warnings about the pods, for the verdict.
func (a *Adopted) Warnings() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.warnings)
}

// HostAbilities implements systems.Site.
func (a *Adopted) HostAbilities() systems.HostAbilities {
	return systems.HostAbilities{
		Spread:   a.Spread,
		Delete:   a.Delete,
		Comeback: a.Comeback,
		Proxy:    a.Proxy,
	}
}

// Machine returns nil: the disks and clocks of pods cannot be broken.
func (*Adopted) Machine(string) systems.Machine { return nil }
