package postgres

import (
	"context"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Somebody else promotes the standby, and makes the old primary a standby, while clients are
// connected. They find the new primary by themselves.
func TestClientsFindThePrimaryAfterAFailover(t *testing.T) {
	theirs, s := existingServers(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	listServers(t, theirs, s)
	running, err := s.Start(ctx, systems.Connected, "", systems.Needs{})
	must(err)
	keys := running.Abilities().Registers("test", "")
	must(keys.Create(ctx, s.Addresses[0], "k", histories.Int(0)).Err)
	clients := map[string]systems.Client{}
	for _, path := range []string{"", PathPrimary, PathStandby, PathAny} {
		clients[path], err = keys.Open(ctx, s.Addresses[0], path)
		must(err)
		defer clients[path].Close()
	}

	must(theirs.Kill(ctx, "p1"))
	must(theirs.promote(ctx, "p2", "p1"))
	must(theirs.rejoin(ctx, "p1", "p2"))
	for value, path := range []string{"", PathPrimary, PathStandby, PathAny} {
		must(systems.Await(ctx, theirs, "the path "+path, func() error {
			op := systems.Op{F: "read", Key: "k", Path: path}
			if path == "" {
				op = systems.Op{F: "write", Key: "k", Value: histories.Int(int64(value))}
			}
			ctx, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			o := clients[path].Invoke(ctx, op)
			if o.Err == nil && path != PathAny && (o.Node == s.Addresses[0]) != (path == PathStandby) {
				t.Errorf("path %s is answered by %s", path, o.Node)
			}
			return o.Err
		}))
	}
	if leader, err := running.Leader(ctx); leader != s.Addresses[1] || err != nil {
		t.Errorf("%s leads: %v", leader, err)
	}
	must(keys.Remove(ctx))
	must(keys.Close())
}
