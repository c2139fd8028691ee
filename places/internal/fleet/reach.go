package fleet

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"

	"github.com/stalemate-io/stalemate/places/internal/helper"
)

// ClientAddr returns where clients reach a host that serves them, or "". A restart does not change it.
func (f *Fleet) ClientAddr(name string) string {
	port := f.get(name).port
	if port == 0 {
		return ""
	}
	address, _ := f.reach(endpoint{name, port}) // it was reached before
	return address
}

// Port returns the port inside a host at which it serves clients, or 0.
func (f *Fleet) Port(name string) int { return f.get(name).port }

// Reach returns where this program reaches an address that a system advertises.
func (f *Fleet) Reach(address string) (string, error) {
	to := f.locate(address)
	if to.port == 0 {
		return "", fmt.Errorf("%s leads to none of the containers", address)
	}
	return f.reach(to)
}

// reach returns an address on this machine that always leads to an endpoint.
func (f *Fleet) reach(to endpoint) (string, error) {
	h := f.get(to.host)
	if at := f.direct(h, to.port); at != "" && slices.Contains(h.Fixed, to.port) {
		return at, nil
	}
	return f.listen(to, func(ctx context.Context, _ io.ReadWriter) (helper.Conn, error) { return f.dial(ctx, to) })
}

// listen returns the address of the forwarder to an endpoint, which it starts if there is none.
func (f *Fleet) listen(to endpoint, dial dialFor) (string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.forwarders[to] == nil {
		w, err := forward(dial)
		if err != nil {
			return "", err
		}
		f.forwarders[to] = w
	}
	return f.forwarders[to].Addr().String(), nil
}

// direct returns the published address of a port if that leads to its server, which is quicker than
// the helper. It does not if the server listens only on loopback, or on one of several networks.
func (f *Fleet) direct(h host, port int) string {
	if f.Remote || (h.listensAt(port) && !h.listener(port).Addr().IsUnspecified()) {
		return ""
	}
	return h.Published[port]
}

// listener returns the best address at which a host listens on a port, or the zero one.
func (h host) listener(port int) (best netip.AddrPort) {
	for _, at := range h.view.Listening {
		better := !best.IsValid() || best.Addr().IsLoopback() || at.Addr().IsUnspecified()
		if int(at.Port()) == port && better {
			best = at
		}
	}
	return best
}

// inside returns the address that a helper dials. It avoids loopback, from which servers trust clients
// that they would refuse otherwise.
func (h host) inside(port int) netip.AddrPort {
	at := h.listener(port)
	switch {
	case at.Addr().IsLoopback():
		return at
	case at.IsValid() && !at.Addr().IsUnspecified() && (h.Shares != "" || slices.Contains(h.Addresses, at.Addr())):
		return at
	case len(h.Addresses) > 0: // the address at which it listened may be one from before a restart
		return netip.AddrPortFrom(h.Addresses[0], uint16(port))
	}
	return netip.AddrPortFrom(loopback, uint16(port))
}

var loopback = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// dial connects to an endpoint. The helper is in the host's own network, so no cut is in its way.
func (f *Fleet) dial(ctx context.Context, to endpoint) (helper.Conn, error) {
	h := f.get(to.host)
	if h.down { // its published port may belong to another by now
		return nil, errNoHelper
	}
	if at := f.direct(h, to.port); at != "" {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", at)
		if err != nil {
			return nil, err
		}
		return conn.(*net.TCPConn), nil
	}
	if h.helper == nil {
		return nil, errNoHelper
	}
	conn, err := h.helper.Dial(ctx, h.inside(to.port).String())
	if err != nil {
		_, _ = f.look(ctx, to.host) // it may listen at another address by now
	}
	return conn, err
}
