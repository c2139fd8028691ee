package nemesis

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// specialized is a fake whose nodes have roles.
type specialized struct {
	*fake
	controllers, brokers []string
	storeLeader          func() string
}

func (s *specialized) Abilities() systems.ClusterAbilities {
	can := s.fake.Abilities()
	can.NodesOf = s.NodesOf
	can.StoreLeader = s.StoreLeader
	return can
}

// newSpecialized returns a cluster whose first nodes are controllers, and whose last are brokers. The
// first one leads, and s1 leads the store.
func newSpecialized(nodes, controllers, brokers int) *specialized {
	f := newFake(nodes)
	f.leader = f.nodes[0]
	f.servers = []string{"s1", "s2", "s3"}
	return &specialized{f, f.nodes[:controllers], f.nodes[nodes-brokers:], func() string { return "s1" }}
}

func (s *specialized) NodesOf(role systems.NodeRole) []string {
	return map[systems.NodeRole][]string{systems.Controller: s.controllers, systems.Broker: s.brokers, systems.Store: s.servers}[role]
}

func (s *specialized) StoreLeader(context.Context) (string, error) { return s.storeLeader(), nil }

func (s *specialized) settings() Settings {
	shape := systems.ShapeOf(s)
	shape.KeyLeaders = true
	return Settings{Shape: &shape}
}

func among(nodes, group []string) int { return len(nodes) - len(without(nodes, group...)) }

func TestSharesAreTakenWithinEachRole(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		nodes := 4 + rng.IntN(6)
		controllers := 3 + rng.IntN(nodes-3)
		c := newSpecialized(nodes, controllers, nodes-rng.IntN(controllers+1)) // some nodes may have both roles
		for name, fits := range map[string]func(hit, of int) bool{
			"kill-minority": func(hit, of int) bool { return 2*hit < of },
			"halves":        func(hit, of int) bool { return 2*hit <= of },
			"kill-majority": func(hit, of int) bool { return 2*hit > of },
		} {
			f := fault(t, name)
			d, err := f.Plan(t.Context(), c, rng)
			if err != nil {
				t.Fatal(err)
			}
			if !fits(among(d.Targets, c.controllers), len(c.controllers)) || !fits(among(d.Targets, c.brokers), len(c.brokers)) || among(d.Targets, c.servers) > 0 {
				t.Fatalf("%s hits %v of the controllers %v and the brokers %v", name, d.Targets, c.controllers, c.brokers)
			}
			if err := f.checkCount(len(d.Targets), systems.ShapeOf(c)); err != nil {
				t.Fatalf("%s hits %v, which a schedule could not repeat: %v", name, d.Targets, err)
			}
		}
	}
}

func TestATargetStaysWithinItsRole(t *testing.T) {
	c := newSpecialized(6, 3, 3)
	for name, want := range map[string]struct {
		of      string
		count   int
		deposes bool
	}{
		"kill-controller":          {"n1 n2 n3", 1, false},
		"kill-controller-leader":   {"n1", 1, true},
		"kill-controller-follower": {"n2 n3", 1, false},
		"kill-controller-majority": {"n1 n2 n3", 2, false},
		"kill-broker":              {"n4 n5 n6", 1, false},
		"kill-broker-minority":     {"n4 n5 n6", 1, false},
		"kill-broker-all":          {"n4 n5 n6", 3, false},
		"kill-store":               {"s1 s2 s3", 1, false},
		"kill-store-leader":        {"s1", 1, false},
		"kill-store-follower":      {"s2 s3", 1, false},
		"kill-node":                {"n1 n2 n3 n4 n5 n6", 1, false},
		"kill-all":                 {"n1 n2 n3 n4 n5 n6", 6, false},
	} {
		seen := map[string]bool{}
		for seed := range uint64(60) {
			d, err := fault(t, name).Plan(t.Context(), c, rand.New(rand.NewPCG(seed, 0)))
			if err != nil || len(d.Targets) != want.count || d.Deposes != want.deposes {
				t.Fatalf("%s: got %+v, %v", name, d, err)
			}
			for _, node := range d.Targets {
				seen[node] = true
			}
		}
		if got := strings.Join(slices.Sorted(maps.Keys(seen)), " "); got != want.of {
			t.Errorf("%s hits %s, want %s", name, got, want.of)
		}
	}
}

func TestAServerOfTheStoreIsCutOffFromNodesAndServers(t *testing.T) {
	c := newSpecialized(2, 1, 1)
	d, err := fault(t, "isolate-store-leader").Plan(t.Context(), c, nil)
	if err == nil {
		err = d.Begin(t.Context())
	}
	const want = "n1>s1 cut, n2>s1 cut, s1>n1 cut, s1>n2 cut, s1>s2 cut, s1>s3 cut, s2>s1 cut, s3>s1 cut"
	if got := strings.Join(c.state(), ", "); err != nil || got != want {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestAFaultAtTheLeaderOfTheStoreLastsUntilItHasAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		c := newSpecialized(2, 1, 1)
		c.storeLeader = func() string {
			if time.Since(start) < 7*time.Second {
				return "s1"
			}
			return "s2"
		}
		n := &Nemesis{
			Cluster: c, Rand: rand.New(rand.NewPCG(1, 2)), Note: func(histories.Event) {},
			Windows:    []Window{{fault(t, "pause-store-leader"), time.Second, 2 * time.Second}},
			Succession: &Succession{Limit: time.Minute, End: time.Minute},
		}
		if err := n.Run(t.Context()); err != nil || time.Since(start) != 7*time.Second+timeAfterFailover {
			t.Errorf("it ended after %v: %v", time.Since(start), err)
		}
	})
}

func TestFaultsAtRolesAndKeysAreRefusedWithTheReason(t *testing.T) {
	plain := systems.ShapeOf(newFake(3))
	for name, want := range map[string]string{
		"kill-broker":     "no node has the role broker",
		"kill-key-leader": "no key that has a leader of its own",
	} {
		if err := fault(t, name).Available(plain); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", name, err, want)
		}
	}
	c := newSpecialized(5, 3, 2)
	for line, want := range map[string]string{
		"at 1s kill-broker n1":               "x:1: kill-broker: it cannot hit n1: expected n4 or n5",
		"at 1s halves s1":                    "x:1: halves: it cannot hit s1",
		"at 1s kill-broker-minority":         "needs at least 3 nodes with the role broker",
		"at 1s kill-broker-leader":           "no fault",
		"at 1s kill-key-leader t-0 t-1":      "expected at most one key",
		"at 1s kill-store-majority s1 s2 s3": "too many nodes",
	} {
		script, err := ParseScript([]byte(line), "x", c.settings())
		if err == nil {
			err = script.CheckCluster(c)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", line, err, want)
		}
	}
	if _, err := Parse("kill-leader pause", c.settings()); err == nil || !strings.Contains(err.Error(), "expected a comma") {
		t.Errorf("got %v", err)
	}
}

func TestTheLeaderInAListOfFaultsStandsForThoseOfKeysToo(t *testing.T) {
	for list, want := range map[string]string{
		"isolate-leader":            "isolate-leader isolate-key-leader",
		"kill":                      "kill-leader kill-node kill-key-leader",
		"isolate-controller-leader": "isolate-controller-leader",
		"pause-key-leader t-1":      "pause-key-leader",
	} {
		faults, err := Parse(list, newSpecialized(6, 3, 3).settings())
		if got := strings.Join(faultNames(faults), " "); err != nil || got != want {
			t.Errorf("%s: got %s, %v; want %s", list, got, err, want)
		}
	}
}

// played returns the targets of a script's faults, the lines that repeat them, and what was missed.
func played(t *testing.T, text string, replaced func(string) bool) (targets, lines, missed []string) {
	t.Helper()
	c := newSpecialized(6, 3, 3)
	script, err := ParseScript([]byte(text), "x", c.settings())
	if err != nil {
		t.Fatal(err)
	}
	elections := new(Elections)
	elections.Observe(histories.Leads("n1", histories.At(1), 0))
	var events []histories.Event
	n := &Nemesis{
		Cluster: c, Script: script, Rand: rand.New(rand.NewPCG(1, 2)), Elections: elections, Writes: replacing(replaced),
		KeyLeaders: func() map[string]string { return map[string]string{"0": "n4", "t-1": "n5", "t-2": "n5"} },
		Note:       func(e histories.Event) { events = append(events, e) },
		Played:     func(s Step) { lines = append(lines, s.What()) },
		Missed:     func(why string) { missed = append(missed, why) },
	}
	if err := n.Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, f := range histories.FaultSpans(events) {
		targets = append(targets, fmt.Sprint(f.Targets, f.Deposes))
	}
	return targets, lines, missed
}

type replacing func(leader string) bool

func (replacing) AwaitWrite(context.Context, float64) {}
func (r replacing) Replaced(leader string) bool       { return r(leader) }

func TestAScheduleNamesKeysAndServersOfTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		targets, lines, missed := played(t, `at 1s for 1s kill-key-leader
			at 3s for 1s kill-key-leader 0
			at 5s for 1s reset-connections-key-leader 0
			at 7s for 1s kill-node s2
			at 9s for 1s kill-leader
			at 11s for 1s kill-key-leader t-9`, nil)
		if got, want := strings.Join(targets, ", "), "[n5] true, [n4] true, [n4] false, [s2] false, [n1] true"; got != want {
			t.Errorf("got the targets %s, want %s", got, want)
		}
		if got, want := strings.Join(lines, ", "), "kill-key-leader, kill-key-leader 0, reset-connections-key-leader 500ms 0, kill-node s2, kill-leader"; got != want {
			t.Errorf("got the lines %s, want %s", got, want)
		}
		if len(missed) != 1 || !strings.Contains(missed[0], `x:6: kill-key-leader: no key "t-9" has a leader: expected one such as 0, t-1, t-2`) {
			t.Errorf("missed %q", missed)
		}
	})
}

func TestAScheduleAwaitsTheFailoverOfTheLeaderThatItHit(t *testing.T) {
	for name, want := range map[string]string{"isolate-leader": "n1", "isolate-key-leader": "n5", "isolate-broker": "n1"} {
		synctest.Test(t, func(t *testing.T) {
			var asked string
			played(t, "at 1s for 1s "+name+"\nat 1.1s await failover", func(leader string) bool {
				asked = leader
				return true
			})
			if asked != want {
				t.Errorf("%s: it awaited the successor of %s, want %s", name, asked, want)
			}
		})
	}
}
