package serve

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestAPassWithAFindingIsNotGreen(t *testing.T) {
	const start = "default every=1s; a leads; 0: a write x 1; b leads; 0: b write x 2"
	for story, want := range map[string]fate{
		"1: b read x 2":                kept,
		"1: a read x 1; a claims":      keptWithFinding,
		"1: c read x 2; 1: c read x 1": keptWithFinding,
	} {
		v, err := checker.Check(t.Context(), script.History(t, start, story), checker.Options{Promise: verdicts.None})
		if err != nil {
			t.Fatal(err)
		}
		if got := resultOf("", v); !strings.HasPrefix(got.Word, "PASS") || got.Colour != want {
			t.Errorf("%s: got %s in the colour %s, want PASS in %s", story, got.Word, got.Colour, want)
		}
	}
}

func TestTheListSaysEachWordOnce(t *testing.T) {
	h := script.History(t, "default every=1s; 0: a write x 1; 0: a write x 2; 1: c read x 2; 1: c read x 1")
	v, err := checker.Check(t.Context(), h, checker.Options{Promise: verdicts.None})
	if err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	store := t.TempDir()
	if err := aRun(t, store, "nats", "nats", 0, len(lines), true).WriteFile(runs.VerdictFile, text); err != nil {
		t.Fatal(err)
	}
	aRun(t, store, "nightly", "redis", 1, len(lines), true)
	_, page, _ := serveStore(t, store).get("/")
	for _, want := range []string{
		`PASS</b> <span class="class divergent">divergent</span>`, `>nats</a> <span class="soft">sim · seed 0`,
		`>ordered lag</span>`, `>nightly</a> <span class="soft">redis · sim · seed 1`,
	} {
		if !strings.Contains(page, want) {
			t.Errorf("no %s in\n%s", want, page)
		}
	}
}
