package fleet

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"
)

// endpoint is a port inside a host.
type endpoint struct {
	host string
	port int
}

// Locate returns the host to which an address leads that a system advertises, or "". The port may be missing.
func (f *Fleet) Locate(address string) string { return f.locateAddress(address).host }

// Spread implements systems.HostAbilities.Spread.
func (f *Fleet) Spread(address string) (all []string) {
	name, port := splitAddress(address)
	for _, other := range f.hostNames() {
		if group := f.get(other).Group; group != nil && group.isCalled(name) {
			all = append(all, strings.TrimSuffix(net.JoinHostPort(other, strconv.Itoa(port)), ":0"))
		}
	}
	if all == nil {
		return []string{address}
	}
	return all
}

// locateAddress tries the three ways in which an address can lead to a host:
//
//	kafka1:9092      by its name or IP address
//	localhost:19092  by a port that is published for it
//	localhost:12379  by a port at which it listens in a network that it shares
func (f *Fleet) locateAddress(address string) endpoint {
	name, port := splitAddress(address)
	resolved := f.resolve(name)
	var named, published, listening []endpoint
	for _, other := range f.hostNames() {
		h := f.get(other)
		if h.isCalled(name) || slices.ContainsFunc(resolved, func(ip netip.Addr) bool { return slices.Contains(h.Addresses, ip.Unmap()) }) {
			named = append(named, endpoint{other, port})
		}
		for inside, at := range h.Published {
			if _, outside := splitAddress(at); outside == port {
				published = append(published, endpoint{other, inside})
			}
		}
		if h.Shares != "" && h.listensAt(port) {
			listening = append(listening, endpoint{other, port})
		}
	}
	if len(named) == 1 && len(listening) == 0 {
		return named[0]
	}
	if serving := slices.DeleteFunc(named, func(e endpoint) bool { return !f.get(e.host).listensAt(port) }); len(serving) == 1 {
		return serving[0]
	}
	if byPort := append(published, listening...); len(byPort) == 1 && f.isMachine(name) {
		return byPort[0]
	}
	return endpoint{}
}

// resolve calls Resolve once for each name that no host has.
func (f *Fleet) resolve(name string) []netip.Addr {
	if f.Resolve == nil || slices.ContainsFunc(f.hostNames(), func(host string) bool { return f.get(host).isCalled(name) }) {
		return nil
	}
	f.mu.Lock()
	addresses, isKnown := f.resolved[name]
	f.mu.Unlock()
	if isKnown {
		return addresses
	}
	addresses = f.Resolve(name)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.resolved[name] = addresses
	return addresses
}

// splitAddress returns the parts of host:port. The port is 0 if there is none.
func splitAddress(address string) (name string, port int) {
	name, number, err := net.SplitHostPort(address)
	if err != nil {
		return strings.Trim(address, "[]"), 0
	}
	port, _ = strconv.Atoi(number)
	return name, port
}

// isCalled reports whether a host has a name or an IP address.
func (h Host) isCalled(name string) bool {
	if ip, err := netip.ParseAddr(name); err == nil {
		return slices.Contains(h.Addresses, ip.Unmap()) || slices.Contains(h.Aliases, name)
	}
	name = strings.TrimSuffix(name, ".")
	if slices.ContainsFunc(h.Stems, func(stem string) bool { return strings.HasPrefix(strings.ToLower(name)+".", stem+".") }) {
		return true
	}
	return name != "" && slices.ContainsFunc(h.Aliases, func(alias string) bool { return strings.EqualFold(alias, name) })
}

func (h host) listensAt(port int) bool {
	return slices.ContainsFunc(h.view.Listening, func(at netip.AddrPort) bool { return int(at.Port()) == port })
}

// machineNames are the names that engines give to the machine that they run on.
var machineNames = []string{"", "localhost", "host.docker.internal", "gateway.docker.internal", "host.containers.internal"}

// lookupTimeout limits the search for the addresses of a name.
const lookupTimeout = time.Second

// isMachine reports whether a name or an IP address stands for the machine that publishes ports. If not,
// it stands for a member elsewhere, which merely has the number of a published port.
func (f *Fleet) isMachine(name string) bool {
	if slices.Contains(machineNames, strings.ToLower(name)) {
		return true
	}
	f.mu.Lock()
	is, known := f.machine[name]
	f.mu.Unlock()
	if known {
		return is
	}
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	found, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", name)
	is = slices.ContainsFunc(found, func(ip netip.Addr) bool { return f.isMachineAddress(ip.Unmap()) })
	f.mu.Lock()
	defer f.mu.Unlock()
	f.machine[name] = is
	return is
}

func (f *Fleet) isMachineAddress(ip netip.Addr) bool {
	if ip.IsLoopback() || ip.IsUnspecified() {
		return true
	}
	own, _ := net.InterfaceAddrs()
	for _, address := range own {
		if prefix, err := netip.ParsePrefix(address.String()); err == nil && prefix.Addr() == ip {
			return true
		}
	}
	return slices.ContainsFunc(f.hostNames(), func(name string) bool { return slices.Contains(f.get(name).Gateways, ip) })
}
