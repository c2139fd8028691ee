package main

import (
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestARunFailsOnlyIfItNamesTheNode(t *testing.T) {
	run := func(kept verdicts.Answer, stale int, episodes ...verdicts.Episode) *verdicts.Verdict {
		return verdicttest.OfHistory(verdicts.HistoryResult{
			Paths: map[string]*verdicts.PathResult{"get": {Staleness: verdicts.Staleness{StaleReads: stale}, Kept: kept}}, Episodes: episodes,
			Tested: &verdicts.Tested{LeaderChanges: []verdicts.LeaderChange{{Reads: 4}, {Reads: 5}}},
		})
	}
	got := subject{name: "store"}.formatRow("get", []*verdicts.Verdict{
		run(verdicts.Violated, 7, verdicts.Episode{Path: "get", Node: "n1"}),
		run(verdicts.Violated, 3, verdicts.Episode{Path: "other", Node: "n1"}),
		run(verdicts.Undecided, 0), run(verdicts.Holds, 0), run(verdicts.Holds, 1),
	})
	if want := "| store | `get` | 5 | 1 | 2 | 1 | 2 | 9 |\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAPathThatMayLagFailsOnlyWithADeposedLeader(t *testing.T) {
	run := func(linearizable verdicts.Answer, deposed bool) *verdicts.Verdict {
		return verdicttest.OfHistory(verdicts.HistoryResult{
			PathResult: verdicts.PathResult{
				Kept: verdicts.Holds, Levels: map[verdicts.Level]verdicts.Answer{verdicts.Linearizable: linearizable},
			},
			Episodes: []verdicts.Episode{{Path: "fetch", Node: "b1", DeposedLeader: deposed}},
			Tested:   &verdicts.Tested{},
		})
	}
	got := subject{name: "kafka", mayLag: true}.formatRow("fetch", []*verdicts.Verdict{run(verdicts.Violated, true), run(verdicts.Violated, false), run(verdicts.Holds, false)})
	if want := "| kafka | `fetch` | 3 | 1 | 1 | 0 | 0 | 0 |\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
