package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// WrongReads describes the episode that a read ends.
type WrongReads struct {
	// StaleAsLeader counts its stale reads if it is a deposed leader's, and Key is what that leader had led.
	StaleAsLeader int
	Key           string
	// StaleFor is the greatest age of these reads, in nanoseconds.
	StaleFor int64
}

// Overlaps is the result of asking about every answer whether it was a deposed leader's.
type Overlaps struct {
	Failovers []Failover
	// LateAnswer is the worst open operation that belongs to no recorded failover, or nil.
	LateAnswer        *OpenRead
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

// measurement collects the overlaps of a history.
type measurement struct {
	*Account
	Overlaps
	wrong     map[int32]WrongReads
	failovers map[*Term]*failover
}

// MeasureOverlaps returns the failovers in order. Unless the history has times, they have no overlaps. wrong has
// the episodes that are open or a deposed leader's, by the position at which their last read returned.
func (a *Account) MeasureOverlaps(wrong map[int32]WrongReads) Overlaps {
	m := &measurement{Account: a, wrong: wrong, failovers: map[*Term]*failover{}}
	for _, t := range a.terms {
		m.failovers[t] = a.newFailover(t)
	}
	for _, n := range a.nodes {
		m.measureNode(n)
	}
	for _, t := range a.replacedTerms() {
		if t.ReplacedBy.Began.Latest != histories.UnknownTime {
			m.Failovers = append(m.Failovers, m.rowsOf(m.failovers[t])...)
		}
	}
	return m.Overlaps
}

func (m *measurement) measureNode(n *node) {
	f := &failover{possibleWrite: m.firstWriteElsewhere(n, nil, startOfTime)} // for the time before the node's first term
	for t, op := range n.operationsByTenure {
		if t != nil && t.term != f.term {
			f = m.failovers[t.term]
		}
		var b Blame
		mayOverlap := op.Outcome == histories.Happened && m.timed && op.Return >= f.quietUntil
		if mayOverlap && m.serviceOf(op) != nil && !m.isSystemsOwn(op) {
			b = m.blameAnswer(n, t, op)
			m.noteAnswer(n, t, op, b, f.possibleWrite)
		}
		if t.isReplaced() && op.Call >= f.readsFrom && b.Deposed == nil && m.roles.Reads(op) {
			m.followRead(f, t, op)
		}
	}
}

// blameAnswer says whether the answer of an operation counts as overlap. It corrects blameNode, which asks in which
// role the node served the operation. An overlap runs to the answer, and the answer may come much later.
func (m *measurement) blameAnswer(n *node, t *tenure, op *histories.Operation) Blame {
	b := m.blameNode(n, op)
	isSurelyCleared := b == Blame{}
	switch {
	case b.Deposed == nil && !isSurelyCleared && m.tookEffectInEarlierTenure(n, op):
		return openFor(MissingLeader, nil)
	case b.Doubt.Missing != "":
		return m.reconsiderOpen(n, t, op, b)
	case b.Deposed != nil && m.interruption(n, op) != nil:
		// The node may have served the operation before the pause or kill, so the answer's time may overstate the overlap.
		return m.reconsiderOpen(n, t, op, openFor(MissingRole, b.Deposed))
	case b.IsCleared() && b.Assumes&allTakeovers != 0 && op.Return-op.Call > recorded.Reaction:
		if missed := m.outdatedBy(n, op); missed != nil { // which may be the only trace of a takeover
			return m.blameUnder(n.of.key, op, missed)
		}
	}
	return b
}

// reconsiderOpen looks at what an open operation returned, and when. Most answers are open only because they came
// between two questions to their node, and are just what a follower would have said.
//
// Each example follows "a leads; write 1 at a; b leads; write 2 at b":
//
//	read 2 at a    no overlap, by up-to-date-follows
//	read 1 at a    open, even if the read was sent before the write of 2, and so is not stale
func (m *measurement) reconsiderOpen(n *node, t *tenure, op *histories.Operation, open Blame) Blame {
	if t != nil && open.Doubt.term == t.term && t.resigned().before(m.returned(op)) && !m.isDeclared(op) {
		// The node may have had the role when it served the operation, but not when it answered.
		answer := *op
		answer.Call = op.Return
		answer.Invoked = op.Completed
		return m.tryToClear(n, t, &answer)
	}
	isInterrupted := m.interruption(n, op) != nil
	// A leader that was paused before it was replaced may have served the operation in time.
	isHeld := isInterrupted && t != nil && t.term != nil && !m.accepts(m.wasReplaced(t, op))
	// The read that ends an episode is wrong, so nothing excuses it. Only held-request may still decide it.
	_, endsEpisode := m.wrong[op.Completed]
	switch {
	case endsEpisode && (isInterrupted || n.name == ""):
		return open
	case endsEpisode:
		return m.blameOutdated(n, op, op)
	case !isHeld && (!m.mayBeHarmless(n, t, op, open.Doubt) || m.outdatedBy(n, op) != nil):
		return open
	case m.roles.Writes(op):
		return m.excuse(open, rightfulWrites)
	}
	return m.excuse(open, upToDateFollows)
}

// excuse clears an open operation, if a proof is accepted.
func (a *Account) excuse(open Blame, proof Assumptions) Blame {
	if a.accepts(proof) {
		return Blame{Assumes: open.Assumes | a.toName(proof)}
	}
	return open
}

// mayBeHarmless reports whether an open operation has an innocent explanation: its node followed, or led in a term
// of which no end is recorded. A node that is cut off follows nobody, and one that acknowledges a write follows only
// if followers pass writes on.
func (a *Account) mayBeHarmless(n *node, t *tenure, op *histories.Operation, d Doubt) bool {
	last := n.tenureAt(op.Completed)
	switch {
	case a.isDeclared(op) && last != t && !a.accepts(a.wasRightful(last, op)): // it waited through a whole term
		return false
	case t == nil || d.term != t.term: // the doubt is about a later term, or a missing one
		return true
	case t.term != nil && !t.isReplaced():
		// No successor is recorded. But if only leaders take writes, a trace shows that there was one.
		return t.term.firstTrace == nil || !a.writes.declared || !a.seemsToLead(t, op)
	case t.term == nil && op.Return < t.node.of.terms[0].Began.Earliest: // the recorder has only left out the first leader
		return true
	case a.seemsToLead(t, op):
		return false
	case t.term == nil || t.next.notBegun(a.returned(op)) == unproven: // the node may have led rightfully
		return true
	}
	return !t.term.wasCutOffAt(op) && !a.WasServedIn(t.term, op) && (a.roles.Reads(op) || a.forwardsWrites())
}

// outdatedBy returns the operation that showed a newer write at another node well before a read's answer arrived, or
// nil. The read need not be stale, since it may have waited. A node that has heard of the present leader is only slow.
func (m *measurement) outdatedBy(n *node, read *histories.Operation) *histories.Operation {
	if !m.roles.Reads(read) {
		return nil
	}
	missed := m.firstMissedElsewhere(read)
	switch {
	case missed == nil, m.hasHeardOfLeader(n, read):
		return nil
	case missed.Precedes(read) || missed.Return < read.Return-recorded.Reaction:
		return missed
	}
	return nil
}

// noteAnswer adds what the blame of an operation says about the overlaps. since is the first write from which the
// facts would let it count, or nil.
func (m *measurement) noteAnswer(n *node, t *tenure, op *histories.Operation, b Blame, since *histories.Operation) {
	switch {
	case b.Deposed != nil:
		m.failovers[b.Deposed].noteDeposed(m, op, min(op.Return, t.resigned().time), b.Assumes)
	case b.Doubt.term != nil && b.Doubt.term.ReplacedBy != nil:
		m.failovers[b.Doubt.term].noteOpen(m, op, b.Doubt)
	case b.Doubt.Missing != "":
		m.noteLateAnswer(n, op, since, b.Doubt)
	}
	// Without its assumptions, any answer may be as late as the facts allow. That includes those about the first write.
	assumes := b.Assumes
	if b.Deposed != nil {
		assumes = m.failovers[b.Deposed].likelyWrite.proof
	} else if b.Doubt.term != nil {
		assumes |= m.failovers[b.Doubt.term].likelyWrite.proof
	}
	if assumes = m.toName(assumes); assumes != fact && since != nil {
		m.Excluded = keepLongest(m.Excluded, assumes, op.Return-since.Return)
	}
}

// noteLateAnswer notes an open operation that belongs to no recorded failover, and keeps the one with the longest
// overlap. since is as in noteAnswer.
func (m *measurement) noteLateAnswer(n *node, op, since *histories.Operation, d Doubt) {
	if d.term != nil {
		since = m.failovers[d.term].likelyWrite.Operation
	}
	if since == nil {
		return
	}
	// A read that was fresh when it was sent shows no trace of a takeover before the write that outdated it.
	if missed := m.outdatedBy(n, op); missed != nil && !m.values.FirstMissed(op).Precedes(op) {
		m.Excluded = keepLongest(m.Excluded, allTakeovers, op.Return-since.Return)
		since = missed
	}
	overlap := words.MS(op.Return - since.Return)
	longest := 0.0
	if m.LateAnswer != nil {
		longest = *m.LateAnswer.OverlapMS
	}
	if overlap > longest {
		m.LateAnswer = m.describe(op, d, &overlap)
	}
}

func lastToReturn(a, b *histories.Operation) *histories.Operation {
	if a == nil || (b != nil && b.Completed > a.Completed) {
		return b
	}
	return a
}
