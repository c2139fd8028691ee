package failover

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

func TestAwaitTickCountsFromAnElectionThatWasSeen(t *testing.T) {
	const tick, ms = 2 * time.Second, time.Millisecond
	for _, test := range []struct {
		leaders     []string
		after, want time.Duration
	}{
		{[]string{"a"}, 700 * ms, 700 * ms},
		{[]string{"a", "b"}, 0, 100 * ms},
		{[]string{"a", "b"}, 700 * ms, 2100 * ms},
		{[]string{"a", "b"}, 4050 * ms, 4100 * ms},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := NewWatch(time.Second)
			for i, node := range test.leaders {
				time.Sleep(333 * ms)
				w.Observe(histories.Leads(node, histories.At(int64(i)), 0))
			}
			elected := time.Now()
			time.Sleep(test.after)
			w.AwaitTick(t.Context(), tick, time.Time{})
			if time.Since(elected) != test.want {
				t.Errorf("%+v: returned %v after the election", test, time.Since(elected))
			}
		})
	}
}

func TestAwaitTickCountsFromAnElectionBeforeTheRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		elected := time.Now()
		time.Sleep(3 * time.Second)
		w := NewWatch(time.Second)
		w.Observe(histories.Leads("a", histories.At(1), 0))
		w.AwaitTick(t.Context(), 2*time.Second, elected)
		if want := 4*time.Second + 2*time.Second/6; time.Since(elected) != want {
			t.Errorf("returned %v after the election, want %v", time.Since(elected), want)
		}
	})
}
