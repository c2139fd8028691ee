package checker

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/histories"
)

// This file finds the candidates for an anomaly from the operations that prove it.

// during names the faults that may have caused an anomaly, as a separate clause. It showed in the
// operation last, and proof has the others that it needs.
func (x *explainer) during(last int32, proof ...int32) string {
	if len(x.faults) == 0 {
		return ""
	}
	op := &x.h.Operations[last]
	if x.wrong != nil {
		reads := x.wrong()
		n, found := slices.BinarySearchFunc(reads, last, func(r wrongRead, i int32) int { return cmp.Compare(r.Op, i) })
		if found && (reads[n].stale || reads[n].origin.from != nil) {
			return causeClause(reads[n].origin.candidates, op)
		}
	}
	o := x.onsetOf(append([]int32{last}, proof...))
	return causeClause(o.candidates(x.faults), op)
}

// onsetOf returns the onset of what some operations prove together. All their nodes are concerned, and
// the leaders, from the first operation to the end of the last.
func (x *explainer) onsetOf(proof []int32) onset {
	ops := x.h.Operations
	proof = slices.Compact(slices.Sorted(slices.Values(proof)))
	first := &ops[proof[0]]
	switch {
	case len(proof) == 1:
		first = x.previousAtNode(proof[0])
	case len(proof) > 2 && (first.F == histories.Write || first.F == histories.CAS) && first.Precedes(&ops[proof[1]]):
		// It only set the value that the others began with.
		proof = proof[1:]
		first = &ops[proof[0]]
	}
	o := between(-1, 0)
	if first != nil {
		o = between(first.Invoked, 0)
	}
	for _, i := range proof {
		op := &ops[i]
		o.bad = max(o.bad, op.Invoked)
		if op.Completed != histories.Open {
			o.bad = max(o.bad, op.Completed)
		}
		if op.Node != 0 {
			o.nodes = append(o.nodes, x.h.Nodes[op.Node])
		}
	}
	last := &ops[proof[len(proof)-1]]
	o.nodes = append(o.nodes, x.h.Nodes[last.Node])
	o.sources = newLeadership(x.h).during(x.h.Keys[last.Key], o.good, o.bad)
	return o
}

// previousAtNode returns the last operation that succeeded before another one, at the same node and on
// the same key. It returns nil if there is none.
func (x *explainer) previousAtNode(i int32) *histories.Operation {
	op := &x.h.Operations[i]
	for i--; i >= 0; i-- {
		if other := &x.h.Operations[i]; other.Node == op.Node && other.Key == op.Key && other.Outcome == histories.Happened && other.Precedes(op) {
			return other
		}
	}
	return nil
}

// lossOf returns the onset of the loss of an element. The last good observation is the last read that
// had it, unless that node was cut off, and else its add. The first bad one is the next read at one of
// these nodes or at the leader. Any other node may only lag.
func (x *explainer) lossOf(e element) onset {
	ops := x.h.Operations
	seen := max(e.known, e.lastPresent)
	had := []string{x.h.Nodes[ops[seen].Node]}
	good := &ops[seen]
	if e.add != noOp && (e.lastPresent == noOp || wasCutOff(x.h, x.faults, good)) {
		good = &ops[e.add]
		had = append(had, x.h.Nodes[good.Node])
	}
	key := x.h.Keys[good.Key]
	leaders := newLeadership(x.h)
	bad := &ops[e.lastAbsent]
	for i := seen; i < e.lastAbsent; i++ {
		op := &ops[i]
		if op.F != histories.Read || op.Outcome != histories.Happened || op.Key != good.Key || !ops[seen].Precedes(op) {
			continue
		}
		node := x.h.Nodes[op.Node]
		if (node != "" && slices.Contains(had, node)) || slices.Contains(leaders.during(key, op.Invoked, op.Invoked), node) ||
			order.Lag(x.h, seen, i) > episodeGap {
			bad = op
			break
		}
	}
	o := between(good.Invoked, bad.Completed, append(had, x.h.Nodes[bad.Node])...)
	o.sources = leaders.during(key, o.good, o.bad)
	return o
}
