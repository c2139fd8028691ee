package roster_test

import (
	"context"
	"errors"
	"testing"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/roster"
	"github.com/stalemate-io/stalemate/internal/systems/internal/roster/rostertest"
)

func TestLocalAddresses(t *testing.T) {
	for address, want := range map[string]bool{
		"": true, ":2181": true, "0.0.0.0:2888": true, "[::]:2888": true, "::1": true, "localhost": true, "127.0.0.2:1": true,
		"zoo1:2888": false, "172.18.0.2": false, "[fd00::2]:1": false, "fd00::2": false,
	} {
		if got := roster.Local(address); got != want {
			t.Errorf("Local(%q) = %v", address, got)
		}
	}
}

func TestAServerIsToldFromItsProxy(t *testing.T) {
	site := &rostertest.Site{Containers: map[string]string{"db:1": "db", "proxy:1": "proxy"}}
	nodes := []string{"proxy", "db"}
	if got, err := roster.Behind(site, nodes, []string{"elsewhere:1", "db:1"}); got != "db" {
		t.Errorf("it runs in %q: %v", got, err)
	}
	for _, advertised := range [][]string{nil, {"db:1", "proxy:1"}} {
		_, err := roster.Behind(site, nodes, advertised)
		rostertest.Denied(t, err, "--services")
	}
}

func TestAWaitEndsWithItsCause(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	cause := errors.New("no leader")
	tried := false
	err := roster.Await(ctx, systems.Foreign{}, "a leader", func(ctx context.Context) error {
		if tried {
			cancel()
			return ctx.Err()
		}
		tried = true
		return cause
	})
	if !errors.Is(err, cause) {
		t.Errorf("got %v", err)
	}
}
