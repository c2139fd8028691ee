package checker

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/histories"
)

// measureStalenessByValue finds the stale reads in a key-value history with appends, on the keys that have none. A read does not
// always show which write it saw. The ages are therefore lower bounds, and it takes a search to show that a limit on
// them was kept.
func (j *judgement) measureStalenessByValue(ctx context.Context) {
	if j.linear.Answer != linear.Violated {
		j.stale = order.Staleness{Measured: j.linear.Answer == linear.Holds, Exact: true}
		return
	}
	for _, f := range j.linear.Failures {
		j.stale.Stale = append(j.stale.Stale, order.StaleByValue(j.h, j.pathIndex, f.Key, nil)...)
	}
	slices.SortFunc(j.stale.Stale, func(a, b order.StaleRead) int { return cmp.Compare(a.Op, b.Op) })
	j.findTooStale()
	j.searchWithinBound(ctx)
}

// searchWithinBound looks for an order in which no read is staler than the limit, if the measured lags leave that open.
func (j *judgement) searchWithinBound(ctx context.Context) {
	if j.bound() != Undecided {
		return
	}
	spec := j.searched()
	if j.versions {
		spec = j.withVersions()
	}
	early := withEarlierReads(j.h, j.options.MaxStaleness)
	j.fitsBound = linear.Check(ctx, early, order.NewView(early, j.readPath).Keys, spec, j.searchOptions()).Answer == linear.Holds
	if j.fitsBound {
		j.boundOpen = ""
	} else {
		j.boundOpen = cmp.Or(j.boundOpen, "no order of the changes was found in which every read keeps it")
	}
}

// withEarlierReads returns a history in which each read began earlier by some time. If that history is linearizable, no
// read was stale for longer. Nothing moves past an event that has no time.
func withEarlierReads(h *histories.History, by time.Duration) *histories.History {
	type event struct {
		position *int32
		time     int64
		isRead   bool // and its invocation
		// rank orders the events. It is odd for those that stay, so that reads fit between them.
		rank int
	}
	early := without(h, nil)
	var events []event
	for i := range early.Operations {
		op := &early.Operations[i]
		events = append(events, event{position: &op.Invoked, time: op.Call, isRead: op.F == histories.Read})
		if op.Completed != histories.Open {
			events = append(events, event{position: &op.Completed, time: op.Return})
		}
	}
	slices.SortFunc(events, func(a, b event) int { return cmp.Compare(*a.position, *b.position) })
	recent := 0 // the first event that is at most by older than the present one
	for n := range events {
		e := &events[n]
		e.rank = 2*n + 1
		if e.time == histories.UnknownTime || (n > 0 && e.time < events[n-1].time) {
			recent = n + 1
			continue
		}
		for events[recent].time < e.time-int64(by) {
			recent++
		}
		if e.isRead {
			e.rank = 2 * recent
		}
	}
	slices.SortStableFunc(events, func(a, b event) int { return cmp.Compare(a.rank, b.rank) })
	for n, e := range events {
		*e.position = int32(n)
	}
	slices.SortFunc(early.Operations, func(a, b histories.Operation) int { return cmp.Compare(a.Invoked, b.Invoked) })
	return early
}
