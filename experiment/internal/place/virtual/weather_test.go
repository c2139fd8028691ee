package virtual

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/experiment/internal/place/virtual/memnet"
)

func TestItIsCalmOnlyAWhileAfterTheLastFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := weather{network: memnet.New([]string{"a"}, memnet.Conditions{}, nil), calmAfter: 5 * time.Second}
		for i, step := range []struct {
			inForce bool
			lasts   time.Duration
			calm    bool
		}{
			{false, 6 * time.Second, true},
			{true, time.Minute, false},
			{false, 4 * time.Second, false},
			{true, 2 * time.Second, false},
			{false, 6 * time.Second, true},
		} {
			w.noteFaults(step.inForce)
			time.Sleep(step.lasts)
			if took := w.upTo(time.Second); (took <= memnet.CalmLatency) != step.calm {
				t.Errorf("after step %d a sync takes %v", i, took)
			}
		}
	})
}
