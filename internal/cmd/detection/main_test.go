package main

import (
	"testing"

	"github.com/stalemate-io/stalemate/checker"
)

func TestARunFailsOnlyIfItNamesTheNode(t *testing.T) {
	run := func(kept checker.Answer, stale int, episodes ...checker.Episode) *checker.Verdict {
		return &checker.Verdict{
			Paths: map[string]*checker.Verdict{"get": {Kept: kept, StaleReads: stale}}, Episodes: episodes,
			Tested: &checker.Tested{LeaderChanges: []checker.LeaderChange{{Reads: 4}, {Reads: 5}}},
		}
	}
	got := row("store", "get", []*checker.Verdict{
		run(checker.Violated, 7, checker.Episode{Path: "get", Node: "n1"}),
		run(checker.Violated, 3, checker.Episode{Path: "other", Node: "n1"}),
		run(checker.Undecided, 0), run(checker.Holds, 0), run(checker.Holds, 1),
	})
	if want := "| store | `get` | 5 | 1 | 2 | 1 | 2 | 9 |\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
