package places

import (
	"errors"
	"net"
	"net/netip"

	"github.com/stalemate-io/stalemate/internal/places/internal/bypass"
	"github.com/stalemate-io/stalemate/internal/places/links"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// watchedMesh is the links of processes, which can go around their proxies.
type watchedMesh struct {
	*links.Mesh
	monitor *bypass.Monitor
}

func (m watchedMesh) LinkAbilities() systems.LinkAbilities {
	can := m.Mesh.LinkAbilities()
	can.WatchBypass = m.WatchBypass
	return can
}

func (m watchedMesh) WatchBypass(cut []systems.Link) (stop func() string) {
	return m.monitor.WatchBypass(cut)
}

// watchSockets gives the group its monitor. The nodes must have their ports.
func (g *Group) watchSockets(l Layout) {
	g.monitor = bypass.New(g.runningNodesByPID)
	for name, n := range g.Members {
		for i, number := range n.ports {
			port := bypass.Port{Node: name, Number: uint16(number)}
			if i < len(l.PortNames) {
				port.Name = l.PortNames[i]
			}
			g.monitor.Assign(port)
		}
		if l.WatchDials {
			n.dialled = func(to netip.AddrPort) { g.monitor.Dialled(name, to) }
		}
	}
}

// runningNodesByPID names the nodes that run, by the ids of their processes.
func (g *Group) runningNodesByPID() map[int]string {
	pids := map[int]string{}
	if !g.started.Load() {
		return pids
	}
	for name, n := range g.Members {
		if m, ok := n.member.(*local.Member); ok {
			if pid := m.Pid(); pid != 0 {
				pids[pid] = name
			}
		}
	}
	return pids
}

// registerRoutePort returns the port that a route leads to, and tells the monitor whose it is. That is all it
// knows about the nodes of other systems.
func (g *Group) registerRoutePort(r links.Route) uint16 {
	target, err := netip.ParseAddrPort(r.Target)
	if err == nil && g.monitor != nil {
		g.monitor.Assign(bypass.Port{Node: r.To, Number: target.Port()})
	}
	return target.Port()
}

// callerFinder returns a function that finds the node which has dialled the proxy for a port.
func (g *Group) callerFinder(target uint16) func(net.Conn) (string, error) {
	return func(conn net.Conn) (string, error) {
		if g.monitor == nil || !g.started.Load() {
			return "", errors.New("no node runs as a process")
		}
		return g.monitor.Caller(conn, target)
	}
}

// SeesDials reports whether even the shortest traffic around the proxies would have been noticed so
// far: see Layout.WatchDials.
func (g *Group) SeesDials() bool {
	for _, n := range g.Members {
		if !n.dialsWatched() {
			return false
		}
	}
	return true
}

// Refusals returns a sentence, with the remedy, for each proxy that has refused a caller because it
// is no node. Only the proxies of a Layout with OneAddress refuse callers.
func (g *Group) Refusals() []string {
	if g == nil || g.monitor == nil {
		return nil
	}
	return g.monitor.Refusals()
}
