package narrate

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// In a split brain, the proof of a divergence consists of reads at healthy nodes:
//
//	n1 is cut off, and n2 takes over
//	write x 2 at n1
//	write y 5 at n2
//	read y 5 at n2
//	read x 1 at n2      n2 seems to have skipped a change
//
// But n2 never had a chance to receive that change. This file finds such writes, so that stories blame
// the node that accepted them. An access is one read or write of one key. Positions, such as a fault's
// Start and Stop, are indexes of events in the history. A term is the time during which one node led.
// The other side is the nodes that the fault did not hit. A write's knownAt is the position from which
// it was known to have taken effect.

// Split says why a node should not have accepted a write.
type Split struct {
	// Fault separated the node from the others. Its targets are the node's side.
	Fault *recorded.Fault
	// wasCutOff is set if the node accepted the write during a partition.
	wasCutOff bool
	// successor is the node that had replaced it as leader by then, or "".
	successor string
}

// findSplit returns the split that kept a write from the other nodes, or nil if there is none. The
// write may be nil. victim is the access that lacks the write or conflicts with it, or nil if the
// write is known to be lost.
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
		// The write must not have reached the other side. But if the victim ended during the
		// partition, it does not matter whether the write arrived after the partition had healed.
		end := histories.Open
		if victim != nil && split.wasCutOff && victim.Completed < fault.Stop {
			end = fault.Stop
		}
		// There must be evidence that the other side went on without the write: the loss itself, a
		// read on that side, or another value with the same version.
		victimIsEvidence := victim == nil || !fault.Hits(victim.node()) || (write.hasVersion() && victim.version == write.version)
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
		all = all[:countInvokedBefore(all, end)]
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

// withSplitWritesLast reorders the writes that a read lacks. Writes that should have reached the
// read's node come first, and writes that a split kept from it come last. Stories use the first
// write, so a node that is stuck is blamed even if there was also a split brain.
//
// If there is a split, the function also adds the first write of the whole history that should have
// arrived. And it drops writes from before the fault that the other side may never have received.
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
