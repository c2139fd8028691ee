package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
	"github.com/stalemate-io/stalemate/internal/crashimage"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The planted store is a small Raft server. Its variable BUG switches a bug on.
func TestDefaultsCatchAStaleLeaderAndBlameNoCorrectOne(t *testing.T) {
	needs.Declare(t, needs.Long, needs.Servers)
	file, err := planted.Build(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	run := func(bug planted.Bug, flags ...string) *verdicts.Verdict {
		t.Setenv("BUG", string(bug))
		store := runtest.Store(t)
		out, code := stalemate(t, "", append([]string{"run", file, "--faults", "isolate-leader,pause-leader", "--store", store}, flags...)...)
		if code > exitUndecided {
			t.Fatalf("exit code %d: %s", code, out)
		}
		return readVerdict(t, filepath.Join(store, "latest"))
	}

	v := run(planted.LeaseRead, "--time", "2m", "--stop-on-violation")
	if v.Kept != verdicts.Violated || len(v.Episodes) == 0 || v.Episodes[0].Node == "" || v.Lost != nil {
		t.Errorf("with the bug: %s: %s; episodes %+v", v.Kept, v.Reason, v.Episodes)
	}
	v = run(planted.None, "--time", "8s")
	if v.Kept == verdicts.Violated || v.StaleReads > 0 || len(v.Tested.Faults) == 0 {
		t.Errorf("without the bug: %s: %s; tested %+v", v.Kept, v.Reason, v.Tested)
	}
}

// With the bug, a node that dies between the two operations of the crash point replays a stale segment of its log.
func TestAScheduleCrashesANodeExactlyAtItsPoint(t *testing.T) {
	needs.Declare(t, needs.Servers)
	dir, file := plantStaleSegment(t)
	for point, isFatal := range map[string]bool{"rename wal.tmp after fsync wal.tmp": true, "remove wal.* after fsync *.data": false} {
		schedule := filepath.Join(dir, "schedule.txt")
		text := "at 0s for 10ms kill-node on follower " + point + "\nat 0s for 2m await event\nat 10ms for 2m await recovery\n"
		if err := os.WriteFile(schedule, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		out, _ := stalemate(t, "", "run", file, "--schedule", schedule, "--store", dir)
		v := readVerdict(t, filepath.Join(dir, "latest"))
		if len(v.Tested.Faults) != 1 || (len(v.Tested.NotRestarted) > 0) != isFatal || strings.HasPrefix(out, "FAIL") {
			t.Errorf("%s: %s", point, out)
		}
	}
}

// With the bug, a crash between two steps of a compaction leaves a log that the node cannot read.
func TestAHuntFindsABugInACrashImageWhichOneCommandRepeats(t *testing.T) {
	needs.Declare(t, needs.Long, needs.Servers)
	dir, file := plantStaleSegment(t)
	hunt := filepath.Join(dir, "hunt")
	out, code := stalemate(t, "", "hunt", file, "--time", "5m", "--faults", "kill-all,isolate-node", "--stop-on-violation", "--shrink-for", "0", "--repeat", "0", "--out", hunt)
	images, _ := filepath.Glob(filepath.Join(hunt, "findings", "*", crashimage.FileName))
	if code != exitUndecided || len(images) == 0 || !strings.Contains(out, "a node does not restart: panic") {
		t.Fatalf("exit code %d: %s", code, out)
	}

	out, code = stalemate(t, "", "run", file, "--crash-image", images[0], "--store", dir)
	if v := readVerdict(t, filepath.Join(dir, "latest")); code != exitUndecided || len(v.Tested.NotRestarted) != 1 {
		t.Errorf("with the bug, exit code %d: %s", code, out)
	}
	out, code = stalemate(t, "", "run", "etcd", "--crash-image", images[0], "--store", dir)
	if code != exitUsage || !strings.Contains(out, "the image is of zoo") {
		t.Errorf("with another system, exit code %d: %s", code, out)
	}
}

// plantStaleSegment builds the planted store in a new folder, and switches that bug of recovery on.
func plantStaleSegment(t *testing.T) (dir, experimentFile string) {
	t.Helper()
	if err := places.FindDisks(t.Context(), systems.Processes); err != nil {
		t.Skip(err)
	}
	dir = runtest.Store(t)
	experimentFile, err := planted.Build(t.Context(), dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("BUG", string(planted.StaleSegment))
	return dir, experimentFile
}
