package transactions

import (
	"context"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestACausalCheckOfTransactionsSaysThatItReachedItsLimit(t *testing.T) {
	e := histories.Event{Type: histories.Invoke, F: "txn", Value: histories.List(histories.List(histories.Keyword("w"), histories.Int(1), histories.Int(1)))}
	h, err := histories.FromEvents([]histories.Event{e})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for _, promise := range []verdicts.Level{verdicts.StrongSessionReadAtomic, verdicts.Causal} {
		v := findings.New(promise, verdicts.EngineFast)
		c := &prepare.Input{History: h, Options: &prepare.Options{}}
		if reason, limited := addCausalLevelsOfTransactions(ctx, c, v); !limited || reason == "" || v.Levels[promise] != verdicts.Undecided {
			t.Errorf("%s is %s (%s), limited: %v", promise, v.Levels[promise], reason, limited)
		}
	}
}

// The causal check does not look for aborted reads, so it cannot stand in for a check of isolation that ran out of memory.
func TestACausalCheckDoesNotPassWhatIsolationLeftUndecided(t *testing.T) {
	h := script.History(t, "1: txn [[:w x 1]] fail; 1: txn [[:r x 1]]")
	for _, promise := range []verdicts.Level{verdicts.StrongSessionReadAtomic, verdicts.Causal, verdicts.CausalConvergent} {
		v := findings.New(promise, verdicts.EngineFast)
		v.Levels[verdicts.ReadAtomic] = verdicts.Undecided
		addCausalLevelsOfTransactions(t.Context(), &prepare.Input{History: h, Options: &prepare.Options{}}, v)
		if v.Levels[promise] != verdicts.Undecided {
			t.Errorf("%s is %s", promise, v.Levels[promise])
		}
	}
}
