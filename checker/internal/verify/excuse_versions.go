package verify

import "github.com/stalemate-io/stalemate/internal/histories"

// This file has the rule for the reason NextVersionFollows: the version of a later write shows that the write which a
// read lacks was kept. See excuses.go for the terms.

// maxConcurrency is how many operations before a write are taken to be concurrent with it, whenever they ended.
const maxConcurrency = 100

// nextVersionFollows accepts "write 2 with version 7; read 1 at n2; write 3 at n2 with version 8". Without the 2, the 3
// would have got version 7, unless a write of unknown outcome had taken that. The later version need not be the very
// next one, if the writes nearby can account for those in between.
func (m *miss) nextVersionFollows() bool {
	// A reader that went on writing as leader has proven the loss, whatever the versions suggest.
	if !m.isPlaced(m.Cites) || m.readerWentOnAsLeader() {
		return false
	}
	next := &m.h.Operations[m.Cites]
	isWriteOfSameKey := isAcknowledgedWrite(next) && next.Key == m.write.Key
	hasHigherVersion := m.write.Version != histories.UnknownVersion && next.Version > m.write.Version
	if !isWriteOfSameKey || !hasHigherVersion {
		return false
	}
	return !m.mayBeLostTogether(next) && m.versionsCountTheWrite(next)
}

// mayBeLostTogether reports whether a later write may have been lost along with the write, and so proves nothing.
func (m *miss) mayBeLostTogether(next *histories.Operation) bool {
	// A deposed holder goes on counting versions in a copy that will be discarded.
	isAtHolder := m.holder != "" && m.h.Nodes[next.Node] == m.holder
	isDeposed := m.holder != m.leaderAt(next.Invoked) && m.wasReplaced(m.write.Invoked, next.Invoked)
	if isAtHolder && isDeposed {
		return true
	}
	if next.Invoked >= m.read.Invoked {
		return false
	}
	// The later write began before the read. If the reader leads, it should have had both, so it may have lost both.
	if m.readerLeads() {
		return true
	}
	// A failover that loses a write also loses the later ones that the same node took in the same term.
	isInSameTerm := m.hasTerms && len(m.termsBefore(next.Completed)) == len(m.termsBefore(m.write.Completed))
	return isInSameTerm && next.Node == m.write.Node
}

// versionsCountTheWrite reports whether the versions up to that of a later write suggest that the write was kept. Take
//
//	write 2 at n1 with version 7; write 3 at n2 times out; write 4 at n2 with version 8
//
// No version lies between 7 and 8 for the 3 to have taken. Either it never happened, or it got version 7 after the 2 was
// lost, so the answer is no. If the 4 had version 9, the 3 would fit version 8, and the answer would be yes.
func (m *miss) versionsCountTheWrite(next *histories.Operation) bool {
	writes := m.countWritesUpTo(next)
	if writes.reuseVersion {
		return false
	}
	// These are the versions between the two that no acknowledged write has. Duplicates can make that negative.
	freeVersions := max(next.Version-m.write.Version-1-writes.between, 0)
	mayHaveTakenVersion := writes.timedOutElsewhere > freeVersions
	// This only rules out a jump that all nearby writes together could not make, as when a new leader renumbers.
	isJumpPlausible := freeVersions <= writes.others+writes.timedOutElsewhere
	return isJumpPlausible && !mayHaveTakenVersion
}

// nearbyWrites counts the writes around the write that a read lacks, up to a later one.
type nearbyWrites struct {
	// reuseVersion is set if another node gave the write's version to the same key again.
	reuseVersion bool
	// between are the acknowledged writes to the key with a version between the two.
	between int64
	// timedOutElsewhere are later writes to the key of unknown outcome, at another node than the holder.
	timedOutElsewhere int64
	// others are all other writes that did not fail, including the two themselves. Those to other keys count, since the keys
	// may share one counter.
	others int64
}

func (m *miss) countWritesUpTo(next *histories.Operation) (writes nearbyWrites) {
	ops := m.h.Operations
	for i := max(0, int(m.Write)-maxConcurrency); i < len(ops) && ops[i].Invoked < next.Completed; i++ {
		op := &ops[i]
		if op.F == histories.Read {
			continue
		}
		isSameKey := op.Key == next.Key
		hasVersionBetween := m.write.Version < op.Version && op.Version < next.Version
		wasSentElsewhereLater := op.Invoked > m.write.Invoked && m.h.Nodes[op.Node] != m.holder
		switch {
		case isSameKey && op.Version == m.write.Version && op.Node != m.write.Node:
			return nearbyWrites{reuseVersion: true}
		case isSameKey && op.Outcome == histories.Happened && hasVersionBetween:
			writes.between++
		case isSameKey && op.Outcome == histories.Unknown && wasSentElsewhereLater:
			writes.timedOutElsewhere++
		case op.Outcome != histories.Failed:
			writes.others++
		}
	}
	return writes
}
