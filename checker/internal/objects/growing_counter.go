package objects

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// counterGrowth implements the interface growth for counters. If no addition is negative, a counter
// only grows, so a smaller sum is an older state. Take "add 1; add 2; read 1". The read is old, but it
// would be correct if it had begun before the addition of 2. growing.go uses this to decide ordered
// lag: it moves the start of each read back in time, and checks the result for linearizability.
//
// Operations are given as indexes into History.Operations, and ops lists the operations on one key
// in order of invocation. An addition has its amount in Argument, and a read has the sum in Result.
// An addition may return the new sum too. Unlike a read, it cannot be old.
type counterGrowth struct{}

// grows reports whether no addition is negative, and the sum of all additions does not overflow.
func (counterGrowth) grows(j *judgement, key int32, ops []int32) bool {
	sum := max(integerOrZero(j.Input, j.Spec.Start(key)), 0)
	return !slices.ContainsFunc(ops, func(i int32) bool {
		n := integerOrZero(j.Input, j.History.Operations[i].Argument)
		sum += n
		return n < 0 || sum < 0 // a sum that overflows goes down
	})
}

// sizes returns a function that gives the size of a read's result. For a counter, that is the sum.
func (counterGrowth) sizes(j *judgement, _ []int32) func(read int32) int64 {
	return func(read int32) int64 { return integerOrZero(j.Input, j.History.Operations[read].Result) }
}

// earliestStarts returns a function that says how far back the start of a read is moved: to the first
// position at which enough additions had begun to make up its sum. After "add 1; add 2; add 4", a read
// of 3 moves to the start of "add 2". Moving every read to the start of the history would also be
// correct, but the check of linearizability would then have too many orders to consider.
func (counterGrowth) earliestStarts(j *judgement, key int32, ops []int32) func(*histories.Operation) int32 {
	// totals[n] is the sum of the first n additions, and begunAt[n] is the position at which the last
	// of them began. Position -1 is before the start of the history.
	totals := []int64{0}
	begunAt := []int32{-1}
	for _, i := range ops {
		if op := &j.History.Operations[i]; op.F != histories.Read && op.Outcome != histories.Failed {
			totals = append(totals, totals[len(totals)-1]+integerOrZero(j.Input, op.Argument))
			begunAt = append(begunAt, op.Invoked)
		}
	}
	return func(read *histories.Operation) int32 {
		added := integerOrZero(j.Input, read.Result) - integerOrZero(j.Input, j.Spec.Start(key))
		return begunAt[sort.Search(len(totals)-1, func(n int) bool { return totals[n] >= added })]
	}
}

// callsNear shortens a history in which the search for an order got stuck at a read. A second search
// among the few calls around that read may find the violation quickly. A model.Call is an operation as
// the search sees it, with the amount added in Arg and the sum read in Res.
//
// Suppose that clients add 1 a thousand times, and the search got stuck at a read of 500. The result
// then has:
//
//   - the reads with the nearest sums, say from 480 to 520;
//   - one addition of about 479, in place of all additions that ended before the 480th began;
//   - each other addition that began before the last of these reads ended.
func (counterGrowth) callsNear(calls []model.Call, initial uint64, read model.Call) (near []model.Call) {
	const maxReadsPerSide = 16 // a judgement: more reads show more violations, but slow the search
	// First, keep the reads whose sums are nearest to the sum of the given read.
	reads := slices.DeleteFunc(slices.Clone(calls), func(c model.Call) bool { return !c.IsRead() })
	slices.SortStableFunc(reads, func(a, b model.Call) int { return cmp.Compare(int64(a.Res), int64(b.Res)) })
	at := slices.Index(reads, read)
	reads = reads[max(at-maxReadsPerSide, 0):min(at+maxReadsPerSide, len(reads))]
	// Second, find the range of positions in which additions are kept one by one. In the example, the
	// range begins (from) where the 480th addition began. It ends (until) where the last kept read
	// ended.
	from := int32(-1)
	until := int32(0)
	sum := int64(initial)
	for _, c := range reads {
		until = max(until, c.Completed)
	}
	for _, c := range calls {
		if !c.IsRead() && sum < int64(reads[0].Res) {
			sum += int64(c.Arg)
			from = c.Invoked
		}
	}
	// Third, collect the calls.
	merged := -1 // the index in near of the addition that stands for all early ones
	for _, c := range calls {
		switch {
		case c.Invoked > until, c.IsRead() && !slices.Contains(reads, c):
			// Leave out what began too late, and the reads that are not kept.
		case c.IsRead() || c.Completed > from:
			near = append(near, c) // a kept read, or an addition within the range
		case merged < 0: // the first addition that ended before the range
			merged = len(near)
			near = append(near, c)
		default: // a further addition that ended before the range
			near[merged].Arg += c.Arg
		}
	}
	return near
}

// recordShrinkingReads adds an anomaly for each pair of reads in which the sum went down.
func (counterGrowth) recordShrinkingReads(j *judgement, _ int32, pairs [][]int32) {
	for _, pair := range pairs {
		j.addFlaw(verdicts.KindRegress, "a node or client returned less than before, though nothing was subtracted", pair...)
	}
}

// recordDivergence reports that no order of the additions explains the reads in f.Witness, however
// stale these reads may be.
func (counterGrowth) recordDivergence(j *judgement, f linear.Failure) {
	j.reportNoOrder(f.Key, slices.DeleteFunc(f.Witness, func(i int32) bool { return j.History.Operations[i].F != histories.Read }))
}

// judgeSessions looks for violations of monotonic reads and read your writes. It never marks them
// as holding, because a sum does not show whose additions it includes.
func (counterGrowth) judgeSessions(j *judgement) {
	for key, ops := range j.view.Keys {
		j.checkCounterSessions(int32(key), ops)
	}
}

// checkCounterSessions adds an anomaly for each read in which a client saw too small a sum:
//
//	read 5; read 3    violates monotonic reads
//	add 2; read 1     violates read your writes, if the counter started at 0
//
// It skips a counter that can shrink, since another client may then have subtracted in between.
func (j *judgement) checkCounterSessions(key int32, ops []int32) {
	if !j.grows(key, ops) {
		return
	}
	for _, session := range j.groupByClient(ops) {
		previousRead := model.NoOp
		var adds []int32
		ownSum := integerOrZero(j.Input, j.Spec.Start(key))
		for _, i := range session {
			op := &j.History.Operations[i]
			if op.F != histories.Read {
				adds = append(adds, i)
				ownSum += integerOrZero(j.Input, op.Argument)
				continue
			}
			if previousRead != model.NoOp && integerOrZero(j.Input, op.Result) < integerOrZero(j.Input, j.History.Operations[previousRead].Result) {
				j.addFlaw(verdicts.Kind(verdicts.MonotonicReads), "a client read less than before, though nothing was subtracted", previousRead, i)
			}
			if len(adds) > 0 && integerOrZero(j.Input, op.Result) < ownSum {
				why := fmt.Sprintf("a client read less than the %d that its own additions make", ownSum)
				shown := adds
				if len(adds) >= model.MaxProofOpsShown {
					shown = adds[len(adds)-1:]
					why += fmt.Sprintf(" (the last of %d is shown)", len(adds))
				}
				j.addFlaw(verdicts.Kind(verdicts.ReadYourWrites), why, append(slices.Clip(shown), i)...)
			}
			previousRead = i
		}
	}
}
