package leaders

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file looks for signs of a failover in a history that records no leaders, or none yet. Such a history shows only
// which node acknowledges each write. So a failover appears as writes that move to another node, fail, or cease.
//
// In most functions, read is a read that lacks the acknowledged write named write. The reader is the node of the read.
// See writers.go for why a failover between the two matters.

// maxSilence is for how long the writes may pause at a node before the pause suggests a failover.
const maxSilence = int64(5 * time.Second)

// stoppedWritingAt is ReplacedAt for a history without leaders. It returns the position at which the node of a write
// seems to have stopped taking writes before a read, or histories.Open if nothing suggests that it stopped.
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
	// The writes may have ceased or failed. Find the last one that the node is known to have committed.
	last := write
	if len(own) > 0 && write.Node != 0 && !w.areForwardedAt(read) { // otherwise any node may have committed the later writes
		last = own[len(own)-1]
	}
	// A fault of the reader would explain its lag, so then a long silence does not count.
	isSilent := read.Call-last.Return >= maxSilence && !w.wasFaultOn(read.Node, last, read)
	if isSilent || (!w.areForwardedAt(read) && w.FailedLast(write, read)) {
		return last.Completed
	}
	return histories.Open
}

// ownWriteAfterMove is AckAsNextLeader for a history without leaders. It returns a write that the reader acknowledged
// after it had taken over from the node of write, or nil. Here it returns the write of y:
//
//	write x=2 at n1; n1 is killed; write y=3 at n2; read y=3 at n2; read x=1 at n2
//
// Three things must be true:
//
//   - The writes moved once. All went to n1 before the first write at n2, and all to n2 from then until the read.
//   - The move was a failover. Either n1 had failed, or the write of x is at least maxSilence old. Age alone is not
//     enough if n1 is heard of again, since the two nodes may own different keys.
//   - n2 has returned a write of its own. A stuck follower that only forwards writes would not.
func (w *Writers) ownWriteAfterMove(write, read *histories.Operation) *histories.Operation {
	own := w.Acks(read.Node, 0, read.Invoked)
	areNodesNamed := write.Node != 0 && read.Node != 0
	if !areNodesNamed || len(own) == 0 || !write.Precedes(own[0]) {
		return nil
	}
	move := own[0].Invoked
	movedOnce := w.acknowledgedAllBetween(read.Node, move, read.Invoked) && w.acknowledgedAllBetween(write.Node, 0, move)
	if !movedOnce {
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

// lastOwnWriteReturned returns a write that the reader had acknowledged before the read, and whose value it has also
// returned, or nil. It searches the read itself, and then the reader's earlier reads on the same path, back to the position from.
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

// mayStillOwnKey reports whether the node of a write may still be responsible for its key, although a second node has
// begun to acknowledge writes. others has the writes of that second node, and must not be empty.
func (w *Writers) mayStillOwnKey(write *histories.Operation, others []*histories.Operation) bool {
	move := others[0].Invoked
	if len(w.Acks(write.Node, move, histories.Open)) > 0 { // the first node goes on taking writes
		return true
	}
	hasSameKey := func(other *histories.Operation) bool { return other.Key == write.Key }
	if slices.ContainsFunc(others, hasSameKey) { // the second node has taken over this very key
		return false
	}
	// The second node writes only other keys. So it is enough that the first node still answers.
	return slices.ContainsFunc(sentBetween(w.operations()[write.Node], move, histories.Open), recorded.Acknowledged)
}

// FailedLast looks at the last request that was sent to the node of write before the operation named before. It reports
// whether that request got an error or no answer. An error of a compare-and-set or a transaction does not count, since
// these also fail at a healthy node.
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
