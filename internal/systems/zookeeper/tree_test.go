package zookeeper

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/driving/tree"
)

func treeSessions(t *testing.T, e *Ensemble) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	z := (&running{ensemble: e, ours: e}).Tree("tree")
	defer z.Close()
	if err := z.Create(ctx, []string{tree.Election}); err != nil {
		t.Fatal(err)
	}
	open := func(role tree.Role) tree.Session {
		s, err := z.Open("zk1", role)
		if err != nil {
			t.Fatal(err)
		}
		s.Await(ctx)
		return s
	}
	// until reads the election until it has this many nodes.
	until := func(s tree.Session, nodes int) tree.Listing {
		for ctx.Err() == nil {
			s.Await(ctx)
			if l, err := s.Read(ctx, tree.Election); err == nil && len(l.Children) == nodes {
				return l
			}
			time.Sleep(reconnectPause)
		}
		t.Fatalf("the election never had %d nodes", nodes)
		return tree.Listing{}
	}
	elect := tree.Change{Folder: tree.Election, Name: "leader", Ephemeral: true, Elect: true}
	first, second := open(tree.Auditor), open(tree.Observer)
	defer first.End(true)
	defer second.End(true)
	if l := until(second, 0); l.Watched || l.Notified {
		t.Errorf("before any watch: %+v", l)
	}
	second.Move()
	zxid, epoch, err := first.Change(ctx, elect)
	if err != nil || epoch != 1 {
		t.Fatalf("epoch %d, %v", epoch, err)
	}
	if l := until(second, 1); l.Watched && !l.Notified {
		t.Errorf("the watch was lost in the move to %s", second.Server())
	}
	if l, err := second.Inspect(ctx, tree.Election); err != nil || l.Zxid != zxid || !strings.Contains(l.Stats["."], " version=1 ") || len(l.Stats) != 2 {
		t.Errorf("after the election at zxid %d: %+v, %v", zxid, l, err)
	}
	if _, _, err := second.Change(ctx, elect); !errors.Is(err, tree.ErrRefused) {
		t.Errorf("a second leader: %v", err)
	}
	first.End(true)
	if l := until(second, 0); !l.Watched || !l.Notified {
		t.Errorf("after the leader's session: %+v, want a notification", l)
	}
	if _, epoch, err := second.Change(ctx, elect); err != nil || epoch != 2 {
		t.Fatalf("the successor has epoch %d, %v", epoch, err)
	}
	if _, _, err := second.Change(ctx, tree.Change{Folder: tree.Election, Name: "late", Epoch: 1}); !errors.Is(err, tree.ErrFenced) {
		t.Errorf("a change in epoch 1: %v", err)
	}
	for err = errNotConnected; err != nil && ctx.Err() == nil; { // a short session may expire first
		member := open(tree.Member)
		_, _, err = member.Change(ctx, tree.Change{Folder: tree.Election, Name: "member", Ephemeral: true, Epoch: 2})
		member.End(false)
	}
	_, err = second.Inspect(ctx, tree.Election)
	if ctx.Err() != nil {
		t.Fatalf("no member created a node: %v", err)
	}
	until(second, 1)
}
