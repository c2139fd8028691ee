package objects

import (
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file finds nodes that never catch up. The level ordered lag allows stale reads, but only
// until the event "final-reads" says that all faults are healed and the system has settled. Reads
// after that event are called final reads, and a stale final read is an anomaly of KindStuck.
// Package transactions does the same for transactions.
//
// There are two entry points, which share one search:
//
//   - findStuck is for registers. Earlier steps of the check have ordered the writes and listed the
//     stale reads, so it only has to pick the final reads among these.
//   - checkFinalReads is for other objects, such as counters, whose stale reads are not listed.
//   - refuteFinalReads searches for a stale final read. checkFinalReads relies on this search, and
//     findStuck falls back on it if the order of the writes is unknown.

// findStuck collects the stale final reads of registers in j.stuck. Any such read violates ordered
// lag. The writes may well have one order, but a node that never gets the last write has diverged.
func (j *judgement) findStuck(ctx context.Context) {
	final := recorded.FinalReads(j.History) // the position of the event "final-reads", or histories.Open
	for _, s := range j.stale.Stale {
		if j.History.Operations[s.Op].Invoked > final {
			j.stuck = append(j.stuck, order.Stuck{StaleRead: s})
		}
	}
	// Add the stale final reads that were found while the writes were being ordered.
	j.stuck = append(j.stuck, j.order.Stuck...)
	// If the order of the writes is not known, a search may still show that a final read is stale.
	mayHideStuckRead := j.answers[verdicts.OrderedLag] == verdicts.Undecided && j.answers[verdicts.Linearizable] == verdicts.Violated
	hasFinalReads := final != histories.Open
	switch {
	case len(j.stuck) > 0:
		j.answers[verdicts.OrderedLag] = verdicts.Violated
	case mayHideStuckRead && hasFinalReads && !j.Allows(verdicts.KindStuck):
		j.refuteFinalReads(ctx)
	}
}

// checkFinalReads checks that the final reads are fresh, for objects other than registers. If they
// are not, it marks ordered lag as violated.
func (j *judgement) checkFinalReads(ctx context.Context) {
	final := recorded.FinalReads(j.History)
	if final == histories.Open || j.answers[verdicts.OrderedLag] == verdicts.Violated || j.Allows(verdicts.KindStuck) {
		return
	}
	j.refuteFinalReads(ctx)
	// refuteFinalReads leaves out the reads before the system settled, and so misses this case:
	//
	//	add 1, which times out; read 1; the system settles; read 0
	//
	// Only the first read proves that the addition happened. So check ordered lag again with all
	// reads, and require the final reads to be fresh.
	if j.answers[verdicts.OrderedLag] == verdicts.Holds {
		j.answers[verdicts.OrderedLag] = j.lagOfObjects(ctx, final)
	}
}

// refuteFinalReads marks ordered lag as violated if it can show that a final read is stale. It
// removes the reads that are allowed to be stale, and checks whether the remaining operations are
// linearizable. For a counter:
//
//	add 1
//	read 0    removed, since it may lag
//	the system settles
//	read 0    not linearizable
//
// The remaining operations are the changes and the final reads, and ordered lag requires all of these
// to agree with real time. So if they are not linearizable, ordered lag is violated. If they are
// linearizable, nothing follows, and the answer stays as it was.
func (j *judgement) refuteFinalReads(ctx context.Context) {
	final := recorded.FinalReads(j.History)
	actions := j.Spec.Actions(j.History)
	isRead := func(i int32) bool {
		f := j.History.Operations[i].F
		return f == histories.Read || actions[f] == model.ActRead
	}
	// fresh has the operations of each key without the reads that may be old. A read that completed
	// before the key's first change began cannot be old, so it stays.
	fresh := make([][]int32, len(j.view.Keys))
	for key, ops := range j.view.Keys {
		firstChange := slices.IndexFunc(ops, func(i int32) bool { return !isRead(i) })
		fresh[key] = slices.DeleteFunc(slices.Clone(ops), func(i int32) bool {
			op := &j.History.Operations[i]
			mayMissChange := firstChange >= 0 && !op.Precedes(&j.History.Operations[ops[firstChange]])
			return isRead(i) && op.Invoked < final && mayMissChange
		})
	}
	spec := j.SearchedSpec() // the model to check against
	for _, f := range linear.Check(ctx, j.History, fresh, spec, j.SearchOptions()).Failures {
		j.answers[verdicts.OrderedLag] = verdicts.Violated
		// Witness has the operations that prove the failure. It shows a stuck node only if one is a final read.
		if n := slices.IndexFunc(f.Witness, func(i int32) bool { return isRead(i) && j.History.Operations[i].Invoked > final }); n >= 0 {
			// The read is repeated at the end, since an anomaly is about its last operation.
			j.addFlaw(verdicts.KindStuck, "after the system had settled, a read did not return the newest state", append(f.Witness, f.Witness[n])...)
		}
	}
}
