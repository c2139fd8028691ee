package postgres

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/internal/roster/rostertest"
)

func TestTheRosterHasServersAndNoProxies(t *testing.T) {
	site := &rostertest.Site{Containers: map[string]string{
		"10.0.0.1:5432": "p", "10.0.0.2:5432": "s", "p": "p", "10.0.0.2": "s", "10.0.0.3": "late", "10.0.0.4": "barman",
	}}
	primary := func(node string, receivers ...receiver) serverView {
		return serverView{node: node, address: "10.0.0.1:5432", receivers: receivers}
	}
	standby := serverView{node: "s", address: "127.0.0.1:5432", standby: true, upstream: "p"}
	s, hidden := receiver{"s", "10.0.0.2", true, true}, receiver{name: "walreceiver"}
	for _, c := range []struct {
		views []serverView
		want  string // the roles, or a part of the error
	}{
		{[]serverView{primary("haproxy", s), primary("p", s), standby}, "p primary, s standby"},
		{[]serverView{primary("haproxy", s)}, "p primary, s standby"},
		{[]serverView{{node: "pgbouncer", address: "192.0.2.1:5432"}}, "? primary"},
		{[]serverView{standby}, "p primary, s standby"},
		{[]serverView{primary("p", hidden), standby}, "p primary, s standby"},
		{[]serverView{primary("p", s, receiver{"x", "10.0.0.3", true, true}, receiver{"x", "10.0.0.4", true, false}), standby},
			"(barman archive of the log), late standby, p primary, s standby"},
		{[]serverView{primary("p", hidden, hidden), standby}, "GRANT pg_read_all_stats"},
		{[]serverView{primary("p", receiver{name: "pg_basebackup", address: "10.0.0.3"})}, "late is still copying"},
	} {
		entries, err := entriesOf(site, c.views)
		if got := site.Roles(entries); got != c.want && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("got %q, want %q; %v", got, c.want, err)
		}
	}
}

func TestClientsHearOfAPromotion(t *testing.T) {
	a := &adoptedServers{foreign: &foreign{directory: &directory{primary: "a"}}}
	for i, c := range []struct {
		node     string
		timeline int64
		primary  string
		deposed  []string
	}{
		{"a", 1, "a", nil}, {"b", 0, "a", nil}, {"b", 2, "b", []string{"a"}}, {"a", 1, "b", []string{"a"}}, {"a", 0, "b", nil},
	} {
		a.recordTimeline(c.node, c.timeline)
		if a.primary != c.primary || !slices.Equal(a.deposed, c.deposed) {
			t.Errorf("after answer %d, %s leads and %v are deposed", i, a.primary, a.deposed)
		}
	}
}

func TestPatroniTellsItsTimeouts(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"ttl": 20, "retry_timeout": 3, "postgresql": {"use_pg_rewind": true}}`)
	}))
	defer server.Close()
	got, err := askPatroni(t.Context(), server.Listener.Addr().String())
	if want := (failoverTimeouts{20 * time.Second, 35 * time.Second}); got != want {
		t.Errorf("got %v, want %v; %v", got, want, err)
	}
}

// listServers treats the servers as if a user ran them. It lists them first as a superuser, and then as a plain user.
func listServers(t *testing.T, theirs *Cluster, s *System) {
	site := rostertest.Of(theirs)
	site.Expect(t, s, "p1 primary, p2 standby")
	if _, err := theirs.tell(t.Context(), "p1", "set synchronous_commit = remote_apply", "create role plain login"); err != nil {
		t.Fatal(err)
	}
	plain := NewSystem()
	plain.Access.User = "plain"
	site.Expect(t, plain, "p1 primary, p2 standby")
	running, err := plain.adoptCluster(t.Context(), site)
	if err != nil || plain.Describe().Usual.Takeover != usualTakeover {
		t.Fatalf("a takeover lasts %v; %v", plain.Describe().Usual.Takeover, err)
	}
	defer running.Close()
	over, cancel := context.WithCancel(t.Context())
	cancel()
	c := running.(*adoptedServers).askers["p1"]
	if _, err := c.open(over); err != nil && c.login == nil {
		t.Errorf("a login has ended with its operation: %v", err)
	}
	if epoch, leads, err := running.(*adoptedServers).Claim(t.Context(), "p1"); epoch != 1 || !leads {
		t.Errorf("p1 claims timeline %d; %v", epoch, err)
	}
	delete(site.Serving, "p2")
	if _, err := plain.fetchRoster(t.Context(), site); err == nil || !strings.Contains(err.Error(), "pg_read_all_stats") {
		t.Errorf("with a standby that does not answer: %v", err)
	}
}
