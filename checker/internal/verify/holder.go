package verify

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file checks what an excuse says about the holder of a write: the node on which the write depended until it was
// replicated. Take "n1 leads; write 2 at n2". If n2 forwarded the write, the holder is n1. If n2 committed the write
// itself, as an old leader or as a new one that is not yet recorded, the holder is n2.
//
// The writer is the node that acknowledged the write, n2 in both cases.

// hasPossibleHolder checks Excuse.WasForwarded. If the history allows both answers, the excuse may give either.
func (m *miss) hasPossibleHolder() bool {
	leader := m.leaderAt(m.write.Invoked)
	if leader == "" || leader == m.h.Nodes[m.write.Node] { // there is no other leader to forward to
		return !m.WasForwarded
	}
	if m.WasForwarded {
		return m.writerMayHaveForwardedTo(leader)
	}
	// The writer committed the write although another node was recorded as leader, so something must suggest that it led too.
	hadLed := m.lastTermOfWriter() != nil
	return hadLed || m.areWritesLeaderOnly || m.mayHaveTakenOver()
}

// writerMayHaveForwardedTo reports whether the writer may have forwarded the write to the recorded leader. It did not if it
// was still acting as a leader, or was an old leader that could not reach the new one.
func (m *miss) writerMayHaveForwardedTo(leader string) bool {
	if m.h.RoleAnswerOf(m.write).Role == histories.LeaderRole {
		return false
	}
	lastTerm := m.lastTermOfWriter()
	if lastTerm == nil { // it never led
		return true
	}
	// A node that has resigned is a follower like one that never led, also if no end of its partition is recorded.
	hadResigned := lastTerm.Resigned != nil && lastTerm.Resigned.Position < m.write.Invoked
	isCutOff := !hadResigned && m.writerWasCutOff()
	if isCutOff || m.keptOldRole() {
		return false
	}
	// If the leader itself lacks the write, the writer must have been seen to step down.
	if m.reader == leader && m.Reason == HolderWasHealthy {
		return m.hadSteppedDown()
	}
	return true
}

// writerWasCutOff reports whether the node of the write was alone behind a partition for as long as the write took.
func (m *miss) writerWasCutOff() bool {
	node := m.h.Nodes[m.write.Node]
	isolatesNode := func(f *histories.FaultSpan) bool {
		cutsOffOnlyNode := cuts(f) && slices.Equal(f.Targets, []string{node})
		spansWrite := f.Start < m.write.Invoked && f.Stop > m.write.Completed
		return cutsOffOnlyNode && spansWrite && m.reconnectedAt(f, m.write.Node) > m.write.Completed
	}
	return m.wasHit(node, m.write.Invoked, m.write.Completed, isolatesNode)
}

// reconnectedAt returns the position at which the only target of a partition first returned a write that another node
// had got since the partition began, or histories.Open. The partition was over by then, even if its end is not recorded.
func (j *excuseJudge) reconnectedAt(partition *histories.FaultSpan, node int16) int32 {
	if position, isKnown := j.reconnected[partition.Start]; isKnown {
		return position
	}
	ops := j.h.Operations
	position := histories.Open
	first := sort.Search(len(ops), func(i int) bool { return ops[i].Invoked > partition.Start })
	for i := first; i < len(ops) && ops[i].Invoked < min(position, partition.Stop); i++ {
		if ops[i].Node != node || ops[i].F != histories.Read || !j.isPlaced(int32(i)) {
			continue
		}
		write := j.replay.states[j.replay.stateOf[i]].write
		if int(write) < first { // also if the read returned the initial value
			continue
		}
		if writer := ops[write].Node; writer != node && writer != 0 { // 0 means that the history does not name the node
			position = min(position, ops[i].Completed)
		}
	}
	j.reconnected[partition.Start] = position
	return position
}

// lastTermOfWriter returns the last term that the node of the write had begun before the write, or nil.
func (m *miss) lastTermOfWriter() *histories.Term {
	for n := len(m.termsBefore(m.write.Invoked)) - 1; n >= 0; n-- {
		if m.terms[n].Node == m.h.Nodes[m.write.Node] {
			return &m.terms[n]
		}
	}
	return nil
}

// hadSteppedDown reports whether the former leader that took the write resigned, was killed, or answered as a follower.
func (m *miss) hadSteppedDown() bool {
	t := m.lastTermOfWriter()
	wasKilled := m.wasHit(t.Node, t.Began.Position, m.write.Invoked, kills)
	return t.Resigned != nil || wasKilled || m.h.RoleAnswerOf(m.write).Role == histories.FollowerRole
}

// keptOldRole reports whether the node of the write had led before, and gave up that role only after the write.
func (m *miss) keptOldRole() bool {
	t := m.lastTermOfWriter()
	if t == nil || t.Resigned == nil {
		return false
	}
	// A resignation may be recorded late, so its earliest possible time must be after the write too.
	return t.Resigned.Position > m.write.Completed && t.Resigned.Earliest > m.write.Return
}

// mayHaveTakenOver reports whether the node of the write is the next leader, and may have been that already.
func (m *miss) mayHaveTakenOver() bool {
	next := m.nextTermAfter(m.write.Invoked)
	if next == nil || next.Node != m.h.Nodes[m.write.Node] {
		return false
	}
	if next.Began.Earliest < m.write.Call {
		return true
	}
	// The takeover is dated after the write, but such dates are not exact. So look for signs against an earlier one.
	leader := m.leaderAt(m.write.Invoked)
	ops := m.h.Operations
	for i := int(m.Write); leader != "" && i < len(ops) && ops[i].Invoked < next.Began.Position; i++ {
		if op := &ops[i]; m.write.Precedes(op) && m.h.Nodes[op.Node] == leader && m.isAckUnderSameLeaders(op) {
			return false // the recorded leader went on
		}
	}
	return !m.keptOldRole() && m.h.RoleAnswerOf(m.write).Role != histories.FollowerRole
}
