package capital

import (
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestNamesKeepTheirCase(t *testing.T) {
	v := verdicttest.OfHistory(verdicts.HistoryResult{
		PathResult: verdicts.PathResult{Levels: map[verdicts.Level]verdicts.Answer{verdicts.Serializable: verdicts.Violated}},
		Tested:     &verdicts.Tested{NotRestarted: []verdicts.NotRestarted{{Node: "one"}}},
		Paths:      map[string]*verdicts.PathResult{"a": {Staleness: verdicts.Staleness{Nodes: []verdicts.Share{{Name: "east-a"}}}}},
	})
	for text, want := range map[string]string{
		"":                         "",
		"staleness is unknown":     "Staleness is unknown",
		"compare-and-set failed":   "Compare-and-set failed",
		"undecided":                "Undecided",
		"serializable is broken":   "serializable is broken",
		"one did not restart":      "one did not restart",
		"east-a, a deposed leader": "east-a, a deposed leader",
		"n7 answered nothing":      "n7 answered nothing",
		"été is a name":            "été is a name",
	} {
		if got := UnlessName(text, v); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
