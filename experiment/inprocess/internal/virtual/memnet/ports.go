package memnet

import (
	"net/netip"
	"slices"
	"syscall"
)

// This file gives the sockets of one host their ports, and finds the socket for what arrives.

// Protocol is TCP or UDP.
type Protocol uint8

// The protocols.
const (
	TCP Protocol = iota
	UDP
	protocols
)

func (p Protocol) String() string { return [...]string{TCP: "tcp", UDP: "udp"}[p] }

type port struct {
	protocol Protocol
	number   uint16
}

// Bind gives the socket an address. The port 0 stands for any.
func (s *Socket) Bind(address netip.AddrPort) error {
	return s.ifOpen(func() error {
		ofAnother := func(h *Host) bool { return h != s.owner.host && h.ip == address.Addr() }
		switch {
		case s.options.IPv6Only && address.Addr().Is4():
			return syscall.EINVAL
		case slices.ContainsFunc(s.network.inOrder, ofAnother):
			return syscall.EADDRNOTAVAIL
		case s.local.Port() != 0:
			return syscall.EINVAL
		case s.isTaken(address):
			return syscall.EADDRINUSE
		}
		s.requested = address
		s.takePort(address)
		return nil
	})
}

// CountListeners returns on how many ports the host takes connections or packets from anybody.
func (s *Sockets) CountListeners() (count int) {
	s.host.network.Lock()
	defer s.host.network.Unlock()
	for _, bound := range s.ports {
		if slices.ContainsFunc(bound, func(e *endpoint) bool { return e.listening || (e.protocol == UDP && e.requested.Port() != 0) }) {
			count++
		}
	}
	return count
}

// isTaken reports whether another socket has an address that it does not share with this one.
func (e *endpoint) isTaken(address netip.AddrPort) bool {
	return slices.ContainsFunc(e.owner.ports[port{e.protocol, address.Port()}], func(other *endpoint) bool {
		overlaps := other.receivesFor(other.local.Addr(), address.Addr()) || e.receivesFor(address.Addr(), other.local.Addr())
		sharesAddress := e.options.ReuseAddress && other.options.ReuseAddress && !other.listening
		sharesPort := e.options.ReusePort && other.options.ReusePort
		return other != e && overlaps && !sharesAddress && !sharesPort
	})
}

// receivesFor reports whether the socket receives for an IP address, if it is bound to another.
func (e *endpoint) receivesFor(bound, ip netip.Addr) bool {
	switch {
	case !bound.IsUnspecified():
		return bound == ip
	case bound.Is4():
		return ip.Is4()
	}
	return ip.Is6() || !e.options.IPv6Only
}

func (e *endpoint) ensurePort() {
	if e.local.Port() == 0 && !e.isCatchAll() {
		e.takePort(e.local)
	}
}

func (e *endpoint) takePort(address netip.AddrPort) {
	p := port{e.protocol, address.Port()}
	if p.number == 0 {
		p = e.owner.freePort(e.protocol)
	}
	e.local = netip.AddrPortFrom(address.Addr(), p.number)
	e.owner.ports[p] = append(e.owner.ports[p], e)
	if e.protocol == UDP {
		e.registerAddress()
	}
}

// freePort counts for all hosts together, so that a loopback address with that port leads to only one. If all
// ports are in use, it returns one of them.
func (s *Sockets) freePort(protocol Protocol) (p port) {
	const firstDynamic, dynamicPorts = 49152, 16384
	n := s.host.network
	for range dynamicPorts {
		p = port{protocol, uint16(firstDynamic + n.portsGiven%dynamicPorts)}
		n.portsGiven++
		if s.ports[p] == nil {
			break
		}
	}
	return p
}

func (e *endpoint) releasePort() {
	p := port{e.protocol, e.local.Port()}
	if rest := slices.DeleteFunc(e.owner.ports[p], func(other *endpoint) bool { return other == e }); len(rest) > 0 {
		e.owner.ports[p] = rest
	} else {
		delete(e.owner.ports, p)
	}
}

func (e *endpoint) setPeer(to netip.AddrPort) {
	e.ensurePort()
	e.local = e.owner.host.sourceFor(e.local, to)
	e.remote = to
}

// receiverOf returns the socket that gets a packet or a new connection, or nil.
func (h *Host) receiverOf(p Protocol, from, to netip.AddrPort) *endpoint {
	if h.sockets == nil {
		return nil
	}
	if !h.hasBound(p, to) {
		if all := h.sockets.catchAll[p]; to.Addr() == h.ip && !all.closed {
			return all.endpoint
		}
		return nil
	}
	var best []*endpoint
	bestRank := 0
	for _, e := range h.sockets.ports[port{p, to.Port()}] {
		rank := e.rankFor(from, to)
		if rank > bestRank {
			bestRank = rank
			best = best[:0]
		}
		if rank == bestRank {
			best = append(best, e)
		}
	}
	switch {
	case bestRank == 0:
		return nil
	case best[0].options.ReusePort:
		return best[int(from.Port())%len(best)]
	}
	return best[len(best)-1]
}

// rankFor returns 0 if the socket cannot receive something. Otherwise the most specific socket has the highest rank.
func (e *endpoint) rankFor(from, to netip.AddrPort) int {
	ip := e.local.Addr()
	connected := e.protocol == UDP && e.remote.IsValid()
	fromCatchAll := from == netip.AddrPortFrom(e.remote.Addr(), 0) // which answers for all ports
	switch {
	case !e.receivesFor(ip, to.Addr()), e.protocol == TCP && !e.listening, connected && e.remote != from && !fromCatchAll:
		return 0
	case connected:
		return 4
	case !ip.IsUnspecified():
		return 3
	case ip.Is4():
		return 2
	}
	return 1
}

func (e *endpoint) isCatchAll() bool { return e == e.owner.catchAll[e.protocol].endpoint }

// isUnusedCatchAll tells a node that ignores its catch-all, whose unbound ports must look closed.
func (e *endpoint) isUnusedCatchAll() bool {
	return e.isCatchAll() && !e.owner.host.usedCatchAll[e.protocol]
}

func (e *endpoint) noteUse() {
	if e.isCatchAll() {
		e.owner.host.usedCatchAll[e.protocol] = true
	}
}
