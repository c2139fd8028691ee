package logs

import (
	"fmt"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestAfterASeekTheFirstMessageIsDue(t *testing.T) {
	const sought = `0: send [[:send :x :a] [:send :x :b]] -> [[:send :x [0 :a]] [:send :x [1 :b]]]
2: poll [[:poll]] -> [[:poll {:x [[0 :a] [1 :b]]}]]
1: assign [:x] seek-to-beginning?=true
1: poll [[:poll]] -> [[:poll {:x [%s]}]]
`
	for polled, skips := range map[string]int{"[0 :a]": 0, "[1 :b]": 1, "[nil :a]": 0} {
		if found, err := Check(script.History(t, script.Untimed, fmt.Sprintf(sought, polled))); err != nil || found.Counts[verdicts.KindPollSkip] != skips {
			t.Errorf("%s: got %v and %+v, want %d skips", polled, err, found, skips)
		}
	}
}

func TestAllAnomaliesAreCountedAndThreeShown(t *testing.T) {
	const aborted = `0: send [[:send :x 1] [:send :x 2] [:send :x 3] [:send :x 4]] -> nil fail
1: poll [[:poll]] -> [[:poll {:x [[0 1] [1 2] [2 3] [3 4]]}]]
`
	if found, err := Check(script.History(t, script.Untimed, aborted)); err != nil || found.Counts[verdicts.KindAbortedMessage] != 4 || len(found.Anomalies) != 3 {
		t.Errorf("got %v and %+v", err, found)
	}
}
