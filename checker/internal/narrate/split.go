package narrate

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// In a split brain, the proof of a divergence consists of reads at healthy nodes:
//
//	n1 is cut off, and n2 takes over
//	write x 2 at n1
//	write y 5 at n2
//	read y 5 at n2
//	read x 1 at n2      n2 seems to have skipped a change
//
// But n2 never had a chance to receive that change. The write of x stayed on the side of n1, and
// never reached the other side, that is, the nodes that the fault did not hit. This file recognizes
// such writes, so that stories blame n1, which accepted the write, and not n2.

// Split says why a node should not have accepted a write.
type Split struct {
	// Fault separated the node from the others. Its targets are the node's side.
	Fault *recorded.Fault
	// wasCutOff is set if the node accepted the write during a partition.
	wasCutOff bool
	// successor is the node that had replaced it as leader by then, or "".
	successor string
}

// findSplit returns the split that kept a write from the other side, or nil if there is none. write
// may be nil. victim is the read or write that suffered from the split, by lacking the write or
// conflicting with it. In the example above, it is the read of x at n2. victim is nil if the write
// is known to be lost.
//
// A fault explains the write if three things are true: the fault had isolated the write's node, no
// read on the other side may have returned the write, and something shows that the other side went
// on without the write.
func findSplit(write, victim *access) *Split {
	if write == nil || write.Node == 0 { // 0 means that the history does not name the node
		return nil
	}
	k := write.key
	// Stories about logs of messages do not blame splits. And a write that the system's own log has
	// was not confined to one side.
	isInSystemLog := k.Losses.ByLog && !write.isListedAsLost()
	if k.Data == Logs || isInSystemLog {
		return nil
	}
	for _, fault := range k.isolatingFaults[write.node()] {
		if fault.Start > write.Invoked {
			break
		}
		split := write.splitCausedBy(fault)
		if split == nil {
			continue
		}
		// Search the reads of the other side up to the position end, which is usually the end of the
		// history. But if the victim completed during the partition, search only until the partition
		// healed. A write that arrived later came too late for the victim.
		end := histories.Open
		if victim != nil && split.wasCutOff && victim.Completed < fault.Stop {
			end = fault.Stop
		}
		// Something must show that the other side went on without the write. Usually that is a read on
		// the other side (otherSideWasRead). No such read is needed in three cases: the write is known
		// to be lost (victim is nil), the victim is itself on the other side, or the victim has the same
		// version as the write.
		sharesVersion := victim != nil && write.hasVersion() && victim.version == write.version
		victimIsEvidence := victim == nil || !fault.Hits(victim.node()) || sharesVersion
		otherSideWasRead, otherSideMayHaveWrite := write.searchOtherSide(fault, end)
		if !otherSideMayHaveWrite && (otherSideWasRead || victimIsEvidence) {
			return split
		}
	}
	return nil
}

// maxTimeToStepDown is how long after the end of a fault a replaced leader may still believe that it leads,
// unless its resignation is recorded earlier. After that, it is assumed to be a follower that forwards writes.
const maxTimeToStepDown = int64(time.Second)

// splitCausedBy returns a split if a fault had cut off the node of this write, or had cost that
// node its leadership without its noticing, as a pause can. Otherwise it returns nil.
func (a *access) splitCausedBy(fault *recorded.Fault) *Split {
	isSoonAfterFault := a.Call != histories.UnknownTime && a.Call-maxTimeToStepDown < fault.To
	isTooLate := a.Invoked > fault.Stop && !isSoonAfterFault
	if isTooLate || a.proofOfEffect() == nil {
		return nil // the node had rejoined the others, or the write may never have taken effect
	}
	// knownAt is the position in the history from which the write was known to have taken effect.
	split := &Split{
		Fault:     fault,
		wasCutOff: fault.Traits.Any(histories.Cuts) && a.knownAt() < fault.Stop,
		successor: a.successorAfter(fault),
	}
	if !split.wasCutOff && split.successor == "" {
		return nil
	}
	return split
}

// successorAfter returns the node on the other side that replaced this write's node as leader after
// a fault began, and before the write was known. It returns "" if there is none, or if the write's
// node had resigned before the write, and so knew that it no longer led.
func (a *access) successorAfter(fault *recorded.Fault) string {
	terms := a.key.terms()
	n := slices.IndexFunc(terms, func(t histories.Term) bool { return t.Began.Position > fault.Start })
	if n <= 0 {
		return ""
	}
	previous := &terms[n-1]
	next := &terms[n]
	wasReplaced := previous.Node == a.node() && !fault.Hits(next.Node) && next.Began.Position < a.knownAt()
	hadResigned := previous.Resigned != nil && previous.Resigned.Position <= a.Invoked
	if !wasReplaced || hadResigned {
		return ""
	}
	return next.Node
}

// searchOtherSide looks for this write at the nodes that a fault did not hit, in the reads that
// began before the position end. wasRead is true if any of these nodes served a read of the key
// after the write was sent. mayHaveWrite is true if such a read may have returned the write.
func (a *access) searchOtherSide(fault *recorded.Fault, end int32) (wasRead, mayHaveWrite bool) {
	k := a.key
	for _, o := range k.observers() {
		all := k.readsOf(o)
		if fault.Hits(k.History.Nodes[all[0].Node]) {
			continue
		}
		all = all[:written.CountInvokedBefore(all, end)]
		if len(all) == 0 || all[len(all)-1].Completed < a.Invoked {
			continue // this node was not read after the write was sent
		}
		if a.mayBeReturnedBy(all) {
			return true, true
		}
		wasRead = true
	}
	return wasRead, false
}

// mayBeReturnedBy reports whether one of a node's reads may have returned this write. Sets,
// counters and lists keep every write that they have received, so for them the last read decides.
func (a *access) mayBeReturnedBy(reads []written.Entry) bool {
	if !a.key.holdsOneValue() {
		return !a.key.readAccess(reads[len(reads)-1]).lacks(a)
	}
	return slices.ContainsFunc(reads, func(read written.Entry) bool {
		hasOtherVersion := a.hasVersion() && read.Version != histories.UnknownVersion && read.Version != a.version
		return read.Datum == a.datum && read.Completed > a.Invoked && !hasOtherVersion
	})
}

// terms returns the terms of the key's own leaders, or the cluster's if it has none.
func (k *keyView) terms() []histories.Term {
	if own, isLed := k.termsByKey[histories.LogKey(k.value)]; isLed {
		return own
	}
	return k.termsByKey[histories.LogKey(histories.Nil)]
}

// withSplitWritesLast reorders the writes that a read lacks, so that the story, which uses the
// first write, blames the right node. Suppose that a read at n2 lacks two writes:
//
//	write 2 at n1, which is cut off    a split kept this write from n2
//	write 3 at n3, which is healthy    this write should have reached n2
//
// The write of 3 shows that n2 is stuck, whatever n1 did. So the writes that should have arrived
// come first, and the writes that a split kept away come last.
//
// If no write is affected by a split, lacked is returned as it is. Otherwise the list also changes in
// two other ways:
//
//   - lacked may have no write like the write of 3. So the first such write of the whole key is
//     added.
//   - A write that n1 accepted before the fault may or may not have left n1 in time. It is dropped,
//     unless a read on the other side may have returned it.
func withSplitWritesLast(lacked []*access, read *access) []*access {
	n := slices.IndexFunc(lacked, func(write *access) bool { return findSplit(write, read) != nil })
	if n < 0 {
		return lacked
	}
	fault := findSplit(lacked[n], read).Fault
	shouldHaveArrived := func(write *access) bool {
		// A write from just before the fault may not have left the isolated side either.
		if fault.Hits(write.node()) && write.Invoked < fault.Start {
			_, mayHaveWrite := write.searchOtherSide(fault, histories.Open)
			return mayHaveWrite
		}
		return findSplit(write, read) == nil
	}
	var expected, blockedBySplit []*access
	for _, write := range append(lacked, read.key.firstLackedWrite(read, shouldHaveArrived)) {
		switch {
		case write == nil:
		case shouldHaveArrived(write):
			expected = append(expected, write)
		case findSplit(write, read) != nil:
			blockedBySplit = append(blockedBySplit, write)
		}
	}
	return append(expected, blockedBySplit...)
}
