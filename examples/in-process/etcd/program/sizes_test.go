package program

import (
	"flag"
	"strings"
	"testing"
	"time"
)

func TestOneMember(t *testing.T) {
	c := cluster
	c.Nodes = []string{"n1"}
	c.Ignore = []string{compactionPanic}
	c.Hunt(t, 30*time.Second)
}

// compactionPanic is a bug of etcd. After a restart it compacts its log before Raft knows that the log has been
// applied, and an election in between looks for the first entry.
const compactionPanic = "panic: error scanning unapplied entries"

func TestOneMemberCanPanicAfterARestart(t *testing.T) {
	t.Setenv("STALEMATE_REPORTS", t.TempDir())
	schedule := flag.Lookup("stalemate.schedule").Value
	defer schedule.Set(schedule.String())
	_ = schedule.Set("testdata/slow-restarts.txt") // it takes any text
	c := cluster
	c.Nodes = []string{"n1"}
	c.Leads = nil
	found := c.Search(t, 5*time.Minute)
	if len(found.Findings) == 0 || !strings.Contains(found.Findings[0].Symptom, compactionPanic) || !found.Findings[0].Exact {
		t.Fatalf("expected %q, found %+v", compactionPanic, found)
	}
	t.Log(found.Summary)
}

func TestFiveMembers(t *testing.T) {
	c := cluster
	c.Nodes = []string{"n1", "n2", "n3", "n4", "n5"}
	c.Hunt(t, 30*time.Second)
}
