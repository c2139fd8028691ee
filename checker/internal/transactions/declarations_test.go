package transactions_test

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

func TestTransactionsFollowOrRefuseWhatAHistoryDeclares(t *testing.T) {
	t.Parallel()
	lag := checker.Options{Promise: checker.OrderedLag}
	const (
		declared = "ordered-per-key get; "
		writes   = "a txn [[:w x 1]]; a txn [[:w y 1]]; default path=get; "
		byKey    = "b txn [[:r y 1]]; b txn [[:r x nil]]"
	)
	checktest.CheckScripts(t, []checktest.Case{
		{writes + byKey, lag, "violated"},
		{declared + writes + byKey, lag, "holds"},
		{"ordered-per-key other; " + writes + byKey, lag, "violated"},
		{declared + writes + "b txn [[:r x 1]]; b txn [[:r x nil]]", lag, "violated"},
		{declared + writes + "b txn [[:r y 1] [:r x nil]]", lag, "refused: expected a read of one key on a path that is ordered-per-key"},
		{declared + writes + "b txn [[:r y nil] [:r x 1]]", lag, "holds"},
		{declared + writes + byKey, checker.Options{Model: checker.Registers}, "refused: expected no read on a path that is ordered-per-key"},
		{"store-has x; " + writes + byKey, lag, "refused: expected no event store-has"},
	})
}

func TestRevisionsOfTransactionsThatGoBackAcrossKeysDoNotPass(t *testing.T) {
	t.Parallel()
	for second, isRefused := range map[string]bool{"version=4": true, "version=6": false} {
		h := script.History(t, "txn [[:w x 1]] version=5; txn [[:w y 1]] "+second+"; txn [[:r x 1]] version=5")
		h.UseRevisions()
		_, err := checker.Check(t.Context(), h, checker.Options{})
		if (err != nil) != isRefused || (isRefused && !strings.Contains(err.Error(), "expected a revision above")) {
			t.Errorf("with %s, the error is %v", second, err)
		}
	}
}

func TestOrderedLagKeepsTheOrderOfAClientThatTheClocksDoNotShow(t *testing.T) {
	t.Parallel()
	for _, story := range []string{
		"0s..1s a txn [[:append x 1]]; 0s..1s a txn [[:append y 1]]; 2s b txn [[:r x []] [:r y [1]]]",
		"0s..1s b txn [[:r x [1]]]; 0s..1s b txn [[:r x []]]; 0s..1s a txn [[:append x 1]]",
	} {
		h := script.History(t, story)
		for _, want := range []checker.Answer{checker.Holds, checker.Violated} {
			v, err := checker.Check(t.Context(), h, checker.Options{Promise: checker.OrderedLag})
			if err != nil || v.Kept != want {
				t.Fatalf("%s: got %v and the error %v, want %s", story, v, err, want)
			}
			h.ClientsOverlap = true
			h.Operations[1].Process = h.Operations[0].Process
		}
	}
}
