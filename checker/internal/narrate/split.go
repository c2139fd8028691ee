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
//	a is cut off, and b takes over
//	write x 2 at a
//	write y 5 at b
//	read y 5 at b
//	read x 1 at b      b seems to have skipped a change
//
// But b never had a chance to receive that change. This file finds such writes, so that stories blame
// the node that accepted them. An access is one read or write of one key. Positions, such as a fault's
// Start and Stop, are indexes of events in the history. A term is the time during which one node led.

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
	if write == nil || write.Node == 0 {
		return nil
	}
	k := write.key
	if k.Data == Logs || (k.Losses.ByLog && !write.isListedAsLost()) { // the system's own log has the write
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
		// A write that arrives after the partition has healed still explains what was read during it.
		end := histories.Open
		if victim != nil && split.wasCutOff && victim.Completed < fault.Stop {
			end = fault.Stop
		}
		// There must be evidence that the other side went on without the write: the loss itself, a
		// read on that side, or another value with the same version.
		showsOtherSide := victim == nil || !fault.Hits(victim.node()) || (write.hasVersion() && victim.version == write.version)
		if wasAsked, mayHaveIt := write.searchOtherSide(fault, end); !mayHaveIt && (wasAsked || showsOtherSide) {
			return split
		}
	}
	return nil
}

// maxTimeToStepDown is how long after the end of a fault a replaced leader may still believe that it leads,
// unless its resignation is recorded earlier. After that, it is assumed to be a follower that forwards writes.
const maxTimeToStepDown = int64(time.Second)

// splitCausedBy returns a split if a fault had cut off the node of the write a, or had cost that
// node its leadership without its noticing, as a pause can. Otherwise it returns nil.
func (a *access) splitCausedBy(fault *recorded.Fault) *Split {
	isSoonAfter := a.Call != histories.UnknownTime && a.Call-maxTimeToStepDown < fault.To
	if (a.Invoked > fault.Stop && !isSoonAfter) || a.proofOfEffect() == nil {
		return nil
	}
	split := &Split{Fault: fault, wasCutOff: fault.Traits.Any(histories.Cuts) && a.knownAt() < fault.Stop}
	terms := a.key.terms()
	next := slices.IndexFunc(terms, func(t histories.Term) bool { return t.Began.Position > fault.Start })
	if next > 0 && terms[next-1].Node == a.node() && !fault.Hits(terms[next].Node) {
		resigned := terms[next-1].Resigned
		if terms[next].Began.Position < a.knownAt() && (resigned == nil || resigned.Position > a.Invoked) {
			split.successor = terms[next].Node
		}
	}
	if !split.wasCutOff && split.successor == "" {
		return nil
	}
	return split
}

// searchOtherSide looks for the write a at the nodes that a fault did not hit, in the reads that
// began before the position end. wasAsked is true if any of these nodes served a read of the key
// after the write was sent. mayHaveIt is true if such a read may have returned the write.
func (a *access) searchOtherSide(fault *recorded.Fault, end int32) (wasAsked, mayHaveIt bool) {
	k := a.key
	for _, o := range k.observers() {
		all := k.readsOf(o)
		if fault.Hits(k.History.Nodes[all[0].Node]) {
			continue
		}
		all = all[:countInvokedBefore(all, end)]
		if len(all) == 0 || all[len(all)-1].Completed < a.Invoked {
			continue
		}
		if a.mayBeReturnedBy(all) {
			return true, true
		}
		wasAsked = true
	}
	return wasAsked, false
}

// mayBeReturnedBy reports whether one of a node's reads may have returned the write a. Sets,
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
func withSplitWritesLast(lacked []*access, read *access) []*access {
	n := slices.IndexFunc(lacked, func(write *access) bool { return findSplit(write, read) != nil })
	if n < 0 {
		return lacked
	}
	fault := findSplit(lacked[n], read).Fault
	// The writes from just before the fault may not have left that side either.
	mayHaveArrived := func(write *access) bool {
		if fault.Hits(write.node()) && write.Invoked < fault.Start {
			_, mayHaveIt := write.searchOtherSide(fault, histories.Open)
			return mayHaveIt
		}
		return findSplit(write, read) == nil
	}
	var sorted, ofSplit []*access
	for _, write := range append(lacked, read.key.firstLackedWrite(read, mayHaveArrived)) {
		switch {
		case write == nil:
		case mayHaveArrived(write):
			sorted = append(sorted, write)
		case findSplit(write, read) != nil:
			ofSplit = append(ofSplit, write)
		}
	}
	return append(sorted, ofSplit...)
}
