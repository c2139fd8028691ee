package objects

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/level"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// This file checks the limit Options.MaxStaleness. If x is set to 2 at 1 s, and a read that begins at
// 4 s still returns 1, that read is stale by 3 s. But if values repeat or are built by appends, a read
// does not always show which write it saw, and its staleness cannot be measured exactly. So there are
// two methods:
//
//   - compareWithLimit uses the measured staleness. Lower bounds can prove that the limit was exceeded.
//   - judgeLimit also searches for an order of the operations, which can prove that the limit was kept.

// limitResult says whether the reads kept the limit on staleness.
type limitResult struct {
	// answer is "" if there is no limit.
	answer   level.Answer
	tooStale []order.StaleRead
	// whyUndecided may explain the answer Undecided.
	whyUndecided string
}

// measureStalenessByValue is for key-value stores with appends. It finds the reads whose values alone show that they
// were stale, which it can do only for keys without appends, and judges the limit.
func (j *judgement) measureStalenessByValue(ctx context.Context) (stale order.Staleness, limit limitResult) {
	// A linearizable history has no stale reads. If linearizability is undecided, nothing is measured.
	if j.linear.Answer != linear.Violated {
		stale = order.Staleness{Measured: j.linear.Answer == linear.Holds, Exact: true}
		return stale, compareWithLimit(stale, j.Options.MaxStaleness)
	}
	for _, f := range j.linear.Failures {
		stale.Stale = append(stale.Stale, order.StaleByValue(j.History, j.pathIndex, f.Key, nil)...)
	}
	slices.SortFunc(stale.Stale, func(a, b order.StaleRead) int { return cmp.Compare(a.Op, b.Op) })
	return stale, j.judgeLimit(ctx, stale)
}

// compareWithLimit judges a limit by the measured staleness alone.
func compareWithLimit(stale order.Staleness, limit time.Duration) (r limitResult) {
	if limit <= 0 {
		return r
	}
	for _, s := range stale.Stale {
		if s.Lag > limit.Nanoseconds() {
			r.tooStale = append(r.tooStale, s)
		}
	}
	switch {
	case len(r.tooStale) > 0:
		r.answer = level.Violated
		return r
	case stale.NoOrder != "":
		r.answer = level.Undecided
		return r
	}
	for _, s := range stale.StaleInFoundOrder {
		switch {
		case s.Lag < 0:
			r.whyUndecided = "a stale read has no time, so nothing shows how stale it was"
		case s.Lag > limit.Nanoseconds():
			r.whyUndecided = cmp.Or(r.whyUndecided, "in some orders of the writes a read was too stale")
		}
	}
	r.answer = level.Undecided
	if stale.Measured && r.whyUndecided == "" {
		r.answer = level.Holds
	}
	return r
}

// judgeLimit is like compareWithLimit, but tries to prove that no read was staler than the limit if the measurement
// leaves that undecided. A failed search does not count as a violation.
func (j *judgement) judgeLimit(ctx context.Context, stale order.Staleness) limitResult {
	r := compareWithLimit(stale, j.Options.MaxStaleness)
	if r.answer != level.Undecided {
		return r
	}
	// If the system returned versions, the order must agree with them too.
	spec := j.SearchedSpec()
	if j.HasVersions {
		spec = j.SpecWithVersions()
	}
	early := withEarlierReads(j.History, j.Options.MaxStaleness)
	if linear.Check(ctx, early, order.NewView(early, j.readPath).Keys, spec, j.SearchOptions()).Answer == linear.Holds {
		return limitResult{answer: level.Holds}
	}
	r.whyUndecided = cmp.Or(r.whyUndecided, "no order of the changes was found in which every read keeps it")
	return r
}

// withEarlierReads returns a copy of h in which each read begins earlier by shift. If shift is 3 s, a
// read that began at 4 s may return any value that the key had since 1 s. So if the copy is
// linearizable, no read of h was stale for longer than shift. No read moves past an event whose time is
// unknown or goes backwards.
//
// The checks order events by their positions in the history, and not by their times. So the copy keeps
// the times, and gives the events new positions.
func withEarlierReads(h *histories.History, shift time.Duration) *histories.History {
	type event struct {
		position *int32
		time     int64
		isRead   bool // set only for the invocation of a read
		// rank gives the new order. The nth event has the rank 2n+1 if it stays in place, so a read
		// that moves to just before that event gets the rank 2n.
		rank int
	}
	early := recorded.CopyOperations(h)
	var events []event
	for i := range early.Operations {
		op := &early.Operations[i]
		events = append(events, event{position: &op.Invoked, time: op.Call, isRead: op.F == histories.Read})
		if op.Completed != histories.Open {
			events = append(events, event{position: &op.Completed, time: op.Return})
		}
	}
	slices.SortFunc(events, func(a, b event) int { return cmp.Compare(*a.position, *b.position) })
	// windowStart is the index of the first event that is at most shift older than the current event.
	// A read moves to just before that event.
	windowStart := 0
	for n := range events {
		e := &events[n]
		e.rank = 2*n + 1
		if e.time == histories.UnknownTime || (n > 0 && e.time < events[n-1].time) {
			windowStart = n + 1
			continue
		}
		for events[windowStart].time < e.time-int64(shift) {
			windowStart++
		}
		if e.isRead {
			e.rank = 2 * windowStart
		}
	}
	slices.SortStableFunc(events, func(a, b event) int { return cmp.Compare(a.rank, b.rank) })
	for n, e := range events {
		*e.position = int32(n)
	}
	slices.SortFunc(early.Operations, func(a, b histories.Operation) int { return cmp.Compare(a.Invoked, b.Invoked) })
	return early
}
