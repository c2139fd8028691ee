package fleet

import (
	"context"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// site is a fleet in which some hosts are taken for the nodes.
type site struct {
	*Fleet
	nodes []string
}

var _ systems.Site = site{}

func (s site) Nodes() []string { return slices.Clone(s.nodes) }

func (s site) HostAbilities() systems.HostAbilities {
	return systems.HostAbilities{
		Spread: s.Spread,
		Proxy:  s.Proxy,
	}
}

// member is an entry of the roster, whose Container is set if it is in one of the hosts.
type member = systems.RosterEntry

// rosterProbes is how many times as long as a probe a roster may take, beyond rosterTimeout.
const rosterProbes = 6

// noteProbe records how long a probe of a port that serves has taken.
func (f *Fleet) noteProbe(took time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.slowestProbe = max(f.slowestProbe, took)
}

// rosterOf asks some nodes for the members of their cluster.
func (f *Fleet) rosterOf(ctx context.Context, of systems.Adoption, nodes []string) ([]member, error) {
	f.mu.Lock()
	limit := rosterTimeout + rosterProbes*f.slowestProbe
	f.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	all, err := of.Roster(ctx, site{f, nodes})
	if err != nil {
		return nil, err
	}
	for i := range all {
		for _, address := range all[i].Addresses {
			if all[i].Container == "" {
				all[i].Container = f.Locate(address)
			}
		}
	}
	return all, nil
}

func (s *search) readRoster(ctx context.Context) {
	if serving := s.servingHosts(); s.Roster != nil && len(serving) > 0 {
		s.roster, s.unlisted = s.fleet.rosterOf(ctx, s.Adoption, serving)
	}
}

// rosterEntryOf returns the entry of a host in the roster. If it has several, an entry for a node counts.
func (s *search) rosterEntryOf(name string) (m member, ok bool) {
	for _, entry := range s.roster {
		if entry.Container == name && !m.Node {
			m, ok = entry, true
		}
	}
	return m, ok
}

// isBystander reports whether a host is not in the roster, although there is one.
func (s *search) isBystander(name string) bool {
	_, listed := s.rosterEntryOf(name)
	return s.roster != nil && !listed
}

// rosterPollInterval is how often WatchRoster asks.
var rosterPollInterval = 5 * time.Second

// WatchRoster asks for the roster until ctx is over, if a host that is no member may yet become one, as a
// Sentinel does that starts late. From then on, no partition counts.
func (l *Links) WatchRoster(ctx context.Context, of systems.Adoption, nodes []string) {
	outside := slices.DeleteFunc(l.fleet.hostNames(), func(name string) bool { return !l.fleet.get(name).outside })
	for of.Roster != nil && !of.FixedRoster && len(outside) > 0 {
		if !sleep.For(ctx, rosterPollInterval) {
			return
		}
		roster, _ := l.fleet.rosterOf(ctx, of, nodes) // a fault may be in force
		if i := slices.IndexFunc(roster, func(m member) bool { return slices.Contains(outside, m.Container) }); i >= 0 {
			l.mu.Lock()
			defer l.mu.Unlock()
			l.strangers = append(l.strangers, roster[i].Container+" joined the cluster during the run, and was not cut off; run again when all services are up")
			return
		}
	}
}
