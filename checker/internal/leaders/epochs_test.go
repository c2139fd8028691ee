package leaders_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// leads and followsIn return the fields of an answer with a role and an epoch.
func leads(epoch int) string     { return fmt.Sprintf(" said-role=leader said-epoch=%d; ", epoch) }
func followsIn(epoch int) string { return fmt.Sprintf(" said-role=follower said-epoch=%d; ", epoch) }

func TestAnAnswerInALowerEpochComesFromADeposedSide(t *testing.T) {
	first := "0.5s c read nil; 1s a write 1" + leads(1)
	forwarded := first + "3s c write 2" + followsIn(2)
	replaced := first + "3s b write 2" + leads(2)
	tryRules(t, []rule{
		{"a follower shows the new epoch", forwarded + "9s a read 1" + leads(1) + "9.1s b read 2" + leads(2), "yes", "yes"},
		{"its leader never answers", forwarded + "9s a read 1" + leads(1), "yes", "yes"},
		{"only followers showed both epochs", "1s c write 1" + followsIn(1) + "3s c write 2" + followsIn(2) + "9s a read 1" + leads(1), "yes", "yes"},
		{"an answer without a role shows it", first + "3s c write 2 said-epoch=2; 9s a read 1" + leads(1), "yes", "yes"},
		{"the election is recorded later", "0s a leads epoch=1; " + forwarded + "9s a read 1" + leads(1) + "10s b leads epoch=2", "yes", "yes"},
		{"the same, without its epoch", "0s a leads; " + forwarded + "9s a read 1" + leads(1) + "10s b leads", "yes", "yes"},
		{"its first answer comes after the next epoch", first + "3s c write 2" + leads(3) + "9s b read 1" + leads(2), "yes", "yes"},
		{"the first leader wins that next epoch", first + "3s a write 2" + leads(3) + "9s b read 1" + leads(2), "yes", "yes"},
		{"both other epochs are recorded", "0s a leads epoch=1; 1s a write 1; 2s c leads epoch=3; 3s c write 2; 9s b read 1" + leads(2), "yes", "yes"},
		{"a follower that is behind only lags", replaced + "9s c read 1" + followsIn(1), "no", "no"},
		{"its write went to the deposed leader", replaced + "9s c write 3" + followsIn(1), "no", "yes"},
		{"so did a write without a role", replaced + "9s c write 3 said-epoch=1", "no", "yes"},
		{"such a write begins no overlap", first + "2s b read 1" + leads(2) + "3s c write 2" + followsIn(1) + "9s a read 2" + leads(1), "no", "no"},
		{"the old leader is elected again meanwhile", replaced + "9s..9.5s a write 3" + leads(1) + "9.2s a write 4" + leads(3), "no", "yes"},
		{"it answers in its new epoch", replaced + "9s a write 3" + leads(3), "no", "no"},
		{"the winner first answers as follower", forwarded + "4s b read 2" + followsIn(2) + "5s b write 3" + leads(2) + "9s c read 2" + followsIn(2), "no", "no"},
		{"any node may have led in an epoch", forwarded + "4s b write 3" + leads(3) + "9s d read 2 said-epoch=2", "open", "open"},
	})
}

func TestAWriteInAnOldEpochDependsOnTheDeposedLeader(t *testing.T) {
	story := "1s a write 1" + leads(1) + "3s b write 3" + leads(2) + "4s c write 4%s8s b read 3" + leads(2) +
		"9s b write 5" + leads(2) + "9.1s b read 5" + leads(2)
	for _, answer := range []string{followsIn(1), " said-epoch=1; ", followsIn(0)} {
		if v := check(t, historyOf(t, fmt.Sprintf(story, answer))); v.JudgeLoss().Status == verdicts.LossNone {
			t.Errorf("%s: no write is lost", answer)
		}
	}
}

func TestAWriteInAnOldEpochTestsNoLeader(t *testing.T) {
	story := "1s a write 1" + leads(1) + "2s b read 1" + leads(2) + "3s c write 2%s4s a read nil fail"
	for epoch, want := range map[int]string{1: "yes", 2: "no"} {
		if got := answerTo(check(t, historyOf(t, fmt.Sprintf(story, followsIn(epoch)))), verdicts.AboutUntested); got != want {
			t.Errorf("epoch %d: untested is %q", epoch, got)
		}
	}
}

func TestTheOrderOfAnswersClearsNoStaleRead(t *testing.T) {
	const failback = "default said-role=leader; 1s a write 1; 3s b write 2; 5s a read 2; 6s a write 3; "
	tryRules(t, []rule{
		{"fresh reads", failback + "7s a read 3", "no", "no answer-order"},
		{"a stale read", failback + "7s a read 2", "open", "open"},
		{"with a guarantee", "0s guarantees answer-order; " + failback + "7s a read 2", "no", "no"},
	})
}

func TestAStaleReadShowsNoElectionOfAFormerLeader(t *testing.T) {
	const steppedDown = "default said-role=leader; 1s a write 1; 3s b write 2; 4s a read 1 said-role=follower; "
	tryRules(t, []rule{
		{"a fresh read", steppedDown + "7s a read 2", "no", "no"},
		{"a stale read", steppedDown + "7s a read 1", "open", "open"},
	})
}

func TestTransactionsMayGiveTheRoleForTheirKey(t *testing.T) {
	const twoLeaders = `default said-role=leader said-of-key=true; 1s a txn [[:append x 1]]; 2s b txn [[:append y 1]]
		5s a txn [[:r x [1]]]; 6s b txn [[:r y [1]] [:append y 2]]; `
	tryRules(t, []rule{
		{"each key has its leader", twoLeaders, "no", "no"},
		{"one is deposed", twoLeaders + "7s b txn [[:append x 2]]; 9s a txn [[:r x [1]]]", "yes answer-order", "yes answer-order"},
	})
	_, err := checker.Check(t.Context(), historyOf(t, twoLeaders+"7s a txn [[:r x [1]] [:r y [1 2]]]"), checker.Options{})
	if err == nil || !strings.Contains(err.Error(), "has several keys") {
		t.Errorf("a role for two keys: %v", err)
	}
}
