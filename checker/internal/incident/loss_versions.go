package incident

import (
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// This file uses versions to show that a write was not lost. Suppose that a read at n2 lacks an
// acknowledged write, and that n2 never returns that write later. classifyWrites then suspects a
// loss. But if versions count writes, as offsets and revisions do, the next write can clear the
// suspicion:
//
//	write 1 at n1, version 7    the suspected write
//	read 0 at n2                lacks it
//	write 2 at n2, version 8
//
// If n2 had still lacked the first write, it would have given version 7 to the second. So n2 was only
// lagging.
//
// If the second write had version 300, the versions might be timestamps, which show nothing. So a gap
// between the two versions is accepted only if other writes can have used all versions in between.

// nextVersionFollows reports whether versions show that a suspected write was kept. In the example
// above, d.write is the write of 1, l.read is the read of 0, and next is the write of 2.
func (f *lossFinder) nextVersionFollows(l *possibleLoss, d writeDoubt) bool {
	write := d.write
	isRegister := f.Kind == written.Registers && !f.HasLists
	if write.Version == histories.UnknownVersion || !isRegister {
		return false
	}
	next := f.nextTrustedWrite(l, d)
	if next == nil || next.Version == histories.UnknownVersion || next.Version <= write.Version {
		return false
	}
	return f.areVersionsBetweenUsed(write, next)
}

// nextTrustedWrite returns the first acknowledged write that began after l.read, or nil. It skips the
// writes at the node that acknowledged d.write, if that node may be a deposed leader. A deposed
// leader continues its own version numbers, which does not show that its successor has d.write.
func (f *lossFinder) nextTrustedWrite(l *possibleLoss, d writeDoubt) *histories.Operation {
	for _, later := range f.writes[f.countWritesBefore(l.read.Invoked):] {
		isAtOldWriter := later.Node == d.write.Node && later.Node != l.read.Node
		// The old writer may be deposed if the node of l.read appears to have succeeded it as leader
		// (isAtSuccessor), or if the old writer is cut off.
		mayBeDeposed := isAtOldWriter && (d.isAtSuccessor || wasCutOff(f.History, f.faults, later.Operation))
		if later.Outcome == histories.Happened && !mayBeDeposed {
			return later.Operation
		}
	}
	return nil
}

// areVersionsBetweenUsed reports whether other writes account for every version between the
// versions of two writes. A write of unknown outcome may have used any one of them.
func (f *lossFinder) areVersionsBetweenUsed(write, next *histories.Operation) bool {
	gap := next.Version - write.Version - 1
	operations := f.History.Operations
	first := max(0, int(recorded.IndexOf(f.History, write))-maxConcurrentOperations)
	for i := first; gap > 0 && i < len(operations) && operations[i].Invoked < next.Completed; i++ {
		op := &operations[i]
		if op.F == histories.Read || op.Outcome == histories.Failed {
			continue
		}
		if op.Key != write.Key && !f.hasGlobalVersions() {
			continue // the other key has a version counter of its own
		}
		isInGap := op.Version != histories.UnknownVersion && write.Version < op.Version && op.Version < next.Version
		if isInGap || op.Outcome == histories.Unknown {
			gap--
		}
	}
	return gap == 0
}

// maxConcurrentOperations is how many operations before the suspected write the search for the
// versions in a gap begins. A write that was invoked earlier may still have got a higher version. The
// limit keeps the search short, and its value is a judgement. If it is too low, a gap stays
// unexplained, and the write stays suspected.
const maxConcurrentOperations = 100

// hasGlobalVersions reports whether all keys appear to share one version counter, as in etcd. That
// is assumed if no two keys were written with the same version.
func (f *lossFinder) hasGlobalVersions() bool {
	if f.versionsAreGlobal == nil {
		f.versionsAreGlobal = new(!keysShareVersion(f.History))
	}
	return *f.versionsAreGlobal
}

// keysShareVersion reports whether acknowledged writes to two different keys got the same version.
func keysShareVersion(h *histories.History) bool {
	keys := map[int64]int32{}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F == histories.Read || op.Outcome != histories.Happened || op.Version == histories.UnknownVersion {
			continue
		}
		if key, isUsed := keys[op.Version]; isUsed && key != op.Key {
			return true
		}
		keys[op.Version] = op.Key
	}
	return false
}
