package loss_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// requireVerifiedAbsenceOfLoss fails a test unless the checks find no loss, and the verifier confirms that.
func requireVerifiedAbsenceOfLoss(t *testing.T, o checker.Options, story string) {
	t.Helper()
	v, err := checker.Check(t.Context(), script.History(t, story), o)
	if err != nil {
		t.Fatal(err)
	}
	verification, isCovered := v.Verification(verdicts.AboutLostWrites)
	if v.JudgeLoss().Status != verdicts.LossNone || !isCovered || verification.Refusal != "" {
		t.Errorf("%s: got %+v and %+v, want a verified pass", story, v.JudgeLoss(), verification)
	}
}

// Each story passes, and no longer does once a part of it is replaced.
func TestWhatShowsThatAWriteSurvivedAFailover(t *testing.T) {
	t.Parallel()
	const (
		lacked   = "1s a write x 1; 2s a write x 2; 4s b write y 1; 5s c read x 1; 6s b write x 3; 7s c read x 3; "
		leaders  = "0s a leads; 3s b leads; "
		oneCount = leaders + "1s a write x 1 version=6; 1.5s a write y 1 version=7; 2s a write x 2 version=8; 4s b read x 1 version=6; "
		returns  = "0s b leads; 0.5s b write x 1 version=1; 1s a leads; 2s a write x 2 version=2; 3s..4s b write x 7 info; 9s b read x 1 version=1; " +
			"10s b resigns; 11s a write x 3 version=3; 12s b leads; 13s b write x 4 version=4; 14s b read x 4 version=4"
		ownCounts = leaders + "1s a write x 1 version=1; 1.5s a write y 1 version=1; 2s a write x 2 version=2; 4s b read x 1 version=1; "
	)
	for _, c := range []struct{ story, old, new string }{
		{leaders + lacked + "4.5s d read x 2", "4.5s d", "2.5s d"},
		{lacked + "4.5s d read x 2", "4.5s d", "2.5s d"},
		{leaders + lacked + "2.5s b read x 2", "2.5s b", "2.5s d"},
		{oneCount + "5s b write y 2 version=9; 6s b write x 3 version=10", "9; 6s b write x 3 version=10", "8; 6s b write x 3 version=9"},
		{oneCount + "2.5s..2.6s a write y 2 info; 6s b write x 3 version=10", "2.5s..2.6s", "0.5s..0.6s"},
		{ownCounts + "5s b write y 2 version=2; 6s b write x 3 version=3", "version=3", "version=4"},
		{returns, "b write x 7 info", "b write x 7 info; 5s..6s b write x 8 info"}, // b may have given them the versions 2 and 3
	} {
		o := checker.Options{Promise: checker.None}
		requireVerifiedAbsenceOfLoss(t, o, c.story)
		if story := strings.Replace(c.story, c.old, c.new, 1); lossOf(t, o, story).Status == verdicts.LossNone {
			t.Errorf("%s passes", story)
		}
	}
}

func TestALeaderThatIsElectedAgainMustHaveTheWritesOfItsEarlierTerm(t *testing.T) {
	t.Parallel()
	const forwarded = "0s a leads epoch=1; 1s a write x 1; 2s c write x 2; "
	for _, story := range []string{
		forwarded + "3s b leads epoch=2; 4s b read x 2; 8s a leads epoch=3; 9s a read x 1; 10s a write x 3; 11s a read x 3",
		forwarded + "3s b leads epoch=2; 4s b read x 2; 8s a leads epoch=3; 9s a read x 1",
		forwarded + "2.2s a leads epoch=2; 2.3s a read x 1; 2.4s a write x 3; 2.5s a read x 3",
	} {
		if got := lossOf(t, checker.Options{Promise: checker.None}, story); got.Status == verdicts.LossNone {
			t.Errorf("%s passes", story)
		}
	}
}

func TestTheLossOfAnAppendIsProvenByTheValuesThatLackIt(t *testing.T) {
	t.Parallel()
	const (
		texts = `1s a append x "a"; 2s a append x "b"; 4s b append x "c"; `
		lists = `1s a append x 1; 2s a append x 2; 4s b append x 3; `
		named = "0s a leads; 3s b leads; "
	)
	for story, want := range map[string]int{
		texts + `5s final-reads; 6s a read x "ac"; 7s b read x "ac"`:                                             1,
		lists + `5s final-reads; 6s b read x [1 3]`:                                                              1,
		texts + `5s final-reads; 6s b read x "c"`:                                                                2,
		named + texts + `5s b read x "ac" path=p; 6s b write x "z"; 7s b read x "z" path=p; b read x "z" path=q`: 1,
		named + texts + `5s b read x "ac"; 6s b read x "acb"`:                                                    0,
		texts + `5s final-reads; 6s a read x "abc"; 7s b read x "ac"`:                                            0,
		texts + `0.5s b write x "a" info; 5s final-reads; 6s b read x "ac"; 7s a read x "ca"`:                    0,
		texts + `3s b delete key=x; 5s final-reads; 6s b read x "c"; 7s a read x "ac"`:                           0,
	} {
		v, err := checker.Check(t.Context(), script.History(t, story), checker.Options{Promise: checker.None})
		if err != nil {
			t.Fatal(err)
		}
		if got := v.ProvenLosses(); got != want {
			t.Errorf("%s: %d writes are proven lost, want %d", story, got, want)
		}
		showsLoss := func(part *verdicts.PathResult) bool {
			return part.AnomalyCounts[verdicts.KindLost]+part.AnomalyCounts[verdicts.KindRolledBack] > 0
		}
		if hasProof := slices.ContainsFunc(v.Parts(), showsLoss); hasProof != (want > 0) {
			t.Errorf("%s: an anomaly shows a loss: %v", story, hasProof)
		}
	}
}

func TestATakeoverLeavesOnlyItsOwnKeyUnread(t *testing.T) {
	t.Parallel()
	const story = "0s a leads key=x; 0s b leads key=y; 1s a write x 1; 2s b write y 1; 3s final-reads; 4s a read x 1; 4.5s b read y 1; 5s c leads key=y"
	o := checker.Options{Promise: checker.None}
	if loss := lossOf(t, o, story, "6s c read y 1"); loss.Status != verdicts.LossNone {
		t.Errorf("got %+v, although y was read after its takeover", loss)
	}
	if loss := lossOf(t, o, story, "6s a read x 1"); !strings.Contains(loss.Reason, "no read of y") {
		t.Errorf("got %+v, although y was not read after its takeover", loss)
	}
}

func TestAnEmptyReadAfterADeleteLacksNothing(t *testing.T) {
	t.Parallel()
	const lags = "; 5s a write y 1; 5.1s c read y nil; 6s c read y 1"
	for _, cleared := range []string{
		"1s a delete key=x; 2s a read x nil",
		"1s a delete key=x; 2s a read x nil; 3s a delete key=x; 4s a read x nil; 4.5s a write x 1",
		`1s a append x "a"; 2s a delete key=x; 3s a read x nil; 4s a append x "b"`,
		`1s a delete key=x; 2s a append x "a"; 3s a delete key=x; 3.5s a append x "a"; 4s a read x "a"; 4.5s a write x "b"`,
	} {
		requireVerifiedAbsenceOfLoss(t, checker.Options{Promise: checker.OrderedLag}, "0s a leads; "+cleared+lags)
	}
}

func TestTheAbsenceOfLossesIsVerifiedWithoutAnOrderOfAllReads(t *testing.T) {
	t.Parallel()
	const (
		goesBack = "0s a leads; 1s a write x 1; 2s a write x 2; 3s c read x 2 path=cache; 4s c read x 1 path=cache; 5s c read x 2 path=cache; 6s a read x 2 path=db"
		forks    = "1s a add x 1; 2s a add x 2; 3s b read x [2]; 4s final-reads; 5s b read x [1 2]"
	)
	for _, promise := range []checker.Level{checker.None, checker.OrderedLag} {
		requireVerifiedAbsenceOfLoss(t, checker.Options{Promise: promise}, goesBack)
		requireVerifiedAbsenceOfLoss(t, checker.Options{Promise: promise}, forks)
	}
	requireVerifiedAbsenceOfLoss(t, checker.Options{Promise: checker.OrderedLag, Allowed: []checker.Kind{verdicts.KindRegress}}, goesBack)
	const lagsOnTwoPaths = "1s a write x 1; 2s b read x nil path=p; 3s b read x nil path=q; 4s b read x 1 path=p; 5s b read x 1 path=q"
	requireVerifiedAbsenceOfLoss(t, checker.Options{Promise: checker.OrderedLag, Paths: []string{"p"}}, lagsOnTwoPaths)
}
