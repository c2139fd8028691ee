package zookeeper

import (
	"errors"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/internal/roster/rostertest"
)

func TestTheViewsOfServersAreCombined(t *testing.T) {
	site := &rostertest.Site{Containers: map[string]string{"a:2888": "a", "b:2888": "b", "[fd00::3]:2888": "c", "x:2888": "x", "0.0.0.0:2888": "wrong"}}
	a := ensembleView{node: "a", idByte: 1, servers: parseServers("server.1=0.0.0.0:2888:3888:participant;0.0.0.0:2181\nserver.2=b:2888:3888:participant;0.0.0.0:2181\n" +
		"server.3=far:2888:3888|[fd00::3]:2888:3888:observer;0.0.0.0:2181\nversion=0")}
	b := ensembleView{node: "b", idByte: 2, servers: parseServers("tickTime=2000\nmembership: \nserver.1=a:2888:3888:participant\nserver.2=0.0.0.0:2888:3888:participant\n")}
	proxy := a
	proxy.node = "proxy"
	for _, c := range []struct {
		views []ensembleView
		want  string
	}{
		{[]ensembleView{a}, "a server, b server, c observer"},
		{[]ensembleView{a, b, proxy}, "a server, b server, c observer"},
		{[]ensembleView{{node: "alone", isStandalone: true}}, "alone server"},
	} {
		entries, err := mergeViews(site, c.views)
		if got := site.Roles(entries); got != c.want {
			t.Errorf("got %q, want %q; %v", got, c.want, err)
		}
	}
	for _, other := range []ensembleView{
		{node: "x", isStandalone: true},
		{node: "x", idByte: 2, servers: parseServers("server.2=x:2888:3888")},
		{node: "x", idByte: 7, servers: parseServers("server.7=x:2888:3888")},
	} {
		_, err := mergeViews(site, []ensembleView{a, other})
		rostertest.Denied(t, err, "a and x belong to different ones")
	}
	old := ensembleView{node: "a", idByte: 1, servers: parseServers("conf is not executed because it is not in the whitelist.\n")}
	if _, err := mergeViews(site, []ensembleView{old}); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("without a list: %v", err)
	}
}

func TestTimeoutsFollowFromTheTick(t *testing.T) {
	told := parseTimeouts("clientPort=2181\ntickTime=3000\ninitLimit=10\nsyncLimit=2\n")
	if told.syncTimeout() != 6*time.Second || told.takeoverTime() != 9*time.Second {
		t.Errorf("with conf: %v and %v", told.syncTimeout(), told.takeoverTime())
	}
	if untold := (timeouts{tick: 3 * time.Second}); untold.syncTimeout() != 0 || untold.takeoverTime() != 18*time.Second {
		t.Errorf("without: %v and %v", untold.syncTimeout(), untold.takeoverTime())
	}
}

// adoptedEnsemble treats the servers as if a user ran them. They list each other at local
// addresses.
func adoptedEnsemble(t *testing.T, e *Ensemble) {
	s, site := NewSystem(), rostertest.Of(e)
	site.Expect(t, s, "zk1 server, zk2 server, zk3 server")
	if _, err := s.adopt(t.Context(), site); err != nil || s.timeouts.tick != e.options.TickTime {
		t.Errorf("the tick is %v, want %v; %v", s.timeouts.tick, e.options.TickTime, err)
	}
	if got := requestSession(t.Context(), nil, e.ClientAddr("zk1"), 1).timeout; got != 2*e.options.TickTime {
		t.Errorf("the shortest session lasts %v, want two ticks", got)
	}
}
