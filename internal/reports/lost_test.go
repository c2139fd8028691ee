package reports

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Reads may all have been fine, and writes lost anyway.
func TestALostWriteFailsAlthoughEveryPathHeld(t *testing.T) {
	v := verdicttest.OfHistory(verdicts.HistoryResult{
		PathResult: verdicts.PathResult{
			Class: verdicts.ClassLinearizable, Kept: verdicts.Holds,
			Reason: "1 of 9 acknowledged writes is lost; every read saw the newest acknowledged write",
			Lost:   &verdicts.Lost{Writes: 1, Acknowledged: 9},
		},
		Paths: map[string]*verdicts.PathResult{"get": {Class: verdicts.ClassLinearizable, Kept: verdicts.Holds, Promise: verdicts.Linearizable}},
	})
	var b strings.Builder
	if err := Text(&b, "run", v, TextOptions{}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"FAIL: 1 of 9 acknowledged writes is lost.", "lost writes     1 of 9 acknowledged"} {
		if !strings.Contains(strings.ReplaceAll(b.String(), "\n", " "), want) {
			t.Errorf("it does not say %q:\n%s", want, b.String())
		}
	}
	v.Lost.Writes = 0
	b.Reset()
	if err := Text(&b, "run", v, TextOptions{}); err != nil || !strings.Contains(b.String(), "required and held: linearizable on path get") {
		t.Errorf("%v without a lost write:\n%s", err, b.String())
	}
}

// A client's cache may contradict others. The text says why that passes.
func TestAPathThatMayContradictOthersIsNamed(t *testing.T) {
	v := verdicttest.OfHistory(verdicts.HistoryResult{
		PathResult: verdicts.PathResult{Class: verdicts.ClassDivergent, Kept: verdicts.Holds, Reason: "watch: two orders"},
		Paths: map[string]*verdicts.PathResult{
			"get":   {Class: verdicts.ClassOrderedLag, Kept: verdicts.Holds, Promise: verdicts.OrderedLag},
			"watch": {Class: verdicts.ClassDivergent, Kept: verdicts.Holds, Promise: verdicts.MonotonicReads, Reason: "two orders"},
		},
	})
	var b strings.Builder
	want := "verdict divergent on path watch; required and held: ordered-lag on path get; monotonic-reads on path watch"
	if err := Text(&b, "run", v, TextOptions{}); err != nil || !strings.Contains(strings.Join(strings.Fields(b.String()), " "), want) {
		t.Errorf("%v; want %q:\n%s", err, want, b.String())
	}
}

// Earlier releases stored the count of lost writes and the rest of the reason as one text.
func TestAStoredVerdictKeepsItsReasonBesidesTheLoss(t *testing.T) {
	const path = `"verdict": "divergent", "kept": "violated", "lost": {"writes": 1, "acknowledged": 9},
		"reason": "1 of 9 acknowledged writes is lost; a read went back"`
	v, err := migrate.ParseVerdict([]byte(`{"format": 1, `+path+`, "paths": {"get": {`+path+`}}}`), "verdict.json")
	if err != nil {
		t.Fatal(err)
	}
	for _, of := range []*verdicts.PathResult{&v.PathResult, v.Paths["get"]} {
		if got := WithoutLost(of); got != "a read went back" {
			t.Errorf("got %q, want the rest of %q", got, of.Reason)
		}
	}
}
