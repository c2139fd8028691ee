package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file works out when each leader was replaced, which ends its term. The event "leads" only says
// when a takeover was noticed, and the operations before it can narrow that down:
//
//	2.0 s  n1, the leader, is cut off
//	3.0 s  write 2 at n2 is acknowledged
//	4.0 s  "n2 leads" is recorded, with the note that n2 did not lead yet at 2.5 s
//
// It is a fact that the takeover came between 2.5 s and 4.0 s. It had also happened by 3.0 s, if we
// assume that a node which is cut off commits nothing for others. So each lower or upper bound on a
// takeover is stored with the set of Assumptions that the bound needs. That set is called its proof,
// and functions whose names begin with "prove" return one. It is NoAssumptions for a fact, and unproven
// if nothing shows the statement.
//
// The note in the example is the optional field "earliest" of the history's file format. A term whose
// event has that field is called dated.

// takeoverTable says when each leader was replaced. It is the result of boundTakeovers.
type takeoverTable struct {
	tenures *tenureTable
	// prover rejects the assumptions that earlier stages of NewTimeline found to be false. Later stages
	// reject more assumptions, but none that this table uses.
	prover prover
	byTerm []termBounds
}

// termBounds says when one term ended and began.
//
// The fields whose names begin with "likely" rest on the assumption all-takeovers: no node took over
// without leaving a trace in the history. A trace is a write that the recorded leaders do not explain.
type termBounds struct {
	// replaced bounds the first takeover of another node. It has lower bounds ("not yet") and upper
	// bounds ("done"), each with its proof.
	replaced change
	// rightfulUntil is the instant until which the leader had certainly not been replaced.
	rightfulUntil instant
	// likelyFirstWrite is the first write that a later leader may have committed before its event
	// "leads", or nil.
	likelyFirstWrite *histories.Operation
	// likelyStart is the likely lower bound on the takeover that began this term.
	likelyStart instant
}

func (table *takeoverTable) boundsOf(t *Term) *termBounds { return &table.byTerm[t.index] }

// proveReplaced proves that another node had taken over from a term at an instant.
func (table *takeoverTable) proveReplaced(t *Term, at instant) verdicts.Assumptions {
	return table.prover.proveDone(&table.boundsOf(t).replaced, at)
}

// proveNotReplaced proves that no other node had taken over from a term at an instant.
func (table *takeoverTable) proveNotReplaced(t *Term, at instant) verdicts.Assumptions {
	proof, _ := table.prover.proveNotYet(&table.boundsOf(t).replaced, at)
	return proof
}

// wasReplacedAt reports whether proveReplaced finds an accepted proof.
func (table *takeoverTable) wasReplacedAt(t *Term, at instant) bool {
	return table.prover.accepts(table.proveReplaced(t, at))
}

// termAt returns the last term of a leadership that is known to have begun at an instant, or nil. The
// event of that term may come after the instant.
func (table *takeoverTable) termAt(l *leadership, at instant) *Term {
	t := lastOf(recordedBy(l.terms, at.position))
	if t != nil && table.wasReplacedAt(t, at) {
		return t.ReplacedBy
	}
	return t
}

// proveNotBegun proves that a tenure had not begun at an instant. A tenure is an unbroken time in which
// a node takes itself for the leader. If t is nil, the statement is a fact.
func (table *takeoverTable) proveNotBegun(t *tenure, at instant) verdicts.Assumptions {
	switch {
	case t == nil:
		return verdicts.NoAssumptions
	case t.isResumed: // the node got the role back without a takeover
		return provenIf(at.before(t.resumedAfter), verdicts.NoAssumptions)
	case at.before(table.tenures.startOf(t.term).earliest):
		return verdicts.NoAssumptions
	}
	return provenIf(at.before(table.boundsOf(t.term).likelyStart), verdicts.AssumeAllTakeovers)
}

// takeoverBounder fills a takeoverTable.
type takeoverBounder struct {
	*indexedHistory
	tenures   *tenureTable
	followers followerSurvey
	gaps      *gapTable
	table     *takeoverTable
}

func boundTakeovers(history *indexedHistory, tenures *tenureTable, followers followerSurvey, gaps *gapTable) *takeoverTable {
	terms := history.terms.all
	table := &takeoverTable{
		tenures: tenures,
		prover:  newProver(history.h, tenures.contradicted|gaps.contradicted),
		byTerm:  make([]termBounds, len(terms)),
	}
	b := &takeoverBounder{history, tenures, followers, gaps, table}
	// Go backward, because a leader that is elected again inherits the bounds of its next term.
	for _, t := range slices.Backward(terms) {
		b.addLowerBounds(t)
		if t.ReplacedBy != nil {
			b.addUpperBounds(t)
		}
	}
	for _, t := range terms {
		table.boundsOf(t).likelyStart = b.likelyStart(t)
	}
	return table
}

// addLowerBounds notes until when the leader of a term had not been replaced. It adds two bounds:
//
//   - rightfulUntil is a fact. It is the earliest possible start of the successor's term, which is 2.5
//     s in the example at the top.
//   - likelyUntil assumes all-takeovers. It is the first sign of any successor: the event "leads", a
//     node that acts as leader, or the sending of a write that the successor may have committed.
func (b *takeoverBounder) addLowerBounds(t *Term) {
	bounds := b.table.boundsOf(t)
	bounds.rightfulUntil = endOfTime
	likelyUntil := endOfTime
	// Start from the recorded terms. If t is the last one, both bounds stay at endOfTime.
	if successor := t.ReplacedBy; successor != nil {
		start := b.tenures.startOf(successor)
		bounds.rightfulUntil = start.earliest
		bounds.likelyFirstWrite = b.firstWriteBeforeSuccessorsEvent(t)
		likelyUntil = earlier(start.seenInRole, b.instant(successor.Began.Latest, successor.Began.Position))
	} else if t.next != nil { // the same node was elected again
		next := b.table.boundsOf(t.next)
		bounds.rightfulUntil = next.rightfulUntil
		likelyUntil = next.replaced.lastNotYet()
	}
	// Then allow for a term that the recorder may have missed between t and the next recorded term.
	coverage := b.gaps.coverageOf(t)
	if !coverage.isComplete { // a missing term may have replaced this one at once
		bounds.rightfulUntil = b.tenures.startOf(t).earliest
	}
	if trace := coverage.firstTrace; trace != nil { // an unrecorded leader may have committed this write
		bounds.rightfulUntil = earlier(bounds.rightfulUntil, b.sent(trace))
		bounds.likelyFirstWrite = written.FirstToComplete(bounds.likelyFirstWrite, trace)
	}
	if bounds.likelyFirstWrite != nil {
		likelyUntil = earlier(likelyUntil, b.sent(bounds.likelyFirstWrite))
	}
	bounds.replaced.addNotYet(bound{at: bounds.rightfulUntil, proof: verdicts.NoAssumptions})
	bounds.replaced.addNotYet(bound{at: likelyUntil, proof: verdicts.AssumeAllTakeovers})
}

// firstWriteBeforeSuccessorsEvent returns the first write that the successor of t may have committed
// before its takeover was recorded, or nil. In the example at the top, that is the write of 2.
//
// Any write at another node than the old leader qualifies. But most such writes of a long term were
// just forwarded to the old leader. So the search goes backward from the event "leads", and stops where
// the old leader probably still led. That is at the first of these:
//
//  1. A write that ended before the takeover can plausibly have happened, going by the field "earliest"
//     or by the start of the fault that hit the old leader.
//  2. A write that ended at most 100 ms after the old leader was killed, paused or cut off. The old
//     leader may have committed that write just before the fault took effect.
//  3. A stretch of maxHealthySilence (1 s) in which only the old leader acknowledged writes. This is a
//     last resort, for a takeover that neither "earliest" nor a fault bounds.
func (b *takeoverBounder) firstWriteBeforeSuccessorsEvent(t *Term) (first *histories.Operation) {
	successor := t.ReplacedBy
	from, isBounded := b.tenures.plausibleStart(successor)
	seenInRole := b.tenures.startOf(successor).seenInRole
	oldLeaderAloneUntil := successor.Began.Latest // the next write at another node, or else the event
	for _, write := range slices.Backward(t.acks()) {
		isBeforeStart := b.returned(write).before(from)
		// Rules 2 and 3 are guesses. They do not apply to a write that ended after the successor was
		// first seen to act as leader.
		precedesRole := b.returned(write).before(seenInRole)
		// This is rule 2. verdicts.Reaction is the 100 ms.
		wasInFlight := b.hasTimes && t.wasTakenOut() && write.Return <= t.Fault.From+verdicts.Reaction
		switch {
		case isBeforeStart || (precedesRole && wasInFlight):
			return first
		case b.nodeName(write) != t.Node && !b.isAnsweredUpTo(t, write):
			first = write
			oldLeaderAloneUntil = write.Return
		case precedesRole && !isBounded && write.Return < oldLeaderAloneUntil-maxHealthySilence: // rule 3
			return first
		}
	}
	return first
}

// addUpperBounds notes by when the leader of a term had been replaced: by the successor's event as a
// fact, and by each earlier write that shows the takeover under some assumptions.
func (b *takeoverBounder) addUpperBounds(t *Term) {
	successor := t.ReplacedBy
	bounds := b.table.boundsOf(t)
	bounds.replaced.addDone(b.latest(successor.Began), verdicts.NoAssumptions)
	if bounds.likelyFirstWrite == nil {
		return
	}
	// Try each write from likelyFirstWrite up to the successor's event.
	for _, write := range t.node.leadership.acksBetween(bounds.likelyFirstWrite.Completed-1, successor.Began.Position) {
		if b.nodeName(write) != t.Node && !b.isAnsweredUpTo(t, write) && b.tenures.mayHaveBegun(successor, write) {
			bounds.replaced.addDone(b.returned(write), b.proveTakeoverByWrite(t, write))
		}
	}
}

// proveTakeoverByWrite proves that a term was over when another node acknowledged a write, although
// the successor was not yet recorded.
//
// Something must rule out that the write was forwarded to the old leader. Each example follows
// "n1 leads", and is followed by a dated "n2 leads":
//
//	n1 is cut off; write 2 at n2                isolation: a node that is cut off commits nothing for others
//	write 2 at n2                               leaderOnly: no follower was seen to take writes, so n2 led
//	n3 has forwarded a write; write 2 at n2     unproven: n2 may have forwarded its write too
func (b *takeoverBounder) proveTakeoverByWrite(t *Term, write *histories.Operation) verdicts.Assumptions {
	successor := t.ReplacedBy
	isAtSuccessor := b.nodeName(write) == successor.Node
	proof := unproven
	switch {
	case !successor.isDated:
		// Only the old leader's fault says when the takeover can have happened. So the whole write must lie
		// within a fault whose end is recorded, and must name a node that the fault did not hit.
		isFaultKnown := t.wasTakenOut() && t.Fault.Stop != histories.Open
		proof = provenIf(isFaultKnown && write.Node != 0 && b.succeededWithoutTargets(t.Fault, write), verdicts.AssumeIsolation)
	case t.Fault != nil:
		// The first example. It is enough that the write returned after the fault took effect, since the
		// write may have waited for the election. A write at a third node counts only if the fault really
		// killed, paused or cut off the old leader.
		proof = provenIf(write.Return > feltAt(t.Fault) && (isAtSuccessor || takesOut(t.Fault)), verdicts.AssumeIsolation)
	case isAtSuccessor && !b.followers.forwardsWrites():
		proof = verdicts.AssumeLeaderOnly // the second example
	}
	// The history may declare that only leaders take writes, which can give a proof with fewer
	// assumptions. The successor then acted as leader when it took this write. It may have had that role
	// from one of its earlier terms, from a term that is not recorded, or from this takeover.
	// hadResigned rules out the first, and proveNoRoleFromMissingTerm the second.
	if n := successor.node; isAtSuccessor && b.isDeclared[writeService] && b.tenures.hadResigned(n, write) {
		p := b.table.prover
		followed := &followerPositions{resignations: b.tenures.resignations[n.index]}
		return p.choose(proof, b.gaps.proveNoRoleFromMissingTerm(p, n, b.tenures.at(n, write.Invoked), followed, write))
	}
	return proof
}

// likelyStart returns the instant before which a term had probably not begun. Usually the term's date or
// the fault of the old leader gives that instant. Otherwise we take it that the recorder noticed the
// takeover within maxNoticeDelay (1 s). The result is earlier than that if the node was seen to act as
// leader earlier, or may have committed an earlier write.
func (b *takeoverBounder) likelyStart(t *Term) instant {
	from, isBounded := b.tenures.plausibleStart(t)
	if isBounded {
		return from
	}
	likely := earlier(b.tenures.startOf(t).seenInRole, b.instant(t.Began.Latest-maxNoticeDelay, t.Began.Position))
	if write := b.table.boundsOf(t.previous).likelyFirstWrite; write != nil {
		likely = earlier(likely, b.sent(write))
	}
	return later(from, likely)
}
