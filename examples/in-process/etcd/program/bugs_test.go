package program

import (
	"flag"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	compactionPanic  = "panic: error scanning unapplied entries"
	lostEntriesPanic = "panic: tocommit"
)

// After a restart, etcd compacts its log before Raft knows that the log has been applied. An election in between
// looks for the first entry.
func TestOneMemberCanPanicAfterARestart(t *testing.T) {
	c := cluster
	c.Nodes = []string{"n1"}
	c.Leads = nil
	expectPanic(t, c, "testdata/slow-restarts.txt", compactionPanic)
}

// After a kill, etcd takes all entries in its log for durable, including entries that it has not
// synced. It acknowledges them, and a power loss then drops them.
func TestAFollowerCanLoseEntriesThatItHasAcknowledged(t *testing.T) {
	expectPanic(t, cluster, "testdata/kill-then-power-loss.txt", lostEntriesPanic)
}

func expectPanic(t *testing.T, c inprocess.Cluster[*clientv3.Client], file, want string) {
	t.Setenv("STALEMATE_REPORTS", t.TempDir())
	schedule := flag.Lookup("stalemate.schedule").Value
	before := schedule.String()
	defer func() {
		if err := schedule.Set(before); err != nil {
			t.Error(err)
		}
	}()
	_ = schedule.Set(file) // it takes any text
	c.Ignore = nil
	found := c.Search(t, 5*time.Minute)
	if len(found.Findings) == 0 || !strings.Contains(found.Findings[0].Symptom, want) || !found.Findings[0].Exact {
		t.Fatalf("expected %q, found %+v", want, found)
	}
	t.Log(found.Findings[0].Text, "\n", found.Summary)
}
