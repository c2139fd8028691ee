package bypass

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/stalemate-io/stalemate/internal/places/internal/sockets"
)

// Dialled tells the Monitor that a node is about to connect or send a datagram to an address. It
// returns at once unless a link of the node is watched.
func (m *Monitor) Dialled(from string, to netip.AddrPort) {
	m.mu.Lock()
	watches := slices.Collect(maps.Keys(m.watches))
	m.mu.Unlock()
	for _, w := range watches {
		if w.involvesNode(from) && !w.hasLeaked() {
			w.recordFailure(w.checkDial(from, to))
		}
	}
}

// checkDial reports a dial that reaches across the cut. Its protocol is unknown, so it is taken to be
// one that somebody receives at the address.
func (w *cutWatch) checkDial(from string, to netip.AddrPort) error {
	streams, errTCP := w.receiversAt(sockets.TCP, to)
	datagrams, errUDP := w.receiversAt(sockets.UDP, to)
	for _, node := range slices.Concat(streams, datagrams) {
		did := "connected"
		switch {
		case !slices.Contains(streams, node):
			did = "sent a datagram"
		case slices.Contains(datagrams, node):
			did = "connected or sent a datagram"
		}
		traffic := fmt.Sprintf("%s %s to %s's %s, around the proxy", from, did, node, w.describePort(node, to.Port()))
		switch {
		case w.isCut(from, node):
			w.recordLeak(traffic)
		case w.isCut(node, from) && slices.Contains(streams, node): // a handshake needs both directions
			w.recordLeak(traffic + ", where " + node + " can answer")
		}
	}
	return errors.Join(errTCP, errUDP)
}
