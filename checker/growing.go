package checker

import (
	"cmp"
	"context"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/histories"
)

// A set, or a counter without negative additions, only grows. So the size of what a read returned
// shows its place in any order, and ordered lag needs no search of its own. It holds iff no observer
// read less than before, and the history would be linearizable had its reads begun earlier.

// lagOfGrowing returns, by key, whether the reads were merely old. The answer is empty for keys that
// do not only grow, or that the rules of the model cannot decide. Reads after final must not be old.
func (j *judgement) lagOfGrowing(ctx context.Context, final int32) []Answer {
	answers := make([]Answer, len(j.view.keys))
	var early earlyHistory
	for key, ops := range j.view.keys {
		if j.linear.Outcomes[key].Answer() == linear.Holds {
			answers[key] = Holds
		} else if j.grows(int32(key), ops) {
			if pairs := j.regresses(ops); len(pairs) > 0 {
				j.showRegresses(int32(key), pairs)
				answers[key] = Violated
				return answers
			}
			early.add(j, int32(key), ops, final)
		}
	}
	o := j.searchOptions()
	o.Engine = linear.EngineFast
	h, keys := early.history(j.h)
	found := linear.Check(ctx, h, keys, j.spec, o)
	for key := range found.Outcomes {
		if a := found.Outcomes[key].Answer(); a == linear.Holds || a == linear.Violated {
			answers[key] = Answer(a)
		}
	}
	if len(found.Failures) > 0 && final == histories.Open {
		j.showDivergence(early.original(found.Failures[0]))
	}
	return answers
}

// grows reports whether no operation of a key makes it smaller.
func (j *judgement) grows(key int32, ops []int32) bool {
	if j.spec.Model != model.Counter {
		return j.spec.Model == model.Set
	}
	sum := max(j.number(j.spec.Start(key)), 0)
	return !slices.ContainsFunc(ops, func(i int32) bool {
		n := j.number(j.h.Operations[i].Argument)
		sum += n
		return n < 0 || sum < 0 // a sum that overflows goes down
	})
}

// number returns the value of an integer, and 0 for nil.
func (c *check) number(x histories.Datum) int64 {
	n, _ := c.h.Data.Unpack(x).AsInt()
	return n
}

// isRead reports whether an operation of such an object returned a state.
func (j *judgement) isRead(op *histories.Operation) bool {
	return op.F == histories.Read && !model.SkipsRead(&j.spec, op, model.ActRead)
}

// regresses returns pairs of reads of one observer, of which the later returned less.
func (j *judgement) regresses(ops []int32) (pairs [][]int32) {
	type sized struct {
		op   int32
		size int64
	}
	var reads []sized
	size := j.sizes(ops)
	for _, i := range ops {
		if j.isRead(&j.h.Operations[i]) {
			reads = append(reads, sized{i, size(i)})
		}
	}
	op := func(r sized) *histories.Operation { return &j.h.Operations[r.op] }
	over := slices.SortedFunc(slices.Values(reads), func(a, b sized) int { return cmp.Compare(op(a).Completed, op(b).Completed) })
	largest := map[observer]sized{}
	for _, r := range reads {
		for ; op(over[0]).Completed < op(r).Invoked; over = over[1:] {
			id := observerOf(j.h, op(over[0]))
			if l, ok := largest[id]; !ok || over[0].size >= l.size {
				largest[id] = over[0]
			}
		}
		if l, ok := largest[observerOf(j.h, op(r))]; ok && r.size < l.size {
			pairs = append(pairs, []int32{l.op, r.op})
		}
	}
	return pairs
}

// sizes returns a function that gives the size of a read among ops: its sum, or the number of its
// different elements.
func (j *judgement) sizes(ops []int32) func(read int32) int64 {
	if j.spec.Model == model.Counter {
		return func(read int32) int64 { return j.number(j.h.Operations[read].Result) }
	}
	s := j.newSightings(ops)
	return func(read int32) int64 {
		size, _ := s.record(read, noOp)
		return int64(size)
	}
}

// showRegresses records such pairs. For a set they are not a kind of their own: they may be due to
// lost elements, which a policy can allow.
func (j *judgement) showRegresses(key int32, pairs [][]int32) {
	if j.spec.Model == model.Set {
		j.showDivergence(linear.Failure{Key: key, Kind: "element missing from a later read of the same node or client", Witness: pairs[0], Anchor: noOp})
		return
	}
	for _, pair := range pairs {
		j.flaw(KindRegress, "a node or client returned less than before, though nothing was subtracted", pair...)
	}
}

// showDivergence records a proof that the reads of a key were more than old.
func (j *judgement) showDivergence(f linear.Failure) {
	if j.spec.Model == model.Counter {
		reads := slices.DeleteFunc(f.Witness, func(i int32) bool { return j.h.Operations[i].F != histories.Read })
		j.showNoOrder(f.Key, reads)
		return
	}
	// For a set it is also a proof against linearizability, and says more than one of mere lag.
	if n := slices.IndexFunc(j.linear.Failures, func(other linear.Failure) bool { return other.Key == f.Key }); n >= 0 {
		j.linear.Failures = slices.Insert(slices.Delete(j.linear.Failures, n, n+1), 0, f)
	}
}

// around returns the calls of a growing counter with only the reads whose results are close to
// that of one. The additions that all of them must have seen become one, and later ones are left out.
func around(calls []model.Call, initial uint64, read model.Call) (near []model.Call) {
	const beside = 16
	reads := slices.DeleteFunc(slices.Clone(calls), func(c model.Call) bool { return !c.IsRead() })
	slices.SortStableFunc(reads, func(a, b model.Call) int { return cmp.Compare(int64(a.Res), int64(b.Res)) })
	at := slices.Index(reads, read)
	reads = reads[max(at-beside, 0):min(at+beside, len(reads))]
	from, until, sum := int32(-1), int32(0), int64(initial)
	for _, c := range reads {
		until = max(until, c.Completed)
	}
	for _, c := range calls {
		if !c.IsRead() && sum < int64(reads[0].Res) {
			sum, from = sum+int64(c.Arg), c.Invoked
		}
	}
	first := -1
	for _, c := range calls {
		switch {
		case c.Invoked > until, c.IsRead() && !slices.Contains(reads, c):
		case c.IsRead() || c.Completed > from:
			near = append(near, c)
		case first < 0:
			first, near = len(near), append(near, c)
		default:
			near[first].Arg += c.Arg
		}
	}
	return near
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

// add adds the operations of a key. A read of a set begins before everything. For a counter that
// would leave the rule too many choices, so a read begins once enough additions have begun.
func (e *earlyHistory) add(j *judgement, key int32, ops []int32, final int32) {
	sums, begun := []int64{0}, []int32{-1}
	if j.spec.Model == model.Counter {
		for _, i := range ops {
			if op := &j.h.Operations[i]; op.F == histories.Add && op.Outcome != histories.Failed {
				sums, begun = append(sums, sums[len(sums)-1]+j.number(op.Argument)), append(begun, op.Invoked)
			}
		}
	}
	for _, i := range ops {
		op := &j.h.Operations[i]
		start := earlyEvent{position: op.Invoked, op: i}
		if j.isRead(op) && op.Invoked < final {
			added := j.number(op.Result) - j.number(j.spec.Start(key))
			if n := sort.Search(len(sums)-1, func(n int) bool { return sums[n] >= added }); begun[n] < op.Invoked {
				start.position = begun[n] // it stays behind that addition, as the sort is stable
			}
		}
		if e.events = append(e.events, start); op.Completed != histories.Open {
			e.events = append(e.events, earlyEvent{position: op.Completed, op: i, ends: true})
		}
	}
}

// history returns the history, and its operations by key.
func (e *earlyHistory) history(of *histories.History) (*histories.History, [][]int32) {
	slices.SortStableFunc(e.events, func(a, b earlyEvent) int { return cmp.Compare(a.position, b.position) })
	h, keys, index := *of, make([][]int32, len(of.Keys)), make([]int32, len(of.Operations))
	h.Operations = nil
	for position, event := range e.events {
		if event.ends {
			h.Operations[index[event.op]].Completed = int32(position)
			continue
		}
		op := of.Operations[event.op]
		op.Invoked, index[event.op] = int32(position), int32(len(h.Operations))
		h.Operations, e.source, keys[op.Key] = append(h.Operations, op), append(e.source, event.op), append(keys[op.Key], index[event.op])
	}
	return &h, keys
}

// original returns a failure of this history with the operations of the real one.
func (e *earlyHistory) original(f linear.Failure) linear.Failure {
	for _, ops := range [][]int32{f.Witness, f.Loose} {
		for n, i := range ops {
			ops[n] = e.source[i]
		}
		slices.Sort(ops)
	}
	return f
}
