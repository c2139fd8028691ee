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

// This file checks Options.MaxStaleness if the staleness of reads cannot be measured exactly. A
// read is stale by the time for which a newer value had been known when the read began.

// measureStalenessByValue finds the stale reads in a key-value history with appends, on the keys
// that have no appends. A read does not always show which write it saw. The measured ages are
// therefore lower bounds, which can show that a limit was exceeded, but not that it was kept.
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

// searchWithinBound tries to prove that no read was staler than the limit, if the measurement
// leaves that undecided. It sets j.fitsBound, or else j.boundOpen. A failed search does not count
// as a violation.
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

// withEarlierReads returns a copy of h in which each read begins earlier by the duration by. If
// that copy is linearizable, no read of h was stale for longer than by. No read moves past an event
// whose time is unknown or goes backwards.
func withEarlierReads(h *histories.History, by time.Duration) *histories.History {
	type event struct {
		position *int32
		time     int64
		isRead   bool // set only for the invocation of a read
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
	// recent is the index of the first event that is no more than the duration by older than the
	// current event.
	recent := 0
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
