package verify

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// A miss is a read that lacks an acknowledged write (see excuses.go). This file finds out whether something happened to
// the write's holder, the node on which the write depended until it was replicated. It looks for faults, and for signs
// of a failover in a history that records no leaders.

// holderWasThreatened reports whether a fault may have cost the write: the holder was killed, or was already cut off when
// it got the write.
func (m *miss) holderWasThreatened() bool {
	return m.wasHit(m.holder, m.write.Invoked, m.read.Completed, func(f *histories.FaultSpan) bool {
		if kills(f) {
			// The history may leave out the restart. But a node that accepts a write long after its kill must have restarted.
			isAtHolder := m.write.Node != 0 && m.h.Nodes[m.write.Node] == m.holder
			hasRestarted := isAtHolder && m.write.Call-f.From >= int64(longLag)
			return !hasRestarted
		}
		return cuts(f) && f.Start < m.write.Invoked
	})
}

// wasHit reports whether a matching fault may have hit a node between two positions. The empty name stands for any node,
// and a fault that names no node may have hit any node.
func (m *miss) wasHit(node string, from, to int32, matches func(*histories.FaultSpan) bool) bool {
	for i := 0; i < len(m.faults) && m.faults[i].Start < to; i++ {
		f := &m.faults[i]
		if f.Stop <= from {
			continue
		}
		mayHaveHitNode := node == "" || len(f.Targets) == 0 || slices.Contains(f.Targets, node)
		if mayHaveHitNode && matches(f) {
			return true
		}
	}
	return false
}

// cuts reports whether a fault is a network partition that took effect.
func cuts(f *histories.FaultSpan) bool { return f.NoEffect == "" && f.Traits.Any(histories.Cuts) }

// kills reports whether a fault took effect, and is of a kind that ends a process.
func kills(f *histories.FaultSpan) bool {
	return f.NoEffect == "" && f.Traits.Any(killingTraits)
}

// lastWriteOfHolder returns the index of the last write that the holder acknowledged in the whole history, if that write
// was sent before the read. In a history without leaders, such an end of its writes may mean a failover. It returns none
// if the holder wrote after the read, if the holder is not known, or if the history records leaders.
func (m *miss) lastWriteOfHolder() int32 {
	if m.hasTerms || m.write.Node == 0 || m.lastAck[m.write.Node] > m.Read {
		return none
	}
	return m.lastAck[m.write.Node]
}

// writesHaveMoved reports whether another node acknowledged a write after the holder's last, and before the read.
func (m *miss) writesHaveMoved() bool {
	n, hasStopped := slices.BinarySearch(m.acks, m.lastWriteOfHolder())
	// If nodes take turns with writes, a change of the node means nothing.
	if !hasStopped || m.writesAlternate {
		return false
	}
	return n+1 < len(m.acks) && m.acks[n+1] < m.Read
}

// holderFellSilent reports whether the holder's last write was long ago, and no fault of the reader explains its lag.
func (m *miss) holderFellSilent() bool {
	last := m.lastWriteOfHolder()
	hitsReader := func(f histories.FaultSpan) bool { return slices.Contains(f.Targets, m.reader) }
	return last != none && timeBetween(&m.h.Operations[last], m.read) >= longLag && !slices.ContainsFunc(m.faults, hitsReader)
}
