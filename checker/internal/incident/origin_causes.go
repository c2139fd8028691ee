package incident

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// origins.go finds the read with which a node went wrong. This file finds the candidates for that
// read: the injected faults that may be the cause. A node either went back to an older value
// (causesOfSetback), or fell behind (causesOfLag).
//
// For example, n2 follows the leader n1. It returns a right value at 3 s, and a stale one at 6 s. The
// candidates are then the faults in the window from 3 s to 6 s that hit n2 or n1. We call n1 a source of
// n2, since n2 gets its data from n1.
//
// Both functions describe such a window in an Onset, whose method Candidates then picks the faults (see
// cause.go). The window ends with the wrong read. Its start depends on the kind of fault:
//
//	lastGood       for faults of the wrong node: the last sign that the node was healthy
//	sourcesFrom    for faults of a source
//	messagesFrom   for lost or delayed messages, which may have been sent long before they do harm
//
// All three are positions, that is, indexes of events in the history.

// causesOfSetback returns the candidates for a node that went back. The parameter from is the read in
// which the node returned a newer value, and r is the later read in which it returned an older one.
func (finder *originFinder) causesOfSetback(r *WrongRead, from *histories.Operation) []*recorded.Fault {
	read := &finder.h.Operations[r.Op]
	missed := &finder.h.Operations[r.Missed]
	lastGood := from.Invoked
	if r.stale && missed.Node == read.Node && wasCutOff(finder.h, finder.faults, missed) {
		// A write that the node acknowledged while it was cut off was bound to be rolled back,
		// however long the node went on returning it. So the window begins at that write.
		lastGood = min(lastGood, missed.Invoked)
	}
	o := OnsetBetween(lastGood, read.Completed, finder.h.Nodes[read.Node])
	// Every node that led during the window is a source.
	o.Sources = finder.terms.leadersDuring(read, lastGood, o.firstBad)
	// So is the leader before them, if it is known to have resigned only after the window began. Until
	// then, it may have gone on sending its own data.
	if old := finder.terms.unresignedPreviousTerm(read, lastGood); old != nil && old.Resigned != nil {
		o.Sources = append(o.Sources, old.Node)
	}
	// That earlier leader is also a source if the newer value, which has vanished, came from its time.
	// writeReturnedBy returns nil if the value was not written after the takeover.
	if old, takeover := finder.terms.previousLeader(read, lastGood); old != "" && finder.writeReturnedBy(from, r.Op, takeover) == nil {
		o.Sources = append(o.Sources, old)
	}
	o.messagesFrom = min(lastGood, finder.earliestLateMessage(r))
	return o.Candidates(finder.faults)
}

// earliestLateMessage returns the position from which delayed messages are candidates for a wrong
// read. For example, the message that replicates "write 1" is delayed, arrives after "write 2", and
// sets the node back to 1. Such a message may have been sent at any time since "write 1" began.
//
// The result is -1, the start of the history, if the write of the read's value is not known. It is
// histories.Open if no such message is possible.
func (finder *originFinder) earliestLateMessage(r *WrongRead) int32 {
	if !finder.hasMessageFaults || !finder.hasRegisters {
		return histories.Open
	}
	if write := finder.writeReturnedBy(&finder.h.Operations[r.Op], r.Missed, -1); write != nil {
		return write.Invoked
	}
	return -1
}

// causesOfLag returns the candidates for a node that has just been seen to miss a write. last is
// the node's previous read of that register. mayHaveGoneBack is set if the node may have had the
// write and dropped it again unobserved, in which case older delayed messages are candidates too.
//
// The window for faults of the node begins at the last sign that the node was healthy. That is the
// latest of these:
//
//   - The node's last right read, of any register, that began before the missed write. Later reads of
//     other registers do not count: a node that is stuck still returns the right value of a register
//     that has not changed.
//   - The node's previous read of this register, if it was right.
//   - The write of the stale value. If a read returns 1 in place of 2, the node was still healthy enough
//     to receive "write 1".
func (finder *originFinder) causesOfLag(r *WrongRead, last observedRead, node *nodeReads, mayHaveGoneBack bool) []*recorded.Fault {
	read := &finder.h.Operations[r.Op]
	missed := &finder.h.Operations[r.Missed]
	o := OnsetBetween(-1, read.Completed, finder.h.Nodes[read.Node])
	if n, _ := slices.BinarySearch(node.goodReads, missed.Invoked); n > 0 {
		o.lastGood = node.goodReads[n-1]
	}
	if last.Operation != nil && last.origin == nil {
		o.lastGood = max(o.lastGood, last.Invoked)
	}
	// A fault of a source, or of a message, can hold back the missed write only once it has been sent.
	o.sourcesFrom = missed.Invoked
	o.messagesFrom = missed.Invoked
	if mayHaveGoneBack {
		o.messagesFrom = min(o.messagesFrom, finder.earliestLateMessage(r))
	}
	o.Sources = finder.sourcesOfWrite(r)
	if old := finder.formerLeaderStillFollowed(r, node); old != "" {
		o.Sources = append(o.Sources, old)
	}
	// Now for the third sign, the write of the stale value. That write came before the missed write, so
	// it can only rule out faults that began earlier still. Skip the lookup if there are none.
	hasEarlierFault := len(finder.faults) > 0 && finder.faults[0].Start < missed.Invoked
	if finder.hasRegisters && hasEarlierFault {
		if write := finder.writeReturnedBy(read, r.Missed, o.lastGood); write != nil {
			o.lastGood = write.Invoked
		}
	}
	// A partition without a recorded end would be a candidate for ever, so drop it once it has healed.
	return slices.DeleteFunc(o.Candidates(finder.faults), func(f *recorded.Fault) bool { return finder.hasHealedUnrecorded(f, r) })
}

// hasHealedUnrecorded reports whether a partition whose end is not recorded must have healed before
// a read:
//
//	at 1 s  n2 is cut off
//	at 5 s  write 7 at n1
//	at 9 s  read 7 at n2    the write reached n2, so the partition is over
//
// The write must have been sent more than episodeGap (1 s) after the partition was in force. An earlier
// write may have slipped through as the partition began.
func (finder *originFinder) hasHealedUnrecorded(f *recorded.Fault, r *WrongRead) bool {
	read := &finder.h.Operations[r.Op]
	isEndlessPartition := f.Stop == histories.Open && f.Traits.Any(histories.Cuts)
	if !finder.hasRegisters || !isEndlessPartition || !f.Hits(finder.h.Nodes[read.Node]) {
		return false
	}
	write := finder.writeReturnedBy(read, r.Missed, f.Start)
	isFromOtherSide := write != nil && write.Node != 0 && !f.Hits(finder.h.Nodes[write.Node])
	inForceFrom := f.From + f.Beginning // Beginning is how long it took to inject the fault
	return isFromOtherSide && write.Call > inForceFrom+episodeGap
}

// sourcesOfWrite returns the nodes that should have replicated the missed write to the node of a read.
// These are the leaders. The node that acknowledged the write may only have forwarded it, so that node
// is included only if no leader is known, or if it is a former leader that had not resigned.
func (finder *originFinder) sourcesOfWrite(r *WrongRead) []string {
	read := &finder.h.Operations[r.Op]
	write := &finder.h.Operations[r.Missed]
	nodes := finder.terms.leadersDuring(read, write.Invoked, read.Completed)
	old := finder.terms.unresignedPreviousTerm(read, write.Invoked)
	missedReadOfRegister := write.F == histories.Read && finder.hasRegisters && r.stale
	if missedReadOfRegister && len(nodes) == 0 {
		// The missed operation is a read that saw the newer value before its write was acknowledged.
		// No leader is known, so find that write.
		write = finder.writeReturnedBy(write, r.Missed, -1)
	}
	if write == nil || write.F == histories.Read {
		return nodes
	}
	if writer := finder.h.Nodes[write.Node]; len(nodes) == 0 || (old != nil && old.Node == writer) {
		return append(nodes, writer)
	}
	return nodes
}

// formerLeaderStillFollowed returns the previous leader if the node of a read may still be
// following it, and otherwise "". A node is known to follow the new leader once it has received a
// write since the takeover.
func (finder *originFinder) formerLeaderStillFollowed(r *WrongRead, node *nodeReads) string {
	read := &finder.h.Operations[r.Op]
	old, takeover := finder.terms.previousLeader(read, finder.h.Operations[r.Missed].Invoked)
	if old == "" || !finder.hasRegisters {
		return ""
	}
	followsNewLeader := node.receivedAfter > takeover || finder.writeReturnedBy(read, r.Missed, takeover) != nil
	if followsNewLeader {
		return ""
	}
	return old
}

// writeReturnedBy returns the last write of the value that a read returned, or nil. It considers only
// writes that began after afterPosition, and no later than the operation with the index fromOp. An
// afterPosition of -1 is the start of the history.
//
// Callers also use it as a test. For example, with the position of a takeover as afterPosition, a result
// other than nil shows that the read's value was written after that takeover.
func (finder *originFinder) writeReturnedBy(read *histories.Operation, fromOp, afterPosition int32) *histories.Operation {
	write := finder.index.Register(written.Key(read.Key)).LastWriteOf(read.Result, finder.h.Operations[fromOp].Invoked)
	if write == nil || write.Invoked <= afterPosition {
		return nil
	}
	return write
}

// messageFaultsSince returns the faults that lost or delayed a message to the node of a read, since
// the start of the operation that the read missed. Faults with the same time and title count once.
func (finder *originFinder) messageFaultsSince(missed, read *histories.Operation) []*recorded.Fault {
	faults := faultsAffecting(finder.h.Nodes[read.Node], finder.faults, missed.Invoked, read.Completed)
	faults = slices.DeleteFunc(faults, func(f *recorded.Fault) bool { return !f.OfMessage() })
	return slices.CompactFunc(faults, func(a, b *recorded.Fault) bool { return a.From == b.From && a.Title() == b.Title() })
}
