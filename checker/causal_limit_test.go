package checker

import (
	"context"
	"testing"

	"github.com/stalemate-io/stalemate/histories"
)

func TestACausalCheckOfTransactionsSaysThatItReachedItsLimit(t *testing.T) {
	e := histories.Event{Type: histories.Invoke, F: "txn", Value: histories.List(histories.List(histories.Keyword("w"), histories.Int(1), histories.Int(1)))}
	h, err := histories.FromEvents([]histories.Event{e})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for _, promise := range []Level{StrongSessionReadAtomic, Causal} {
		v := newEvidence(RWRegister.String(), promise, EngineFast)
		c := &check{h: h, options: &Options{}}
		if reason, limited := c.addCausalLevelsOfTransactions(ctx, v); !limited || reason == "" || v.Levels[promise] != Undecided {
			t.Errorf("%s is %s (%s), limited: %v", promise, v.Levels[promise], reason, limited)
		}
	}
}
