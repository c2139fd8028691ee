package memnet

import (
	"net"
	"net/netip"
	"strconv"
	"strings"
)

// This file finds out where an address leads. Each host has a name and an IP address. It may also bind any other
// address, such as 127.0.0.1:7001, which then leads to it from all hosts that have not bound the same.

// binding is an address on which a host receives.
type binding struct {
	protocol Protocol
	address  netip.AddrPort
}

var loopback = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// addressOfHost returns the IP address of the host with an index.
func addressOfHost(i int) netip.Addr {
	return netip.AddrFrom4([4]byte{10, 77, byte(i / 250), byte(1 + i%250)})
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

// resolveAddress reads an address, which need not have a port.
func (s *Sockets) resolveAddress(address string) (netip.AddrPort, error) {
	if h := s.host.network.hosts[address]; h != nil {
		return netip.AddrPortFrom(h.ip, 0), nil
	}
	name, service, _ := net.SplitHostPort(address) // an address without a port has no name here
	port, _ := strconv.ParseUint(service, 10, 16)  // any other counts as none
	if ip, found := s.Lookup(name); found {
		return netip.AddrPortFrom(ip, uint16(port)), nil
	}
	if parsed, err := netip.ParseAddrPort(address); err == nil {
		return netip.AddrPortFrom(parsed.Addr().Unmap(), parsed.Port()), nil
	}
	return netip.AddrPort{}, &net.DNSError{Err: "no such node", Name: address, IsNotFound: true}
}

// NameOf returns the name of the host with an address, or "".
func (s *Sockets) NameOf(ip netip.Addr) string {
	for _, h := range s.host.network.inOrder {
		if h.ip == ip {
			return string(h.addr)
		}
	}
	if ip.IsLoopback() {
		return "localhost"
	}
	return ""
}

// registerAddress makes the socket's address lead to its host, also while the node is down.
func (e *endpoint) registerAddress() {
	for _, ip := range []netip.Addr{e.local.Addr(), netip.IPv4Unspecified()} {
		if e.receivesFor(e.local.Addr(), ip) {
			e.owner.host.everBound[binding{e.protocol, netip.AddrPortFrom(ip, e.local.Port())}] = true
		}
	}
}

// hasBound reports whether any start of the host has received at an address.
func (h *Host) hasBound(p Protocol, to netip.AddrPort) bool {
	wildcard := netip.IPv6Unspecified()
	if to.Addr().Is4() {
		wildcard = netip.IPv4Unspecified()
	}
	isOwn := to.Addr() == h.ip || to.Addr().IsLoopback()
	return h.everBound[binding{p, to}] || (isOwn && h.everBound[binding{p, netip.AddrPortFrom(wildcard, to.Port())}])
}

func loopbackLike(ip netip.Addr) netip.Addr {
	if ip.Is4() {
		return loopback
	}
	return netip.IPv6Loopback()
}

// asDestination makes an address without a host, as in ":7001", a local one.
func asDestination(to netip.AddrPort) netip.AddrPort {
	if to.Addr().IsUnspecified() {
		return netip.AddrPortFrom(loopbackLike(to.Addr()), to.Port())
	}
	return to
}

// routeTo returns the link that leads to a destination. An unknown one leads back to the host, which refuses it.
func (h *Host) routeTo(p Protocol, to netip.AddrPort) *link {
	var owners []*Host
	for _, other := range h.network.inOrder {
		if other.ip == to.Addr() {
			return h.linkTo(other)
		}
		if other.hasBound(p, to) {
			owners = append(owners, other)
		}
	}
	if len(owners) != 1 {
		return h.linkTo(h)
	}
	return h.linkTo(owners[0])
}

// sourceFor completes the address from which the host sends to a destination.
func (h *Host) sourceFor(from, to netip.AddrPort) netip.AddrPort {
	switch {
	case !from.Addr().IsUnspecified():
		return from
	case to.Addr().IsLoopback():
		return netip.AddrPortFrom(loopbackLike(to.Addr()), from.Port())
	}
	return netip.AddrPortFrom(h.ip, from.Port())
}
