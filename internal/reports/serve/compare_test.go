package serve

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

const (
	freshStory     = "default every=1s; 0: a write x 1; 0: a write x 2; 1: c read x 2"
	divergentStory = freshStory + "; 1: c read x 1"
	oneLeader      = "0s members a b role=instance; 1s a leads; 2s a works; 3s a resigns; 4s b leads; 5s b works; 6s b resigns"
	twoLeaders     = "0s members a b role=instance; 1s a leads; 2s b leads; 3s b works; 4s a works; 5s a resigns; 6s b resigns"
)

// judgedStory returns the verdict of a story, with the final answer that the command gives.
func judgedStory(t *testing.T, story string) *verdicts.Verdict {
	t.Helper()
	v, err := checker.Check(t.Context(), script.History(t, story), checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return judge.Rule(t.Context(), judge.Subject{}, v, judge.Options{}).Verdict
}

func TestRunsAreRankedAsDiffRanksThem(t *testing.T) {
	undecided := judgedStory(t, freshStory)
	undecided.Final.Answer = verdicts.Undecided
	for _, c := range []struct {
		older, newer *verdicts.Verdict
		want         string
	}{
		{judgedStory(t, oneLeader), judgedStory(t, twoLeaders), "The newer run is worse. The result went from PASS (one leader) to FAIL (two leaders)."},
		{judgedStory(t, twoLeaders), judgedStory(t, oneLeader), "The newer run is better."},
		{judgedStory(t, freshStory), judgedStory(t, divergentStory), "The newer run is worse."},
		{judgedStory(t, freshStory), judgedStory(t, freshStory), "Neither run is better. Both have the result PASS (linearizable)."},
		{judgedStory(t, divergentStory), undecided, "It is not known which run is better."},
	} {
		if got, _ := rankRuns(&run{Verdict: c.older}, &run{Verdict: c.newer}); !strings.HasPrefix(got, c.want) {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

// storeOfStories returns a store with a run for each story, which has the story's name.
func storeOfStories(t *testing.T, stories map[string]string) string {
	t.Helper()
	store := t.TempDir()
	for name, story := range stories {
		text, err := json.Marshal(judgedStory(t, story))
		if err != nil {
			t.Fatal(err)
		}
		if err := aRun(t, store, name, "own", 1, len(lines), true).WriteFile(runs.VerdictFile, text); err != nil {
			t.Fatal(err)
		}
	}
	return store
}
