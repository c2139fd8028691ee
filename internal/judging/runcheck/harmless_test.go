package runcheck

import (
	"testing"

	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestHarmlessFailuresMustBeInTheHistory(t *testing.T) {
	info := &runs.Info{Harmless: runs.Harmless{Accepted: 3, Declined: 2, Conflicts: 1}}
	for failed, want := range map[int]verdicts.Outcomes{
		7: {Failed: 4, Accepted: 3, Declined: 2, Conflicts: 1},
		5: {Failed: 5}, // the history was cut short
	} {
		writes := verdicts.Outcomes{Failed: failed}
		addHarmlessFailures(&writes, info)
		if writes != want {
			t.Errorf("of %d failed writes: got %+v, want %+v", failed, writes, want)
		}
	}
}
