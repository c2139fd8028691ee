package fleet

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/places/internal/helper"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Links are the links between the members of a fleet, on all their networks. The helper of the sender shapes each.
type Links struct {
	fleet *Fleet

	mu sync.Mutex
	// strangers say which members of the cluster are not among these, and so are never cut off.
	strangers []string
	broken    map[systems.Link]linkCondition
	used      bool                              // helpers are told nothing until then
	batched   int                               // calls of Together in progress
	told      map[string]map[string]helper.Peer // what each helper was told last
	// latest are the counts of the present helpers, and earlier the packets that earlier helpers have held.
	latest  map[systems.Link]helper.Counts
	earlier map[systems.Link]int64
}

type linkCondition struct {
	cut   bool
	delay time.Duration
}

var _ systems.Links = (*Links)(nil)

// OpenLinks returns the links between the members, which need helpers. strangers has a sentence for each
// member of the cluster that the fleet lacks.
func (f *Fleet) OpenLinks(strangers []string) *Links {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.links = &Links{
		fleet: f, strangers: strangers,
		broken: map[systems.Link]linkCondition{}, told: map[string]map[string]helper.Peer{},
		latest: map[systems.Link]helper.Counts{}, earlier: map[systems.Link]int64{},
	}
	return f.links
}

// Cut implements systems.Links, as Delay and Heal do.
func (l *Links) Cut(from, to string) error {
	return l.changeCondition(from, to, func(c *linkCondition) { c.cut = true })
}

func (l *Links) Delay(from, to string, d time.Duration) error {
	return l.changeCondition(from, to, func(c *linkCondition) { c.delay = d })
}

func (l *Links) Heal(from, to string) error {
	return l.changeCondition(from, to, func(c *linkCondition) { *c = linkCondition{} })
}

func (l *Links) validateLink(from, to string) error {
	if members := l.fleet.memberNames(); from == to || !slices.Contains(members, from) || !slices.Contains(members, to) {
		return fmt.Errorf("no link from %q to %q: expected two of %s", from, to, strings.Join(members, ", "))
	}
	return nil
}

func (l *Links) changeCondition(from, to string, change func(*linkCondition)) error {
	if err := l.validateLink(from, to); err != nil {
		return err
	}
	link := systems.Link{From: from, To: to}
	l.mu.Lock()
	c := l.broken[link]
	change(&c)
	l.broken[link] = c
	later := l.batched > 0
	l.mu.Unlock()
	if later {
		return nil
	}
	return l.Prepare()
}

// Together tells all helpers at once what has changed.
func (l *Links) Together(change func() error) error {
	batch := func(n int) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.batched += n
	}
	batch(1)
	err := change()
	batch(-1)
	return errors.Join(err, l.Prepare())
}

// Prepare tells the helpers about the links. If that fails, it tries again with new helpers for the
// hosts that have restarted. Every fault calls it, and an earlier call shows whether faults are possible.
func (l *Links) Prepare() error {
	l.mu.Lock()
	l.used = true
	l.mu.Unlock()
	tell := func() error {
		l.fleet.shaping.Lock()
		defer l.fleet.shaping.Unlock()
		return l.updateHelpers()
	}
	err := tell()
	if err == nil || l.fleet.Revive == nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	_ = l.fleet.Revive(ctx) // the second try shows what is still wrong
	return tell()
}

// updateHelpers tells each helper what has changed for it. Fleet.shaping must be locked, and l may be nil.
func (l *Links) updateHelpers() error {
	if l == nil || !l.isUsed() {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	hosts := map[string]host{}
	for _, name := range l.fleet.memberNames() {
		hosts[name] = l.fleet.get(name)
	}
	addresses := addressesOf(hosts)
	return systems.Each(hosts, func(h host) error {
		if h.helper == nil {
			return nil
		}
		peers, changed := l.peersOf(h.Name, hosts, addresses)
		if !changed && !h.helper.Ended() {
			return nil
		}
		if err := h.helper.Shape(ctx, peers); err != nil && !l.fleet.hasExited(h.Name, h.helper) {
			return fmt.Errorf("the links of %s: %w", h.Name, err)
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		l.told[h.Name] = peers
		return nil
	})
}

func (l *Links) isUsed() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.used
}

// addressesOf returns the addresses of each host. The address of a killed host may belong to another host by now.
func addressesOf(hosts map[string]host) map[string][]netip.Addr {
	owners := map[netip.Addr]host{}
	for _, h := range hosts {
		for _, address := range h.Addresses {
			if owner, taken := owners[address]; !taken || h.Started.After(owner.Started) {
				owners[address] = h
			}
		}
	}
	addresses := map[string][]netip.Addr{}
	for name := range hosts {
		addresses[name] = nil
	}
	for _, address := range slices.SortedFunc(maps.Keys(owners), netip.Addr.Compare) {
		name := owners[address].Name
		addresses[name] = append(addresses[name], address)
	}
	return addresses
}

// peersOf returns what the helper of a host has to know, and whether it was told something else.
func (l *Links) peersOf(from string, hosts map[string]host, addresses map[string][]netip.Addr) (peers map[string]helper.Peer, changed bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	peers = map[string]helper.Peer{}
	for to := range addresses {
		if to != from {
			c := l.broken[systems.Link{From: from, To: to}]
			peers[to] = helper.Peer{Addresses: addresses[to], OwnPorts: hosts[from].Ports, Ports: hosts[to].Ports, Cut: c.cut, Delay: c.delay}
		}
	}
	return peers, !reflect.DeepEqual(peers, l.told[from])
}

// forgetHelper is called when the helper of a host has ended. l may be nil.
func (l *Links) forgetHelper(name string) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.told, name)
	for link, counts := range l.latest {
		if link.From == name {
			l.earlier[link] += counts.Held
			l.latest[link] = helper.Counts{Caught: counts.Caught}
		}
	}
}

// refreshCounts asks the helper of a host for its counts. If it does not answer, the last ones stay. Fleet.shaping
// must be locked, and l may be nil.
func (l *Links) refreshCounts(name string) {
	if l == nil {
		return
	}
	h := l.fleet.get(name)
	if h.helper == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	all, _ := h.helper.Count(ctx)
	l.mu.Lock()
	defer l.mu.Unlock()
	for to, counts := range all {
		link := systems.Link{From: name, To: to}
		counts.Caught = max(counts.Caught, l.latest[link].Caught) // an earlier helper may have caught them
		l.latest[link] = counts
	}
}

// trafficCounts returns how much traffic the faults on a link have met.
func (l *Links) trafficCounts(from, to string) helper.Counts {
	l.fleet.shaping.Lock()
	defer l.fleet.shaping.Unlock()
	l.refreshCounts(from)
	link := systems.Link{From: from, To: to}
	l.mu.Lock()
	defer l.mu.Unlock()
	counts := l.latest[link]
	counts.Held += l.earlier[link]
	return counts
}

// Held implements systems.LinkAbilities.Held.
func (l *Links) Held(from, to string) int64 { return l.trafficCounts(from, to).Held }

// LinkAbilities implements systems.Links.
func (l *Links) LinkAbilities() systems.LinkAbilities {
	return systems.LinkAbilities{
		Together:      l.Together,
		WatchBypass:   l.WatchBypass,
		Reset:         l.Reset,
		Hold:          l.Hold,
		HoldMessage:   l.HoldMessage,
		Held:          l.Held,
		CatchMessages: l.CatchMessages,
	}
}

// countInterval is how often KeepCounts asks a helper.
const countInterval = 200 * time.Millisecond

// KeepCounts fetches the counts of hosts that may end by themselves, until ctx is over. Many applications exit when
// a partition has cost them the lead. Their helpers end with them, and the partition would seem to have met no traffic.
func (l *Links) KeepCounts(ctx context.Context) {
	for len(l.fleet.MayExit) > 0 && ctx.Err() == nil {
		l.fleet.shaping.Lock()
		for _, name := range l.fleet.MayExit {
			l.refreshCounts(name)
		}
		l.fleet.shaping.Unlock()
		sleep.For(ctx, countInterval)
	}
}
