package places

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/internal/places/links"
	"github.com/stalemate-io/stalemate/internal/places/local"
)

// A group reserves the ports of its processes for as long as it exists. If the cluster has a systems.Identity, that
// reserves them instead, and also those of the proxies, so that a later cluster can have the same addresses.

func (g *Group) reserveNodePorts(count int) (numbers []int, err error) {
	if g.needs.Identity != nil {
		return g.portsOfIdentity("nodes "+strings.Join(g.names, " "), count)
	}
	if g.held, err = g.place.Ports(count); err != nil {
		return nil, err
	}
	return g.held.Numbers, nil
}

// reserveProxyPort returns the port for the proxy of a route, or 0 if any will do.
func (g *Group) reserveProxyPort(r links.Route) (int, error) {
	if g.needs.Identity == nil {
		return 0, nil
	}
	for n := 1; ; n++ { // a route may get several proxies
		purpose := fmt.Sprintf("proxy %d of %s from %s to %s", n, g.names[0], cmp.Or(r.From, "any node"), r.Target)
		if _, isTaken := g.routes.LoadOrStore(purpose, true); isTaken {
			continue
		}
		ports, err := g.portsOfIdentity(purpose, 1)
		if err != nil {
			return 0, err
		}
		return ports[0], nil
	}
}

func (g *Group) portsOfIdentity(purpose string, count int) ([]int, error) {
	return g.needs.Identity.PortsFor(purpose, func(numbers []int) (_ []int, release func(), err error) {
		var ports *local.Ports
		switch {
		case numbers == nil:
			ports, err = g.place.Ports(count)
		case len(numbers) != count:
			err = fmt.Errorf("expected %d ports for %s, found %d", count, purpose, len(numbers))
		default:
			ports, err = local.ReserveExactly(numbers)
		}
		if err != nil {
			return nil, nil, err
		}
		ports.HandOver()
		return ports.Numbers, ports.Release, nil
	})
}
