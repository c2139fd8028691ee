package main

import (
	"path/filepath"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
)

// The planted store is a small Raft server. Its variable BUG switches a bug on.
func TestDefaultsCatchAStaleLeaderAndBlameNoCorrectOne(t *testing.T) {
	needs.Declare(t, needs.Long, needs.Servers)
	file, err := planted.Build(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	run := func(bug planted.Bug, flags ...string) *checker.Verdict {
		t.Setenv("BUG", string(bug))
		store := runtest.Store(t)
		out, code := stalemate(t, "", append([]string{"run", file, "--faults", "isolate-leader,pause-leader", "--store", store}, flags...)...)
		if code > exitUndecided {
			t.Fatalf("exit code %d: %s", code, out)
		}
		return readVerdict(t, filepath.Join(store, "latest"))
	}

	v := run(planted.LeaseRead, "--time", "2m", "--stop-on-violation")
	if v.Kept != checker.Violated || len(v.Episodes) == 0 || v.Episodes[0].Node == "" || v.Lost != nil {
		t.Errorf("with the bug: %s: %s; episodes %+v", v.Kept, v.Reason, v.Episodes)
	}
	v = run(planted.None, "--time", "8s")
	if v.Kept == checker.Violated || v.StaleReads > 0 || len(v.Tested.Faults) == 0 {
		t.Errorf("without the bug: %s: %s; tested %+v", v.Kept, v.Reason, v.Tested)
	}
}
