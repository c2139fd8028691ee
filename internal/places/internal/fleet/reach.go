package fleet

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/places/internal/helper"
)

// ClientAddr returns where clients reach a host that serves them, or "". A restart does not change it.
func (f *Fleet) ClientAddr(name string) string {
	port := f.get(name).port
	if port == 0 {
		return ""
	}
	address, _ := f.localAddressFor(endpoint{name, port}) // it was reached before
	return address
}

// Port returns the port inside a host at which it serves clients, or 0.
func (f *Fleet) Port(name string) int { return f.get(name).port }

// Reach returns where this program reaches an address that a system advertises.
func (f *Fleet) Reach(address string) (string, error) {
	to := f.locateAddress(address)
	if to.port == 0 {
		return "", fmt.Errorf("%s leads to none of the %ss", address, f.Noun)
	}
	return f.localAddressFor(to)
}

// localAddressFor returns an address on this machine that always leads to an endpoint. It returns the same one each time.
func (f *Fleet) localAddressFor(to endpoint) (string, error) {
	f.mu.Lock()
	at, known := f.published[to]
	f.mu.Unlock()
	if !known {
		at = f.tryPublished(to)
	}
	if at != "" {
		return at, nil
	}
	return f.listen(to, func(ctx context.Context, _ io.ReadWriter) (helper.Conn, error) { return f.dial(ctx, to) })
}

// tryPublished decides whether clients take the published address of an endpoint, and returns that or "".
// Nothing answers there if the engine's socket was forwarded from a virtual machine, and its ports were not.
func (f *Fleet) tryPublished(to endpoint) (at string) {
	if h := f.get(to.host); slices.Contains(h.Fixed, to.port) {
		if conn, err := f.dialPublished(context.Background(), h, to.port); err == nil {
			conn.Close()
			at = f.directAddress(h, to.port)
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if earlier, known := f.published[to]; known {
		return earlier
	}
	f.published[to] = at
	return at
}

// publishedDialTimeout limits a connection to a published port.
const publishedDialTimeout = time.Second

func (f *Fleet) dialPublished(ctx context.Context, h host, port int) (helper.Conn, error) {
	at := f.directAddress(h, port)
	if at == "" {
		return nil, fmt.Errorf("%s does not publish its port %d", h.Name, port)
	}
	conn, err := (&net.Dialer{Timeout: publishedDialTimeout}).DialContext(ctx, "tcp", at)
	if err != nil {
		return nil, err
	}
	return conn.(*net.TCPConn), nil
}

// listen returns the address of the forwarder to an endpoint, which it starts if there is none.
func (f *Fleet) listen(to endpoint, dial dialFor) (string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.forwarders[to] == nil {
		w, err := startForwarder(dial)
		if err != nil {
			return "", err
		}
		f.forwarders[to] = w
	}
	return f.forwarders[to].Addr().String(), nil
}

// directAddress returns the published address of a port if that leads to its server, which is quicker than
// the helper. It does not if the server listens only on loopback, or on one of several networks.
func (f *Fleet) directAddress(h host, port int) string {
	if f.Remote || (h.listensAt(port) && !h.bestListenAddress(port).Addr().IsUnspecified()) {
		return ""
	}
	return h.Published[port]
}

// bestListenAddress returns the best address at which a host listens on a port, or the zero one.
func (h host) bestListenAddress(port int) (best netip.AddrPort) {
	for _, at := range h.view.Listening {
		better := !best.IsValid() || best.Addr().IsLoopback() || at.Addr().IsUnspecified()
		if int(at.Port()) == port && better {
			best = at
		}
	}
	return best
}

// helperDialAddress returns the address that a helper dials. It avoids loopback, from which servers trust clients
// that they would refuse otherwise.
func (h host) helperDialAddress(port int) netip.AddrPort {
	at := h.bestListenAddress(port)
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
	conn, err := f.dialPublished(ctx, h, to.port)
	if err == nil || h.helper == nil {
		return conn, err
	}
	conn, err = h.helper.Dial(ctx, h.helperDialAddress(to.port).String())
	if err != nil {
		_, _ = f.fetchView(ctx, to.host) // it may listen at another address by now
	}
	return conn, err
}
