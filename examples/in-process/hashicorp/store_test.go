package hashicorp

import (
	"context"
	"errors"
	"flag"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
)

// cluster returns three nodes whose clients read in one way, and expect that to be linearizable.
func cluster(path string, get func(*Store, string) (string, error)) inprocess.Cluster[*Store] {
	return inprocess.Cluster[*Store]{
		Start: func(ctx context.Context, n *inprocess.Node) (*Store, error) {
			return Open(ctx, Config{Name: n.Name, Peers: n.Peers, Listener: n.Listener, Dial: n.Dial, Files: n.Files, Log: n.Log.Writer()})
		},
		Do: func(_ context.Context, s *Store, op inprocess.Op) (value string, err error) {
			if op.F == "read" {
				value, err = get(s, op.Key)
			} else {
				err = s.Put(op.Key, op.Value)
			}
			if errors.Is(err, raft.ErrNotLeader) {
				return "", inprocess.ErrRefused
			}
			return value, err
		},
		Reads: map[string]stalemate.Level{path: "linearizable"},
	}
}

func TestReadsAfterABarrierAreLinearizable(t *testing.T) {
	cluster("barrier", (*Store).Get).Hunt(t, 5*time.Second)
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
