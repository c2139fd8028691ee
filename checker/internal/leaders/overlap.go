package leaders

import (
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file goes through all operations of a store to measure the overlaps of its leaders:
//
//	1 s    n2 replaces n1
//	2 s    n2 acknowledges its first write
//	5 s    n1 answers a read, and still acts as leader
//
// n1 is a deposed leader, and its overlap is the 3 s from the write to the read. A history may leave
// both ends of an overlap in doubt.
//
// The start is in doubt if we cannot tell under which leader a write was made. So the failoverTally of
// each term has several candidates for the first write under a later leader. From the earliest to the
// latest, they are:
//
//	possibleWrite    the recorded facts allow that it was under a later leader
//	likelyWrite      that remains possible if we assume that no takeover went unnoticed
//	provenWrites     they are shown to be under a later leader; the reported overlap starts at the first
//
// The end is in doubt if we cannot tell whether a node answered as a deposed leader. The Blamer
// decides that for each answer, and addAnswer acts on the result:
//
//	yes                                          addDeposedAnswer extends the overlap
//	open (undecided)                             addOpenAnswer notes that the overlap may be longer
//	open, and no takeover of the node is known   addLateAnswer notes that an overlap may be missing
//	no                                           the answer extends no overlap
//
// failover.go turns the tallies into the rows that a verdict lists.

// FailoverMeter measures what each old leader did after it was replaced. The main figure is the
// overlap: the time from the first write under a later leader to the last read or write that the old
// leader answered as leader.
type FailoverMeter struct {
	*indexedHistory
	blamer      *Blamer
	firstReads  *FirstReadIndex
	firstWrites *firstWriteFinder
	openReads   *OpenReads
	// lastEventTime is computed on first use, since only a history with an overlap needs it.
	lastEventTime func() int64
}

func newFailoverMeter(b *Blamer, firstReads *FirstReadIndex, firstWrites *firstWriteFinder, openReads *OpenReads) *FailoverMeter {
	lastEventTime := sync.OnceValue(func() int64 { return findLastEventTime(b.h) })
	return &FailoverMeter{b.indexedHistory, b, firstReads, firstWrites, openReads, lastEventTime}
}

// WrongReads describes an episode of wrong reads that a deposed leader served, or may have served.
type WrongReads struct {
	// StaleAsLeader counts its stale reads if a deposed leader served them, and is 0 if that is open.
	StaleAsLeader int
	// Key is what that leader had led, as in Term.KeyName.
	Key string
	// StaleFor is the greatest staleness of these reads, in nanoseconds.
	StaleFor int64
}

// Overlaps is the result of MeasureOverlaps.
type Overlaps struct {
	Failovers []verdicts.Failover
	// LateAnswer is the open operation with the longest possible overlap among the operations that
	// belong to no recorded failover, or nil.
	LateAnswer *verdicts.OpenRead
	// Reached and Excluded say which assumptions a result must name. That depends on the user's limit
	// for overlaps, which is not known yet. Each list has one entry for each set of assumptions.
	//
	// Reached has the longest overlap that the assumptions prove. If they prove 3 s, they can support a
	// failure against a limit of 2 s.
	//
	// Excluded has the longest overlap that the assumptions rule out. If the overlap could be 3 s
	// without them, a pass against a limit of 2 s depends on them, but a pass against 5 s does not.
	Reached, Excluded []verdicts.OverlapBound
	// UnaskedMS is as in verdicts.LeaderBasis.
	UnaskedMS float64
}

// keepLongest adds an overlap to a list that has the longest one for each set of assumptions.
func keepLongest(bounds []verdicts.OverlapBound, assumes verdicts.Assumptions, overlap int64) []verdicts.OverlapBound {
	if overlap <= 0 {
		return bounds
	}
	i := slices.IndexFunc(bounds, func(b verdicts.OverlapBound) bool { return b.Assumes == assumes })
	if i < 0 {
		return append(bounds, verdicts.OverlapBound{Assumes: assumes, OverlapMS: words.MS(overlap)})
	}
	bounds[i].OverlapMS = max(bounds[i].OverlapMS, words.MS(overlap))
	return bounds
}

// overlapMeasurement is the state of one call of MeasureOverlaps.
type overlapMeasurement struct {
	*FailoverMeter
	episodes map[int32]WrongReads
	known    KnownStaleness
	// tallies has an entry for each term.
	tallies []*failoverTally
	result  Overlaps
}

// MeasureOverlaps asks about every answer whether a deposed leader gave it, and returns the failovers
// in order. They have overlaps only if the history has times.
//
// episodes has the groups of wrong reads that a deposed leader served or may have served. Its key is
// the position at which the last read of the group returned.
func (m *FailoverMeter) MeasureOverlaps(episodes map[int32]WrongReads, known KnownStaleness) Overlaps {
	measurement := &overlapMeasurement{FailoverMeter: m, episodes: episodes, known: known}
	for _, t := range m.terms.all {
		measurement.tallies = append(measurement.tallies, m.newTally(t))
	}
	for _, n := range m.nodes {
		measurement.measureNode(n)
	}
	result := measurement.result
	for _, t := range m.terms.replaced() {
		// If the successor was not elected again, it may be a deposed leader up to the end.
		if assumes := m.blamer.prover.withoutGuaranteed(t.ReplacedBy.wasElected); assumes != verdicts.NoAssumptions {
			result.Excluded = keepLongest(result.Excluded, assumes, m.lastEventTime())
		}
		if t.ReplacedBy.Began.Latest != histories.UnknownTime {
			result.Failovers = append(result.Failovers, m.failoverRows(measurement.tallies[t.index])...)
			result.UnaskedMS = max(result.UnaskedMS, words.MS(m.overlapIfAsked(measurement.tallies[t.index])))
		}
	}
	return result
}

// measureNode goes through the operations of one node, and adds each to the tallies.
func (m *overlapMeasurement) measureNode(n *node) {
	// This tally stands for the time before the node's first term.
	tally := &failoverTally{possibleWrite: m.firstWrites.firstWriteElsewhere(n, nil, startOfTime)}
	// t is the node's latest tenure at the time of op, or nil. A tenure is a period in which the node
	// takes itself for the leader.
	for t, op := range m.blamer.tenures.operationsWithTenures(n) {
		if t != nil && t.term != tally.term {
			tally = m.tallies[t.term.index]
		}
		if m.addForwardedWrite(n, op) {
			continue
		}
		var blame Blame
		mayOverlap := op.IsAnswered() && m.hasTimes && op.Return >= tally.noOverlapBefore
		// Only a client's read or write counts.
		if mayOverlap && m.serviceOf(op) != noService && !m.isSystemWrite(op) {
			blame = m.blameAnswer(n, t, op)
			m.addAnswer(n, t, op, blame, tally.possibleWrite)
		}
		// The other reads at a replaced leader may show by what margin it stopped before the first
		// write.
		isNearTakeover := t.isReplaced() && op.Call >= tally.marginReadsFrom
		if isNearTakeover && blame.Deposed == nil && m.roles.Reads(op) {
			m.addReadForMargin(tally, t, op)
		}
	}
}

// addForwardedWrite handles a write that a node acknowledged in the epoch of another node's replaced term. That deposed
// leader committed it, so it extends that leader's overlap. The result is false for any other operation.
func (m *overlapMeasurement) addForwardedWrite(n *node, op *histories.Operation) bool {
	if op.Outcome != histories.Happened || !m.hasTimes || !m.roles.Writes(op) {
		return false
	}
	t := m.deposedTermOf(n.leadership, op)
	if t == nil || t.node == n || m.h.RoleAnswerOf(op).Role == histories.LeaderRole {
		return false
	}
	// The node may have been slow to pass the response on. So the leader is only known to have gone on until the request.
	m.addDeposedAnswer(m.tallies[t.index], op, op.Call, verdicts.NoAssumptions)
	return true
}

// addAnswer adds an answer of the node n to the tallies. possibleWrite is the earliest write at which
// an overlap with that answer could begin, or nil.
func (m *overlapMeasurement) addAnswer(n *node, t *tenure, op *histories.Operation, blame Blame, possibleWrite *histories.Operation) {
	switch {
	case blame.Deposed != nil:
		m.addDeposedAnswer(m.tallies[blame.Deposed.index], op, min(op.Return, t.resigned.time), blame.Assumes)
	case blame.Doubt.term != nil && blame.Doubt.term.ReplacedBy != nil:
		m.addOpenAnswer(m.tallies[blame.Doubt.term.index], op, blame.Doubt)
	case blame.Doubt.Missing != "":
		m.addLateAnswer(n, op, possibleWrite, blame.Doubt)
	}
	m.addExcludedOverlap(op, blame, possibleWrite)
}

// addExcludedOverlap records the assumptions that a pass may depend on. If we assumed nothing, the
// overlap could run from possibleWrite to the answer op. Assumptions can rule out that overlap in two
// ways:
//
//   - They show that the node did not answer as a deposed leader. blame.Assumes has these
//     assumptions.
//   - They show that the overlap began only at likelyWrite. likelyWrite.proof has these assumptions.
//
// If a deposed leader gave the answer, only the second way applies. If that is open, both may apply.
func (m *overlapMeasurement) addExcludedOverlap(op *histories.Operation, blame Blame, possibleWrite *histories.Operation) {
	assumes := blame.Assumes
	if blame.Deposed != nil {
		assumes = m.tallies[blame.Deposed.index].likelyWrite.proof
	} else if blame.Doubt.term != nil {
		assumes |= m.tallies[blame.Doubt.term.index].likelyWrite.proof
	}
	// An assumption that the history declares as guaranteed need not be named.
	assumes = m.blamer.prover.withoutGuaranteed(assumes)
	needsAssumptions := assumes != verdicts.NoAssumptions
	if needsAssumptions && possibleWrite != nil {
		m.result.Excluded = keepLongest(m.result.Excluded, assumes, op.Return-possibleWrite.Return)
	}
}

// addDeposedAnswer adds an operation that a deposed leader answered. at is the time that counts: when
// the answer arrived, or when the node resigned if that was earlier.
func (m *overlapMeasurement) addDeposedAnswer(tally *failoverTally, op *histories.Operation, at int64, assumes verdicts.Assumptions) {
	// A tally has one row for the reads of each path, and one for writes.
	row := m.rowFor(tally, op)
	row.updateLast(op, at)
	// If op is the last read of an episode, count all stale reads of that episode now.
	if episode := m.episodes[op.Completed]; episode.StaleAsLeader > 0 && episode.Key == tally.term.KeyName() {
		row.staleReads += episode.StaleAsLeader
		// Only the staleness since the takeover counts.
		row.staleFor = max(row.staleFor, min(episode.StaleFor, at-tally.term.ReplacedBy.Began.Earliest))
	}
	// Count the answers that came after the first write under a later leader.
	if first := firstOf(tally.provenWrites); first != nil && first.Completed < op.Completed {
		row.overlapping++
	}
	// A later start gives a shorter overlap, but needs fewer assumptions. Record the overlap from each
	// start, so that a violation can name as few assumptions as possible.
	for _, write := range tally.provenWrites {
		m.result.Reached = keepLongest(m.result.Reached, assumes|m.blamer.prover.withoutGuaranteed(write.proof), at-write.Return)
	}
}

// addLateAnswer handles an answer that may be a deposed leader's, although no takeover is recorded
// that deposed its node. Of all such answers, the one with the longest possible overlap becomes
// Overlaps.LateAnswer. firstWrite is the write at which the overlap could begin, or nil.
func (m *overlapMeasurement) addLateAnswer(n *node, op, firstWrite *histories.Operation, d Doubt) {
	if d.term != nil {
		firstWrite = m.tallies[d.term.index].likelyWrite.Operation
	}
	if firstWrite == nil {
		return
	}
	// A slow read can have a later start of its overlap:
	//
	//	1 s    firstWrite returns
	//	2 s    the read op is sent, and the node's value is still the newest
	//	5 s    another node shows a newer value (the operation missed)
	//	6 s    op returns the old value
	//
	// Nothing before 5 s suggests a takeover. So if every takeover leaves a trace (all-takeovers), the
	// overlap runs from 5 s to 6 s. The overlap from 1 s to 6 s is excluded only by that assumption.
	if missed := m.outdatedBy(n, op); missed != nil && !m.values.FirstMissed(op).Precedes(op) {
		m.result.Excluded = keepLongest(m.result.Excluded, verdicts.AssumeAllTakeovers, op.Return-firstWrite.Return)
		firstWrite = missed
	}
	overlap := words.MS(op.Return - firstWrite.Return)
	longest := 0.0
	if m.result.LateAnswer != nil {
		longest = *m.result.LateAnswer.OverlapMS
	}
	if overlap > longest {
		m.result.LateAnswer = m.openReads.describeWithOverlap(op, d, &overlap)
	}
}

// lastToReturn returns the operation that completed later. Either may be nil.
func lastToReturn(a, b *histories.Operation) *histories.Operation {
	if a == nil || (b != nil && b.Completed > a.Completed) {
		return b
	}
	return a
}
