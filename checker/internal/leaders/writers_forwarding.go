package leaders

import (
	"slices"
	"sort"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file finds out whether followers take writes and forward them to a leader. If they do, it is no sign of a
// failover that another node acknowledges the next write. The comment of Writers has an example.

const (
	// forwardingWindow is a time in which two failovers are unlikely. Evidence of forwarding also counts for about this long,
	// before and after it.
	forwardingWindow = int64(5 * time.Second)
	// forwardingSlice is the length of the slices of time for which that evidence is cached.
	forwardingSlice = forwardingWindow / 10
)

// areForwardedAt reports whether the nodes are seen to forward writes at about the time of an operation.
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

// showsForwarding reports whether an operation returned another node's write, which was sent between two writes that
// the operation's own node acknowledged within forwardingWindow.
func (w *Writers) showsForwarding(op *histories.Operation) bool {
	own := w.acksAt[op.Node]
	if len(own) < 2 || w.acknowledgedAll(op.Node) {
		return false
	}
	write := w.followedWrite(op)
	if write == nil {
		return false
	}
	next := len(sentBetween(own, 0, write.Invoked))
	isBetweenOwnWrites := next > 0 && next < len(own)
	return isBetweenOwnWrites && own[next].Return-own[next-1].Call < forwardingWindow
}

// followedWrite returns a write that an operation returned, and that another node had acknowledged, or nil.
func (w *Writers) followedWrite(op *histories.Operation) *histories.Operation {
	for access := range written.Accesses(w.h, op) {
		if write := w.timeline.history.values.Source(op, access); write != nil && write.Node != op.Node {
			return write
		}
	}
	return nil
}

// HasFollowed reports whether a node returned another node's write in a read between two positions.
func (w *Writers) HasFollowed(node int16, from, to int32) bool {
	return slices.ContainsFunc(sentBetween(w.operations()[node], from, to), func(op *histories.Operation) bool { return w.followedWrite(op) != nil })
}
