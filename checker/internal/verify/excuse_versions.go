package verify

import "github.com/stalemate-io/stalemate/internal/histories"

// This file checks the excuse NextVersionFollows. A read lacks an acknowledged write, and the excuse says that the
// write was kept all the same, because a later write got a version that counts it. That works for stores that number
// their writes consecutively, as with offsets or revisions:
//
//	write 2 at n1, version 7    the lacked write, m.write. It depends on n1, its holder, until it is replicated
//	read 1 at n2                m.read. n2 is the reader
//	write 3 at n2, version 8    the later write, which the excuse cites
//
// If the 2 had been lost, the 3 would have got version 7. So n2 was only lagging. See excuses.go for the type miss.

// maxConcurrency bounds the searches for operations that may overlap a given one. Operations that are more than this many
// places away from it are taken not to overlap it.
const maxConcurrency = 100

// nextVersionFollows reports whether the write that the excuse cites shows that the lacked write was kept. The cited
// write need not have the very next version, if other writes can account for the versions in between.
func (m *miss) nextVersionFollows() bool {
	if !m.isPlaced(m.Cites) { // the excuse cites no operation that took effect
		return false
	}
	// A reader that had already acknowledged writes as the new leader proves the loss, whatever the versions suggest.
	if m.readerWentOnAsLeader() {
		return false
	}
	later := &m.h.Operations[m.Cites]
	isWriteOfSameKey := isAcknowledgedWrite(later) && later.Key == m.write.Key
	hasHigherVersion := m.write.Version != histories.UnknownVersion && later.Version > m.write.Version
	if !isWriteOfSameKey || !hasHigherVersion {
		return false
	}
	return !m.mayBeLostTogether(later) && m.isVersionGapExplained(later)
}

// mayBeLostTogether reports whether the later write may have been lost along with the lacked write. Its version then
// shows only that the lacked write once existed, and not that it was kept. The examples continue "n1 leads; write 2 at n1".
func (m *miss) mayBeLostTogether(later *histories.Operation) bool {
	// "n2 leads; write 3 at n1": the deposed holder goes on counting versions in a copy that will be discarded.
	isAtHolder := m.holder != "" && m.h.Nodes[later.Node] == m.holder
	isHolderDeposed := m.holder != m.leaderAt(later.Invoked) && m.wasReplaced(m.write.Invoked, later.Invoked)
	if isAtHolder && isHolderDeposed {
		return true
	}
	// "read 1 at n2; write 3": a loss that the read shows happened before the later write, and cannot include it.
	if later.Invoked >= m.read.Invoked {
		return false
	}
	// "write 3; n2 leads; read 1 at n2": a leader should have had both writes, so it may have lost both.
	if m.readerLeads() {
		return true
	}
	// "write 3 at n1; read 1 at n2": a failover that loses a write also loses the later ones that the same node took in
	// the same term.
	isInSameTerm := m.hasTerms && len(m.termsBefore(later.Completed)) == len(m.termsBefore(m.write.Completed))
	return isInSameTerm && later.Node == m.write.Node
}

// isVersionGapExplained reports whether the other writes fit the versions between those of the lacked write and the
// later write. They do not fit in three cases. The examples continue "write 2 at n1, version 7", and end with the later write.
func (m *miss) isVersionGapExplained(later *histories.Operation) bool {
	writes := m.countWritesUpTo(later)

	// "write 3 at n2, version 7; write 4, version 8": version 7 was given out twice, so the 4 may build on the 3 alone.
	if writes.isVersionReused {
		return false
	}

	// unclaimed counts the versions in the gap that no acknowledged write of the key has. The difference can be negative
	// if several writes have the same version.
	gap := later.Version - m.write.Version - 1
	unclaimed := max(gap-writes.acknowledgedInGap, 0)

	// "write 3 at n2 times out; write 4, version 8": the gap has no room for the 3. Either the 3 never happened, or it got
	// version 7 after the 2 was lost. If the 4 had version 9, the 3 would fit version 8, and raise no suspicion.
	if writes.timedOutElsewhere > unclaimed {
		return false
	}

	// "write 4, version 5000": all nearby writes together cannot fill the gap. So these versions do not count writes.
	// They may be timestamps, or a new leader may have skipped ahead.
	return unclaimed <= writes.others+writes.timedOutElsewhere
}

// nearbyWrites counts the writes that may have used up versions between the lacked write and the later write. Each write
// is in at most one count.
type nearbyWrites struct {
	// isVersionReused is set if a write of the same key got the lacked write's version at another node. The counts are then 0.
	isVersionReused bool
	// acknowledgedInGap counts the acknowledged writes of the key whose versions lie between those of the two writes.
	acknowledgedInGap int64
	// timedOutElsewhere counts the writes of the key with unknown outcome that were sent after the lacked write, and not to
	// its holder. Such a write may have reached a new leader that did not have the lacked write.
	timedOutElsewhere int64
	// others counts all other writes that did not fail, including the lacked write and the later write. Writes of other keys
	// count too, since all keys may share one counter of versions.
	others int64
}

// countWritesUpTo counts the writes from maxConcurrency operations before the lacked write until the later write completed.
func (m *miss) countWritesUpTo(later *histories.Operation) (writes nearbyWrites) {
	ops := m.h.Operations
	first := max(0, int(m.Write)-maxConcurrency) // m.Write is the index of m.write
	for i := first; i < len(ops) && ops[i].Invoked < later.Completed; i++ {
		op := &ops[i]
		if op.F == histories.Read {
			continue
		}
		isSameKey := op.Key == later.Key
		isInGap := m.write.Version < op.Version && op.Version < later.Version
		wasSentElsewhereLater := op.Invoked > m.write.Invoked && m.h.Nodes[op.Node] != m.holder
		switch {
		case isSameKey && op.Version == m.write.Version && op.Node != m.write.Node:
			return nearbyWrites{isVersionReused: true}
		case isSameKey && op.Outcome == histories.Happened && isInGap:
			writes.acknowledgedInGap++
		case isSameKey && op.Outcome == histories.Unknown && wasSentElsewhereLater:
			writes.timedOutElsewhere++
		case op.Outcome != histories.Failed:
			writes.others++
		}
	}
	return writes
}
