package failover

import (
	"context"
	"runtime"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/median"
)

const (
	// loneWriteTimeout is for how long AwaitWrite looks for a write that is the only operation in flight.
	loneWriteTimeout = 100 * time.Millisecond
	// timedWrites is how many writes the usual time of a write is taken from.
	timedWrites = 31
	// maxTimerLateness is how late a timer may fire.
	maxTimerLateness = 2 * time.Millisecond
)

// writeTiming is what a Watch knows of the course of writes.
type writeTiming struct {
	writing, written broadcaster
	awaited          time.Time       // since when written is waited for
	took             []time.Duration // the last acknowledged writes
}

// noteAcknowledgedWrite takes a write that ended while so many other operations were in flight.
func (t *writeTiming) noteAcknowledgedWrite(sent, now time.Time, others int) {
	t.took = append(t.took[max(0, len(t.took)+1-timedWrites):], now.Sub(sent))
	if others == 0 || now.Sub(t.awaited) > loneWriteTimeout {
		t.written.wakeAll()
	}
}

// AwaitWrite returns when the next write has taken a part of the usual time, or when ctx is over.
//
// If part is 1, it returns when a write is acknowledged. It then prefers one with no other operation
// in flight, since the leader's messages for that would tell the followers that the write is
// committed.
func (w *Watch) AwaitWrite(ctx context.Context, part float64) {
	w.mu.Lock()
	next := w.timing.writing.next()
	delay := time.Duration(part * float64(median.Of(w.timing.took)))
	if part == 1 {
		next = w.timing.written.next()
		delay = 0
		w.timing.awaited = time.Now()
	}
	w.mu.Unlock()
	select {
	case <-next:
	case <-ctx.Done():
		return
	}
	// A write on one machine may take less time than a timer is late.
	at := time.Now().Add(delay)
	if awaitPauseOrChange(ctx, nil, nil, delay-maxTimerLateness) {
		spinUntil(at)
	}
}

// spinUntil waits without a timer, unless the clock stands still meanwhile, as it does under testing/synctest.
func spinUntil(at time.Time) {
	for now := time.Now(); now.Before(at); {
		before := now
		runtime.Gosched()
		now = time.Now()
		if now.Equal(before) {
			time.Sleep(at.Sub(now))
			return
		}
	}
}

// AwaitTick returns shortly after a whole number of ticks has passed since the leader was elected, or
// when ctx is over. firstElected is when the first leader was elected, which a Watch does not see. If that is zero,
// AwaitTick returns at once as long as that node leads.
func (w *Watch) AwaitTick(ctx context.Context, tick time.Duration, firstElected time.Time) {
	w.mu.Lock()
	cluster := w.scopes[wholeCluster]
	elected := cluster.elected
	timerLateness := tick / 20
	if cluster.former == "" {
		elected = firstElected
		timerLateness = tick / 6 // a server that has just started is slow to begin its first tick
	}
	w.mu.Unlock()
	if !elected.IsZero() && tick > 0 {
		awaitPauseOrChange(ctx, nil, nil, tick-(time.Since(elected)+tick-timerLateness)%tick)
	}
}
