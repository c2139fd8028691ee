package main

import (
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestARunFailsOnlyIfItNamesTheNode(t *testing.T) {
	run := func(kept checker.Answer, stale int, episodes ...checker.Episode) *checker.Verdict {
		return verdicttest.OfHistory(verdicts.HistoryResult{
			Paths: map[string]*verdicts.PathResult{"get": {Staleness: verdicts.Staleness{StaleReads: stale}, Kept: kept}}, Episodes: episodes,
			Tested: &checker.Tested{LeaderChanges: []checker.LeaderChange{{Reads: 4}, {Reads: 5}}},
		})
	}
	got := subject{name: "store"}.formatRow("get", []*checker.Verdict{
		run(checker.Violated, 7, checker.Episode{Path: "get", Node: "n1"}),
		run(checker.Violated, 3, checker.Episode{Path: "other", Node: "n1"}),
		run(checker.Undecided, 0), run(checker.Holds, 0), run(checker.Holds, 1),
	})
	if want := "| store | `get` | 5 | 1 | 2 | 1 | 2 | 9 |\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAPathThatMayLagFailsOnlyWithADeposedLeader(t *testing.T) {
	run := func(linearizable checker.Answer, deposed bool) *checker.Verdict {
		return verdicttest.OfHistory(verdicts.HistoryResult{
			PathResult: verdicts.PathResult{
				Kept: checker.Holds, Levels: map[checker.Level]checker.Answer{checker.Linearizable: linearizable},
			},
			Episodes: []checker.Episode{{Path: "fetch", Node: "b1", DeposedLeader: deposed}},
			Tested:   &checker.Tested{},
		})
	}
	got := subject{name: "kafka", mayLag: true}.formatRow("fetch", []*checker.Verdict{run(checker.Violated, true), run(checker.Violated, false), run(checker.Holds, false)})
	if want := "| kafka | `fetch` | 3 | 1 | 1 | 0 | 0 | 0 |\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
