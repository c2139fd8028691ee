package run

import (
	"context"
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/driving/overlap"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/nemesis"
)

// untilCancelled is the length of a load whose end is not known in advance.
const untilCancelled = time.Duration(1 << 61)

// observeHistory passes each further event to the watches of failovers and of overlapping leaders.
func (r *activeRun) observeHistory() {
	if !r.Overlaps.IsSet() {
		r.rec.Observe(r.failovers.Observe)
		return
	}
	r.overlaps = overlap.NewWatch(r.Overlaps)
	r.rec.Observe(func(e histories.Event) {
		r.failovers.Observe(e)
		r.overlaps.Observe(e)
	})
}

// awaitOverlaps returns once each old leader has stopped or has exceeded the limit. It returns at once if the
// requirements do not ask about overlaps.
func (r *activeRun) awaitOverlaps(ctx context.Context) {
	if r.overlaps == nil {
		return
	}
	now := func() time.Duration { return time.Duration(r.historyTime()) }
	wait := r.overlaps.BeginWait(now())
	old := wait.Pending(now())
	if old == "" {
		return
	}
	event := "to stop or to exceed the allowed overlap"
	if r.Overlaps.Limit == 0 {
		event = "to stop or to do its next job"
	}
	r.watch.reportAwaiting(fmt.Sprintf("the old leader %s %s (at most %v)", old, event, r.Overlaps.MaxWait()))
	defer r.watch.reportAwaiting("")
	for sleep.For(ctx, overlap.PollInterval) && wait.Pending(now()) != "" {
	}
}

// awaitEndOfLoad returns when the time of the load is up and no overlap is left to measure. If the nemesis holds its
// faults, the last of them may end after that time, and the cluster then still gets its rest. So may faults that it repeats.
// played is closed when the nemesis has finished.
func (r *activeRun) awaitEndOfLoad(ctx context.Context, n *nemesis.Nemesis, played <-chan struct{}) {
	end := time.Now().Add(r.Load)
	rest := time.Duration(0)
	if n.Succession != nil && n.Succession.AwaitOverlaps != nil {
		<-played
		rest = r.Healthy
	} else if r.repeatsMissedFaults() {
		<-played // the nemesis lets the cluster rest after each fault
	}
	if sleep.For(ctx, max(rest, time.Until(end))) {
		r.awaitOverlaps(ctx)
	}
}
