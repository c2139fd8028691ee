//go:build linux && amd64

package kvserver

import (
	"flag"
	"strings"
	"testing"
	"time"
)

// lateSnapshotPanic is a bug of hashicorp/raft: a follower installs a snapshot that arrives after a newer
// one, and then lacks the entries between the two.
const lateSnapshotPanic = "panic: log not found"

func TestLateSnapshotCrashesAFollower(t *testing.T) {
	t.Setenv("STALEMATE_REPORTS", t.TempDir())
	schedule := flag.Lookup("stalemate.schedule").Value
	before := schedule.String()
	defer func() {
		if err := schedule.Set(before); err != nil {
			t.Error(err)
		}
	}()
	_ = schedule.Set("testdata/late-snapshot.txt") // it takes any text
	strict := cluster
	strict.Ignore = nil
	found := strict.Search(t, 3*time.Minute)
	if len(found.Findings) == 0 || !strings.Contains(found.Findings[0].Symptom, lateSnapshotPanic) {
		t.Fatalf("expected %q, found %+v", lateSnapshotPanic, found)
	}
	t.Log(found.Summary)
}
