package stalemate_test

import (
	"html"
	"os"
	"path/filepath"
	"strings"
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

func TestAdviceInGoNamesOptionsThatWork(t *testing.T) {
	h := script.History(t, "default every=1s; 0: a write x 1; 0: a write x 2; 1: b read x 1; 1: b read x 2")
	r, err := stalemate.Check(t.Context(), h, stalemate.Options{Policy: "none"})
	if err != nil {
		t.Fatal(err)
	}
	var page strings.Builder
	if err := r.WriteReport(&page); err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{r.String(), html.UnescapeString(page.String())} {
		if !strings.Contains(text, `Options{Require: "ordered-lag"}`) || strings.Contains(text, "--require") {
			t.Errorf("want an option and no flag in: %.2000s", text)
		}
	}
	r, err = stalemate.Check(t.Context(), h, stalemate.Options{Policy: "none", Require: "ordered-lag"})
	if err != nil || r.Answer != stalemate.Holds || strings.Contains(r.String(), " --") {
		t.Errorf("%v: %s", err, r)
	}
}
