package requirementtest

import (
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/testing/asyncstore"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func checkStory(t *testing.T, story *asyncstore.Story, o checker.Options) *checker.Verdict {
	t.Helper()
	v, err := checker.CheckWithLog(t.Context(), script.History(t, story.Steps...), logOf(t, story), o)
	if err != nil {
		t.Fatalf("%v\n%s", err, story)
	}
	return v
}

// logOf returns the system's own log, or nil if the story has none.
func logOf(t *testing.T, story *asyncstore.Story) *histories.Log {
	t.Helper()
	if story.Log == "" {
		return nil
	}
	log, err := histories.ReadLog(strings.NewReader(story.Log), "log.jsonl")
	if err != nil {
		t.Fatalf("%v\n%s", err, story)
	}
	return log
}

func TestDecisionsAboutLossesAgreeWithTheStore(t *testing.T) {
	t.Parallel()
	const stories = 30_000
	failed := failures{}
	defer failed.logCounts(t)
	var healthy, cleared, shown, proven int
	for seed := range uint64(scale.Count(t, stories)) {
		story := asyncstore.Generate(seed)
		v := checkStory(t, story, checker.Options{Promise: checker.None})
		if v.ProvenLosses() > len(story.Discarded) {
			failed.add(t, "more writes are proven lost than were discarded", story.String())
		}
		if story.ShowsLoss && (policy.Measure(lostWrites, v) == checker.Holds || policy.Measure(divergence, v) == checker.Holds) {
			failed.add(t, "a condition holds although the leader lacked a lost write", story.String())
		}
		status := v.JudgeLoss().Status
		if len(story.Discarded) == 0 {
			healthy++
		}
		if len(story.Discarded) == 0 && status == verdicts.LossNone {
			cleared++
		}
		if story.ShowsLoss {
			shown++
		}
		if story.ShowsLoss && status == verdicts.LossProven {
			proven++
		}
	}
	// A checker that decided nothing would have these properties too.
	t.Logf("%d of %d stores without a loss are cleared, and %d of %d losses that a leader shows are proven", cleared, healthy, proven, shown)
	if 4*cleared < 3*healthy || 2*proven < shown {
		t.Error("too few histories are decided")
	}
}

func TestFactsDoNotDependOnWhatIsRequired(t *testing.T) {
	t.Parallel()
	requirements := []checker.Options{
		{Promise: checker.Linearizable}, {Promise: checker.OrderedLag}, {Promise: checker.MonotonicReads},
		{Promises: map[string]checker.Level{"p": checker.Linearizable, "q": checker.None}},
	}
	for seed := range uint64(scale.Count(t, 10_000)) {
		story := asyncstore.Generate(seed)
		want := checkStory(t, story, checker.Options{Promise: checker.None})
		for _, o := range requirements {
			got := checkStory(t, story, o)
			hasSameLosses := got.JudgeLoss() == want.JudgeLoss() && got.Facts.UnexplainedMisses == want.Facts.UnexplainedMisses
			hasSameLeaders := policy.Measure(staleLeader, got) == policy.Measure(staleLeader, want) && len(got.Facts.DeposedLeaders) == len(want.Facts.DeposedLeaders)
			if !hasSameLosses || !hasSameLeaders || !slices.Equal(got.LookStuck, want.LookStuck) {
				t.Fatalf("seed %d, %+v: got %+v, %+v and %q\nwant %+v, %+v and %q\n%s",
					seed, o, got.JudgeLoss(), got.Facts, got.LookStuck, want.JudgeLoss(), want.Facts, want.LookStuck, story)
			}
		}
	}
}
