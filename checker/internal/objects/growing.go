package objects

import (
	"cmp"
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file decides ordered lag for sets and counters that are not linearizable. Ordered lag means
// that reads may be old, but one order of the additions explains them all, and no observer goes
// back in that order. An observer is a node, or a client if the history names no nodes.
//
// The idea is that an old read would have been linearizable if it had begun earlier:
//
//	add 1     |--|
//	add 2           |--|
//	read {1}              |--|  old, but linearizable had it begun before the addition of 2
//	read {2}              |--|  a violation however early it begins: no state has 2 without 1
//
// So we build an "early history". It is a copy of the history in which each read begins no later
// than the moment at which its result became possible. If an object only grows, as a set or a
// counter without negative additions does, it keeps ordered lag exactly if both of these are true:
//
//  1. No observer read less than it had read before.
//  2. The early history is linearizable.
//
// The two conditions are sufficient. Take a linearization of the early history. The order of its
// additions agrees with real time, since only reads were moved. It explains the result of every
// read. The object only grows, so an observer that went back in this order would have read less
// than before, which condition 1 rules out.
//
// The two conditions are also necessary. Take an order of the additions that shows ordered lag. No
// observer goes back in this order, and later states are never smaller, so condition 1 holds. For
// condition 2, let each addition take effect as early as the order allows. Let each read take
// effect just after the additions that it saw. This moment is before the end of the read, since a
// read cannot see the future. This moment is also after the read's start in the early history,
// since the result was impossible before that start. So we have a linearization of the early
// history.
//
// Final reads, which come after the system has settled, must not be old, and so are not moved. The
// early history is checked with the fast rules of package model. If these rules leave a key
// undecided, the search in objects_lag.go takes over.
//
// In this file, an int32 that stands for an operation is an index into History.Operations.

// growth has the rules that differ between sets (growing_set.go) and counters (growing_counter.go).
type growth interface {
	// grows reports whether no operation of a key makes it smaller.
	grows(j *judgement, key int32, ops []int32) bool
	// sizes returns a function that gives the size of a read among ops: the number of elements for a
	// set, and the sum for a counter.
	sizes(j *judgement, ops []int32) func(read int32) int64
	// earliestStarts returns a function that gives the start of a read in the early history. Before
	// that position, the read's result must have been impossible.
	earliestStarts(j *judgement, key int32, ops []int32) func(read *histories.Operation) int32
	// callsNear helps searchLag when a search for an order could not get past a read. It returns a
	// much shorter list of calls around that read, in which a second search may find the violation
	// quickly. It returns nil if it has no such list.
	callsNear(calls []model.Call, initial uint64, read model.Call) []model.Call
	// recordShrinkingReads adds anomalies for pairs of reads of one observer, of which the later
	// returned less.
	recordShrinkingReads(j *judgement, key int32, pairs [][]int32)
	// recordDivergence adds a proof that lag cannot explain the reads of a key.
	recordDivergence(j *judgement, f linear.Failure)
	// judgeSessions checks monotonic reads and read your writes.
	judgeSessions(j *judgement)
}

// growthOf returns the rules of a model that only adds, and nil for any other model.
func growthOf(d *catalog.Descriptor) growth {
	switch {
	case d.Values == written.Counters:
		return counterGrowth{}
	case d.OnlyAdds:
		return setGrowth{}
	}
	return nil
}

// lagOfGrowing returns for each key whether it keeps ordered lag. The answer is empty for a key
// that can shrink, or that the fast rules cannot decide. The function stops at the first key on
// which an observer read less than before.
//
// final is the position at which the final reads begin. If it is histories.Open, every read may be
// old.
func (j *judgement) lagOfGrowing(ctx context.Context, final int32) []verdicts.Answer {
	answers := make([]verdicts.Answer, len(j.view.Keys))
	// Check condition 1, and collect the keys for condition 2.
	var early earlyHistory
	for key, ops := range j.view.Keys {
		if j.linear.Outcomes[key].Answer() == linear.Holds {
			answers[key] = verdicts.Holds // the key is even linearizable
		} else if j.grows(int32(key), ops) {
			if pairs := j.shrinkingReads(ops); len(pairs) > 0 {
				j.growth.recordShrinkingReads(j, int32(key), pairs)
				answers[key] = verdicts.Violated
				return answers
			}
			early.addKey(j, int32(key), ops, final)
		}
	}
	// Check condition 2.
	o := j.SearchOptions()
	o.Engine = verdicts.EngineFast
	o.KeepsOrders = !j.needsCommonSearch()
	h, keys := early.buildHistory(j.History)
	found := linear.Check(ctx, h, keys, j.Spec, o)
	if onlyOrder := slices.Concat(found.Orders()...); len(onlyOrder) > 0 {
		j.commonOrder = j.withEqualReadsInOrder(xslices.LookUpAll(onlyOrder, early.source))
	}
	for key := range found.Outcomes {
		if a := found.Outcomes[key].Answer(); a == linear.Holds || a == linear.Violated {
			answers[key] = verdicts.Answer(a)
		}
	}
	// Record a proof of divergence only if every read was allowed to be old. Otherwise the failure
	// may show no more than a stale final read.
	if len(found.Failures) > 0 && final == histories.Open {
		j.growth.recordDivergence(j, early.inOriginalHistory(found.Failures[0]))
	}
	return answers
}

// withEqualReadsInOrder turns a linearization of one key of the early history into an order that shows ordered lag. In
// the early history an observer's reads overlap, so those of one size may have come out in any order. Nothing between two
// such reads changes the object, so all of it can be sorted by invocation.
func (j *judgement) withEqualReadsInOrder(sequence []int32) []int32 {
	ops := j.History.Operations
	sizeOf := j.growth.sizes(j, j.view.Keys[ops[sequence[0]].Key])
	var from, to int // the reads of the present size are in sequence[from:to]
	var size int64
	for n, i := range sequence {
		if ops[i].F != histories.Read {
			continue
		}
		if next := sizeOf(i); to == 0 || next != size {
			slices.Sort(sequence[from:to])
			from = n
			size = next
		}
		to = n + 1
	}
	slices.Sort(sequence[from:to])
	return sequence
}

// grows reports whether no operation of a key makes it smaller.
func (j *judgement) grows(key int32, ops []int32) bool {
	return j.growth != nil && j.growth.grows(j, key, ops)
}

// integerOrZero returns the value of an integer, and 0 for nil.
func integerOrZero(c *prepare.Input, x histories.Datum) int64 {
	n, _ := c.History.Data.Unpack(x).AsInt()
	return n
}

// isRead reports whether an operation is a read that returned a state.
func (j *judgement) isRead(op *histories.Operation) bool {
	return op.F == histories.Read && !model.SkipsRead(&j.Spec, op, model.ActRead)
}

// shrinkingReads returns pairs of reads of one observer, of which the later returned less.
func (j *judgement) shrinkingReads(ops []int32) (pairs [][]int32) {
	type sized struct {
		op   int32
		size int64
	}
	var reads []sized
	size := j.growth.sizes(j, ops)
	for _, i := range ops {
		if j.isRead(&j.History.Operations[i]) {
			reads = append(reads, sized{i, size(i)})
		}
	}
	op := func(r sized) *histories.Operation { return &j.History.Operations[r.op] }
	// Go through the reads in order of invocation. largest has, for each observer, the largest read
	// that ended before the current one began. pending has the reads not yet counted in it, in order
	// of completion.
	pending := slices.SortedFunc(slices.Values(reads), func(a, b sized) int { return cmp.Compare(op(a).Completed, op(b).Completed) })
	largest := map[order.Observer]sized{}
	for _, read := range reads {
		for ; op(pending[0]).Completed < op(read).Invoked; pending = pending[1:] {
			ended := pending[0]
			observer := order.ObserverOf(j.History, op(ended))
			if earlier, ok := largest[observer]; !ok || ended.size >= earlier.size {
				largest[observer] = ended
			}
		}
		if earlier, ok := largest[order.ObserverOf(j.History, op(read))]; ok && read.size < earlier.size {
			pairs = append(pairs, []int32{earlier.op, read.op})
		}
	}
	return pairs
}

// earlyHistory builds a history whose reads begin as soon as their results are possible.
type earlyHistory struct {
	events []earlyEvent
	source []int32 // for each of its operations, the index in the real history
}

// earlyEvent is the invocation or the completion of an operation of the real history.
type earlyEvent struct {
	position, op int32
	ends         bool
}

// addKey adds the operations of a key, and moves the start of each read back. Reads that begin after
// the position final must be fresh, and are not moved.
func (e *earlyHistory) addKey(j *judgement, key int32, ops []int32, final int32) {
	earliest := j.growth.earliestStarts(j, key, ops)
	for _, i := range ops {
		op := &j.History.Operations[i]
		start := earlyEvent{position: op.Invoked, op: i}
		if j.isRead(op) && op.Invoked < final {
			// The read may now share its position with an addition. buildHistory sorts stably, so
			// the read stays after that addition.
			start.position = min(op.Invoked, earliest(op))
		}
		e.events = append(e.events, start)
		if op.Completed != histories.Open {
			e.events = append(e.events, earlyEvent{position: op.Completed, op: i, ends: true})
		}
	}
}

// buildHistory returns the early history with its positions renumbered, and its operations by key.
func (e *earlyHistory) buildHistory(original *histories.History) (*histories.History, [][]int32) {
	slices.SortStableFunc(e.events, func(a, b earlyEvent) int { return cmp.Compare(a.position, b.position) })
	h := *original
	keys := make([][]int32, len(original.Keys))
	newIndex := make([]int32, len(original.Operations))
	h.Operations = nil
	for position, event := range e.events {
		if event.ends {
			h.Operations[newIndex[event.op]].Completed = int32(position)
			continue
		}
		op := original.Operations[event.op]
		op.Invoked = int32(position)
		newIndex[event.op] = int32(len(h.Operations))
		h.Operations = append(h.Operations, op)
		e.source = append(e.source, event.op)
		keys[op.Key] = append(keys[op.Key], newIndex[event.op])
	}
	return &h, keys
}

// inOriginalHistory translates a failure of the early history to the operation indexes of the real
// history.
func (e *earlyHistory) inOriginalHistory(f linear.Failure) linear.Failure {
	for _, ops := range [][]int32{f.Witness, f.Loose} {
		for n, i := range ops {
			ops[n] = e.source[i]
		}
		slices.Sort(ops)
	}
	return f
}

// groupByClient groups the operations that happened and returned something by their clients.
func (j *judgement) groupByClient(ops []int32) [][]int32 {
	all := map[int32][]int32{}
	acts := j.Spec.Actions(j.History)
	for _, i := range ops {
		if op := &j.History.Operations[i]; op.Outcome == histories.Happened && !model.SkipsRead(&j.Spec, op, acts[op.F]) {
			all[op.Process] = append(all[op.Process], i)
		}
	}
	return xslices.ValuesByKey(all)
}
