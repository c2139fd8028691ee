package loss_test

import (
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestWhenAChangeOfLeaderThatBrokersLackIsLost(t *testing.T) {
	const (
		first    = `c1 leads; c1 write t-0 b1/1 version=1; start-isolate c1`
		replaced = `c2 leads`
		missed   = `c1 write t-0 b2/2 version=2; stop-isolate c1; final-reads; b1 read t-0 b1/1 version=1; b2 read t-0 b1/1 version=1`
	)
	for _, c := range []struct {
		name          string
		story         []string
		promise       checker.Level
		wantLost      int
		wantMaybeLost bool
	}{
		{"nothing shows what the store has", []string{first, missed}, checker.OrderedLag, 0, true},
		{"whatever the reads promise", []string{first, missed}, checker.Linearizable, 0, true},
		{"a replaced controller acknowledged it", []string{first, replaced, missed}, checker.OrderedLag, 1, false},
		{"the store has it", []string{first, replaced, missed, `store-has t-0`}, checker.Linearizable, 0, false},
		{"the store lacks it", []string{first, missed, `store-has t-0 except=[[t-0 b2/2]]`}, checker.None, 1, false},
		{"malformed exceptions vouch for nothing", []string{first, missed, `store-has t-0 except=[t-0 b2/2]`}, checker.None, 0, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			v, err := checker.Check(t.Context(), script.History(t, c.story...), checker.Options{Model: checker.Leadership, Promise: c.promise})
			if err != nil {
				t.Fatal(err)
			}
			if v.ProvenLosses() != c.wantLost || v.Warns(verdicts.CodeMaybeLost) != c.wantMaybeLost {
				t.Errorf("got %d lost writes and the warnings %q, want %d and maybe-lost: %v", v.ProvenLosses(), v.Warnings(), c.wantLost, c.wantMaybeLost)
			}
		})
	}
}
