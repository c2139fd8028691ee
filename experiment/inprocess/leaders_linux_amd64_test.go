package inprocess_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// At most one node leads at any time. n1 leads until it is killed, and comes back as a follower that lags for a while.
// Later it leads again, but only for one write. The nodes share variables in place of a protocol.
func TestAShortReignIsNotMissed(t *testing.T) {
	needs.Declare(t, needs.Slow)
	var mu sync.Mutex
	values := map[string]string{}
	atKill := map[string]string{}
	var killed time.Time
	reigned := false
	between := func(from, to float64) bool {
		s := time.Since(killed).Seconds()
		return !killed.IsZero() && from <= s && s < to
	}
	c := inprocess.Cluster[string]{
		Start: func(ctx context.Context, n *inprocess.Node) (string, error) {
			context.AfterFunc(ctx, func() {
				mu.Lock()
				defer mu.Unlock()
				killed = time.Now()
			})
			return n.Name, nil
		},
		Do: func(_ context.Context, node string, op inprocess.Op) (string, error) {
			mu.Lock()
			defer mu.Unlock()
			switch {
			case op.F == "read" && node == "n1" && between(0, 2):
				return atKill[op.Key], nil
			case op.F == "read":
				return values[op.Key], nil
			case node == "n1" && killed.IsZero():
				atKill[op.Key] = op.Value
			case node == "n2" && between(1, 4), node == "n3" && between(7, 1000):
			case node == "n1" && between(5, 6) && !reigned && strings.HasPrefix(op.Key, "k"):
				reigned = true
			default:
				return "", inprocess.ErrRefused
			}
			values[op.Key] = op.Value
			return "", nil
		},
	}
	c.Settings = map[string]string{"seed": "1", "rate": "200", "clients": "3"}
	expectLeaders(t, c, "at 2s for 300ms kill-node n1", "n1 n2 n1 n3")
}

// n1 leads, then n2, then n1 again, and each tells the truth. The bug is that n1 has then lost the writes of n2.
func TestANodeWithoutTermsIsElectedAgain(t *testing.T) {
	needs.Declare(t, needs.Slow)
	var mu sync.Mutex
	values := map[string]map[string]string{"n1": {}, "n2": {}}
	var killed time.Time // the kill of n3 only starts the script
	leads := func(node string) (uint64, bool) {
		mu.Lock()
		defer mu.Unlock()
		s := time.Since(killed).Seconds()
		return 0, (node == "n1" && (killed.IsZero() || s > 2.9)) || (node == "n2" && 2 < s && s < 2.8)
	}
	c := inprocess.Cluster[string]{
		Leads: leads,
		Start: func(ctx context.Context, n *inprocess.Node) (string, error) {
			context.AfterFunc(ctx, func() {
				mu.Lock()
				defer mu.Unlock()
				killed = time.Now()
			})
			return n.Name, nil
		},
		Do: func(_ context.Context, node string, op inprocess.Op) (string, error) {
			if _, ok := leads(node); !ok {
				return "", inprocess.ErrRefused
			}
			mu.Lock()
			defer mu.Unlock()
			if op.F == "write" {
				values[node][op.Key] = op.Value
				values["n2"][op.Key] = op.Value
			}
			return values[node][op.Key], nil
		},
	}
	c.Settings = map[string]string{"seed": "3", "leads-every": "1s", "rate": "20", "keys": "20"}
	expectLeaders(t, c, "at 2.3s for 300ms kill-node n3", "n1 n2 n1")
}

// expectLeaders plays a schedule under which reads are stale, but never a deposed leader's.
func expectLeaders(t *testing.T, c inprocess.Cluster[string], schedule, want string) {
	t.Helper()
	keepReportsAside(t)
	c.Settings["time"] = "12s"
	c.Settings["schedule"] = filepath.Join(t.TempDir(), "schedule.txt")
	if err := os.WriteFile(c.Settings["schedule"], []byte(schedule), 0o600); err != nil {
		t.Fatal(err)
	}
	v := c.Run(t, "none").Verdict
	var leaders []string
	for _, term := range v.Leaders {
		leaders = append(leaders, term.Node)
	}
	if got := strings.Join(leaders, " "); got != want || v.StaleReads == 0 {
		t.Errorf("%d stale reads, and the leaders %s, want %s", v.StaleReads, got, want)
	}
	for _, e := range v.Episodes {
		if e.DeposedLeader {
			t.Error(e.Text)
		}
	}
}
