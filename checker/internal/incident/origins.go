package incident

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// This file finds out when each node began to return wrong reads, and which injected faults may be
// the cause (the candidates; cause.go has the rule). It replays the reads in order, separately for
// each node and read path, to find the node's last good read and its first bad one.
//
// A position is the index of an event in the history. WrongRead.Op and WrongRead.Missed are indexes
// of operations: the read, and the operation that first showed the newer value which it missed.
// WrongRead.Lag is how many nanoseconds the read came after that operation, or -1 if that is unknown.
// A wrong read is stale (it missed a write), contradictory (lag cannot explain it), or both.
//
// An Onset describes which faults to look for: the faults of the wrong node after the position
// lastGood, the faults of its Sources (the nodes that replicate to it) after sourcesFrom, and lost
// or delayed messages after messagesFrom. Onset.Candidates returns them.

// An origin is the point at which a node went wrong. All wrong reads that follow from it share it.
type origin struct {
	firstBadRead *histories.Operation
	// wentBackFrom is the earlier read that returned a newer value, or nil if the node only fell behind.
	wentBackFrom *histories.Operation
	// candidates are the faults that may be the cause.
	candidates []*recorded.Fault
	// isSlight is set if the lag was no more than is usual without a fault.
	isSlight bool
	// isContradiction is set if lag is no explanation: the node went back, never caught up, or
	// returned values that fit no order of the writes.
	isContradiction bool
	// hasCaughtUp is set if the node later returned a right value, or at least a newer one.
	hasCaughtUp bool
}

// registerReads has the latest reads of one register at one node and path.
type registerReads struct {
	// last is the latest read, and older is a read that ended before last began.
	last, older observedRead
	// lag is the greatest lag that no fault explains, since the returned value last changed.
	lag int64
}

// observedRead is a read with what is known about it. missed and origin are nil if it was right.
type observedRead struct {
	*histories.Operation
	missed *histories.Operation
	origin *origin
}

// keyAndClient identifies a register within a nodeReads. client is set only for reads that name no
// node. Each client is then treated as a node of its own.
type keyAndClient struct{ key, client int32 }

// nodeReads is what the reads so far have shown about one node on one path.
type nodeReads struct {
	registers map[keyAndClient]*registerReads
	// goodReads has the starting positions of the reads that were right, or only slightly stale.
	goodReads []int32
	// receivedAfter is the latest position after which the node is known to have received a write.
	receivedAfter int32
	// usualLag is the greatest lag from which the node has recovered, and which no fault explains.
	usualLag int64
}

// originFinder finds the origins of the wrong reads of a history, in one pass.
type originFinder struct {
	h                *histories.History
	faults           []recorded.Fault
	terms            termsByKey
	hasRegisters     bool
	hasMessageFaults bool // set if some fault lost or delayed a single message
	index            *written.Index
	readsByNode      []*nodeReads // by nodeAndPathIndex; nil for a node and path without wrong reads
}

// traceOrigins sets the origin of each wrong read. The reads must be in order of invocation.
func (c *Cluster) traceOrigins(wrong []WrongRead) {
	if len(c.Faults) == 0 && !slices.ContainsFunc(wrong, func(r WrongRead) bool { return r.contradictory }) {
		// There is no fault to blame and no contradiction to trace, so all reads share an empty origin.
		plainLag := &origin{}
		for n := range wrong {
			wrong[n].origin = plainLag
		}
		return
	}
	h := c.History
	finder := &originFinder{
		h: h, index: c.Index, faults: c.Faults, terms: c.terms(), hasRegisters: c.OfRegisters,
		hasMessageFaults: slices.ContainsFunc(c.Faults, func(f recorded.Fault) bool { return f.OfMessage() }),
		readsByNode:      make([]*nodeReads, len(h.Nodes)*len(h.Paths)),
	}
	for _, r := range wrong {
		if at := finder.nodeAndPathIndex(&h.Operations[r.Op]); finder.readsByNode[at] == nil {
			finder.readsByNode[at] = &nodeReads{registers: map[keyAndClient]*registerReads{}}
		}
	}
	for i := range h.Operations {
		switch op := &h.Operations[i]; {
		case len(wrong) > 0 && wrong[0].Op == int32(i):
			finder.addWrongRead(&wrong[0])
			wrong = wrong[1:]
		case finder.readsByNode[finder.nodeAndPathIndex(op)] != nil && model.ReturnedRead(h, op):
			finder.addRightRead(op)
		}
	}
}

func (finder *originFinder) nodeAndPathIndex(op *histories.Operation) int {
	return int(op.Node)*len(finder.h.Paths) + int(op.Path)
}

// readsOfRegister returns the node's latest reads of a register. key identifies the register. For a
// transaction, it is the index of the missed operation instead (see addWrongRead).
func (node *nodeReads) readsOfRegister(read *histories.Operation, key int32) *registerReads {
	name := keyAndClient{key: key}
	if read.Node == 0 {
		name.client = read.Process
	}
	reads := node.registers[name]
	if reads == nil {
		reads = &registerReads{}
		node.registers[name] = reads
	}
	return reads
}

// lastReadBefore returns the latest read that ended before the given read began, or the zero value.
func (reads *registerReads) lastReadBefore(read *histories.Operation) observedRead {
	if reads.last.Operation != nil && reads.last.Precedes(read) {
		return reads.last
	}
	return reads.older
}

// addRead records a read as the latest one. It ignores a read that overlaps the latest one, because
// it is not known which of the two was served first.
func (reads *registerReads) addRead(read observedRead, node *nodeReads) {
	if reads.last.Operation != nil && !reads.last.Precedes(read.Operation) {
		return
	}
	if reads.last.Operation != nil && reads.last.Result != read.Result {
		// The value has changed, so the node has received a write, and its lag on this register is over.
		node.receivedAfter = max(node.receivedAfter, reads.last.Invoked)
		node.usualLag = max(node.usualLag, reads.lag)
		reads.lag = 0
	}
	reads.older = reads.last
	reads.last = read
}

// addRightRead records a read that was right. If the previous read was wrong, the node has caught up.
func (finder *originFinder) addRightRead(read *histories.Operation) {
	node := finder.readsByNode[finder.nodeAndPathIndex(read)]
	node.goodReads = append(node.goodReads, read.Invoked)
	if !finder.hasRegisters {
		return
	}
	reads := node.readsOfRegister(read, read.Key)
	if o := reads.lastReadBefore(read).origin; o != nil {
		o.hasCaughtUp = true
	}
	reads.addRead(observedRead{Operation: read}, node)
}

// addWrongRead sets the origin of a wrong read, and records the read for the reads that follow.
func (finder *originFinder) addWrongRead(r *WrongRead) {
	read := &finder.h.Operations[r.Op]
	missed := &finder.h.Operations[r.Missed]
	node := finder.readsByNode[finder.nodeAndPathIndex(read)]
	key := read.Key
	if !finder.hasRegisters {
		// A transaction reads many keys, so it is compared only with transactions that missed the same write.
		key = r.Missed
	}
	reads := node.readsOfRegister(read, key)
	last := reads.lastReadBefore(read)
	lastWentBack := last.origin != nil && last.origin.wentBackFrom != nil
	if lastWentBack && !r.stale && last.Result != read.Result {
		// The node went back, and now returns a newer value again. This read is listed as wrong
		// only because it is the last operation in the proof of the contradiction.
		r.origin = last.origin
		finder.addRightRead(read)
		return
	}
	finder.assignOrigin(r, last, node)
	r.origin.isContradiction = r.origin.isContradiction || r.contradictory || r.origin.wentBackFrom != nil
	if r.origin.isSlight {
		node.goodReads = append(node.goodReads, read.Invoked)
	}
	// Lag that no fault explains teaches us what is usual for this node.
	if len(r.origin.candidates) == 0 && r.Lag <= maxUsualLag {
		reads.lag = max(reads.lag, r.Lag)
	}
	reads.addRead(observedRead{read, missed, r.origin}, node)
}

const (
	// Lag is slight if it is at most slightLagFactor times the node's usual lag.
	slightLagFactor = 2
	// maxUsualLag ensures that lag of more than episodeGap, a second, never counts as slight.
	maxUsualLag = episodeGap / slightLagFactor
)

// assignOrigin sets r.origin. last is the node's previous read of the register. If that read showed
// the same problem, the two share an origin, because a fault that began after the node was wrong
// cannot be the cause. But healthy followers lag a little, so slight lag does not rule out a later
// fault. For example, n1 acknowledges a write, n2 misses it, n2 is paused, and n2 misses it again:
//
//   - If the first read came 500 ms after the write, both reads have one origin, without a candidate.
//   - If the first read came 50 ms after the write, the pause is a candidate for the second read.
func (finder *originFinder) assignOrigin(r *WrongRead, last observedRead, node *nodeReads) {
	read := &finder.h.Operations[r.Op]
	missed := &finder.h.Operations[r.Missed]
	if finder.wentBack(last, r) {
		r.origin = &origin{firstBadRead: read, wentBackFrom: last.Operation, candidates: finder.causesOfSetback(r, last.Operation)}
		return
	}

	maxSlightLag := max(recorded.Reaction, slightLagFactor*node.usualLag)
	isSlight := !r.contradictory && r.Lag >= 0 && r.Lag <= maxSlightLag
	sameWrongValue := last.origin != nil && last.Result == read.Result
	wasAlreadyWrong := last.origin != nil && !last.origin.isSlight
	// The problem is the same if the value is, or if the previous read already lacked this write.
	if wasAlreadyWrong && (sameWrongValue || (!isSlight && missed.Precedes(last.Operation))) {
		r.origin = last.origin
		if r.contradictory && finder.hasMessageFaults && len(r.origin.candidates) == 0 {
			r.origin.candidates = finder.messageFaultsSince(missed, read)
		}
		return
	}

	// The node has newly fallen behind, or its lag was only slight so far. Look for the causes afresh.
	mayHaveGoneBack := !isSlight && !sameWrongValue
	candidates := finder.causesOfLag(r, last, node, mayHaveGoneBack)
	r.origin = last.origin
	if !sameWrongValue || !slices.Equal(candidates, last.origin.candidates) {
		r.origin = &origin{firstBadRead: read, candidates: candidates}
	}
	r.origin.isSlight = isSlight
	if last.origin != nil && !sameWrongValue {
		last.origin.hasCaughtUp = true
	}
}

// messageFaultsSince returns the faults that lost or delayed a message to the node of a read, since the
// write that the read missed. A write may at first be merely late, and the lag turns into a
// contradiction only when the message that carries it is lost. Equal faults at the same time count once.
func (finder *originFinder) messageFaultsSince(missed, read *histories.Operation) []*recorded.Fault {
	faults := faultsAffecting(finder.h.Nodes[read.Node], finder.faults, missed.Invoked, read.Completed)
	faults = slices.DeleteFunc(faults, func(f *recorded.Fault) bool { return !f.OfMessage() })
	return slices.CompactFunc(faults, func(a, b *recorded.Fault) bool { return a.From == b.From && a.Title() == b.Title() })
}

// wentBack reports whether a wrong read returned an older value than the node's previous read, last.
func (finder *originFinder) wentBack(last observedRead, r *WrongRead) bool {
	read := &finder.h.Operations[r.Op]
	missed := &finder.h.Operations[r.Missed]
	switch {
	case !finder.hasRegisters || last.Operation == nil || last.Result == read.Result:
		return false
	case !r.stale: // the read is contradictory, and has no missed write by which to compare
		return true
	case last.origin != nil: // both reads are wrong, and the one that missed the earlier write has the older value
		return missed.Completed < last.missed.Completed && last.missed != last.Operation
	}
	// The last read was right, so it had the missed value if that was known before it began, or if
	// it returned that value itself. For a contradictory read, known before it ended is enough.
	lastHadMissedValue := missed.Precedes(last.Operation) || missed == last.Operation
	return lastHadMissedValue || (r.contradictory && missed.Completed < last.Completed)
}

// causesOfSetback returns the candidates for a read that returned an older value than the same node
// had returned in the read from.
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
	o.Sources = finder.terms.leadersDuring(read, lastGood, o.firstBad)
	if old := finder.terms.unresignedPreviousTerm(read, lastGood); old != nil && old.Resigned != nil {
		o.Sources = append(o.Sources, old.Node) // the old leader had not resigned yet
	}
	if old, takeover := finder.terms.previousLeader(read, lastGood); old != "" && finder.writeReturnedBy(from, r.Op, takeover) == nil {
		o.Sources = append(o.Sources, old) // the vanished value was written under the old leader
	}
	o.messagesFrom = min(lastGood, finder.earliestLateMessage(r))
	return o.Candidates(finder.faults)
}

// earliestLateMessage returns the earliest position at which a delayed message could have been sent
// that set a node back to the value of a read. Such a message carries the old value, so it may have
// been sent at any time since that value was written. The result is -1 if that write is not known,
// and histories.Open if no such message is possible.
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
// The last good observation is the latest of these:
//
//   - a right read of any register before the missed write. A later read of another register shows
//     nothing, since that register may not have changed;
//   - the previous read of this register, if it was right;
//   - the write of the stale value itself, since the node did receive that write.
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
	o.sourcesFrom = missed.Invoked
	o.messagesFrom = missed.Invoked
	if mayHaveGoneBack {
		o.messagesFrom = min(o.messagesFrom, finder.earliestLateMessage(r))
	}
	o.Sources = finder.sourcesOfWrite(r)
	if old := finder.formerLeaderStillFollowed(r, node); old != "" {
		o.Sources = append(o.Sources, old)
	}
	// The third kind of observation can only rule out faults that began before the missed write.
	hasEarlierFault := len(finder.faults) > 0 && finder.faults[0].Start < missed.Invoked
	if finder.hasRegisters && hasEarlierFault {
		if write := finder.writeReturnedBy(read, r.Missed, o.lastGood); write != nil {
			o.lastGood = write.Invoked
		}
	}
	return slices.DeleteFunc(o.Candidates(finder.faults), func(f *recorded.Fault) bool { return finder.hasHealedUnrecorded(f, r) })
}

// hasHealedUnrecorded reports whether a partition whose end is not recorded must have healed before
// a read. It must have if the node that it cut off returned a write which the other side accepted
// long after the partition began.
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
	if write.F == histories.Read && finder.hasRegisters && r.stale && len(nodes) == 0 {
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

// formerLeaderStillFollowed returns the former leader if the node of a read may not have found the new leader
// yet, because it is not known to have received any write since the takeover. Otherwise it returns "".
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

// writeReturnedBy returns the last write of the value that a read returned, or nil. It searches
// backwards from the operation with the index fromOp, and ignores writes that began at or before
// afterPosition. If afterPosition is -1, it ignores none.
func (finder *originFinder) writeReturnedBy(read *histories.Operation, fromOp, afterPosition int32) *histories.Operation {
	write := finder.index.Register(written.Key(read.Key)).LastWriteOf(read.Result, finder.h.Operations[fromOp].Invoked)
	if write == nil || write.Invoked <= afterPosition {
		return nil
	}
	return write
}
