package verify

import (
	"math"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// If a store numbers its writes consecutively, as with offsets or revisions, a later write can show that the write of a
// miss was kept (see losses.go):
//
//	write 2 at n1, version 7; read 1 at n2; write 3 at n2, version 8
//
// If the 2 had been lost, the 3 would have got version 7.

// maxConcurrency bounds the searches for operations that may overlap a given one. Operations that are more than this many
// places away from it are taken not to overlap it.
const maxConcurrency = 100

// nextVersionFollows reports whether the first later write that cannot have been lost with the write has a version that
// counts it.
func (m *miss) nextVersionFollows() bool {
	if !m.objects.areRegisters() || m.write.Version == histories.UnknownVersion || m.readerWentOnAsLeader() {
		return false
	}
	for _, s := range m.states[m.stateOf[m.writeIndex]+1:] {
		if s.write == none { // the initial state of the next key
			break
		}
		if later := &m.h.Operations[s.write]; later.Outcome == histories.Happened && !m.mayBeLostTogether(later) {
			return later.Version > m.write.Version && m.areVersionsUsedOnceUpTo(later)
		}
	}
	return false
}

// readerWentOnAsLeader reports whether the reader had taken over from the holder, and acknowledged a write before the read.
// A leader first applies what it has inherited, so that proves a loss whatever the versions suggest. It does not if the
// reader may have restarted since, or if the nodes are only caches.
func (m *miss) readerWentOnAsLeader() bool {
	if !m.leaders.namesLeaders || m.objects.AreCaches || m.reader == m.holder.node {
		return false
	}
	term := m.leaders.termOf(m.read)
	if term <= m.holder.term || !m.leaders.isAtLeader(m.read) {
		return false
	}
	own := m.leaders.acksBetween(m.reader, m.write.Completed, m.read.Invoked)
	for len(own) > 0 && !own[len(own)-1].Precedes(m.read) {
		own = own[:len(own)-1]
	}
	if len(own) == 0 || m.leaders.termOf(own[len(own)-1]) != term {
		return false
	}
	last := own[len(own)-1]
	// A fault without traits is of an unknown kind, and so may be a kill.
	mayKill := func(f *histories.FaultSpan) bool { return f.Start > last.Invoked && (kills(f) || f.Traits == 0) }
	return !m.faults.mayHaveHit(m.reader, last.Invoked, m.read.Completed, mayKill)
}

// mayBeLostTogether reports whether a later write may have been lost along with the write. Its version then shows only
// that the write once existed.
func (m *miss) mayBeLostTogether(later *histories.Operation) bool {
	other := m.leaders.holderOf(later, m.faults)
	node := m.h.Nodes[later.Node]
	mayHaveBoth := node == m.holder.node || later.Node == m.write.Node
	if mayHaveBoth && node != other.node && !m.wasAtFollower(later) { // an old leader may not have forwarded it
		return true
	}
	isOfSameHolder := other.node == m.holder.node && other.term < m.holder.rival
	if later.Invoked < m.read.Invoked {
		return isOfSameHolder || m.readerHasLed()
	}
	// A deposed holder goes on counting in a copy that will be discarded.
	return isOfSameHolder && m.leaders.isReplacedBy(m.holder, later)
}

// areVersionsUsedOnceUpTo reports whether each version from the write's to that of a later write belongs to exactly one
// write. A write of unknown outcome may have used any one of them. If it went to another node than the holder, it may also
// have got the version of the lost write, so there must be no such write to spare.
func (m *miss) areVersionsUsedOnceUpTo(later *histories.Operation) bool {
	countsPerKey := m.versionCounts().arePerKeyAt(m.write.Version)
	isUsed := map[int64]bool{}
	var unknown, unknownElsewhere int64
	ops := m.h.Operations
	for i := max(0, int(m.writeIndex)-maxConcurrency); i < len(ops) && ops[i].Invoked < later.Completed; i++ {
		op := &ops[i]
		hasOtherCounter := countsPerKey && op.Key != m.write.Key
		if op.F == histories.Read || op.Outcome == histories.Failed || hasOtherCounter {
			continue
		}
		switch {
		case op.Completed == m.write.Completed: // the write itself, or another step of its transaction
		case op.Outcome == histories.Happened && op.Version == m.write.Version:
			isRepeatedByHolder := op.Key == m.write.Key && op.Node == m.write.Node
			if !isRepeatedByHolder && !op.Precedes(m.write) { // a write of the same value may keep the version
				return false
			}
		case op.Outcome == histories.Happened:
			if m.write.Version < op.Version && op.Version < later.Version {
				isUsed[op.Version] = true
			}
		case m.recorded.WaitedUntil(op) < m.write.Call: // its client had given up before the write
		case m.holder.node == "" || m.h.Nodes[op.Node] != m.holder.node:
			unknownElsewhere++
		default:
			unknown++
		}
	}
	unused := later.Version - m.write.Version - 1 - int64(len(isUsed))
	return unknownElsewhere <= unused && unused <= unknown+unknownElsewhere
}

// versionCounts tells a store in which each key counts its own versions from one that has a single counter.
type versionCounts struct {
	// shared counts the acknowledged writes whose version another key had got before, and lowestShared is the lowest such
	// version. skipped counts the versions that a key leaves out, beyond those that its writes of unknown outcome can have.
	shared, skipped, lowestShared int64
}

// arePerKeyAt reports whether each key counts its own versions. With one counter, two keys also share a version if a write
// was lost. So keys must share more versions than they skip, and must share one below the version in question.
func (c versionCounts) arePerKeyAt(version int64) bool {
	return c.shared > c.skipped && c.lowestShared < version
}

func countVersions(h *histories.History) versionCounts {
	type keyRange struct{ lowest, highest, writes int64 }
	counts := versionCounts{lowestShared: math.MaxInt64}
	ranges := make([]keyRange, len(h.Keys))
	for key := range ranges {
		ranges[key].lowest = math.MaxInt64
	}
	firstWrite := map[int64]*histories.Operation{}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F == histories.Read || op.Outcome == histories.Failed {
			continue
		}
		r := &ranges[op.Key]
		r.writes++
		if op.Outcome != histories.Happened || op.Version == histories.UnknownVersion {
			continue
		}
		r.lowest = min(r.lowest, op.Version)
		r.highest = max(r.highest, op.Version)
		if first := firstWrite[op.Version]; first == nil {
			firstWrite[op.Version] = op
		} else if first.Key != op.Key && first.Completed != op.Completed {
			counts.shared++
			counts.lowestShared = min(counts.lowestShared, op.Version)
		}
	}
	for _, r := range ranges {
		if r.lowest <= r.highest {
			// The cap keeps timestamps from overflowing the sum.
			counts.skipped += min(max(0, r.highest-r.lowest+1-r.writes), int64(len(h.Operations)))
		}
	}
	return counts
}
