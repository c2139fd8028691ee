package fleet

import (
	"context"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/places/internal/helper"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Hosts restart with the lowest free address, as on a Docker network. After each step, every helper must
// treat each address of a running host as the link to that host says.
func TestHelpersFollowFaultsAndRestarts(t *testing.T) {
	names := []string{"a", "b", "c", "d"}
	for seed := range uint64(50) {
		rng := rand.New(rand.NewPCG(seed, 0))
		p := newProject(t)
		running := map[string]netip.Addr{}
		starts := 0
		start := func(name string) {
			n := 1
			for slices.ContainsFunc(names, func(other string) bool { return running[other] == address(n) }) {
				n++
			}
			running[name] = address(n)
			starts++
			p.start(Host{Name: name, Addresses: []netip.Addr{address(n)}, Started: time.Unix(int64(starts), 0)}, nil)
		}
		for _, name := range names {
			start(name)
		}
		l := p.OpenLinks(nil)
		want := map[systems.Link]linkCondition{}
		err := l.Prepare()
		for step := 0; step < 40 && err == nil; step++ {
			order := rng.Perm(len(names))
			link := systems.Link{From: names[order[0]], To: names[order[1]]}
			c := want[link]
			switch _, runs := running[link.From]; rng.IntN(4) {
			case 0:
				c.cut = true
				err = l.Together(func() error { return l.Cut(link.From, link.To) })
			case 1:
				c.delay = time.Duration(step)
				err = l.Delay(link.From, link.To, c.delay)
			case 2:
				c = linkCondition{}
				err = l.Heal(link.From, link.To)
			case 3:
				if runs {
					delete(running, link.From)
					err = p.Stop(link.From, func() error { return nil })
				} else {
					start(link.From)
				}
			}
			want[link] = c
			for from := range running {
				for to, at := range running {
					var got []linkCondition
					for _, peer := range p.fakes[from].peers {
						if slices.Contains(peer.Addresses, at) {
							got = append(got, linkCondition{peer.Cut, peer.Delay})
						}
					}
					if from != to && !slices.Equal(got, []linkCondition{want[systems.Link{From: from, To: to}]}) {
						t.Fatalf("seed %d, step %d: %s has %v for %s, want %v", seed, step, from, got, to, want)
					}
				}
			}
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func twoHosts(t *testing.T, strangers ...string) (*project, *Links) {
	p := newProject(t)
	p.start(Host{Name: "a", Published: map[int]string{7: "127.0.0.1:7000"}}, nil)
	p.start(Host{Name: "b"}, nil)
	return p, p.OpenLinks(strangers)
}

func TestTrafficIsCountedAcrossAKill(t *testing.T) {
	p, l := twoHosts(t)
	held, _, err := l.Hold("a", "b")
	p.fakes["a"].counts = map[string]helper.Counts{"b": {Held: 3, Caught: 1}}
	if err != nil || p.Stop("a", func() error { return nil }) != nil {
		t.Fatal(err)
	}
	p.start(Host{Name: "a"}, nil).counts = map[string]helper.Counts{"b": {Held: 2}}
	if l.Held("a", "b") != 5 || l.Held("b", "a") != 0 || held() != 1 {
		t.Errorf("held %d and %d packets and %d connections, want 5, 0 and 1", l.Held("a", "b"), l.Held("b", "a"), held())
	}
	if held, _, _ = l.Hold("a", "b"); held() != 0 {
		t.Errorf("the next hold has caught %d connections", held())
	}
}

func TestAHostThatSomebodyElseRestartedGetsItsFaults(t *testing.T) {
	p, l := twoHosts(t)
	p.fakes["a"].Close()
	if err := l.Cut("a", "b"); err == nil {
		t.Error("a link was cut without a helper")
	}
	p.Revive = func(context.Context) error {
		p.start(Host{Name: "a"}, nil)
		return nil
	}
	if err := l.Cut("a", "b"); err != nil || !p.fakes["a"].peers["b"].Cut {
		t.Errorf("the new helper has %v (%v)", p.fakes["a"].peers, err)
	}
}

func TestACutCountsOnlyIfNothingWentAroundIt(t *testing.T) {
	dial := func(to netip.Addr) func(*project) {
		return func(p *project) { p.fakes["b"].dialled = []netip.AddrPort{netip.AddrPortFrom(to, 7000)} }
	}
	for _, test := range []struct {
		rule      string
		strangers []string
		during    func(*project)
		want      string
	}{
		{"a direct connection", nil, dial(address(1)), ""},
		{"a node that a fault has killed", nil, func(p *project) { p.Drop("b") }, ""},
		{"a published port", nil, dial(address(254)), "b reached a through their machine"},
		{"a helper that has ended", nil, func(p *project) { p.fakes["b"].Close() }, "a may have reached b"},
		{"a member without a helper", []string{"c is elsewhere"}, func(*project) {}, "c is elsewhere"},
	} {
		p, l := twoHosts(t, test.strangers...)
		stop := l.WatchBypass([]systems.Link{{From: "a", To: "b"}})
		test.during(p)
		if got, _, _ := strings.Cut(stop(), ","); got != test.want {
			t.Errorf("%s: got %q, want %q", test.rule, got, test.want)
		}
	}
}

func TestACutThroughABalancerCountsOnlyIfTheAnswersAreCut(t *testing.T) {
	call := helper.Connection{Near: netip.AddrPortFrom(address(1), 40000), Far: netip.AddrPortFrom(address(100), 2181)}
	bothWays := []systems.Link{{From: "a", To: "b"}, {From: "b", To: "a"}}
	for _, test := range []struct {
		callee string // that sees a's own address
		cut    []systems.Link
		leaks  bool
	}{
		{"b", bothWays, false},
		{"b", bothWays[:1], true},
		{"b", bothWays[1:], false},
		{"c", bothWays[:1], false},
		{"", bothWays, true},
	} {
		p := newProject(t)
		for i, name := range []string{"a", "b", "c"} {
			p.start(Host{Name: name, Addresses: []netip.Addr{address(i + 1)}, Balanced: []netip.Addr{call.Far.Addr()}}, nil)
		}
		p.fakes["a"].open.Outgoing = []helper.Connection{call}
		if test.callee != "" {
			p.fakes[test.callee].open.Callers = []netip.AddrPort{call.Near}
		}
		if got := p.OpenLinks(nil).WatchBypass(test.cut)(); (got != "") != test.leaks {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}

func TestACutDoesNotCountIfItsHostRanWithoutAHelper(t *testing.T) {
	p, l := twoHosts(t)
	p.Unattended = true
	stop := l.WatchBypass([]systems.Link{{From: "a", To: "b"}})
	p.start(p.get("a").Host, nil)
	if got := stop(); !strings.Contains(got, "had no helper") {
		t.Errorf("got %q", got)
	}
}

func TestACutCountsThoughItsHostHasExited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, l := twoHosts(t)
		p.fakes["a"].counts = map[string]helper.Counts{"b": {Held: 3}}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		p.MayExit = []string{"a"}
		bypass := l.WatchBypass([]systems.Link{{From: "a", To: "b"}})
		l.KeepCounts(ctx)
		p.fakes["a"].Close()
		if err := l.Cut("a", "b"); err != nil {
			t.Error(err)
		}
		p.start(Host{Name: "b"}, nil)
		if how := bypass(); how != "" {
			t.Error(how)
		}
		if held := l.Held("a", "b"); held != 3 {
			t.Errorf("held %d packets, want 3", held)
		}
	})
}
