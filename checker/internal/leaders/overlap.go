package leaders

import (
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// This file goes through all operations of a store to measure the overlaps of its leaders. It adds each
// answer to the failoverTally of the term that the node may have acted on. A term runs from one recorded
// takeover to the next, and a tenure is the time in which a node takes itself for the leader.
//
// A leader is deposed if it has been replaced, but its tenure goes on. The Blame of an answer says that a
// deposed leader gave it, or that none did (it is "cleared"), or that this is undecided ("open"). A Blame
// may rest on Assumptions. The start of an overlap is uncertain too, so a tally has three candidates: the
// first write that is possibly under a later leader, the first that likely is, and the proven ones.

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
	Failovers []Failover
	// LateAnswer is the open operation with the longest possible overlap among the operations that
	// belong to no recorded failover, or nil.
	LateAnswer *OpenRead
	// Reached has the longest overlap that each set of assumptions proves, and Excluded the longest
	// that each set rules out. They tell which assumptions an answer must name once the limit is
	// known.
	Reached, Excluded []OverlapBound
}

// OverlapBound is the longest overlap that some assumptions prove, or rule out.
type OverlapBound struct {
	Assumes   Assumptions `json:"assumes"`
	OverlapMS float64     `json:"overlap_ms"`
}

// keepLongest adds an overlap to a list that has the longest one for each set of assumptions.
func keepLongest(bounds []OverlapBound, assumes Assumptions, overlap int64) []OverlapBound {
	if overlap <= 0 {
		return bounds
	}
	i := slices.IndexFunc(bounds, func(b OverlapBound) bool { return b.Assumes == assumes })
	if i < 0 {
		return append(bounds, OverlapBound{assumes, words.MS(overlap)})
	}
	bounds[i].OverlapMS = max(bounds[i].OverlapMS, words.MS(overlap))
	return bounds
}

// overlapMeasurement is the state of one call of MeasureOverlaps.
type overlapMeasurement struct {
	*FailoverMeter
	episodes map[int32]WrongReads
	// tallies has an entry for each term.
	tallies []*failoverTally
	result  Overlaps
}

// MeasureOverlaps asks about every answer whether a deposed leader gave it, and returns the failovers
// in order. They have overlaps only if the history has times. episodes has the episodes that are open
// or a deposed leader's, by the position at which their last read returned.
func (m *FailoverMeter) MeasureOverlaps(episodes map[int32]WrongReads) Overlaps {
	measurement := &overlapMeasurement{FailoverMeter: m, episodes: episodes}
	for _, t := range m.terms.all {
		measurement.tallies = append(measurement.tallies, m.newTally(t))
	}
	for _, n := range m.nodes {
		measurement.measureNode(n)
	}
	result := measurement.result
	for _, t := range m.terms.replaced() {
		if t.ReplacedBy.Began.Latest != histories.UnknownTime {
			result.Failovers = append(result.Failovers, m.failoverRows(measurement.tallies[t.index])...)
		}
	}
	return result
}

// measureNode goes through the operations of one node, and adds each to the tallies.
func (m *overlapMeasurement) measureNode(n *node) {
	// This tally stands for the time before the node's first term.
	tally := &failoverTally{possibleWrite: m.firstWrites.firstWriteElsewhere(n, nil, startOfTime)}
	for t, op := range m.blamer.tenures.operationsWithTenures(n) {
		if t != nil && t.term != tally.term {
			tally = m.tallies[t.term.index]
		}
		var blame Blame
		mayOverlap := op.Outcome == histories.Happened && m.hasTimes && op.Return >= tally.noOverlapBefore
		// Only a client's read or write counts.
		if mayOverlap && m.serviceOf(op) != noService && !m.isSystemWrite(op) {
			blame = m.blameAnswer(n, t, op)
			m.addAnswer(n, t, op, blame, tally.possibleWrite)
		}
		if t.isReplaced() && op.Call >= tally.marginReadsFrom && blame.Deposed == nil && m.roles.Reads(op) {
			m.addReadForMargin(tally, t, op)
		}
	}
}

// addAnswer adds what the blame of an operation says about the overlaps. possibleWrite is the first
// write from which the facts would let the operation count as overlap, or nil.
func (m *overlapMeasurement) addAnswer(n *node, t *tenure, op *histories.Operation, blame Blame, possibleWrite *histories.Operation) {
	switch {
	case blame.Deposed != nil:
		m.addDeposedAnswer(m.tallies[blame.Deposed.index], op, min(op.Return, t.resigned.time), blame.Assumes)
	case blame.Doubt.term != nil && blame.Doubt.term.ReplacedBy != nil:
		m.addOpenAnswer(m.tallies[blame.Doubt.term.index], op, blame.Doubt)
	case blame.Doubt.Missing != "":
		m.addLateAnswer(n, op, possibleWrite, blame.Doubt)
	}
	// Some assumptions cleared this answer, or moved the start of its overlap to a later write.
	// Without them, the overlap might run from possibleWrite to this answer, so they are what
	// excludes that overlap.
	assumes := blame.Assumes
	if blame.Deposed != nil {
		assumes = m.tallies[blame.Deposed.index].likelyWrite.proof
	} else if blame.Doubt.term != nil {
		assumes |= m.tallies[blame.Doubt.term.index].likelyWrite.proof
	}
	assumes = m.blamer.prover.withoutGuaranteed(assumes)
	if assumes != fact && possibleWrite != nil {
		m.result.Excluded = keepLongest(m.result.Excluded, assumes, op.Return-possibleWrite.Return)
	}
}

// addDeposedAnswer adds an operation that a deposed leader answered. at is the time that counts: when
// the answer arrived, or when the node resigned if that was earlier.
func (m *overlapMeasurement) addDeposedAnswer(tally *failoverTally, op *histories.Operation, at int64, assumes Assumptions) {
	row := m.rowFor(tally, op)
	row.updateLast(op, at)
	if episode := m.episodes[op.Completed]; episode.StaleAsLeader > 0 && episode.Key == tally.term.KeyName() {
		row.staleReads += episode.StaleAsLeader
		// Only the staleness since the takeover counts.
		row.staleFor = max(row.staleFor, min(episode.StaleFor, at-tally.term.ReplacedBy.Began.Earliest))
	}
	if first := firstOf(tally.provenWrites); first != nil && first.Completed < op.Completed {
		row.overlapping++
	}
	for _, write := range tally.provenWrites {
		m.result.Reached = keepLongest(m.result.Reached, assumes|m.blamer.prover.withoutGuaranteed(write.proof), at-write.Return)
	}
}

// addLateAnswer handles an open operation that belongs to no recorded failover. Only the operation with
// the longest possible overlap is kept. firstWrite is the write from which it would count, or nil.
func (m *overlapMeasurement) addLateAnswer(n *node, op, firstWrite *histories.Operation, d Doubt) {
	if d.term != nil {
		firstWrite = m.tallies[d.term.index].likelyWrite.Operation
	}
	if firstWrite == nil {
		return
	}
	// A read that was fresh when it was sent shows no trace of a takeover before the write that
	// outdated it. So if no takeover went without a trace, its overlap counts only from that write.
	if missed := m.outdatedBy(n, op); missed != nil && !m.values.FirstMissed(op).Precedes(op) {
		m.result.Excluded = keepLongest(m.result.Excluded, allTakeovers, op.Return-firstWrite.Return)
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
