package verify

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// An overlap is the time for which an old leader goes on answering after a later leader has begun to take writes. This
// file finds where an overlap begins: at the first operation which shows a write under a later leader.
//
//	history                                            the overlap begins at
//	n1 leads; n2 leads; write 2 at n2                  the acknowledgement of the write
//	n1 leads; n1 is cut off; write 2 at n2; n2 leads   the same, although the takeover is recorded later
//	n1 leads; n2 leads; write 2 times out; read 2      the read, if neither went to n1
//
// In all functions, t is the term of the old leader, n1 above. t.successor is the event "n2 leads".

// firstWriteAfter returns the first operation to show a write that is surely under a later leader than t, or nil. That
// is the acknowledged write, or a read of its value. A write at the successor counts even before the takeover is
// recorded, if a fault kept it from the old leader.
func (l *Leaders) firstWriteAfter(t *term) (first *histories.Operation) {
	separatedFrom := t.separatedFrom()
	type keyAndValue struct {
		key   int32
		value histories.Datum
	}
	isLaterValue := map[keyAndValue]bool{} // the values of the writes that only a later leader can have committed
	// The search ends at the node's next election. Once it has a candidate, it looks only for one that completes sooner.
	until := histories.Open
	if t.reelection != nil {
		until = t.reelection.At.Position
	}
	for i, end := l.sentBetween(t.election.At.Position, until); i < end && l.h.Operations[i].Invoked < until; i++ {
		op := &l.h.Operations[i]
		if !l.isUnderLaterLeader(op, t, separatedFrom) || op.Outcome == histories.Failed || !l.isLedBy(op, t) {
			continue
		}
		isWrite := l.of(op) == writeService && !l.mayBeAtOlderLeader(op, t)
		// Remember the value of a write, acknowledged or not, unless it was sent so early that the old leader may have
		// committed it.
		wasSentTooLateForOldLeader := op.Invoked > t.successor.At.Position || op.Call > separatedFrom
		if isWrite && op.F == histories.Write && wasSentTooLateForOldLeader {
			isLaterValue[keyAndValue{op.Key, op.Argument}] = true
		}
		// A read may show such a write before it is acknowledged, unless an older write had the same value.
		isAfterTakeover := op.Completed > t.successor.At.Position
		returnsLaterValue := op.F == histories.Read && isAfterTakeover && isLaterValue[keyAndValue{op.Key, op.Result}]
		showsWrite := isWrite || (returnsLaterValue && !l.wasWrittenBefore(op, t))
		if showsWrite && wasAnswered(op) && op.Completed < until {
			first = op
			until = op.Completed
		}
	}
	return first
}

// separatedFrom returns the time from which a fault surely kept the leader of a term from its successor, or
// histories.OpenTime.
func (t *term) separatedFrom() int64 {
	if f := t.faultAtTakeover(histories.Cuts | histories.Pauses | histories.Kills); f != nil {
		return f.From + f.Beginning + reactionTime // Beginning is how long it took to inject the fault
	}
	return histories.OpenTime
}

// isUnderLaterLeader reports whether another node than the leader of t answered an operation after the takeover was
// recorded, or the successor answered it after the two were separated.
func (l *Leaders) isUnderLaterLeader(op *histories.Operation, t *term, separatedFrom int64) bool {
	isAfterTakeover := op.Completed > t.successor.At.Position
	mayFollowTakeover := !t.successor.Dated || op.Return > t.successor.At.Earliest
	isAtSuccessor := op.Return > separatedFrom && mayFollowTakeover && l.h.Nodes[op.Node] == t.successor.Node
	return (isAfterTakeover || isAtSuccessor) && op.Node != t.node
}

// wasWrittenBefore reports whether the value that a read returned was also written before the takeover that ended t.
func (l *Leaders) wasWrittenBefore(read *histories.Operation, t *term) bool {
	_, end := l.sentBetween(0, t.successor.At.Position)
	return slices.ContainsFunc(l.h.Operations[:end], func(op histories.Operation) bool {
		mayHaveWritten := op.F != histories.Read && op.Outcome != histories.Failed
		return mayHaveWritten && op.Key == read.Key && valueLeftBy(&op) == read.Result
	})
}

// mayBeAtOlderLeader reports whether a write went to a node that seems to have kept the leader's role from a term before
// t. Such a write is another deposed leader's, and shows nothing about a later leader.
func (l *Leaders) mayBeAtOlderLeader(write *histories.Operation, t *term) bool {
	// A tenure is a time in which a node took itself for the leader. Keep the tenures of the write's node whose terms
	// began before t, and that had not ended when the write was sent.
	all := l.tenuresOf[nodeAndKey{write.Node, t.election.Key}]
	all = all[:sort.Search(len(all), func(i int) bool { return all[i].election.At.Position >= t.election.At.Position })]
	all = all[sort.Search(len(all), func(i int) bool { return all[i].until() > write.Invoked }):]
	// The node may have stepped down without an event. So it takes a sign that it had not: it resigned only later, it
	// claimed the lead, or only leaders take writes.
	return slices.ContainsFunc(all, func(older *tenure) bool {
		return older.resignation != nil || len(older.claims) > 0 || l.leaderOnly.Writes
	})
}
