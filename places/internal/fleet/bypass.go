package fleet

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	"github.com/stalemate-io/stalemate/systems"
)

// WatchBypass looks for nodes that reach each other through published ports. No helper stops that, since
// clients come the same way. It sees the connections that are open at the end of the cut, or were closed
// during the last minute.
//
// Nor does a cut count if a helper does not answer, or if the cluster has a member without a helper.
// Nothing shows that it held.
func (l *Links) WatchBypass(cut []systems.Link) (stop func() string) {
	return func() string {
		l.mu.Lock()
		strangers := l.strangers
		l.mu.Unlock()
		if len(strangers) > 0 {
			return strangers[0]
		}
		dialled := map[string][]netip.AddrPort{}
		for _, link := range cut {
			for _, way := range []systems.Link{link, {From: link.To, To: link.From}} {
				if _, asked := dialled[way.From]; !asked {
					err := l.ask(way.From, way.To, func(ctx context.Context, h Helper) error {
						view, err := h.Look(ctx, false)
						dialled[way.From] = view.Dialled
						return err
					})
					if err != nil {
						return fmt.Sprintf("%s may have reached %s, since its connections could not be listed: %v", way.From, way.To, err)
					}
				}
				if i := slices.IndexFunc(dialled[way.From], func(to netip.AddrPort) bool { return l.fleet.leadsAround(to, way.To) }); i >= 0 {
					return fmt.Sprintf("%s reached %s through this machine, at %v; let the containers reach each other by their own names", way.From, way.To, dialled[way.From][i])
				}
			}
		}
		return ""
	}
}

// leadsAround reports whether an address that a host has dialled is a port that is published for another.
// Any address that no host has may be one of the machine, such as that of a virtual machine's host.
func (f *Fleet) leadsAround(to netip.AddrPort, name string) bool {
	if to.Addr().IsLoopback() || f.Locate(to.Addr().String()) != "" {
		return false
	}
	for _, at := range f.get(name).Published {
		if _, port := splitAddress(at); port == int(to.Port()) {
			return true
		}
	}
	return false
}
