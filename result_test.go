package stalemate_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

func TestAStoryIsOnlyOneOfTheIncidents(t *testing.T) {
	file := filepath.Join(t.TempDir(), "history.edn")
	if err := os.WriteFile(file, []byte(script.EDN(t, `
		0: invoke txn [[:append 2 1] [:r 0 nil] [:append 2 2] [:r 1 nil]]
		1: txn [[:append 1 1] [:r 2 nil] [:append 1 2]] info
		0: ok txn [[:append 2 1] [:r 0 []] [:append 2 2] [:r 1 [1 2]]]
		0: invoke txn [[:r 0 nil] [:append 0 1] [:append 2 3] [:r 2 nil]]
		2: invoke txn [[:append 0 2] [:r 1 nil] [:r 1 nil]]
		0: ok txn [[:r 0 [2]] [:append 0 1] [:append 2 3] [:r 2 [1 2 3]]]
		2: ok txn [[:append 0 2] [:r 1 [1 2]] [:r 1 [1 2]]]
		2: txn [[:r 1 [1]]]`)), 0o600); err != nil {
		t.Fatal(err)
	}
	r, err := stalemate.CheckFile(t.Context(), file, stalemate.Options{})
	if err != nil {
		t.Fatal(err)
	}
	stories := r.Verdict.OtherDivergences
	if len(stories) != 1 || r.Incidents[0].Text != stories[0].Text {
		t.Fatalf("expected an incident that is made from a story, found %+v", r.Incidents)
	}
	if got, want := len(r.Incidents), len(r.Verdict.Episodes)+len(stories); got != want {
		t.Errorf("got %d incidents, want %d: %+v", got, want, r.Incidents)
	}
}
