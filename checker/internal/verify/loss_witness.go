package verify

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// A witness of a miss is another read that shows the write, at a node whose copy is likely to last (see losses.go).

// maxWitnessStates limits the search for a witness among the states after the write's. A miss without one is refused.
const maxWitnessStates = 2000

// hasWitness reports whether some read shows the write, and counts as a witness. It tries the reader's next read, the last
// read of each copy, and the reads of the write's state and the following ones.
func (m *miss) hasWitness(counts func(witness int32) bool) bool {
	isWitness := func(read int32) bool {
		return m.stateOf[read] >= m.stateOf[m.writeIndex] && counts(read) && m.showsWrite(read)
	}
	if (m.next != none && isWitness(m.next)) || slices.ContainsFunc(m.lastReads[m.read.Key], isWitness) {
		return true
	}
	first := m.stateOf[m.writeIndex]
	end := min(first+maxWitnessStates, int32(len(m.states)))
	for at := first; at < end && m.states[at].write != none; at++ {
		if slices.ContainsFunc(m.readsOfStates().of(at), isWitness) {
			return true
		}
	}
	return false
}

// showsWrite reports whether a read of the write's state, or of a later one, shows that its node had the write. A write that
// replaced it counts too, if the holder took that before the miss and cannot have lost the first one in between.
func (m *miss) showsWrite(read int32) bool {
	if m.contains(read, m.writeIndex) {
		return true
	}
	later := &m.h.Operations[m.states[m.stateOf[read]].write]
	if m.objects.keepsAllChanges() || later.Invoked > m.read.Completed {
		return false
	}
	if later.Outcome != histories.Happened { // it may never have left its node, and an old one hardly followed the write
		return later.Node == m.write.Node && m.recorded.WaitedUntil(later) >= m.write.Call
	}
	killsAfterWrite := func(f *histories.FaultSpan) bool { return kills(f) && f.Start > m.write.Invoked }
	if m.faults.mayHaveHit(m.holder.node, m.write.Completed, later.Invoked, killsAfterWrite) {
		return false
	}
	if len(m.leaders.terms) == 0 { // nodes forward their writes to a leader that the history does not name
		return true
	}
	other := m.leaders.holderOf(later, m.faults)
	return other.node == m.holder.node && other.term < m.holder.rival
}

// clearsLeader reports whether a read counts as a witness if the reader has led. Followers adopt the state of their leader,
// so only the reader itself or a later leader can show that the write still exists.
func (m *miss) clearsLeader(read int32) bool {
	witness := &m.h.Operations[read]
	if m.mayBeOfOtherWrite(read) {
		return false
	}
	if witness.Node == m.read.Node {
		return witness.Completed > m.read.Invoked || m.isBesideCache(witness)
	}
	return m.leaders.isAtLeader(witness) && m.leaders.termOf(witness) > m.leaders.lastTermOf(m.reader, m.leaders.termOf(m.read))
}

// isBesideCache reports whether the reader had returned the write on another path, since it took over and last restarted.
// The path of the miss is then a cache of what the reader has.
func (m *miss) isBesideCache(witness *histories.Operation) bool {
	isInSameTerm := m.leaders.termOf(witness) == m.leaders.termOf(m.read)
	return witness.Path != m.read.Path && isInSameTerm && !m.faults.mayHaveHit(m.reader, witness.Invoked, m.read.Completed, kills)
}

// isOnlyMissingFromCache reports whether a lagging path lacks the write for less than longLag, and a path without any miss
// returns it afterwards, at any node.
func (m *miss) isOnlyMissingFromCache() bool {
	if m.paths()[m.read.Path] != laggingPath || timeBetween(m.write, m.read) >= longLag {
		return false
	}
	return m.hasWitness(func(read int32) bool {
		witness := &m.h.Operations[read]
		return m.paths()[witness.Path] == freshPath && witness.Completed > m.read.Invoked && !m.mayBeOfOtherWrite(read)
	})
}

// clearsFollower reports whether a read counts as a witness if the reader has not led.
func (m *miss) clearsFollower(read int32) bool {
	witness := &m.h.Operations[read]
	isReplaced := m.leaders.isReplacedBy(m.holder, m.read)
	switch {
	case witness.Node == 0:
		return !isReplaced || m.cannotBeOfDeposedHolder(read)
	case witness.Node == m.read.Node && witness.Completed > m.read.Invoked:
		return true
	case m.h.Nodes[witness.Node] == m.holder.node:
		return m.holderOutlastedRisk(witness)
	}
	return !isReplaced || m.isOnSuccessorsSide(witness)
}

// cannotBeOfDeposedHolder is for a witness that names no node, after a takeover. The deposed holder may have answered it,
// unless the holder had been killed, the read is final, or it also shows a write of a later term.
func (m *miss) cannotBeOfDeposedHolder(read int32) bool {
	witness := &m.h.Operations[read]
	if witness.Invoked > m.final || m.faults.mayHaveHit(m.holder.node, m.write.Invoked, witness.Invoked, kills) {
		return true
	}
	newest := &m.h.Operations[m.states[m.stateOf[read]].write]
	return newest.Outcome == histories.Happened && m.leaders.holderOf(newest, m.faults).term >= m.holder.rival
}

// holderOutlastedRisk reports whether the holder's own copy counts. The holder must not be deposed when it returns the
// write. If it did so before the miss, it must not be killed, cut off or replaced in between.
func (m *miss) holderOutlastedRisk(witness *histories.Operation) bool {
	if m.leaders.isReplacedBy(m.holder, witness) && !m.leaders.isAtLeader(witness) {
		return false
	}
	if witness.Completed > m.read.Invoked {
		return true
	}
	strikesLater := func(f *histories.FaultSpan) bool { return f.Start > witness.Invoked && (kills(f) || cuts(f)) }
	stillLeads := !m.leaders.isReplacedBy(m.holder, m.read) || m.leaders.termAt(m.read.Invoked) <= m.leaders.termOf(witness)
	return stillLeads && !m.faults.mayHaveHit(m.holder.node, witness.Invoked, m.read.Completed, strikesLater)
}

// isOnSuccessorsSide reports whether a read at a third node shows that the write outlasted the holder's term. A follower
// that had the write before the failover drops it if the next leader lacks it:
//
//	n1 leads; write 2 at n1; read 2 at n3; n2 leads; read 1 at n4
//
// So the read must have been answered in a later term, or its node must have taken over.
func (m *miss) isOnSuccessorsSide(witness *histories.Operation) bool {
	node := m.h.Nodes[witness.Node]
	termOfMiss := max(m.leaders.termOf(m.read), m.leaders.termAt(m.read.Invoked))
	if m.leaders.lastTermOf(node, termOfMiss) >= m.holder.rival {
		return true
	}
	term := m.leaders.termOf(witness)
	if _, hasEpoch := m.recorded.RoleAnswerOf(witness).Epoch.Get(); !hasEpoch {
		term = max(term, m.leaders.termAt(witness.Completed))
	}
	cutsOffBoth := func(f *histories.FaultSpan) bool {
		return cuts(f) && slices.Contains(f.Targets, node) && slices.Contains(f.Targets, m.holder.node)
	}
	return term >= m.holder.rival && !m.faults.mayHaveHit(node, witness.Invoked, witness.Completed, cutsOffBoth)
}

// mayBeOfOtherWrite reports whether a read would have returned the same if a write in its state had been lost. A register
// may have got the same value again, and in a counter another addition may make up for the lost one.
func (m *miss) mayBeOfOtherWrite(read int32) bool {
	if m.objects.AreCounters {
		return m.mayBeMadeUp(read) || m.firstLaterAdd()[m.stateOf[read]] < m.h.Operations[read].Completed
	}
	return m.mayBeOfLaterWrite(read)
}

// findFirstLaterAdds returns, for each state of a counter, the position at which the first addition of any later state was
// sent, or histories.Open.
func (r *Replay) findFirstLaterAdds() []int32 {
	firstLater := make([]int32, len(r.states))
	first := histories.Open
	for at, s := range slices.Backward(r.states) {
		firstLater[at] = first
		if s.write == none { // the states before this one are of another key
			first = histories.Open
		} else {
			first = min(first, r.h.Operations[s.write].Invoked)
		}
	}
	return firstLater
}

// readsByState has the reads of each state, as indexes into History.Operations.
type readsByState struct {
	// The reads of the state n are reads[starts[n]:starts[n+1]].
	reads, starts []int32
}

func (g readsByState) of(state int32) []int32 { return g.reads[g.starts[state]:g.starts[state+1]] }

func (r *Replay) groupReadsByState() readsByState {
	isRead := func(i int) bool { return r.stateOf[i] != none && r.objects.isRead(&r.h.Operations[i]) }
	starts := make([]int32, len(r.states)+1)
	for i, at := range r.stateOf {
		if isRead(i) {
			starts[at]++
		}
	}
	for n := 1; n < len(starts); n++ {
		starts[n] += starts[n-1]
	}
	// Each state is filled from its end, so that its latest read, the likeliest witness, comes first.
	reads := make([]int32, starts[len(r.states)])
	for i, at := range r.stateOf {
		if isRead(i) {
			starts[at]--
			reads[starts[at]] = int32(i)
		}
	}
	return readsByState{reads: reads, starts: starts}
}
