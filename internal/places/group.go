package places

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/stalemate-io/stalemate/internal/machine/nodeclock"
	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/places/internal/bypass"
	"github.com/stalemate-io/stalemate/internal/places/links"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Layout describes the nodes of a system.
type Layout struct {
	// Dir is the folder with a folder for each node.
	Dir   string
	Names []string
	// Ports are those at which each node listens in a container, which has its own
	// address; a process gets the same number of free ports. Clients use the first.
	Ports []int
	// PortNames, if set, are the names of the placeholders for Ports, for use in messages.
	PortNames []string
	// Log is the name of the file in a node's folder for the node's output.
	Log string
	// Others are nodes of other systems in the place, which links can also lead to.
	Others []string
	// OneAddress means that a node can be told only one address of each other node, so
	// the kernel has to be asked which node dials it. Where the kernel does not provide
	// this, links of processes cannot be broken.
	OneAddress bool
	// Needs is what a run asks of the nodes. Its Hardware gives each of them a disk or a clock that can fail.
	// Other nodes have neither, and do not pay for them.
	Needs systems.Needs
	// WatchDials is for processes that may go around their proxies. If their Hardware
	// has systems.Dials, even a short connection or a datagram across a cut is noticed.
	// That delays each of their dials a little.
	WatchDials bool
	// MeasureClocks is for a system that reads times which its nodes have recorded. Containers may
	// have other clocks than this program, so their offset is then measured, and stored in Dir.
	MeasureClocks bool
}

// Group is the nodes of one system in a place. It is the part of a systems.Cluster
// that is the same for every system.
type Group struct {
	systems.Members[string, *Node]
	place *Place
	names []string
	needs systems.Needs
	mesh  *links.Mesh  // nil if there are no proxies
	held  *local.Ports // of processes
	store *Group       // see DependOn
	// monitor watches the sockets of processes that have proxies; otherwise it is nil.
	monitor    *bypass.Monitor
	oneAddress bool // see Layout
	// routes has the name of each proxy's port in the cluster's identity, if there is one.
	routes *sync.Map
	// clockOffset is nil unless the clocks of containers are measured.
	clockOffset *nodeclock.Meter
	// started is set when every node is installed. Until then every dialler is unknown.
	started *atomic.Bool
}

// Group gives every node its addresses. Each node then has to be installed.
func (p *Place) Group(ctx context.Context, l Layout) (_ *Group, err error) {
	g := &Group{Members: map[string]*Node{}, place: p, names: l.Names, needs: l.Needs, routes: new(sync.Map), started: new(atomic.Bool)}
	defer func() {
		if err != nil {
			err = errors.Join(err, g.Close())
		}
	}()
	for _, name := range l.Names {
		dir := filepath.Join(l.Dir, name)
		g.Members[name] = &Node{Name: name, Dir: dir, Home: dir, Log: filepath.Join(dir, l.Log), place: p, hardware: l.Needs.Hardware}
	}
	if l.MeasureClocks { // processes must not get the offsets of containers that used this folder before
		if err := nodeclock.RemoveSamples(l.Dir); err != nil {
			return g, err
		}
	}
	if p.space != nil {
		err := systems.Each(g.Members, func(n *Node) (err error) {
			n.ports, n.Home = l.Ports, docker.DataDir
			n.host, err = p.space.Host(ctx, n.Name, n.ports[0])
			return err
		})
		if err == nil && l.MeasureClocks {
			err = g.measureClocks(ctx, l.Dir)
		}
		return g, err
	}
	ports, err := g.reserveNodePorts(len(l.Names) * len(l.Ports))
	if err != nil {
		return g, err
	}
	for i, name := range l.Names {
		g.Members[name].ports = ports[i*len(l.Ports):][:len(l.Ports)]
	}
	if g.oneAddress = l.OneAddress; l.OneAddress && !local.TellsDiallers {
		return g, nil
	}
	if bypass.Supported {
		g.watchSockets(l)
	}
	g.mesh = links.New(loopback, append(slices.Clone(l.Names), l.Others...)...)
	return g, nil
}

func (g *Group) measureClocks(ctx context.Context, dir string) (err error) {
	if g.clockOffset, err = nodeclock.Start(ctx, dir, g.place.space.ReadClock); err != nil {
		return err
	}
	return g.clockOffset.Err()
}

// Nodes lists the nodes, always in the same order.
func (g *Group) Nodes() []string { return slices.Clone(g.names) }

// ClientAddr returns the host:port at which clients reach a node; empty for an
// unknown name. This does not use any link.
func (g *Group) ClientAddr(node string) string {
	if n, ok := g.Members[node]; ok {
		return n.Client()
	}
	return ""
}

// Log returns the path of a node's output; empty for an unknown name.
func (g *Group) Log(node string) string {
	if n, ok := g.groupOf(node).Members[node]; ok {
		return n.Log
	}
	return ""
}

// Reach returns the host:port at which a node has to dial another one so that their
// link can be broken: a proxy's, or the target itself if there are no proxies.
func (g *Group) Reach(r links.Route) (_ string, err error) {
	if g.mesh == nil {
		return r.Target, nil
	}
	if target := g.registerRoutePort(r); g.oneAddress {
		r.From, r.Who = "", g.callerFinder(target)
	}
	if r.Port, err = g.reserveProxyPort(r); err != nil {
		return "", err
	}
	port, err := g.mesh.Open(r)
	return address(g.mesh.Host(), port), err
}

// Addresses returns the host:port that nodes use for each other, for one of their ports, if each
// node has one address for all others.
func (g *Group) Addresses(port int) (map[string]string, error) {
	all := map[string]string{}
	for _, name := range g.names {
		address, err := g.Reach(links.Route{To: name, Target: g.Members[name].Inside(port)})
		if err != nil {
			return nil, err
		}
		all[name] = address
	}
	return all, nil
}

// Proxied reports whether there are proxies between the nodes.
func (g *Group) Proxied() bool { return g.mesh != nil }

// Links returns the directed links between the nodes, nil if none can be broken.
func (g *Group) Links() systems.Links {
	switch {
	case g.mesh != nil && g.store != nil && g.store.mesh != nil:
		return joinedMeshes{g}
	case g.monitor != nil:
		return watchedMesh{g.mesh, g.monitor}
	case g.mesh != nil:
		return g.mesh
	case g.place.space != nil:
		return g.place.space.Links()
	}
	return nil
}

// LinkFaults returns what can be done to the links of a group in a place. For
// oneAddress see Layout.
func LinkFaults(p systems.Place, oneAddress bool) systems.LinkFaults {
	switch {
	case p == systems.Containers, p == systems.Processes && (!oneAddress || local.TellsDiallers):
		return systems.CutAndSlowed
	}
	return systems.Unbreakable
}

// StartAll starts every node for the first time, in order. If the Layout needs the nodes stopped, it only lets them be started.
func (g *Group) StartAll() error { return g.StartInOrder(func(string) error { return nil }) }

// StartInOrder is like StartAll, and starts each node when ready has returned for the one before.
func (g *Group) StartInOrder(ready func(node string) error) error {
	if g.held != nil {
		g.held.HandOver()
	}
	g.started.Store(true)
	if g.needs.Stopped {
		return nil
	}
	for _, name := range g.names {
		if err := g.Members[name].Start(); err != nil {
			return err
		}
		if err := ready(name); err != nil {
			return err
		}
	}
	return nil
}

// launchAttempts is the number of sets of ports that Retry tries.
const launchAttempts = 3

// Retry launches nodes, and again with other ports if another program took one of
// theirs. A launch that fails must leave nothing running.
func Retry(launch func() error) error {
	for attempt := 1; ; attempt++ {
		if err := launch(); attempt == launchAttempts || !errors.Is(err, ErrPortTaken) {
			return err
		}
	}
}

// Close kills every node, including paused ones, and closes the links. It is safe to
// call twice, and on nil.
func (g *Group) Close() error {
	if g == nil {
		return nil
	}
	if g.monitor != nil {
		g.monitor.Close()
	}
	if g.held != nil {
		g.held.Release()
	}
	err := systems.Each(g.Members, func(n *Node) error {
		if n.member == nil {
			return nil
		}
		return n.Close()
	})
	if g.mesh != nil {
		err = errors.Join(err, g.mesh.Close())
	}
	return errors.Join(err, g.clockOffset.Close())
}
