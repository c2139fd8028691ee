package kubernetes

import (
	"path/filepath"
	"slices"

	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file has the methods through which a system and a run use adopted pods. adopt.go sets them up.

// Nodes lists the pods that serve clients, and Others the ones that work with them.
func (a *Adopted) Nodes() []string  { return slices.Clone(a.cluster.Nodes) }
func (a *Adopted) Others() []string { return slices.Clone(a.cluster.Others) }

// ClientAddr returns where clients reach a node, also after its pod was replaced.
func (a *Adopted) ClientAddr(node string) string { return a.fleet.ClientAddr(node) }

// Named implements systems.Adopted.
func (a *Adopted) Named(host string) string { return a.Locate(host) }

// Locate implements systems.Site for the nodes and the others.
func (a *Adopted) Locate(address string) string {
	if name := a.fleet.Locate(address); a.all[name] != nil {
		return name
	}
	return ""
}

// Reach implements systems.Site.
func (a *Adopted) Reach(address string) (string, error) { return a.fleet.Reach(address) }

// Spread implements systems.HostAbilities.Spread.
func (a *Adopted) Spread(address string) []string { return a.fleet.Spread(address) }

// Proxy returns the host:port of a SOCKS5 proxy, through which programs reach the nodes by their own names.
func (a *Adopted) Proxy() (string, error) { return a.fleet.Proxy() }

// Links is nil without Needs.Breaks.
func (a *Adopted) Links() systems.Links {
	if a.links == nil {
		return nil
	}
	return a.links
}

// Log returns the file that has what a server prints during the run.
func (a *Adopted) Log(node string) string { return filepath.Join(a.dir, node, runfolder.ServerLog) }

// Warnings returns what the verdict should say about the place.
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
