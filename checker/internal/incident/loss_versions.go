package incident

import (
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// This file uses versions to show that an acknowledged write was not lost, although some node never
// returned it. classifyWrites calls it before it reports such a write. Its input is a possibleLoss,
// which has the read that lacked the write, and a writeDoubt, which has the write itself.

// nextVersionFollows reports whether the first acknowledged write after the read of a possible loss
// continued the version numbers of the doubted write. That shows that the doubted write was kept,
// in systems whose versions count writes, as offsets and revisions do:
//
//	write 1 at n1, version 7
//	write 2 at n2, version 8
//
// If n2 had lacked the first write, it would have given version 7 to the second. If the second had
// version 300, the versions might be timestamps, which show nothing. So a gap between the two
// versions is accepted only if enough other writes could have used the versions in between.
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

// nextTrustedWrite returns the first acknowledged write that began after the read of a possible
// loss, or nil. It skips the writes of a node that may be a deposed leader. A deposed leader
// continues its own version numbers, which does not show that its successor has the doubted write.
func (f *lossFinder) nextTrustedWrite(l *possibleLoss, d writeDoubt) *histories.Operation {
	for _, later := range f.writes[f.countWritesBefore(l.read.Invoked):] {
		isAtOldWriter := later.Node == d.write.Node && later.Node != l.read.Node
		// The old writer may be deposed if the read's node appears to lead, or if it is cut off.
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

// maxConcurrentOperations is how far back the search for writes in a gap begins. A write that was
// invoked up to this many operations before the doubted write may still have taken effect after it.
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
