package verify

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file has the definitions under which a miss says nothing about the fate of the write (see losses.go). The examples
// continue "write 1 at n1; write 2 at n1".

// holderWasUndisturbed accepts "read 1 at n2" as ordinary lag, if nothing had happened to n1 by then.
func (m *miss) holderWasUndisturbed() bool {
	return !m.leaders.isReplacedBy(m.holder, m.read) && !m.holderHadFault() && !m.holderFellSilent()
}

// holderHadFault reports whether a fault may have cost the write: the holder was killed before the read, or was already
// cut off when it got the write.
func (m *miss) holderHadFault() bool {
	return m.faults.mayHaveHit(m.holder.node, m.write.Invoked, m.read.Completed, func(f *histories.FaultSpan) bool {
		if !kills(f) {
			return cuts(f) && f.Start < m.write.Invoked
		}
		// The history may leave out the restart. But a node that accepts a write long after its kill has restarted.
		isAtHolder := m.write.Node != 0 && m.h.Nodes[m.write.Node] == m.holder.node
		hasRestarted := isAtHolder && m.write.Call-f.From >= int64(longLag)
		return !hasRestarted
	})
}

// holderFellSilent reports whether the holder acknowledged its last write long before the read. In a history without
// leaders, that may be the only sign of a failover. A fault of the reader since the write explains its lag as well.
func (m *miss) holderFellSilent() bool {
	acks := m.leaders.acks[m.holder.node]
	if m.leaders.namesLeaders || m.holder.node == "" || timeBetween(acks[len(acks)-1], m.read) < longLag {
		return false
	}
	return !m.faults.mayHaveHit(m.reader, m.write.Invoked, m.read.Completed, m.namesReader)
}

func (m *miss) namesReader(f *histories.FaultSpan) bool { return slices.Contains(f.Targets, m.reader) }

// readerHadOwnFault accepts a follower that could not receive the write: "n2 is cut off; read 1 at n2". A fault that hit
// the holder too may have cost the write.
func (m *miss) readerHadOwnFault() bool {
	sparesHolder := func(f *histories.FaultSpan) bool {
		return m.namesReader(f) && !slices.Contains(f.Targets, m.holder.node)
	}
	return m.holder.node != "" && m.faults.mayHaveHit(m.reader, m.write.Invoked, m.read.Completed, sparesHolder)
}

// readerWasDeposedUnnoticed accepts an old leader that lacks a write which another node acknowledged:
//
//	n2 leads; write 2 at n3; read 1 at n2; n1 leads
//
// By the recorded terms, n3 forwarded the write to n2. But then n2 would have it. So n1 had already taken over, and that
// was recorded late. This does not follow if the write has an epoch, if n2 went on taking writes, or if it was killed and
// may have lost the write. If n2 has been elected again, it must have the write, whoever committed it.
func (m *miss) readerWasDeposedUnnoticed() bool {
	wasForwardedToReader := m.reader != "" && m.reader == m.holder.node && m.write.Node != m.read.Node
	if !wasForwardedToReader || m.holder.rival == len(m.leaders.terms) {
		return false
	}
	_, writeHasEpoch := m.recorded.RoleAnswerOf(m.write).Epoch.Get()
	hasLedAgain := m.leaders.lastTermOf(m.reader, m.leaders.termOf(m.read)) > m.holder.term
	if writeHasEpoch || hasLedAgain {
		return false
	}
	takeover := m.leaders.terms[m.holder.rival].Began.Position
	wentOn := len(m.leaders.acksBetween(m.reader, m.read.Invoked, takeover)) > 0
	return !wentOn && !m.faults.mayHaveHit(m.reader, m.write.Invoked, m.read.Completed, kills)
}

// leaderAppliesLate accepts a leader that lacks its own writes for less than longLag, with no fault or election since. A
// follower may acknowledge a write before the leader has applied it, and a path may be a cache.
func (m *miss) leaderAppliesLate() bool {
	isHolderInSameTerm := m.reader == m.holder.node && m.leaders.termOf(m.read) == max(m.holder.term, 0)
	if !isHolderInSameTerm || timeBetween(m.write, m.read) >= longLag || m.holderHadFault() {
		return false
	}
	for write := range m.lackedWrites {
		if write.Node != m.read.Node && !m.wasForwardedToReader(write) {
			return false
		}
	}
	// A sum does not show which addition it lacks. It may be one that an earlier leader lost.
	if m.objects.AreCounters && m.holder.term > 0 && !m.hasWitness(m.clearsLeader) {
		return false
	}
	return m.write.Node != m.read.Node || m.paths()[m.read.Path] == laggingPath || m.readerForwardedWrite()
}

// readerForwardedWrite is for a history that names no leader, in which the reader counts as one only because it took the
// writes. It has forwarded them if another node had its write first: "write 2 at n2; read 2 at n1; read 1 at n2".
func (m *miss) readerForwardedWrite() bool {
	return !m.leaders.namesLeaders && m.hasWitness(func(read int32) bool {
		witness := &m.h.Operations[read]
		isAtOtherNode := witness.Node != 0 && witness.Node != m.read.Node
		return isAtOtherNode && witness.Precedes(m.read) && !m.mayBeOfOtherWrite(read)
	})
}

// wasForwardedToReader reports whether another node passed a write on to the reader.
func (m *miss) wasForwardedToReader(write *histories.Operation) bool {
	return m.leaders.holderOf(write, m.faults).node == m.reader && m.wasAtFollower(write)
}

// wasAtFollower reports whether the node of a write cannot have committed it as an old leader. It had never led or had
// resigned, or a guarantee that the history declares makes it a follower.
func (m *miss) wasAtFollower(write *histories.Operation) bool {
	own := m.leaders.lastTermOf(m.h.Nodes[write.Node], m.leaders.termOf(write))
	if own == noTerm {
		return true
	}
	t := &m.leaders.terms[own]
	_, hasEpoch := m.recorded.RoleAnswerOf(write).Epoch.Get()
	knowsLaterTerm := hasEpoch && m.leaders.termOf(write) > own
	if t.Resigned != nil || knowsLaterTerm {
		return true
	}
	if slices.Contains(m.guarantees, returnsFollowing) && m.faults.mayHaveHit(t.Node, t.Began.Position, write.Invoked, kills) {
		return true
	}
	return slices.Contains(m.guarantees, upToDateFollows) && m.wasUpToDateBefore(write, own)
}

// wasUpToDateBefore reports whether the node of a write had returned a write of a later term than its own, ownTerm.
func (m *miss) wasUpToDateBefore(write *histories.Operation, ownTerm int) bool {
	ops := m.h.Operations
	began := m.leaders.terms[ownTerm].Began.Position
	end := sort.Search(len(ops), func(i int) bool { return ops[i].Invoked >= write.Invoked })
	for i := end - 1; i >= 0 && ops[i].Invoked > began; i-- {
		read := &ops[i]
		isEarlierReadOfNode := read.Node == write.Node && m.objects.isRead(read) && read.Precedes(write)
		if !isEarlierReadOfNode || m.stateOf[i] == none {
			continue
		}
		shown := m.states[m.stateOf[i]].write
		if shown != none && m.leaders.holderOf(&ops[shown], m.faults).term > ownTerm {
			return true
		}
	}
	return false
}

// pathKind says what the misses on a path show about it.
type pathKind int

const (
	// otherPath has misses, but never returns a write that it has lacked.
	otherPath pathKind = iota
	// laggingPath has a read that lacked a write which its node returned later.
	laggingPath
	// freshPath has no miss.
	freshPath
)

// classifyPaths returns the kind of each of History.Paths.
func (f *lossFacts) classifyPaths() []pathKind {
	kinds := slices.Repeat([]pathKind{freshPath}, len(f.h.Paths))
	for i, next := range f.readsWithNext {
		read := &f.h.Operations[i]
		write := f.lackedAtEndOfRun(i, next)
		if write == none || kinds[read.Path] == laggingPath {
			continue
		}
		isLaterAtReader := func(other int32) bool {
			return f.h.Operations[other].Node == read.Node && read.Precedes(&f.h.Operations[other])
		}
		catchesUp := next != none && f.contains(next, write)
		kinds[read.Path] = otherPath
		if catchesUp || slices.ContainsFunc(f.readsOfStates().of(f.stateOf[write]), isLaterAtReader) {
			kinds[read.Path] = laggingPath
		}
	}
	return kinds
}
