package incident

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file finds out when and where an anomaly began, so that a fault can be named as its cause. If
// n2 was still right in event 40 and wrong in event 90, the cause is probably a fault that hit n2 or
// its leader in between. The node and the window from 40 to 90 are the anomaly's Onset. The faults
// that fit an onset are its candidates (see Onset.Candidates in cause.go).
//
// Operations are identified by their indexes into History.Operations.

// CausesOfRead returns the faults that may have caused the wrong read op. reads is the result of
// Cluster.WrongReads, which has already found these faults.
//
// known is true only for a read that shows by itself when the problem began: a stale read, or a read
// that is older than the previous read of its node. For any other operation, use OnsetOfProof.
func CausesOfRead(reads []WrongRead, op int32) (candidates []*recorded.Fault, known bool) {
	n, found := slices.BinarySearchFunc(reads, op, func(r WrongRead, i int32) int { return cmp.Compare(r.Op, i) })
	if !found {
		return nil, false
	}
	wentBack := reads[n].origin.wentBackFrom != nil
	if !reads[n].stale && !wentBack {
		return nil, false
	}
	return reads[n].origin.causes, true
}

// OnsetOfProof returns the onset of an anomaly that several operations show together. proof lists
// these operations. Any of their nodes may be the one that went wrong. The window normally runs from
// the start of the first operation to the end of the last. The switch below has two exceptions.
func OnsetOfProof(h *histories.History, proof []int32) Onset {
	ops := h.Operations
	proof = slices.Compact(slices.Sorted(slices.Values(proof)))
	first := &ops[proof[0]]
	beginsWithWrite := first.F == histories.Write || first.F == histories.CAS
	switch {
	case len(proof) == 1: // the operation is wrong by itself, so the last good observation is the one before it
		first = previousAtNode(h, proof[0])
	case len(proof) > 2 && beginsWithWrite && first.Precedes(&ops[proof[1]]):
		// The proof begins with a write that was over before the rest began, as in "write 1; write 2;
		// read 2; read 1". That write only set up the old value, possibly long before anything went
		// wrong. So the window begins with the second operation.
		proof = proof[1:]
		first = &ops[proof[0]]
	}
	lastGood := int32(-1) // before the first event of the history
	if first != nil {
		lastGood = first.Invoked
	}
	o := OnsetBetween(lastGood, 0) // the loop sets the end of the window, and the nodes
	for _, i := range proof {
		op := &ops[i]
		o.firstBad = max(o.firstBad, op.Invoked)
		if op.Completed != histories.Open {
			o.firstBad = max(o.firstBad, op.Completed)
		}
		if op.Node != 0 { // 0 means that the history does not name the node
			o.nodes = append(o.nodes, h.Nodes[op.Node])
		}
	}
	// The last operation counts even if it names no node. Its empty name then makes a fault of any node a candidate.
	last := &ops[proof[len(proof)-1]]
	o.nodes = append(o.nodes, h.Nodes[last.Node])
	// The nodes get their data from the leader, so a fault of the leader may be the cause too.
	o.Sources = newTermsByKey(h).leadersDuring(last, o.lastGood, o.firstBad)
	return o
}

// previousAtNode returns the last operation that succeeded before another one, at the same node and on
// the same key. It returns nil if there is none.
func previousAtNode(h *histories.History, i int32) *histories.Operation {
	op := &h.Operations[i]
	for i--; i >= 0; i-- {
		other := &h.Operations[i]
		isSameCopy := other.Node == op.Node && other.Key == op.Key
		if isSameCopy && other.Outcome == histories.Happened && other.Precedes(op) {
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

// OnsetOfLoss returns the onset of the loss of an element:
//
//	add 7
//	read {7} at n1    the window begins here
//	read {} at n2     n2 may only be lagging
//	read {} at n1     the window ends here
//
// The window begins at the last read that had the element. It begins at the add instead if there is
// no such read, or if that read's node was cut off. A node that is cut off may go on showing an
// element that the other nodes have already lost.
//
// The window ends at the next read at a node that had the element, or at the leader. Any other node
// may only be lagging. So a read there ends the window only if it comes more than episodeGap (1 s)
// after the element was last seen.
func OnsetOfLoss(h *histories.History, faults []recorded.Fault, e LostElement) Onset {
	ops := h.Operations
	lastSeen := max(e.Known, e.LastPresent)
	nodesWithElement := []string{h.Nodes[ops[lastSeen].Node]}
	lastGood := &ops[lastSeen]
	if e.Add != noOp && (e.LastPresent == noOp || wasCutOff(h, faults, lastGood)) {
		lastGood = &ops[e.Add]
		nodesWithElement = append(nodesWithElement, h.Nodes[lastGood.Node])
	}
	terms := newTermsByKey(h)
	firstBad := &ops[e.LastAbsent]
	for i := lastSeen; i < e.LastAbsent; i++ {
		op := &ops[i]
		isReadOfSet := op.F == histories.Read && op.Outcome == histories.Happened && op.Key == lastGood.Key
		if !isReadOfSet || !ops[lastSeen].Precedes(op) {
			continue
		}
		node := h.Nodes[op.Node]
		hadElement := node != "" && slices.Contains(nodesWithElement, node)
		isLeader := slices.Contains(terms.leadersDuring(lastGood, op.Invoked, op.Invoked), node)
		if hadElement || isLeader || order.Lag(h, lastSeen, i) > episodeGap {
			firstBad = op
			break
		}
	}
	o := OnsetBetween(lastGood.Invoked, firstBad.Completed, append(nodesWithElement, h.Nodes[firstBad.Node])...)
	o.Sources = terms.leadersDuring(lastGood, o.lastGood, o.firstBad)
	return o
}
