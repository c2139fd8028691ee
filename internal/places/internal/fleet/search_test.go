package fleet

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

func TestMain(m *testing.M) {
	gracePeriod = 20 * time.Millisecond
	pollInterval = time.Millisecond
	rosterPollInterval = time.Millisecond
	probeTimeout = time.Minute
	os.Exit(m.Run())
}

// The system of these tests serves at port 100. A node answers with its roster, such as "node a b
// sentinel:s". Other words stand for other servers.
const usualPort = 100

func adoption(fixed bool) systems.Adoption {
	return systems.Adoption{
		Port: usualPort, OtherPorts: []int{200}, FixedRoster: fixed,
		Serves: func(_ context.Context, address string) error {
			word, err := wordAt(address)
			switch kind, _, _ := strings.Cut(word, " "); {
			case err != nil || kind == "node":
				return err
			case kind == "sentinel":
				return systems.ErrOtherRole
			case kind == "locked":
				return &systems.DeniedError{Err: errors.New("wrong password"), Advice: "set it"}
			}
			return fmt.Errorf("it says %q", word)
		},
		Roster: func(_ context.Context, site systems.Site) (all []systems.RosterEntry, err error) {
			word, err := wordAt(site.ClientAddr(site.Nodes()[0]))
			for _, name := range strings.Fields(word)[1:] {
				entry := systems.RosterEntry{Name: "member " + name, Role: "server", Addresses: []string{name + ":1"}, Node: true}
				if role, host, ok := strings.Cut(name, ":"); ok {
					entry = systems.RosterEntry{Name: role, Role: role, Addresses: []string{host + ":1"}}
				}
				all = append(all, entry)
			}
			if all == nil {
				err = errors.New("not allowed")
			}
			return all, err
		},
	}
}

// server is a host of some software with words at ports.
type server struct {
	name, software string
	ports          map[int]string
}

func node(name, roster string) server {
	return server{name, "db", map[int]string{usualPort: "node " + roster, 101: "peers"}}
}

func (p *project) find(how Search) (Cluster, error) {
	if how.Named = how.Candidates != nil; !how.Named {
		how.Candidates = p.hostNames()
	}
	if how.Follow == nil {
		how.Follow = func(context.Context, string) error { return nil }
	}
	how.Say = p.t.Logf
	return p.Find(p.t.Context(), how)
}

func summary(c Cluster, err error) string {
	if err != nil {
		return "refused: " + err.Error()
	}
	return fmt.Sprintf("nodes %v others %v fronts %v roles %v %s", c.Nodes, c.Others, c.Fronts, c.Roles, strings.Join(slices.Concat(c.Strangers, c.Limits), "; "))
}

func TestTheClusterIsFoundAmongTheHosts(t *testing.T) {
	app := server{"app", "web", map[int]string{80: "web"}}
	for _, test := range []struct {
		rule    string
		servers []server
		named   []string
		want    string
	}{
		{"other services are no members", []server{node("a", "a b"), node("b", "a b"), app},
			nil, "nodes [a b] others [] fronts [] roles [{server [a b]}]"},
		{"a job with the nodes' image is none", []server{node("a", "a"), {"init", "db", nil}},
			nil, "nodes [a] others [] fronts []"},
		{"a proxy is none, whatever its image", []server{node("a", "a b"), node("b", "a b"), node("proxy", "a b")},
			nil, "nodes [a b] others [] fronts [proxy]"},
		{"a proxy alone is refused", []server{node("proxy", "a b")},
			nil, "refused: proxy passes requests on, but is no member of the cluster: its members are member a at a:1, member b at b:1"},
		{"nodes may have other ports", []server{{"a", "db", map[int]string{5: "peers", 7: "node a b"}}, {"b", "db", map[int]string{8: "node a b"}}},
			nil, "nodes [a b] others []"},
		{"a member with another image and port is cut off too", []server{node("a", "a sentinel:s"), {"s", "watcher", map[int]string{9: "sentinel"}}},
			[]string{"a"}, "nodes [a] others [s] fronts [] roles [{server [a]} {sentinel [s]}]"},
		{"so is one that the roster lacks", []server{node("a", "a"), {"s", "watcher", map[int]string{200: "sentinel"}}},
			[]string{"a"}, "nodes [a] others [s]"},
		{"a member that is not given is a stranger", []server{node("a", "a b")},
			[]string{"a"}, "member b at b:1 is in none of the given containers; name its container too"},
		{"one that is not named is cut off, but not asked", []server{node("a", "a b"), node("b", "a b")},
			[]string{"a"}, "nodes [a] others [b] fronts [] roles [{server [a b]}] b is a member that is not among the nodes"},
		{"a member has to serve", []server{node("a", "a b"), {"b", "other", map[int]string{7: "broken"}}},
			nil, `b, port 7: it says "broken"`},
		{"two clusters are refused", []server{node("a", "a"), node("b", "b")},
			nil, "refused: expected one cluster, but b is not among a"},
		{"without a roster, all that serve are nodes", []server{node("a", ""), node("b", "")},
			nil, "nodes [a b] others [] fronts [] roles [] the cluster does not list its members, so a partition may miss some: not allowed"},
		{"a denial has its remedy", []server{{"a", "db", map[int]string{usualPort: "locked"}}},
			nil, "refused: a, port 100: wrong password; set it"},
		{"another system is refused", []server{app, {"idle", "sleep", nil}},
			nil, "usual port is 100; check that you named the right system, and see in the containers' logs whether they have started:\napp, port 80: it says \"web\"\nidle listens at no port that may be of this system"},
	} {
		for _, fixed := range []bool{false, true} {
			p := newProject(t)
			for _, s := range test.servers {
				p.start(Host{Name: s.name, Software: s.software}, s.ports)
			}
			if got := summary(p.find(Search{Adoption: adoption(fixed), Candidates: test.named})); !strings.Contains(got, test.want) {
				t.Errorf("%s (fixed roster: %v):\n got %s\nwant %s", test.rule, fixed, got, test.want)
			}
		}
	}
}

func TestAMemberIsAskedEvenIfFindingItTookAllTheTime(t *testing.T) {
	defer func(usual time.Duration) { gracePeriod = usual }(gracePeriod)
	gracePeriod = 0
	p := newProject(t)
	p.start(Host{Name: "a", Software: "db"}, map[int]string{usualPort: "node a b"})
	p.start(Host{Name: "b", Software: "other"}, map[int]string{7: "node a b"})
	if got := summary(p.find(Search{Adoption: adoption(false)})); !strings.HasPrefix(got, "nodes [a b]") {
		t.Error(got)
	}
}

func TestOtherServicesAndThePortsOfPeersAreNotAsked(t *testing.T) {
	p := newProject(t)
	a := p.start(Host{Name: "a", Software: "db"}, map[int]string{usualPort: "starting", 101: "peers"})
	app := p.start(Host{Name: "app", Software: "web"}, map[int]string{80: "web"})
	if _, err := p.find(Search{Adoption: adoption(true)}); err == nil || slices.Contains(a.asked, 101) || app.asked != nil {
		t.Errorf("asked %v and %v: %v", a.asked, app.asked, err)
	}
}

func TestWhatTheNodesHaveDialledWorksWithThem(t *testing.T) {
	p := newProject(t)
	a := p.start(Host{Name: "a", Software: "db"}, node("a", "a").ports)
	p.start(Host{Name: "store1", Software: "store"}, map[int]string{7: "store"})
	p.start(Host{Name: "store2", Software: "store"}, map[int]string{7: "store"})
	p.start(Host{Name: "proxy", Software: "proxy"}, a.ports)
	a.dialled = []netip.AddrPort{netip.AddrPortFrom(address(2), 7), netip.AddrPortFrom(address(4), 7), netip.AddrPortFrom(address(9), 7)}
	c, err := p.find(Search{Adoption: adoption(true)})
	if err != nil || !slices.Equal(c.Others, []string{"proxy", "store1", "store2"}) || !slices.Equal(c.Dialled["a"], []netip.Addr{address(9)}) {
		t.Errorf("%s, dialled %v", summary(c, err), c.Dialled)
	}
}

// A controller of Kafka is listed at once, and only later as the broker that it is too.
func TestAHostThatIsStartingIsAwaited(t *testing.T) {
	for _, first := range []string{"a", "a controller:b"} {
		p := newProject(t)
		a := p.start(Host{Name: "a", Software: "db", Started: time.Now()}, node("a", first).ports)
		b := p.start(Host{Name: "b", Software: "db", Started: time.Now()}, map[int]string{7: "controller"})
		b.onLook = func(n int) {
			if n == 50 {
				b.ports = node("b", first+" b").ports
				_ = a.do(func() { a.ports = b.ports })
			}
		}
		if got := summary(p.find(Search{Adoption: adoption(false)})); !strings.HasPrefix(got, "nodes [a b]") {
			t.Errorf("%s: %s", first, got)
		}
	}
}

func TestOnlyWorkKeepsASearchGoing(t *testing.T) {
	p := newProject(t)
	f := p.start(Host{Name: "a", Started: time.Now()}, map[int]string{usualPort: "starting"})
	s := &search{Search: Search{Adoption: adoption(true), Candidates: []string{"a"}}, fleet: p.Fleet, hosts: map[string]*candidate{"a": {}}}
	for _, step := range []struct {
		work time.Duration
		want bool
	}{{0, false}, {quietPeriod, true}, {quietPeriod / 100, false}} {
		s.began = time.Now().Add(-quietPeriod)
		s.stirred, s.looked = s.began, s.began
		f.worked += step.work
		if _, err := p.fetchView(t.Context(), "a"); err != nil {
			t.Fatal(err)
		}
		if got := s.isStillStarting([]string{"a"}); got != step.want {
			t.Errorf("after %v of work in %v, starting is %v", step.work, quietPeriod, got)
		}
	}
}

func TestAnIdleNodeIsAwaitedWhileItsNameMayBeMissing(t *testing.T) {
	for age, want := range map[time.Duration]bool{time.Second: true, 90 * time.Second: false} {
		p := newProject(t)
		p.start(Host{Name: "a", Started: time.Now().Add(-age)}, map[int]string{usualPort: "no leader"})
		how := Search{Adoption: adoption(true), Candidates: []string{"a"}, DNSTimeout: time.Minute, Say: t.Logf}
		long := time.Now().Add(-quietPeriod)
		s := &search{Search: how, fleet: p.Fleet, hosts: map[string]*candidate{"a": {}}, began: long, stirred: long, looked: long}
		if _, err := p.fetchView(t.Context(), "a"); err != nil {
			t.Fatal(err)
		}
		if got := s.isStillStarting([]string{"a"}); got != want {
			t.Errorf("%v after its start, starting is %v", age, got)
		}
	}
}

func TestAnIdleHostIsAwaitedUntilItOpensItsPorts(t *testing.T) {
	const jmxPort = 9999
	onlyJMX := map[int]string{jmxPort: "jmx"}
	for _, test := range []struct {
		rule                  string
		ports                 map[int]string
		declared              []int
		isLikely, otherServes bool
		want                  bool
	}{
		{rule: "a node whose start script sleeps", isLikely: true, want: true},
		{rule: "the same in an unknown image", want: true},
		{rule: "a node that starts after the others", isLikely: true, otherServes: true, want: true},
		{rule: "an idle job beside the nodes", otherServes: true},
		{rule: "a node that has opened only the port of JMX", ports: onlyJMX, declared: []int{jmxPort, 7}, isLikely: true, want: true},
		{rule: "another system that has opened its ports", ports: onlyJMX, declared: []int{jmxPort}, isLikely: true},
	} {
		p := newProject(t)
		p.start(Host{Name: "a", Started: time.Now(), Declared: test.declared}, test.ports)
		p.start(Host{Name: "b"}, node("b", "b").ports)
		how := Search{Adoption: adoption(false), Candidates: []string{"a", "b"}, Say: t.Logf}
		if test.isLikely {
			how.Likely = []string{"a"}
		}
		if test.otherServes {
			p.setPort("b", usualPort)
		}
		long := time.Now().Add(-quietPeriod)
		s := &search{Search: how, fleet: p.Fleet, hosts: map[string]*candidate{"a": {}, "b": {}}, began: long, stirred: long, looked: long}
		if _, err := p.fetchView(t.Context(), "a"); err != nil {
			t.Fatal(err)
		}
		if got := s.isStillStarting([]string{"a"}); got != test.want {
			t.Errorf("%s: starting is %v", test.rule, got)
		}
	}
}

func TestANodeThatNeverOpensAPortIsNotTakenForAnotherSystem(t *testing.T) {
	p := newProject(t)
	p.start(Host{Name: "a"}, nil)
	if got := summary(p.find(Search{Adoption: adoption(false), Likely: []string{"a"}})); !strings.HasPrefix(got, "refused: a opened no port") {
		t.Error(got)
	}
}

func TestAnEndIsFatalOnlyForANode(t *testing.T) {
	crash := errors.New("crashed")
	for ended, want := range map[string]error{"job": nil, "b": crash} {
		p := newProject(t)
		p.start(Host{Name: "a", Software: "db"}, node("a", "a").ports)
		p.start(Host{Name: ended, Software: "db", Declared: map[string][]int{"b": {usualPort}}[ended]}, nil)
		c, err := p.find(Search{Adoption: adoption(false), Follow: func(_ context.Context, name string) error {
			return map[string]error{ended: crash}[name]
		}})
		if !errors.Is(err, want) || c.Others != nil {
			t.Errorf("%s ended: %s", ended, summary(c, err))
		}
	}
}

func TestAMemberThatJoinsLateVoidsPartitions(t *testing.T) {
	p := newProject(t)
	a := p.start(Host{Name: "a", Software: "db"}, node("a", "a b").ports)
	p.start(Host{Name: "b", Software: "db"}, a.ports)
	p.start(Host{Name: "s", Software: "watcher"}, nil)
	c, err := p.find(Search{Adoption: adoption(false)})
	if err != nil {
		t.Fatal(err)
	}
	p.Keep(c.Members())
	l := p.OpenLinks(c.Strangers)
	stop := l.WatchBypass([]systems.Link{{From: "a", To: "b"}})
	if got := stop(); got != "" {
		t.Errorf("before: %s", got)
	}
	_ = a.do(func() { a.ports = node("a", "a b sentinel:s").ports })
	l.WatchRoster(t.Context(), adoption(false), c.Nodes)
	if got := stop(); !strings.HasPrefix(got, "s joined the cluster during the run") {
		t.Errorf("after: %q", got)
	}
}

func TestARefusalIsNotFinalWhileAnImageSetsUpItsUsers(t *testing.T) {
	p := newProject(t)
	a := p.start(Host{Name: "a", Started: time.Now()}, map[int]string{usualPort: "locked"})
	a.at = loopback
	a.onLook = func(n int) {
		if n == 5 {
			a.at = netip.IPv4Unspecified()
			a.ports = node("a", "a").ports
		}
	}
	if got := summary(p.find(Search{Adoption: adoption(true)})); !strings.HasPrefix(got, "nodes [a]") {
		t.Error(got)
	}
}
