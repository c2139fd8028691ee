package redis

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/roster/rostertest"
	"github.com/stalemate-io/stalemate/internal/testing/accesstest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func told(node, info string) server { return serverIn(node, pairs(strings.Fields(info), ":")) }

func TestTheRosterHasServersThatDoNotAnswer(t *testing.T) {
	const leads = "run_id:m role:master slave0:ip=10.0.0.2,port=6379,state=online slave1:ip=10.0.0.3,port=6379,state=wait_bgsave"
	site := &rostertest.Site{Containers: map[string]string{"m:6379": "m", "10.0.0.2:6379": "r1", "10.0.0.3:6379": "r2", "10.0.0.9": "s"}}
	master, proxy := told("m", leads), told("haproxy", leads)
	replica := told("r1", "run_id:r1 role:slave master_host:m master_port:6379")
	behindNAT := told("m", "run_id:m role:master slave0:ip=192.168.1.1,port=7000")
	through := proxy
	through.container = "m"
	for _, c := range []struct {
		answering []server
		want      string
	}{
		{[]server{master}, "(s Sentinel), m master, r1 replica, r2 replica"},
		{[]server{proxy, master, replica}, "(s Sentinel), m master, r1 replica, r2 replica"},
		{[]server{through}, "(s Sentinel), m master, r1 replica, r2 replica"},
		{[]server{replica}, "(s Sentinel), m master, r1 replica"},
		{[]server{behindNAT, replica}, "(s Sentinel), m master, r1 replica"},
	} {
		found := clusterSurvey{sentinels: []sentinel{{id: "1", from: "10.0.0.9", announced: "192.168.1.1:26379"}}}
		var err error
		found.servers, err = withoutProxies(site, c.answering, found.sentinels)
		if got := site.Roles(found.rosterEntries(site)); got != c.want {
			t.Errorf("got %q, want %q; %v", got, c.want, err)
		}
	}
	lonely := clusterSurvey{servers: []server{told("m", "run_id:m role:master"), replica}}
	if err := lonely.checkReplicating(); err == nil || !strings.Contains(err.Error(), "masterauth") {
		t.Errorf("a replica that is not connected: %v", err)
	}
}

func TestWhenASentinelCanReplaceTheMaster(t *testing.T) {
	linked := instance{fields: map[string]string{"master-link-status": "ok"}}
	w := sentinelView{master: instance{fields: map[string]string{"quorum": "2"}}, replicas: []instance{linked, {}}}
	for want, err := range map[string]error{"1 of 2 replicas": w.checkReady(0, 2), "0 of 1 other": w.checkReady(1, 1), "quorum is 2": w.checkReady(0, 1)} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	w.peers = []instance{{}}
	if err := w.checkReady(1, 1); err != nil {
		t.Error(err)
	}
}

// adoptCluster treats servers and Sentinels as if a user ran them.
func adoptCluster(ctx context.Context, t *testing.T, c *cluster, silence time.Duration) {
	site := rostertest.Of(c)
	site.Containers = c.announced
	for _, name := range c.watchers {
		site.Others[name] = c.ClientAddr(name)
	}
	s := NewSystem()
	site.Expect(t, s, "(s1 Sentinel), (s2 Sentinel), (s3 Sentinel), r1 master, r2 replica, r3 replica")
	running, err := s.adoptCluster(ctx, site)
	if err != nil {
		t.Fatal(err)
	}
	if warnings := running.(*adoptedServers).Warnings(); warnings != nil || s.Describe().Usual.Session != silence {
		t.Errorf("the Sentinels wait %v, want %v; %q", s.Describe().Usual.Session, silence, warnings)
	}
}

func TestServersThatCannotBeAdopted(t *testing.T) {
	needs.Declare(t, needs.Servers)
	program, _, err := Software.Find(t.Context(), "")
	if err != nil {
		t.Skip("no Redis to run: ", err)
	}
	addresses := accesstest.Addresses(t, 6)
	start := func(args ...string) string {
		at := addresses[0]
		addresses = addresses[1:]
		accesstest.Start(t, at, local.Command{Path: program.Path, Env: program.Env(), Dir: t.TempDir(), Args: append(args, "--port", accesstest.Port(at), "--bind", "127.0.0.1")})
		return at
	}
	open, other, locked := start(), start(), start("--requirepass", "secret")
	sentinel := start(accesstest.File(t, "requirepass another\n"), "--sentinel")
	anonymous, known := NewSystem(), NewSystem()
	known.access.PasswordFile = accesstest.File(t, "secret")

	rostertest.Denied(t, anonymous.checkServes(t.Context(), locked), "REDISCLI_AUTH")
	rostertest.Denied(t, known.checkServes(t.Context(), open), "omit the password")
	rostertest.Denied(t, anonymous.checkServes(t.Context(), start("--cluster-enabled", "yes", "--cluster-port", accesstest.Port(addresses[1]))), "Redis Cluster")
	if err := known.checkServes(t.Context(), sentinel); !errors.Is(err, systems.ErrOtherRole) {
		t.Errorf("a Sentinel with another password: %v", err)
	}
	_, err = anonymous.fetchRoster(t.Context(), &rostertest.Site{Serving: map[string]string{"a": open, "b": other}})
	rostertest.Denied(t, err, "a and b belong to different ones")
}
