package leaders

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file looks for signs of a failover in a history that records no leaders, or none yet. All that shows there is
// which node acknowledges the writes. See writers.go for the questions that this answers.

// maxSilence is for how long the writes may pause at a node before the pause suggests a failover.
const maxSilence = int64(5 * time.Second)

// stoppedWritingAt is ReplacedAt for a history without leaders. There a failover shows only in that the
// node of a write stops acknowledging writes: they move to another node, fail, or cease.
func (w *Writers) stoppedWritingAt(write, read *histories.Operation) int32 {
	all := sentBetween(w.acks, write.Invoked, read.Invoked)
	own := w.Acks(write.Node, write.Invoked, read.Invoked)
	// The writes have moved: "write at n1; write at n2; read".
	if len(own) < len(all) && !w.areForwardedAt(read) {
		other := slices.IndexFunc(all, func(op *histories.Operation) bool { return op.Node != write.Node })
		return all[other].Invoked
	}
	// The node goes on: "write at n1; read; write at n1".
	if write.Node != 0 && w.AcknowledgesNext(write.Node, read.Invoked) {
		return histories.Open
	}
	// The writes have ceased or failed. A fault of the reader would explain its lag, so then silence does not count.
	last := write
	if len(own) > 0 && write.Node != 0 && !w.areForwardedAt(read) { // otherwise any node may have committed the later writes
		last = own[len(own)-1]
	}
	isSilent := read.Call-last.Return >= maxSilence && !w.wasFaultOn(read.Node, last, read)
	if isSilent || (!w.areForwardedAt(read) && w.FailedLast(write, read)) {
		return last.Completed
	}
	return histories.Open
}

// ownWriteAfterMove is AckAsNextLeader for a history without leaders. All writes must have moved from the
// node of the write to the node of the read, after a failure of the first or at least maxSilence ago. The
// second node must also have returned a write of its own, which a follower that is stuck would not.
//
// Silence alone is no failover if the first node is heard of again, since each node may own other keys.
func (w *Writers) ownWriteAfterMove(write, read *histories.Operation) *histories.Operation {
	own := w.Acks(read.Node, 0, read.Invoked)
	areNodesNamed := write.Node != 0 && read.Node != 0
	if !areNodesNamed || len(own) == 0 || !write.Precedes(own[0]) {
		return nil
	}
	move := own[0].Invoked
	if !w.acknowledgedAllBetween(read.Node, move, read.Invoked) || !w.acknowledgedAllBetween(write.Node, 0, move) {
		return nil
	}
	hasFailed := w.FailedLast(write, own[0]) || w.wasFaultOn(write.Node, write, own[0])
	isLongAgo := read.Call-write.Return >= maxSilence
	isFailover := hasFailed || (isLongAgo && !w.mayStillOwnKey(write, own))
	if !isFailover {
		return nil
	}
	return w.lastOwnWriteReturned(read, move)
}

// acknowledgedAllBetween reports whether all acknowledged writes that were sent between two positions went to one node.
func (w *Writers) acknowledgedAllBetween(node int16, from, to int32) bool {
	return len(w.Acks(node, from, to)) == len(sentBetween(w.acks, from, to))
}

// lastOwnWriteReturned returns a write that the node of a read had acknowledged before the read, and has also returned, or
// nil. It looks at the read itself, and then backward at the reads before it on the same path, down to the position from.
func (w *Writers) lastOwnWriteReturned(read *histories.Operation, from int32) *histories.Operation {
	values := w.timeline.history.values
	for _, op := range slices.Backward(sentBetween(w.operations()[read.Node], from, read.Invoked+1)) {
		for access := range written.Accesses(w.h, op) {
			source := values.Source(op, access)
			returnsOwnWrite := source != nil && source.Node == read.Node && source.Precedes(read)
			isUpToRead := op.Path == read.Path && (op == read || op.Precedes(read))
			if returnsOwnWrite && isUpToRead {
				return source
			}
		}
	}
	return nil
}

// mayStillOwnKey reports whether the node of a write acknowledged another write after the writes of a second node had
// begun. An answer to a read counts too, unless the second node wrote the same key.
func (w *Writers) mayStillOwnKey(write *histories.Operation, others []*histories.Operation) bool {
	if len(w.Acks(write.Node, others[0].Invoked, histories.Open)) > 0 {
		return true
	}
	hasSameKey := func(other *histories.Operation) bool { return other.Key == write.Key }
	return !slices.ContainsFunc(others, hasSameKey) && slices.ContainsFunc(sentBetween(w.operations()[write.Node], others[0].Invoked, histories.Open), recorded.Acknowledged)
}

// FailedLast reports whether the last request to the node of a write before another operation got an
// error or no answer. A compare-and-set or a transaction may also fail at a healthy node.
func (w *Writers) FailedLast(write, before *histories.Operation) bool {
	ops := sentBetween(w.operations()[write.Node], write.Invoked, before.Invoked)
	if len(ops) == 0 {
		return false
	}
	last := ops[len(ops)-1]
	mayFailAtHealthyNode := last.F == histories.CAS || last.F == histories.Txn
	return last.Outcome == histories.Unknown || (last.Outcome == histories.Failed && !mayFailAtHealthyNode)
}

// wasFaultOn reports whether a fault hit a node between the start of one operation and the end of another.
func (w *Writers) wasFaultOn(node int16, from, to *histories.Operation) bool {
	return slices.ContainsFunc(w.h.FaultSpans(), func(span histories.FaultSpan) bool {
		f := recorded.Fault{FaultSpan: span}
		return f.Overlaps(from.Invoked, to.Completed) && f.Hits(w.h.Nodes[node])
	})
}

// AcknowledgesNext reports whether the first acknowledged write from a position on went to a node.
func (w *Writers) AcknowledgesNext(node int16, from int32) bool {
	later := sentBetween(w.acks, from, histories.Open)
	return len(later) > 0 && later[0].Node == node
}
