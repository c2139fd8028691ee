package zookeeper

import (
	"errors"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/systems/internal/roster/rostertest"
)

func TestTheViewsOfServersAreCombined(t *testing.T) {
	site := &rostertest.Site{Containers: map[string]string{"a:2888": "a", "b:2888": "b", "[fd00::3]:2888": "c", "x:2888": "x", "0.0.0.0:2888": "wrong"}}
	a := view{node: "a", self: 1, servers: listedIn("server.1=0.0.0.0:2888:3888:participant;0.0.0.0:2181\nserver.2=b:2888:3888:participant;0.0.0.0:2181\n" +
		"server.3=far:2888:3888|[fd00::3]:2888:3888:observer;0.0.0.0:2181\nversion=0")}
	b := view{node: "b", self: 2, servers: listedIn("tickTime=2000\nmembership: \nserver.1=a:2888:3888:participant\nserver.2=0.0.0.0:2888:3888:participant\n")}
	proxy := a
	proxy.node = "proxy"
	for _, c := range []struct {
		views []view
		want  string
	}{
		{[]view{a}, "a server, b server, c observer"},
		{[]view{a, b, proxy}, "a server, b server, c observer"},
		{[]view{{node: "alone", standalone: true}}, "alone server"},
	} {
		entries, err := entriesOf(site, c.views)
		if got := site.Roles(entries); got != c.want {
			t.Errorf("got %q, want %q; %v", got, c.want, err)
		}
	}
	for _, other := range []view{
		{node: "x", standalone: true},
		{node: "x", self: 2, servers: listedIn("server.2=x:2888:3888")},
		{node: "x", self: 7, servers: listedIn("server.7=x:2888:3888")},
	} {
		_, err := entriesOf(site, []view{a, other})
		rostertest.Denied(t, err, "a and x belong to different ones")
	}
	old := view{node: "a", self: 1, servers: listedIn("conf is not executed because it is not in the whitelist.\n")}
	if _, err := entriesOf(site, []view{old}); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("without a list: %v", err)
	}
}

func TestTimeoutsFollowFromTheTick(t *testing.T) {
	told := timeoutsIn("clientPort=2181\ntickTime=3000\ninitLimit=10\nsyncLimit=2\n")
	if told.silence() != 6*time.Second || told.takeover() != 9*time.Second {
		t.Errorf("with conf: %v and %v", told.silence(), told.takeover())
	}
	if untold := (timeouts{tick: 3 * time.Second}); untold.silence() != 0 || untold.takeover() != 18*time.Second {
		t.Errorf("without: %v and %v", untold.silence(), untold.takeover())
	}
}

// adoptedEnsemble takes the servers for those of a user. They list each other at local addresses.
func adoptedEnsemble(t *testing.T, e *Ensemble) {
	s, site := NewSystem(), rostertest.Of(e)
	site.Expect(t, s, "zk1 server, zk2 server, zk3 server")
	if _, err := s.adopt(t.Context(), site); err != nil || s.timeouts.tick != e.options.TickTime {
		t.Errorf("the tick is %v, want %v; %v", s.timeouts.tick, e.options.TickTime, err)
	}
	if got := grantedSession(t.Context(), nil, e.ClientAddr("zk1"), 1); got != 2*e.options.TickTime {
		t.Errorf("the shortest session lasts %v, want two ticks", got)
	}
}
