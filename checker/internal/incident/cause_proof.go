package incident

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// This file finds the faults that may have caused an anomaly, its candidates, from the operations
// that prove the anomaly. Most functions return an Onset: the nodes concerned, and the window from
// the last good observation to the first bad one. Onset.Candidates then picks the faults (see
// cause.go). Operations are identified by their indexes into History.Operations.

// CausesOfRead looks up an operation in the result of Cluster.WrongReads, and returns its
// candidates. known is false if the operation is not among the reads, or if it is neither stale nor
// a return to an older value. The read alone then does not show when the problem began.
func CausesOfRead(reads []WrongRead, op int32) (candidates []*recorded.Fault, known bool) {
	n, found := slices.BinarySearchFunc(reads, op, func(r WrongRead, i int32) int { return cmp.Compare(r.Op, i) })
	if !found || (!reads[n].stale && reads[n].origin.wentBackFrom == nil) {
		return nil, false
	}
	return reads[n].origin.candidates, true
}

// OnsetOfProof returns the onset of an anomaly that several operations prove together. The window
// runs from the start of the first operation to the end of the last. The nodes concerned are the
// nodes of all these operations, and their sources are the leaders during the window.
func OnsetOfProof(h *histories.History, proof []int32) Onset {
	ops := h.Operations
	proof = slices.Compact(slices.Sorted(slices.Values(proof)))
	first := &ops[proof[0]]
	switch {
	case len(proof) == 1: // the operation is wrong by itself, so the last good observation is the one before it
		first = previousAtNode(h, proof[0])
	case len(proof) > 2 && (first.F == histories.Write || first.F == histories.CAS) && first.Precedes(&ops[proof[1]]):
		// The first write only set up the value that the other operations began with.
		proof = proof[1:]
		first = &ops[proof[0]]
	}
	o := OnsetBetween(-1, 0)
	if first != nil {
		o = OnsetBetween(first.Invoked, 0)
	}
	for _, i := range proof {
		op := &ops[i]
		o.firstBad = max(o.firstBad, op.Invoked)
		if op.Completed != histories.Open {
			o.firstBad = max(o.firstBad, op.Completed)
		}
		if op.Node != 0 {
			o.nodes = append(o.nodes, h.Nodes[op.Node])
		}
	}
	// The last operation counts even if it names no node. Its empty name then makes a fault of any node a candidate.
	last := &ops[proof[len(proof)-1]]
	o.nodes = append(o.nodes, h.Nodes[last.Node])
	o.Sources = newTermsByKey(h).leadersDuring(last, o.lastGood, o.firstBad)
	return o
}

// previousAtNode returns the last operation that succeeded before another one, at the same node and on
// the same key. It returns nil if there is none.
func previousAtNode(h *histories.History, i int32) *histories.Operation {
	op := &h.Operations[i]
	for i--; i >= 0; i-- {
		if other := &h.Operations[i]; other.Node == op.Node && other.Key == op.Key && other.Outcome == histories.Happened && other.Precedes(op) {
			return other
		}
	}
	return nil
}

// LostElement is an element of a set that disappeared. Its fields are indexes of operations, or -1.
type LostElement struct {
	// Add is the operation that added the element. Known is the first operation whose completion
	// showed that the element was in the set.
	Add, Known int32
	// LastPresent and LastAbsent are the last reads with and without the element.
	LastPresent, LastAbsent int32
}

// OnsetOfLoss returns the onset of the loss of an element.
//
// The last good observation is the last read that had the element. If there is no such read, or its
// node was cut off, the add is used instead: a node that is cut off may go on showing an element
// that the other nodes have already lost.
//
// The first bad observation is the next read at a node that had the element, or at the leader. Any
// other node may only be lagging, so its read counts only if it comes more than episodeGap later.
func OnsetOfLoss(h *histories.History, faults []recorded.Fault, e LostElement) Onset {
	ops := h.Operations
	seen := max(e.Known, e.LastPresent)
	had := []string{h.Nodes[ops[seen].Node]}
	good := &ops[seen]
	if e.Add != noOp && (e.LastPresent == noOp || wasCutOff(h, faults, good)) {
		good = &ops[e.Add]
		had = append(had, h.Nodes[good.Node])
	}
	terms := newTermsByKey(h)
	bad := &ops[e.LastAbsent]
	for i := seen; i < e.LastAbsent; i++ {
		op := &ops[i]
		if op.F != histories.Read || op.Outcome != histories.Happened || op.Key != good.Key || !ops[seen].Precedes(op) {
			continue
		}
		node := h.Nodes[op.Node]
		hadElement := node != "" && slices.Contains(had, node)
		isLeader := slices.Contains(terms.leadersDuring(good, op.Invoked, op.Invoked), node)
		if hadElement || isLeader || order.Lag(h, seen, i) > episodeGap {
			bad = op
			break
		}
	}
	o := OnsetBetween(good.Invoked, bad.Completed, append(had, h.Nodes[bad.Node])...)
	o.Sources = terms.leadersDuring(good, o.lastGood, o.firstBad)
	return o
}
