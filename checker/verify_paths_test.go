package checker

import (
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestACheckThatOffersNoCertificateGivesNoPass(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		model Model
		story string
	}{
		"register":    {Register, "write x 1; write x 2; b read x 2; b read x 1"},
		"set":         {Set, "add x 1; add x 2; b read x [1 2]; b read x [1]"},
		"counter":     {Counter, "add x 1; add x 1; b read x 2; b read x 1"},
		"bank":        {Bank, "b read x {0 2 1 0}; transfer x {:from 0 :to 1 :amount 2}; b read x {0 0 1 2}; b read x {0 2 1 0}"},
		"list-append": {ListAppend, "txn [[:append 0 1]]; txn [[:append 0 2]]; b txn [[:r 0 [1 2]]]; b txn [[:r 0 [1]]]"},
		"rw-register": {RWRegister, "txn [[:w 0 1]]; txn [[:w 0 2]]; b txn [[:r 0 2]]; b txn [[:r 0 1]]"},
	} {
		h := script.History(t, test.story)
		c, err := prepare.NewInput(h, &Options{Model: test.model}, prepare.NewState(h))
		if err != nil {
			t.Fatal(err)
		}
		// These findings are forged: the follower goes back, and its last read is stale.
		found := findings.New(OrderedLag, "")
		found.Levels[Linearizable] = Violated
		found.Levels[OrderedLag] = Holds
		found.Bounds = verdicts.StalenessBounds{HasAtMost: true}
		v := concludeVerified(c, order.EveryPath, found)
		staleness, _ := v.JudgeStaleness(verdicts.AboutStaleness, time.Nanosecond)
		if v.Kept != Undecided || staleness != Undecided {
			t.Errorf("%s: ordered lag is %s and the limit on staleness is %s, want both undecided", name, v.Kept, staleness)
		}
	}
}
