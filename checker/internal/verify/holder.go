package verify

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// An excuse for a read that lacks a write (see excuses.go) says which node was the write's holder: the node on which the
// write depended until it was replicated. This file checks that claim.
//
// Take "n1 leads; write 2 at n2". If n2 forwarded the write, the holder is n1. If n2 committed the write itself, as an old
// leader or as a new one that is not yet recorded, the holder is n2. In both cases, we call n2 the writer.

// hasPossibleHolder reports whether Excuse.WasForwarded fits the history. If both values fit, the excuse may give either.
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
	// If the leader itself lacks the write, that suggests that the write never reached it. So an excuse which says that
	// nothing went wrong needs evidence that the writer had stepped down.
	if m.reader == leader && m.Reason == HolderWasHealthy {
		return m.hadSteppedDown()
	}
	return true
}

// writerWasCutOff reports whether the writer was alone behind a partition for as long as the write took.
func (m *miss) writerWasCutOff() bool {
	node := m.h.Nodes[m.write.Node]
	isolatesNode := func(f *histories.FaultSpan) bool {
		cutsOffOnlyNode := cuts(f) && slices.Equal(f.Targets, []string{node})
		spansWrite := f.Start < m.write.Invoked && f.Stop > m.write.Completed
		return cutsOffOnlyNode && spansWrite && m.reconnectedAt(f, m.write.Node) > m.write.Completed
	}
	return m.wasHit(node, m.write.Invoked, m.write.Completed, isolatesNode)
}

// reconnectedAt returns the position by which a partition that cut off one node must have been over, even if its end is
// not recorded. That is when the node first returned a write that was sent to another node after the partition began.
// It returns histories.Open if the node returned no such write during the partition.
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
		if int(write) < first { // the write is older than the partition, or the read returned the initial value
			continue
		}
		if writer := ops[write].Node; writer != node && writer != 0 { // 0 means that the history does not name the node
			position = min(position, ops[i].Completed)
		}
	}
	j.reconnected[partition.Start] = position
	return position
}

// lastTermOfWriter returns the last term that the writer had begun before the write, or nil.
func (m *miss) lastTermOfWriter() *histories.Term {
	for n := len(m.termsBefore(m.write.Invoked)) - 1; n >= 0; n-- {
		if m.terms[n].Node == m.h.Nodes[m.write.Node] {
			return &m.terms[n]
		}
	}
	return nil
}

// hadSteppedDown reports whether the writer resigned, was killed before the write, or answered the write as a follower.
// The writer must have led before the write.
func (m *miss) hadSteppedDown() bool {
	t := m.lastTermOfWriter()
	wasKilled := m.wasHit(t.Node, t.Began.Position, m.write.Invoked, kills)
	return t.Resigned != nil || wasKilled || m.h.RoleAnswerOf(m.write).Role == histories.FollowerRole
}

// keptOldRole reports whether the writer had led before, and gave up that role only after the write.
func (m *miss) keptOldRole() bool {
	t := m.lastTermOfWriter()
	if t == nil || t.Resigned == nil {
		return false
	}
	// A resignation may be recorded late, so its earliest possible time must be after the write too.
	return t.Resigned.Position > m.write.Completed && t.Resigned.Earliest > m.write.Return
}

// mayHaveTakenOver reports whether the writer is the next recorded leader, and may already have led when it took the
// write. Takeovers are recorded late, so that is possible in "n1 leads; write 2 at n2; n2 leads".
func (m *miss) mayHaveTakenOver() bool {
	next := m.nextTermAfter(m.write.Invoked)
	if next == nil || next.Node != m.h.Nodes[m.write.Node] {
		return false
	}
	if next.Began.Earliest < m.write.Call { // the event itself allows for a takeover before the write
		return true
	}
	// The event puts the takeover after the write, but its times are not exact. So an earlier takeover stays possible
	// unless something speaks against it.
	if m.recordedLeaderWentOn(next.Began.Position) {
		return false
	}
	return !m.keptOldRole() && m.h.RoleAnswerOf(m.write).Role != histories.FollowerRole
}

// recordedLeaderWentOn reports whether the node that was recorded as leader at the write acknowledged a further write,
// which was sent after the write had completed and before the position until.
func (m *miss) recordedLeaderWentOn(until int32) bool {
	leader := m.leaderAt(m.write.Invoked)
	if leader == "" {
		return false
	}
	ops := m.h.Operations
	for i := int(m.Write); i < len(ops) && ops[i].Invoked < until; i++ {
		if op := &ops[i]; m.write.Precedes(op) && m.h.Nodes[op.Node] == leader && m.isAckUnderSameLeaders(op) {
			return true
		}
	}
	return false
}
