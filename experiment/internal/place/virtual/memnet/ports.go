package memnet

import (
	"cmp"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"syscall"
)

// This file finds out where an address leads. Each host has a name and an IP address. It may also bind any other
// address, such as 127.0.0.1:7001, which then leads to it from all hosts that have not bound the same.

type protocol bool

const (
	tcp protocol = false
	udp protocol = true
)

// binding is an address on which a host receives. Without an address, it stands for Sockets.Listener or
// Sockets.PacketConn, which get what comes for all ports that the host has never bound.
type binding struct {
	protocol protocol
	address  netip.AddrPort
}

var loopback = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// addressOfHost returns the IP address of the host with an index.
func addressOfHost(i int) netip.Addr {
	return netip.AddrFrom4([4]byte{10, 77, byte(i / 250), byte(1 + i%250)})
}

// asIPv4 returns an address with the special ones of IPv6 replaced by those of IPv4.
func asIPv4(a netip.AddrPort) netip.AddrPort {
	ip := a.Addr().Unmap()
	if !ip.IsValid() || ip.IsUnspecified() {
		ip = netip.IPv4Unspecified()
	} else if ip == netip.IPv6Loopback() {
		ip = loopback
	}
	return netip.AddrPortFrom(ip, a.Port())
}

// Lookup returns the address of a host with a name, as DNS would.
func (s *Sockets) Lookup(name string) (netip.Addr, bool) {
	n := s.host.network
	if h := n.hosts[name]; h != nil {
		return h.ip, true
	}
	name = strings.TrimSuffix(name, ".")
	for _, h := range n.inOrder {
		if strings.EqualFold(string(h.addr), name) {
			return h.ip, true
		}
	}
	return loopback, strings.EqualFold(name, "localhost")
}

// resolve reads an address, which need not have a port.
func (s *Sockets) resolve(address string) (netip.AddrPort, error) {
	if h := s.host.network.hosts[address]; h != nil {
		return netip.AddrPortFrom(h.ip, 0), nil
	}
	name, service, _ := net.SplitHostPort(address) // an address without a port has no name here
	port, _ := strconv.ParseUint(service, 10, 16)  // any other counts as none
	if ip, found := s.Lookup(name); found {
		return netip.AddrPortFrom(ip, uint16(port)), nil
	}
	if parsed, err := netip.ParseAddrPort(address); err == nil {
		return parsed, nil
	}
	return netip.AddrPort{}, &net.DNSError{Err: "no such node", Name: address, IsNotFound: true}
}

// bindingFor returns the binding that has taken what comes for an address, in any start of the host.
func (h *Host) bindingFor(p protocol, to netip.AddrPort) (b binding, found bool) {
	if exact := (binding{p, to}); h.everBound[exact] {
		return exact, true
	}
	wildcard := binding{p, netip.AddrPortFrom(netip.IPv4Unspecified(), to.Port())}
	if h.everBound[wildcard] && (to.Addr() == h.ip || to.Addr().IsLoopback()) {
		return wildcard, true
	}
	return binding{protocol: p}, false
}

// asDestination is like asIPv4, for an address that is dialled. Without a host, as in ":7001", that is local.
func asDestination(to netip.AddrPort) netip.AddrPort {
	if to = asIPv4(to); to.Addr().IsUnspecified() {
		return netip.AddrPortFrom(loopback, to.Port())
	}
	return to
}

// routeTo returns the link that leads to a destination.
func (h *Host) routeTo(p protocol, to netip.AddrPort) (*link, error) {
	var owners []*Host
	for _, other := range h.network.inOrder {
		_, bound := other.bindingFor(p, to)
		if other.ip == to.Addr() || (bound && other == h) {
			return h.linkTo(other), nil
		}
		if bound {
			owners = append(owners, other)
		}
	}
	if len(owners) != 1 {
		return nil, syscall.ECONNREFUSED
	}
	return h.linkTo(owners[0]), nil
}

// sourceFor completes the address from which the host sends to a destination.
func (h *Host) sourceFor(from, to netip.AddrPort) netip.AddrPort {
	switch {
	case !asIPv4(from).Addr().IsUnspecified():
		return from
	case to.Addr().IsLoopback():
		return netip.AddrPortFrom(loopback, from.Port())
	}
	return netip.AddrPortFrom(h.ip, from.Port())
}

// withPort returns an address that has a port. A new one differs from those of all hosts.
func (n *Network) withPort(a netip.AddrPort) netip.AddrPort {
	const firstDynamic, dynamicPorts = 49152, 16384
	dynamic := uint16(firstDynamic + n.portsGiven%dynamicPorts)
	n.portsGiven++
	return netip.AddrPortFrom(asIPv4(a).Addr(), cmp.Or(a.Port(), dynamic))
}

// bind returns a binding that no open socket has. It is called with the lock held.
func (s *Sockets) bind(p protocol, address netip.AddrPort) (binding, error) {
	b := binding{p, s.host.network.withPort(address)}
	if s.host.sockets != s {
		return b, net.ErrClosed
	}
	if s.listeners[b] != nil || s.packetConns[b] != nil {
		return b, syscall.EADDRINUSE
	}
	for _, other := range s.host.network.inOrder {
		if other != s.host && other.ip == b.address.Addr() {
			return b, syscall.EADDRNOTAVAIL
		}
	}
	s.host.everBound[b] = true
	return b, nil
}
