package nats

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/stalemate-io/stalemate/internal/systems"

	"github.com/stalemate-io/stalemate/internal/systems/internal/roster/rostertest"
)

func TestTheRosterHasServersThatDoNotAnswer(t *testing.T) {
	site := &rostertest.Site{Containers: map[string]string{"10.0.0.1:4222": "a", "10.0.1.1:4222": "a", "10.0.0.2:4222": "b", "10.0.1.2:4222": "b"}}
	a, b, far := serverIdentity{"A", "a", "c", true}, serverIdentity{"B", "b", "c", true}, serverIdentity{"F", "far", "c", true}
	advertised := []string{"10.0.0.1:4222", "10.0.1.1:4222", "10.0.0.2:4222", "10.0.1.2:4222", "[fd00::9]:4222"}
	at := func(node string, server serverIdentity, all ...serverIdentity) clusterView {
		return clusterView{node: node, serverIdentity: server, advertised: advertised, all: all}
	}
	for _, c := range []struct {
		views []clusterView
		want  string
	}{
		{[]clusterView{at("a", a, a, b)}, "a server, b server"},
		{[]clusterView{at("proxy", b, a, b), at("b", b, a, b)}, "a server, b server"},
		{[]clusterView{at("a", a, a, b, far), at("b", b, a, b, far)}, "? server, a server, b server"},
		{[]clusterView{at("proxy", b, a, b)}, "a server, b server"},
		{[]clusterView{at("a", a)}, "? server, a server, b server"},
	} {
		entries, err := entriesOf(site, c.views)
		if got := site.Roles(entries); got != c.want {
			t.Errorf("got %q, want %q; %v", got, c.want, err)
		}
	}
	if _, err := entriesOf(site, []clusterView{{node: "a", serverIdentity: a}}); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("without a list: %v", err)
	}
}

func TestAClusterWithoutJetStream(t *testing.T) {
	without, with := serverIdentity{}, serverIdentity{JetStream: true}
	for i, c := range []struct {
		all  []serverIdentity
		want bool
	}{{nil, false}, {[]serverIdentity{without}, false}, {[]serverIdentity{without, with}, false}, {[]serverIdentity{without, without}, true}} {
		if got := (clusterView{all: c.all}).lacksJetStream(); got != c.want {
			t.Errorf("case %d: got %v", i, got)
		}
	}
}

// listServers treats three servers as if a user ran them. They advertise no addresses.
func listServers(t *testing.T, c *cluster) {
	rostertest.Of(c).Expect(t, NewSystem(), "n1 server, n2 server, n3 server")
}

// cramped are servers with room for two copies. They call refused after each refusal.
type cramped struct {
	jetstream.JetStream
	refused func()
}

func (c cramped) CreateOrUpdateKeyValue(_ context.Context, config jetstream.KeyValueConfig) (jetstream.KeyValue, error) {
	if config.Replicas <= 2 {
		return nil, nil
	}
	c.refused()
	return nil, &jetstream.APIError{Code: 400, ErrorCode: 10005, Description: "no suitable peers for placement"}
}

func TestFewerCopiesAreReportedOrRefused(t *testing.T) {
	keys := &registers{cluster: &cluster{Hosts: systems.Foreign{"a:1", "b:1", "c:1"}, foreign: true}}
	if err := keys.createBucket(t.Context(), cramped{refused: func() {}}); err != nil || !strings.HasPrefix(strings.Join(keys.Remarks(), ""), "only 2 of 3 servers") {
		t.Errorf("on an existing cluster: %q, %v", keys.Remarks(), err)
	}
	keys.adopted = true
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	rostertest.Denied(t, keys.createBucket(ctx, cramped{refused: cancel}), "a copy on 3 of them")
	keys.storeless = 1
	if err := keys.createBucket(t.Context(), cramped{}); err != nil {
		t.Errorf("if a server runs without JetStream: %v", err)
	}
}
