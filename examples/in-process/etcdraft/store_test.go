package etcdraft

import (
	"context"
	"errors"
	"flag"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
)

// cluster returns three nodes whose clients read in one way, and expect that to be linearizable.
func cluster(path string, get func(*Store, context.Context, string) (string, error)) inprocess.Cluster[*Store] {
	return inprocess.Cluster[*Store]{
		Start: func(ctx context.Context, n *inprocess.Node) (*Store, error) {
			addr := func(name string) net.Addr { return inprocess.Addr(name) }
			return Open(ctx, Config{Name: n.Name, Peers: n.Peers, Packets: n.Packets, Addr: addr, Files: n.Files, Log: n.Log})
		},
		Do: func(ctx context.Context, s *Store, op inprocess.Op) (value string, err error) {
			if op.F == "read" {
				value, err = get(s, ctx, op.Key)
			} else {
				err = s.Put(ctx, op.Key, op.Value)
			}
			if errors.Is(err, ErrNotServed) {
				return "", inprocess.ErrRefused
			}
			return value, err
		},
		Leads: (*Store).Leads, // every node accepts writes
		Reads: map[string]stalemate.Level{path: "linearizable"},
	}
}

func TestReadIndexIsLinearizable(t *testing.T) {
	cluster("read-index", (*Store).Get).Hunt(t, 5*time.Second)
}

// In this schedule, a write that a follower passes on reaches the leader twice.
func TestARepeatedProposalIsAppliedOnce(t *testing.T) {
	cluster("read-index", (*Store).Get).Replay(t, "testdata/repeated-proposal.txt")
}

// A hunt found this schedule. With Replay in place of Search, this test would fail with the same text.
func TestADeposedLeaderServesStaleReads(t *testing.T) {
	schedule := flag.Lookup("stalemate.schedule").Value // it takes any text
	defer func(before string) { _ = schedule.Set(before) }(schedule.String())
	_ = schedule.Set("testdata/deposed-leader.txt")

	outcome := cluster("if-leader", (*Store).GetIfLeader).Search(t, time.Minute)
	if len(outcome.Findings) == 0 {
		t.Fatal(outcome.Summary)
	}
	found := outcome.Findings[0]
	t.Log(found.Text)
	isDeposed := func(i stalemate.Incident) bool { return i.DeposedLeader }
	if found.Result == nil || !slices.ContainsFunc(found.Result.Incidents, isDeposed) {
		t.Error("the finding shows no deposed leader")
	}
}
