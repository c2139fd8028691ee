package leaders_test

import (
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestStaleLeadersInOtherModels(t *testing.T) {
	const twoKeys = "a leads key=0; c leads key=1; a txn [[:append 0 1]]; c txn [[:append 1 1]]; b leads key=0; "
	for _, test := range []struct{ name, steps, want string }{
		{"a missed delete", "a leads; a write 1; b leads; b delete; a read 1; a claims", "yes"},
		{"a deposed leader that is fresh", "a leads; a delete; a write 1; c read nil; b leads; a read 1; a claims", "no"},
		{"a write of unknown outcome may explain it", "a leads; a write 1; a write 1 info; b leads; b delete; a read 1; b read nil; a claims", "open"},
		{"appends", "a leads; a append x; b leads; b append y; a read x; a claims", "open"},
		{"appends, and only a follower lags", "a leads; a append x; b leads; b append y; c read x", "no"},
		{"an element that only a read showed", "a leads; a add 1; b leads; b add 2 info; b read [1 2]; a read [1]; a claims", "yes"},
		{"a set that has caught up once", "a leads; a add 1; b leads; b add 2; b add 3; a read [1 2]", "no"},
		{"a counter that has", "a leads; a add 1; b leads; b add 1; b add 1; a read 2", "no"},
		{"a counter that has not", "a leads; a add 1; b leads; b add 1; b add 1; a read 1", "open"},
		{"a missed decrement", "a leads; a add 5; b leads; b add -1; a read 5; a claims", "yes"},
		{"stale on the key that it led", twoKeys + "b txn [[:append 0 2]]; a txn [[:r 1 [1]] [:r 0 [1]]]; a claims key=0", "yes"},
		{"stale on another key", twoKeys + "c txn [[:append 1 2]]; a txn [[:r 0 [1]] [:r 1 [1]]]; a claims key=0", "open"},
	} {
		h := script.History(t, "default every=1s lasts=0s; members a b c; 0s guarantees up-to-date-follows", "0s "+test.steps)
		// Each role was noticed at once.
		roles := h.Faults[2:]
		for i, e := range roles {
			roles[i].Extra = []histories.Field{{Name: "earliest", Value: histories.Int(e.Time)}}
		}
		if got := answerTo(check(t, h), verdicts.AboutStaleLeader); got != test.want {
			t.Errorf("%s: got %s, want %s", test.name, got, test.want)
		}
	}
}
