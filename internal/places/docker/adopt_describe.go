package docker

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"

	"github.com/stalemate-io/stalemate/internal/places/internal/fleet"
)

// describeHost returns what a fleet has to know about a container.
func (e *Engine) describeHost(ctx context.Context, name string, c container.InspectResponse) (fleet.Host, error) {
	h := fleet.Host{Name: name, Aliases: aliasesOf(c), Published: publishedAddresses(c), Shares: sharedNetwork(c)}
	if started, err := time.Parse(time.RFC3339Nano, c.State.StartedAt); err == nil {
		h.Started = started.Add(e.maxClockLag)
	}
	for _, key := range slices.Sorted(maps.Keys(c.NetworkSettings.Networks)) {
		n := c.NetworkSettings.Networks[key]
		h.Addresses = append(h.Addresses, n.IPAddress, n.GlobalIPv6Address)
		h.Gateways = append(h.Gateways, n.Gateway, n.IPv6Gateway)
	}
	h.Addresses = slices.DeleteFunc(h.Addresses, func(a netip.Addr) bool { return !a.IsValid() })
	for port, bindings := range c.HostConfig.PortBindings {
		inside := int(port.Num())
		h.Declared = append(h.Declared, inside)
		_, now, _ := net.SplitHostPort(h.Published[inside])
		if slices.ContainsFunc(bindings, func(b network.PortBinding) bool { return b.HostPort == now }) {
			h.Fixed = append(h.Fixed, inside)
		}
	}
	// Compose builds an image of its own for each service, so the ids of equal images may differ.
	image, err := e.api.ImageInspect(ctx, c.Image)
	if err != nil || image.Config == nil {
		h.Software = c.Image
		return h, ignoreGone(err)
	}
	h.Software = fmt.Sprintf("%q %q %q", image.RootFS.Layers, image.Config.Entrypoint, image.Config.Cmd)
	return h, nil
}

// sharedNetwork says whose network a container has, or returns "" if it has its own.
func sharedNetwork(c container.InspectResponse) string {
	switch mode := c.HostConfig.NetworkMode; {
	case mode.IsHost():
		return "the network of its machine (network_mode: host)"
	case mode.IsContainer():
		return "the network of another container"
	}
	return ""
}

// aliasesOf returns the names that other containers can dial to reach one.
func aliasesOf(c container.InspectResponse) []string {
	name := strings.TrimPrefix(c.Name, "/")
	names := []string{name, c.Config.Hostname, c.Config.Hostname + "." + c.Config.Domainname}
	for key, n := range c.NetworkSettings.Networks {
		for _, alias := range slices.Concat([]string{name}, n.Aliases, n.DNSNames) {
			names = append(names, alias, alias+"."+key)
		}
	}
	return names
}

// publishedAddresses returns the addresses on the engine's machine of a container's TCP ports.
func publishedAddresses(c container.InspectResponse) map[int]string {
	all := map[int]string{}
	for port, bindings := range c.NetworkSettings.Ports {
		for _, b := range slices.Backward(bindings) { // the first counts
			if host := b.HostIP; port.Proto() == network.TCP && (all[int(port.Num())] == "" || !host.Is6()) {
				if !host.IsValid() || host.IsUnspecified() {
					host = loopback
				}
				all[int(port.Num())] = net.JoinHostPort(host.String(), b.HostPort)
			}
		}
	}
	return all
}

// isRemote reports whether the engine is reached over the network, so that it publishes ports on
// another machine.
func (e *Engine) isRemote() bool {
	at, err := url.Parse(e.Host())
	if err != nil || at.Scheme != "tcp" {
		return false
	}
	ip, err := netip.ParseAddr(at.Hostname())
	return at.Hostname() != "localhost" && (err != nil || !ip.IsLoopback())
}
