package objects

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file finds the bounds from which package checker decides a limit on staleness. If x is set to 2 at 1 s, and a read
// that begins at 4 s still returns 1, that read is stale by 3 s. But a read does not always show which write it saw. Then
// the values give a lower bound, and only an order of the operations gives an upper bound.

// measureStalenessByValue is for key-value stores with appends. It finds the reads whose values alone show that they
// were stale, on the keys without appends.
func (j *judgement) measureStalenessByValue() (stale order.Staleness) {
	// A linearizable history has no stale reads. If linearizability is undecided, nothing is measured.
	if j.linear.Answer != linear.Violated {
		return order.Staleness{Measured: j.answers[verdicts.Linearizable] == verdicts.Holds, Exact: true}
	}
	for _, f := range j.linear.Failures {
		stale.Stale = append(stale.Stale, order.StaleByValue(j.History, j.pathIndex, f.Key)...)
	}
	slices.SortFunc(stale.Stale, func(a, b order.StaleRead) int { return cmp.Compare(a.Op, b.Op) })
	return stale
}

// findCertainlyStale returns reads that are stale in every order. For objects other than registers that takes another
// pass over all results, which only a limit needs.
func (j *judgement) findCertainlyStale() (stale []order.StaleRead) {
	if j.Spec.Model.Register || j.Options.MaxStaleness <= 0 || j.isLinearizable() {
		return j.stale.Stale
	}
	for key, ops := range j.view.Keys {
		if j.Model.HasStaleValues && j.pathIndex.Register(written.Key(key)) == nil {
			stale = append(stale, order.StaleDespiteAppends(j.view, &j.Spec, int32(key))...)
			continue
		}
		for _, i := range ops {
			read := &j.History.Operations[i]
			if missed := j.pathIndex.FirstMissed(read); missed != nil && missed.Precedes(read) {
				stale = append(stale, order.NewStaleRead(j.History, read, missed))
			}
		}
	}
	return stale
}

// boundStaleness adds the bounds to the findings, which must have their levels.
func (j *judgement) boundStaleness(ctx context.Context, v *findings.Path) {
	needsBound := j.HasReads() || j.Options.MaxStaleness > 0 // banks and transactions read without a function for it
	if j.isLinearizable() && needsBound {
		v.BoundStaleness(j.Input, j.certainlyStale, j.certainlyStale, true)
	} else {
		v.BoundStaleness(j.Input, j.certainlyStale, j.stale.StaleInFoundOrder, j.stale.HasOrder)
	}
	if j.order != nil && v.Bounds.HasAtMost {
		v.OrdersOfKeys = j.order.OrdersOfKeys()
	}
	v.FindOrdersWithinLimit = func() [][]int32 { return j.findOrdersWithinLimit(ctx) }
}

// findOrdersWithinLimit searches for an order of each key in which no read is staler than the limit. It returns nil if it
// finds none, which proves nothing.
func (j *judgement) findOrdersWithinLimit(ctx context.Context) [][]int32 {
	if !j.mayHaveOldReads() {
		return nil
	}
	// If the system returned versions, the order must agree with them too.
	spec := j.SearchedSpec()
	if j.HasVersions {
		spec = j.SpecWithVersions()
	}
	h := j.History
	if len(j.Clients.Overlaps) > 0 {
		h = withClientOrderEnforced(h, recorded.ClientOrderOf(h).Overlaps)
	}
	actions := spec.Actions(h)
	isRead := func(op *histories.Operation) bool {
		return actions[op.F] == model.ActRead || (op.F == histories.Read && !j.Model.IsUserDefined) // a bank lists no reads
	}
	early, source := withEarlierReads(h, isRead, j.Options.MaxStaleness)
	options := j.SearchOptions()
	options.KeepsOrders = true
	if options.Engine == verdicts.EnginePorcupine { // which gives no order
		options.Engine = verdicts.EngineAuto
	}
	found := linear.Check(ctx, early, order.NewView(early, j.readPath).Keys, spec, options)
	orders := found.Orders()
	for key := range orders {
		isUnansweredRead := func(i int32) bool { return isRead(&h.Operations[i]) && h.Operations[i].Outcome != histories.Happened }
		orders[key] = slices.DeleteFunc(xslices.LookUpAll(orders[key], source), isUnansweredRead)
	}
	return orders
}

// withEarlierReads returns a copy of h in which each read begins earlier by shift. If shift is 3 s, a
// read that began at 4 s may return any value that the key had since 1 s. So if the copy is
// linearizable, no read of h was stale for longer than shift. No read moves past an event whose time is
// unknown or goes backwards.
//
// The checks order events by their positions in the history, and not by their times. So the copy keeps
// the times, and gives the events new positions. source has, for each of its operations, the index in h.
func withEarlierReads(h *histories.History, isRead func(*histories.Operation) bool, shift time.Duration) (_ *histories.History, source []int32) {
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
		events = append(events, event{position: &op.Invoked, time: op.Call, isRead: isRead(op)})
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
	source = make([]int32, len(h.Operations))
	for i := range source {
		source[i] = int32(i)
	}
	slices.SortFunc(source, func(a, b int32) int { return cmp.Compare(early.Operations[a].Invoked, early.Operations[b].Invoked) })
	early.Operations = xslices.LookUpAll(source, early.Operations)
	return early, source
}
