package verify

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file says who led, and which faults were in force, around a read that lacks a write.

// termsOfKeys returns the terms of each key's leaders: its own, or else its shard's, or else the cluster's.
func termsOfKeys(h *histories.History) [][]histories.Term {
	byLed := map[histories.Value][]histories.Term{}
	for _, term := range h.Terms() {
		byLed[term.Key] = append(byLed[term.Key], term)
	}
	led := make([]histories.Value, len(h.Keys))
	for i := 0; h.HasShards() && i < len(h.Operations); i++ {
		if op := &h.Operations[i]; led[op.Key].IsNil() {
			led[op.Key] = h.ShardOf(op)
		}
	}
	all := make([][]histories.Term, len(h.Keys))
	for key, name := range h.Keys {
		all[key] = byLed[name]
		if all[key] == nil {
			all[key] = byLed[led[key]]
		}
	}
	return all
}

// hasPossibleHolder checks Excuse.WasForwarded. A node may have forwarded a write unless it was still acting as a
// leader, or could not reach the leader. It must have done so if it was known to be a follower.
func (m *miss) hasPossibleHolder() bool {
	node := m.h.Nodes[m.write.Node]
	leader := m.leaderAt(m.write.Invoked)
	if leader == "" || leader == node {
		return !m.WasForwarded
	}
	lastTerm := m.lastTermOfWriter()
	hadLed := lastTerm != nil
	if !m.WasForwarded {
		return hadLed || m.areWritesLeaderOnly || m.mayHaveTakenOver()
	}
	if m.h.RoleAnswerOf(m.write).Role == histories.LeaderRole {
		return false
	}
	if !hadLed {
		return true
	}
	// A node that has resigned is a follower like one that never led, also if no end of its partition is recorded.
	hadResigned := lastTerm.Resigned != nil && lastTerm.Resigned.Position < m.write.Invoked
	isCutOff := !hadResigned && m.writerWasCutOff()
	if isCutOff || m.keptOldRole() {
		return false
	}
	// If the leader itself lacks the write, the node must have been seen to step down.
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
	return m.firstFault(node, m.write.Invoked, m.write.Completed, isolatesNode) != histories.Open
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
	wasKilled := m.firstFault(t.Node, t.Began.Position, m.write.Invoked, kills) != histories.Open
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

// isAckUnderSameLeaders reports whether an operation is an acknowledged write of a key with the same leaders as the read's.
func (m *miss) isAckUnderSameLeaders(op *histories.Operation) bool {
	terms := m.termsOf[op.Key]
	hasSameLeaders := len(terms) > 0 && terms[0].Key == m.terms[0].Key
	return isAcknowledgedWrite(op) && hasSameLeaders
}

// termsBegunBy counts the terms that had begun when an operation did. Terms are recorded late, so the next one counts
// too if the operation's own node may already have begun it.
func (m *miss) termsBegunBy(op *histories.Operation) int {
	n := len(m.termsBefore(op.Invoked))
	if n < len(m.terms) && m.terms[n].Node == m.h.Nodes[op.Node] && m.terms[n].Began.Earliest < op.Call {
		return n + 1
	}
	return n
}

// isAtLeader reports whether an operation went to the leader.
func (m *miss) isAtLeader(op *histories.Operation) bool {
	n := m.termsBegunBy(op)
	return n > 0 && m.terms[n-1].Node == m.h.Nodes[op.Node]
}

// readerLeads reports whether the reader was the leader, and had not been replaced by the holder.
func (m *miss) readerLeads() bool {
	isHolderLater := !m.WasForwarded && m.mayHaveTakenOver() && m.termsBegunBy(m.read) <= len(m.termsBefore(m.write.Invoked))
	return m.isAtLeader(m.read) && !isHolderLater
}

// readerWentOnAsLeader reports whether the reader had also acknowledged a write of its own. That proves a loss, which
// only a read can overrule.
func (m *miss) readerWentOnAsLeader() bool {
	if !m.readerLeads() || m.reader == m.holder || m.replay.objects.AreCaches {
		return false
	}
	terms := m.terms[:m.termsBegunBy(m.read)]
	from := max(terms[len(terms)-1].Began.Position, m.write.Completed)
	for i := m.Read; i >= 0 && m.h.Operations[i].Invoked > from; i-- {
		op := &m.h.Operations[i]
		if op.Node == m.read.Node && op.Precedes(m.read) && m.isAckUnderSameLeaders(op) {
			mayKill := func(f *histories.FaultSpan) bool { return f.Start > op.Invoked && (kills(f) || f.Traits == 0) }
			return m.firstFault(m.reader, op.Invoked, m.read.Completed, mayKill) == histories.Open
		}
	}
	return false
}

// termsBefore returns the terms that were recorded before a position.
func (m *miss) termsBefore(position int32) []histories.Term {
	return m.terms[:sort.Search(len(m.terms), func(n int) bool { return m.terms[n].Began.Position > position })]
}

// leaderAt returns the recorded leader of the key, or "".
func (m *miss) leaderAt(position int32) string {
	if terms := m.termsBefore(position); len(terms) > 0 {
		return terms[len(terms)-1].Node
	}
	return ""
}

// nextTermAfter returns the next term to be recorded, or nil. It may have begun already.
func (m *miss) nextTermAfter(position int32) *histories.Term {
	if n := len(m.termsBefore(position)); n < len(m.terms) {
		return &m.terms[n]
	}
	return nil
}

// holderWasDeposed reports whether the holder took the write after it had been replaced. If only leaders take writes,
// its new term may instead be missing from the history.
func (m *miss) holderWasDeposed() bool {
	leader := m.leaderAt(m.write.Invoked)
	hadOtherLeader := leader != "" && leader != m.holder
	if !hadOtherLeader || m.mayHaveTakenOver() {
		return false
	}
	return !m.areWritesLeaderOnly || m.keptOldRole()
}

// wasReplaced reports whether another node than the holder was the leader between two positions.
func (m *miss) wasReplaced(from, to int32) bool {
	if from == m.write.Invoked && m.holderWasDeposed() {
		return true
	}
	terms := m.termsBefore(to)
	return slices.ContainsFunc(terms[min(len(terms), len(m.termsBefore(from))):], func(t histories.Term) bool { return t.Node != m.holder })
}

// mayShowDeposedCopy reports whether a witness of a write names no node, and so may come from a leader that was alive, but
// had been replaced when another read lacked the write.
func (j *excuseJudge) mayShowDeposedCopy(witness, write, read *histories.Operation) bool {
	if witness.Node != 0 {
		return false
	}
	m := miss{excuseJudge: j, terms: j.termsOf[read.Key]}
	leader := m.leaderAt(read.Invoked)
	wasReplaced := leader != m.leaderAt(write.Invoked) && leader != j.h.Nodes[write.Node]
	return wasReplaced && m.firstFault("", write.Invoked, witness.Invoked, kills) == histories.Open
}

// lastWriteOfHolder is for a history without leaders, where a failover shows only in that the holder acknowledges no
// further write. It returns the holder's last one if that came before the read, and otherwise none.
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

// firstThreat returns the start of the first fault that may have cost the write, or histories.Open: the holder was
// killed, or was already cut off when it got the write. A holder that takes a write long after its kill has restarted.
func (m *miss) firstThreat() int32 {
	return m.firstFault(m.holder, m.write.Invoked, m.read.Completed, func(f *histories.FaultSpan) bool {
		if kills(f) {
			return m.write.Node == 0 || m.h.Nodes[m.write.Node] != m.holder || m.write.Call-f.From < int64(longLag)
		}
		return cuts(f) && f.Start < m.write.Invoked
	})
}

// firstFault returns the start of the first matching fault that hit a node between two positions, or histories.Open.
// The empty name stands for any node, and a fault that names no node may have hit each.
func (m *miss) firstFault(node string, from, to int32, matches func(*histories.FaultSpan) bool) int32 {
	for i := 0; i < len(m.faults) && m.faults[i].Start < to; i++ {
		f := &m.faults[i]
		if f.Stop <= from {
			continue
		}
		mayHaveHitNode := node == "" || len(f.Targets) == 0 || slices.Contains(f.Targets, node)
		if mayHaveHitNode && matches(f) {
			return f.Start
		}
	}
	return histories.Open
}

func cuts(f *histories.FaultSpan) bool { return f.NoEffect == "" && f.Traits.Any(histories.Cuts) }

func kills(f *histories.FaultSpan) bool {
	return f.NoEffect == "" && f.Traits.Any(killingTraits)
}
