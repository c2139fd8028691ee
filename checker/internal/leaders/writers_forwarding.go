package leaders

import (
	"slices"
	"sort"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file finds out whether followers accept writes and forward them to a leader. If they do, it is no sign of a
// failover that the next write is acknowledged by another node. The evidence of forwarding is a history like this:
//
//	write 1 at n2; write 2 at n1; read 2 at n2; write 3 at n2
//
// Between two writes of its own, n2 got a write of n1. Without forwarding, the lead must have gone from n2 to n1 and
// back. That is unlikely if it all happened within forwardingWindow.

const (
	// forwardingWindow is a time in which two failovers are unlikely. Evidence of forwarding also counts for about this long,
	// before and after it.
	forwardingWindow = int64(5 * time.Second)
	// forwardingSlice is the length of the slices of time for which that evidence is cached.
	forwardingSlice = forwardingWindow / 10
)

// areForwardedAt reports whether writes are forwarded at the time of an operation, that is, whether there is evidence
// of forwarding within about forwardingWindow of its start.
func (w *Writers) areForwardedAt(op *histories.Operation) bool {
	if len(w.acks) == 0 || w.acknowledgedAll(w.acks[0].Node) {
		return false
	}
	for slice := (op.Call - forwardingWindow) / forwardingSlice; slice <= (op.Call+forwardingWindow)/forwardingSlice; slice++ {
		if w.sliceShowsForwarding(slice) {
			return true
		}
	}
	return false
}

// acknowledgedAll reports whether all acknowledged writes went to one node.
func (w *Writers) acknowledgedAll(node int16) bool { return len(w.acksAt[node]) == len(w.acks) }

// sliceShowsForwarding reports whether an operation that was sent in a slice of time shows forwarding.
func (w *Writers) sliceShowsForwarding(slice int64) bool {
	if shows, isKnown := w.forwarding[slice]; isKnown {
		return shows
	}
	ops := w.h.Operations
	shows := false
	first := sort.Search(len(ops), func(i int) bool { return ops[i].Call/forwardingSlice >= slice })
	for i := first; !shows && i < len(ops) && ops[i].Call/forwardingSlice == slice; i++ {
		shows = w.showsForwarding(&ops[i])
	}
	w.forwarding[slice] = shows
	return shows
}

// showsForwarding reports whether an operation is like the read of 2 at the top of the file. It returned a write of
// another node, and its own node acknowledged one write before that write and one after it, both within forwardingWindow.
func (w *Writers) showsForwarding(op *histories.Operation) bool {
	own := w.acksAt[op.Node]
	if len(own) < 2 || w.acknowledgedAll(op.Node) {
		return false
	}
	write := w.returnedWriteOfOtherNode(op)
	if write == nil {
		return false
	}
	next := len(sentBetween(own, 0, write.Invoked)) // the index of the first own write after the other node's
	isBetweenOwnWrites := next > 0 && next < len(own)
	return isBetweenOwnWrites && own[next].Return-own[next-1].Call < forwardingWindow
}

// returnedWriteOfOtherNode returns a write whose value an operation read, and that was sent to another node, or nil.
func (w *Writers) returnedWriteOfOtherNode(op *histories.Operation) *histories.Operation {
	for access := range written.Accesses(w.h, op) {
		write := w.timeline.history.values.Source(op, access)
		if write == nil {
			write = w.sourceOfRepeatedValue(op)
		}
		if write != nil && write.Node != op.Node {
			return write
		}
	}
	return nil
}

// maxOwnLag is for how long a node is taken to lag behind its own writes, and maxWritesCompared limits the search for
// the source of a value.
const (
	maxOwnLag         = int64(time.Second)
	maxWritesCompared = 200
)

// sourceOfRepeatedValue is for a read of a register whose value was written several times. It returns a recent write of
// that value at another node, if the reader's own writes do not explain the read, and otherwise nil. A node that saw only
// its own writes would return one of those within maxOwnLag, or the last one before these.
func (w *Writers) sourceOfRepeatedValue(read *histories.Operation) (source *histories.Operation) {
	for _, write := range slices.Backward(w.recentWrites(read)) {
		isOwn := write.Node == read.Node
		hasValue := write.Datum == read.Result
		switch {
		case isOwn && hasValue:
			return nil
		case isOwn && write.Outcome == histories.Happened && read.Call-write.Return > maxOwnLag:
			return source
		case hasValue && source == nil:
			source = write.Operation
		}
	}
	return nil
}

// recentWrites returns the last writes of a register that a read may have returned. It is nil for any other operation.
func (w *Writers) recentWrites(read *histories.Operation) []written.Entry {
	values := w.timeline.history.values
	key := written.Key(read.Key)
	if read.F != histories.Read || read.Outcome != histories.Happened || values.Register(key) == nil {
		return nil
	}
	writes := written.InvokedBetween(values.Writes(key), 0, read.Completed)
	return writes[max(0, len(writes)-maxWritesCompared):]
}

// mayReturnWriteOfOtherNode reports whether a read has a value that its own node and another one have written, and that is
// not the value of its node's last write.
func (w *Writers) mayReturnWriteOfOtherNode(read *histories.Operation) bool {
	var lastOwn *written.Entry
	var isOwnValue, isOthersValue bool
	writes := w.recentWrites(read)
	for i := range writes {
		write := &writes[i]
		if write.Node != read.Node {
			isOthersValue = isOthersValue || write.Datum == read.Result
			continue
		}
		isOwnValue = isOwnValue || write.Datum == read.Result
		if write.Precedes(read) {
			lastOwn = write
		}
	}
	return isOwnValue && isOthersValue && lastOwn != nil && lastOwn.Datum != read.Result
}

// HasFollowed reports whether a node may have returned another node's write in a read between two positions.
func (w *Writers) HasFollowed(node int16, from, to int32) bool {
	ops := sentBetween(w.operations()[node], from, to)
	return slices.ContainsFunc(ops, func(op *histories.Operation) bool {
		return w.returnedWriteOfOtherNode(op) != nil || w.mayReturnWriteOfOtherNode(op)
	})
}
