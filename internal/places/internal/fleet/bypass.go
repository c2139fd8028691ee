package fleet

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/internal/places/internal/helper"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// WatchBypass looks for nodes that reach each other through published ports or balanced addresses. No
// helper stops that, since clients and other hosts are reached the same way. It sees the connections that
// are open at the end of the cut, and the connections to published ports that were closed during the last minute.
//
// Nor does a cut count if a helper does not answer, or if the cluster has a member without a helper.
// Nothing shows that it held.
func (l *Links) WatchBypass(cut []systems.Link) (stop func() string) {
	before := map[string]Helper{}
	for _, link := range cut {
		before[link.From] = l.fleet.get(link.From).helper
	}
	return func() string {
		l.mu.Lock()
		strangers := l.strangers
		l.mu.Unlock()
		if len(strangers) > 0 {
			return strangers[0]
		}
		seen := l.lookAtAll()
		for _, link := range cut {
			if l.fleet.get(link.From).Untouched {
				continue
			}
			if now := l.fleet.get(link.From).helper; l.fleet.Unattended && (now == nil || now != before[link.From]) {
				return fmt.Sprintf("%s may have reached %s, since it had no helper for a part of that time", link.From, link.To)
			}
			back := systems.Link{From: link.To, To: link.From}
			how := cmp.Or(seen.throughMachine(link), seen.throughMachine(back), seen.throughBalancer(link, slices.Contains(cut, back)))
			if how != "" {
				return how
			}
		}
		return ""
	}
}

// connectionSurvey has the connections of the members at one time.
type connectionSurvey struct {
	fleet *Fleet
	views map[string]helper.View
	errs  map[string]error
}

// lookAtAll asks all members at once. One that was killed or has exited has no connections.
func (l *Links) lookAtAll() connectionSurvey {
	s := connectionSurvey{l.fleet, map[string]helper.View{}, map[string]error{}}
	unprepared := l.Prepare()
	l.fleet.shaping.Lock()
	defer l.fleet.shaping.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	var mu sync.Mutex
	var wait sync.WaitGroup
	for _, name := range l.fleet.memberNames() {
		if h := l.fleet.get(name).helper; h != nil {
			wait.Go(func() {
				view, err := h.Look(ctx, false)
				if l.fleet.hasExited(name, h) {
					return
				}
				mu.Lock()
				defer mu.Unlock()
				s.views[name], s.errs[name] = view, cmp.Or(unprepared, err)
			})
		}
	}
	wait.Wait()
	return s
}

// throughMachine says how a host has reached another at a published port, or returns "".
func (s connectionSurvey) throughMachine(way systems.Link) string {
	if err := s.errs[way.From]; err != nil {
		return fmt.Sprintf("%s may have reached %s, since its connections could not be listed: %v", way.From, way.To, err)
	}
	for _, to := range s.views[way.From].Dialled {
		if s.fleet.leadsAround(to, way.To) {
			return fmt.Sprintf("%s reached %s through their machine, at %v; let the containers reach each other by their own names", way.From, way.To, to)
		}
	}
	return ""
}

// throughBalancer says how a host may have reached another at a balanced address, or returns "".
//
// Suppose that a broker dials the Service of three ZooKeeper pods, and gets zk-1. Its helper lets these
// packets pass. But zk-1 answers to the broker's own address, so a cut in both directions still stops
// the connection. It does not if zk-1 sees another sender, as it does behind a proxy.
func (s connectionSurvey) throughBalancer(way systems.Link, bothWays bool) string {
	for _, c := range s.views[way.From].Outgoing {
		if !slices.Contains(s.fleet.get(way.To).Balanced, c.Far.Addr()) {
			continue
		}
		if callee := s.acceptingHost(c); callee == "" || (callee == way.To && !bothWays) {
			return fmt.Sprintf("%s may have reached %s through the load balancer at %v; let the nodes reach each other by their own names", way.From, way.To, c.Far)
		}
	}
	return ""
}

// acceptingHost returns the host that has accepted a connection from the caller's own address, or "".
func (s connectionSurvey) acceptingHost(c helper.Connection) string {
	for name, view := range s.views {
		if slices.Contains(view.Callers, c.Near) {
			return name
		}
	}
	return ""
}

// leadsAround reports whether an address that a host has dialled is a port that is published for another.
// Any address that no host has may be one of the machine, such as the address of a virtual machine's host.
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
