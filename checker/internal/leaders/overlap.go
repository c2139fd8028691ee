package leaders

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// Reads is what the checks have found out about the reads of a history.
type Reads struct {
	// Wrong has the positions at which some stale or contradictory reads returned, including the last one of each episode.
	Wrong map[int32]WrongReads
	// Measured says for each path whether all its stale reads were found.
	Measured []bool
}

// WrongReads describes the episode that a read ends.
type WrongReads struct {
	// StaleAsLeader counts its stale reads if it is a deposed leader's, and Key is what that leader had led.
	StaleAsLeader int
	Key           string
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

func widen(bounds []OverlapBound, assumes Assumptions, overlap int64) []OverlapBound {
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
	reads     Reads
	failovers map[*Term]*failover
}

// MeasureOverlaps returns the failovers in order. Unless the history has times, they have no overlaps.
func (a *Account) MeasureOverlaps(reads Reads) Overlaps {
	m := &measurement{Account: a, reads: reads, failovers: map[*Term]*failover{}}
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
		if op.Outcome == histories.Happened && m.timed && op.Return >= f.quietUntil && m.serviceOf(op) != nil && !m.isSystemsOwn(op) {
			b = m.blameAnswer(n, t, op)
			m.noteAnswer(n, t, op, b, f.possibleWrite)
		}
		if t.isReplaced() && op.Call >= f.readsFrom && b.Deposed == nil && m.roles.Reads(op) {
			m.followRead(f, t, op)
		}
	}
}

// blameAnswer is like blameNode, and says whether the answer of an operation counts as overlap.
func (m *measurement) blameAnswer(n *node, t *tenure, op *histories.Operation) Blame {
	b := m.blameNode(n, op)
	isHeld := !b.IsCleared() && m.interruption(n, op) != nil
	switch {
	case isHeld && b.Deposed != nil:
		b = openFor(MissingRole, b.Deposed)
	case b.Doubt.Missing == "":
		if _, isWrong := m.reads.Wrong[op.Completed]; b.Deposed != nil || isWrong || b.Assumes&allTakeovers == 0 {
			return b
		}
		if missed := m.missedWhileWaiting(n, op); missed != nil && n.name != "" {
			return m.blameOutdated(n, op, missed)
		}
		return b
	}
	if t != nil && b.Doubt.term == t.term && t.resigned().before(m.returned(op)) && !m.isDeclared(op) {
		// The node may have had the role when it served the operation, but not when it answered.
		late := *op
		late.Call = op.Return
		late.Invoked = op.Completed
		return m.clear(n, t, &late)
	}
	if m.roles.Writes(op) {
		return m.excuse(b, provenIf(isHeld || m.mayBeHarmless(t, op, b.Doubt), rightfulWrites))
	}
	missed := m.missedWhileWaiting(n, op)
	if _, isWrong := m.reads.Wrong[op.Completed]; isWrong {
		missed = op
	} else if isHeld || missed == nil {
		return m.excuse(b, provenIf(isHeld || m.mayBeHarmless(t, op, b.Doubt), upToDateFollows))
	}
	if isHeld || n.name == "" {
		return b
	}
	return m.blameOutdated(n, op, missed)
}

// excuse clears an open operation, if a proof is accepted.
func (a *Account) excuse(open Blame, proof Assumptions) Blame {
	if a.accepts(proof) {
		return Blame{Assumes: open.Assumes | a.toName(proof)}
	}
	return open
}

// mayBeHarmless reports whether an open operation has an innocent explanation: its node followed, or led in a term of which no end is
// recorded. A node that is cut off follows nobody, and one that acknowledges a write follows only if followers pass writes on.
func (a *Account) mayBeHarmless(t *tenure, op *histories.Operation, d Doubt) bool {
	switch {
	case a.isDeclared(op) && d.term != nil && d.term.Began.Position > op.Invoked:
		return false
	case t == nil || d.term != t.term || (t.term != nil && !t.isReplaced()):
		return true
	case t.term == nil && op.Return < t.node.of.terms[0].Began.Earliest: // the recorder has only left out the first leader
		return true
	case a.seemsToLead(t, op):
		return false
	case t.term == nil || t.next.notBegun(a.returned(op)) == unproven:
		return true
	}
	return !t.term.wasCutOffAt(op) && !a.WasServedIn(t.term, op) && (a.roles.Reads(op) || a.forwardsWrites())
}

// missedWhileWaiting returns the operation at another node that outdated a read well before its answer arrived, or nil. Such a read is not
// stale if it was sent early enough, so no episode has it. A node that has heard of the present leader is only slow.
func (m *measurement) missedWhileWaiting(n *node, read *histories.Operation) *histories.Operation {
	if !m.roles.Reads(read) || (read.Return-read.Call <= recorded.Reaction && m.reads.Measured[read.Path]) {
		return nil
	}
	missed := m.values.FirstMissed(read)
	switch {
	case missed == nil || (missed.Node == read.Node && read.Node != 0):
		return nil
	case m.hasHeardOfLeader(n, read):
		return nil
	case missed.Precedes(read) || missed.Return < read.Return-recorded.Reaction:
		return missed
	}
	return nil
}

// hasHeardOfLeader reports whether a read returned a write from the present term, and another node had led before.
func (a *Account) hasHeardOfLeader(n *node, read *histories.Operation) bool {
	shown := a.laterTermShown(n, read)
	return shown != nil && shown == a.termAt(n.of, a.returned(read)) && shown.replacesAnother() && shown.firstTrace == nil
}

// noteAnswer adds what the blame of an operation says about the overlaps. since is the first write from which the facts would
// let it count, or nil.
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
		m.Excluded = widen(m.Excluded, assumes, op.Return-since.Return)
	}
}

func (m *measurement) noteLateAnswer(n *node, op, since *histories.Operation, d Doubt) {
	if d.term != nil {
		since = m.failovers[d.term].likelyWrite.Operation
	}
	if since == nil {
		return
	}
	if missed := m.missedWhileWaiting(n, op); missed != nil && !missed.Precedes(op) {
		m.Excluded = widen(m.Excluded, allTakeovers, op.Return-since.Return)
		since = missed
	}
	overlap := words.MS(op.Return - since.Return)
	if overlap > *cmp.Or(m.LateAnswer, &OpenRead{OverlapMS: new(0.0)}).OverlapMS {
		m.LateAnswer = m.describe(op, d, &overlap)
	}
}

func lastToReturn(a, b *histories.Operation) *histories.Operation {
	if a == nil || (b != nil && b.Completed > a.Completed) {
		return b
	}
	return a
}
