package checker_test

import (
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestAChangeThatAFolderLacksFollowsTheRulesAboutLostWrites(t *testing.T) {
	const (
		created  = "a leads; a create k {:name :n} -> {:zxid 1}; "
		failover = "start-kill a; 1s b leads; "
		lacks    = "b read k {:zxid 0}; "
	)
	for story, isKept := range map[string]bool{
		created + lacks:            true,
		created + failover + lacks: false,
		created + failover + lacks + "b read k {:zxid 1 :children [:n]}": true,
	} {
		h := script.History(t, story)
		v, err := checker.Check(t.Context(), h, checker.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if got := v.JudgeLoss(); (got.Status == verdicts.LossNone) != isKept {
			t.Errorf("%s: got %+v", story, got)
		}
		for _, about := range []verdicts.About{verdicts.AboutLostWrites, verdicts.AboutDivergence} {
			if answer, wasAsked := v.Verification(about); wasAsked != isKept || answer.Refusal != "" {
				t.Errorf("%s: the verifier was asked about %s: %v, and says %q", story, about, wasAsked, answer.Refusal)
			}
		}
		replay, err := verify.ReplayCoordination(h, nil)
		if err != nil {
			t.Fatal(err)
		}
		if refusal := replay.ReplayOfFolders().NoLostWrites(h, nil); (refusal == nil) != isKept {
			t.Errorf("%s: the verifier alone says %v", story, refusal)
		}
	}
}

// No rule finds the last read stale. But epoch 2 had begun nine seconds before it, so the session of its node was over.
func TestALimitOnStalenessCountsTheReadsThatOnlyTheOrderShowsToBeStale(t *testing.T) {
	h := script.History(t, `
		elect e {:name :l :session :s} -> {:zxid 1 :epoch 1}
		create j {:name :b :ephemeral true :session :s} -> {:zxid 2}
		elect e {:name :l :session :t} info
		1s create k {:name :a :epoch 2} -> {:zxid 5}
		b read k {:zxid 0}
		10s c read j {:zxid 2 :children [:b]}`)
	v, err := checker.Check(t.Context(), h, checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for _, about := range []verdicts.About{verdicts.AboutStaleness, verdicts.AboutP99Staleness} {
		for limit, want := range map[time.Duration]checker.Answer{time.Second: checker.Undecided, 10 * time.Second: checker.Holds} {
			if got, why := v.JudgeStaleness(about, limit); got != want {
				t.Errorf("%s of %s: got %s, since %s", about, limit, got, why)
			}
		}
	}
	if answer, wasAsked := v.Verification(verdicts.AboutStaleness); !wasAsked || answer.Refusal != "" {
		t.Errorf("the verifier was asked: %v, and says %q", wasAsked, answer.Refusal)
	}
}
