package failover

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/median"
	"github.com/stalemate-io/stalemate/internal/histories"
)

func TestTheUsualTimeOfAWriteIgnoresOldAndSlowOnes(t *testing.T) {
	var timed writeTiming
	now := time.Now()
	for i := range 1000 {
		took := time.Second
		if i > 900 && i%3 > 0 {
			took = 2 * ms
		}
		timed.noteAcknowledgedWrite(now, now.Add(took), 0)
	}
	if got := median.Of(timed.took); got != 2*ms || len(timed.took) != timedWrites {
		t.Errorf("got %v from %d writes", got, len(timed.took))
	}
}

func TestAFaultPrefersAWriteThatNothingFollows(t *testing.T) {
	for _, test := range []struct{ readLasts, want time.Duration }{{35 * ms, 40 * ms}, {time.Hour, loneWriteTimeout + 10*ms}} {
		synctest.Test(t, func(t *testing.T) {
			start, w, rec := time.Now(), NewWatch(time.Second), histories.NewRecorder(nil)
			rec.Observe(w.Observe)
			read, waited := rec.Client().Invoke(histories.Event{F: "read"}), make(chan time.Duration, 1)
			defer time.AfterFunc(test.readLasts, func() { read.OK(histories.Event{}) }).Stop()
			go func() {
				w.AwaitWrite(t.Context(), 1)
				waited <- time.Since(start)
			}()
			for range 20 {
				time.Sleep(10 * ms)
				rec.Client().Invoke(histories.Event{F: "write", Value: histories.Int(1)}).OK(histories.Event{})
			}
			if got := <-waited; got != test.want {
				t.Errorf("beside a read of %v: waited %v, want %v", test.readLasts, got, test.want)
			}
		})
	}
}
