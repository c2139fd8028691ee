package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
)

// The planted store is a small Raft server. Its variable BUG switches a bug on.
func TestDefaultsCatchAStaleLeaderAndBlameNoCorrectOne(t *testing.T) {
	const source = "../../../shared/corpus/planted"
	if _, err := os.Stat(source); err != nil || testing.Short() {
		t.Skip("needs the corpus, and no -short")
	}
	dir := copyOfRun(t, source)
	if out, err := exec.Command("go", "build", "-C", dir, "-buildvcs=false").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	run := func(bug string, flags ...string) *checker.Verdict {
		t.Setenv("BUG", bug)
		store := t.TempDir()
		out, code := stalemate(t, "", append([]string{"run", filepath.Join(dir, "zoo.yaml"), "--faults", "isolate-leader,pause-leader", "--store", store}, flags...)...)
		if code > exitUndecided {
			t.Fatalf("exit code %d: %s", code, out)
		}
		return readVerdict(t, filepath.Join(store, "latest"))
	}

	v := run("lease-read", "--time", "2m", "--stop-on-violation")
	if v.Kept != checker.Violated || len(v.Episodes) == 0 || v.Episodes[0].Node == "" || v.Lost != nil {
		t.Errorf("with the bug: %s: %s; episodes %+v", v.Kept, v.Reason, v.Episodes)
	}
	v = run("", "--time", "8s")
	if v.Kept == checker.Violated || v.StaleReads > 0 || len(v.Tested.Faults) == 0 {
		t.Errorf("without the bug: %s: %s; tested %+v", v.Kept, v.Reason, v.Tested)
	}
}
