package verify

import "github.com/stalemate-io/stalemate/internal/histories"

// This file has the rule for the reason NextVersionFollows: the version of a later write shows that the write which a
// read lacks was kept. See excuses.go for the terms.

// maxConcurrency is how many operations before a write may have taken effect after it.
const maxConcurrency = 100

// nextVersionFollows accepts "write 2 with version 7; read 1 at n2; write 3 at n2 with version 8". Without the 2, the 3
// would have got version 7, unless a write of unknown outcome had taken that.
func (m *miss) nextVersionFollows() bool {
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
	// The later write began before the read. If the reader leads, it has lost both.
	if m.readerLeads() {
		return true
	}
	// Two writes at one node in one term run the same risk.
	isInSameTerm := m.hasTerms && len(m.termsBefore(next.Completed)) == len(m.termsBefore(m.write.Completed))
	return isInSameTerm && next.Node == m.write.Node
}

// versionsCountTheWrite reports whether the versions up to that of a later write add up only if the write was kept.
func (m *miss) versionsCountTheWrite(next *histories.Operation) bool {
	// Count the versions in between that no acknowledged write has, and the writes that may have them.
	unused := next.Version - m.write.Version - 1
	var otherWrites, timeoutsElsewhere int64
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
		case isSameKey && op.Version == m.write.Version && op.Node != m.write.Node: // the version was given again
			return false
		case isSameKey && op.Outcome == histories.Happened && hasVersionBetween:
			unused--
		case isSameKey && op.Outcome == histories.Unknown && wasSentElsewhereLater:
			timeoutsElsewhere++
		case op.Outcome != histories.Failed: // the keys may share one counter
			otherWrites++
		}
	}
	// If there are more timeouts at other nodes than unused versions, one of them may have got the write's version.
	mayHaveTakenVersion := timeoutsElsewhere > max(unused, 0)
	explainsAllVersions := unused <= otherWrites+timeoutsElsewhere
	return explainsAllVersions && !mayHaveTakenVersion
}
