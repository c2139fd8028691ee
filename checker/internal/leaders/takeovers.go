package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// A term runs from one takeover to the next, and the event "leads" records its start. The event is dated
// if it has the field earliest, which says when the node had not taken over yet. A node has the role
// while it takes itself for the leader, and a tenure is an unbroken time in which it does.
//
// A function whose name begins with "prove" returns a proof: the set of Assumptions under which its
// statement is true. A proof is fact if it needs none, and unproven if nothing shows the statement. This
// file adds three assumptions:
//
//   - allTakeovers: no node took over without a trace, that is, without a write that the recorded
//     leaders do not explain.
//   - isolation: a node that is cut off, paused or dead commits nothing for others.
//   - leaderOnly: only leaders serve what no follower is seen to serve.

// takeoverTable says when each leader was replaced. It is the result of boundTakeovers.
//
// A recorder notices a takeover late, so the event "leads" is only an upper bound. The successor may
// have acknowledged writes before its event, which tightens that bound. But a node may also have
// forwarded such writes to the old leader, so each bound comes with the assumptions that it needs.
type takeoverTable struct {
	history *indexedHistory
	tenures *tenureTable
	// prover knows the contradictions that the earlier stages found. Later stages find more, but only
	// to assumptions that no bound in this table uses, so the answers of the table stay valid.
	prover prover
	byTerm []termBounds
}

// termBounds has the bounds on the end of one term, and the likely bound on its start. "Likely" means
// true under the assumption all-takeovers, by which no node took over without leaving a trace.
type termBounds struct {
	// replaced bounds the first takeover of another node. It has lower bounds ("not yet") and upper
	// bounds ("done"), each with its proof.
	replaced change
	// rightfulUntil is the lower bound on that takeover that is a fact.
	rightfulUntil instant
	// likelyFirstWrite is the first write that may have been acknowledged after that takeover but
	// before its event, or nil.
	likelyFirstWrite *histories.Operation
	// likelyStart is the likely lower bound on the takeover that began this term.
	likelyStart instant
}

func (table *takeoverTable) boundsOf(t *Term) *termBounds { return &table.byTerm[t.index] }

// proveReplaced proves that another node had taken over from a term at an instant.
func (table *takeoverTable) proveReplaced(t *Term, at instant) Assumptions {
	return table.prover.proveDone(&table.boundsOf(t).replaced, at)
}

// proveNotReplaced proves that no other node had taken over from a term at an instant.
func (table *takeoverTable) proveNotReplaced(t *Term, at instant) Assumptions {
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

// proveNotBegun proves that a tenure had not begun at an instant. If t is nil, that is a fact.
func (table *takeoverTable) proveNotBegun(t *tenure, at instant) Assumptions {
	switch {
	case t == nil:
		return fact
	case t.isResumed: // the node got the role back without a takeover
		return provenIf(at.before(t.resumedAfter), fact)
	case at.before(table.tenures.startOf(t.term).earliest):
		return fact
	}
	return provenIf(at.before(table.boundsOf(t.term).likelyStart), allTakeovers)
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
		history: history,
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

// addLowerBounds notes until when the leader of a term had not been replaced. As a fact, that is until
// the earliest possible start of the successor's term. Under all-takeovers, it is until the first sign
// of any successor: its event, its role, or a write that may be its own.
func (b *takeoverBounder) addLowerBounds(t *Term) {
	bounds := b.table.boundsOf(t)
	bounds.rightfulUntil = endOfTime
	likelyUntil := endOfTime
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
	coverage := b.gaps.coverageOf(t)
	if !coverage.isComplete { // a missing term may have replaced this one at once
		bounds.rightfulUntil = b.tenures.startOf(t).earliest
	}
	if trace := coverage.firstTrace; trace != nil {
		bounds.rightfulUntil = earlier(bounds.rightfulUntil, b.sent(trace))
		bounds.likelyFirstWrite = written.FirstToComplete(bounds.likelyFirstWrite, trace)
	}
	if bounds.likelyFirstWrite != nil {
		likelyUntil = earlier(likelyUntil, b.sent(bounds.likelyFirstWrite))
	}
	bounds.replaced.addNotYet(bound{at: bounds.rightfulUntil, proof: fact})
	bounds.replaced.addNotYet(bound{at: likelyUntil, proof: allTakeovers})
}

// firstWriteBeforeSuccessorsEvent returns the first write that the successor of t may have committed
// before its takeover was recorded, or nil. The search goes backward from the event to the plausible
// start of the successor's term, which is its field earliest, or else the start of the fault. If there
// is neither, it stops where the old leader alone had been getting the writes for maxHealthySilence (1 s).
func (b *takeoverBounder) firstWriteBeforeSuccessorsEvent(t *Term) (first *histories.Operation) {
	successor := t.ReplacedBy
	from, isBounded := b.tenures.plausibleStart(successor)
	seenInRole := b.tenures.startOf(successor).seenInRole
	oldLeaderAloneUntil := successor.Began.Latest // the next write at another node, or else the event
	for _, write := range slices.Backward(t.acks()) {
		isBeforeStart := b.returned(write).before(from)
		// Once the successor has been seen with the role, no heuristic may end the search.
		precedesRole := b.returned(write).before(seenInRole)
		// The old leader may have committed a write just before it felt the fault.
		wasInFlight := b.hasTimes && t.wasTakenOut() && write.Return <= t.Fault.From+recorded.Reaction
		switch {
		case isBeforeStart || (precedesRole && wasInFlight):
			return first
		case b.nodeName(write) != t.Node:
			first = write
			oldLeaderAloneUntil = write.Return
		case precedesRole && !isBounded && write.Return < oldLeaderAloneUntil-maxHealthySilence:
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
	bounds.replaced.addDone(b.latest(successor.Began), fact)
	if bounds.likelyFirstWrite == nil {
		return
	}
	for _, write := range t.node.leadership.acksBetween(bounds.likelyFirstWrite.Completed-1, successor.Began.Position) {
		if b.nodeName(write) != t.Node && b.tenures.mayHaveBegun(successor, write) {
			bounds.replaced.addDone(b.returned(write), b.proveTakeoverByWrite(t, write))
		}
	}
}

// proveTakeoverByWrite proves that a term was over when another node acknowledged a write, although
// the successor was not yet recorded.
//
// Something must rule out that the write was forwarded to the old leader. Each example follows
// "n1 leads", and the write lies between the field earliest of "n2 leads" and that event:
//
//	n1 is cut off; write 2 at n2                isolation
//	write 2 at n2                               leader-only
//	n3 has forwarded a write; write 2 at n2     unproven: n2 may have done the same
func (b *takeoverBounder) proveTakeoverByWrite(t *Term, write *histories.Operation) Assumptions {
	successor := t.ReplacedBy
	isAtSuccessor := b.nodeName(write) == successor.Node
	proof := unproven
	switch {
	case !successor.isDated: // only the fault bounds the takeover, so the whole write must lie within the fault
		isFaultKnown := t.wasTakenOut() && t.Fault.Stop != histories.Open
		proof = provenIf(isFaultKnown && write.Node != 0 && b.succeededWithoutTargets(t.Fault, write), isolation)
	case t.Fault != nil: // the write may have been sent before the fault, and have waited for the election
		proof = provenIf(write.Return > feltAt(t.Fault) && (isAtSuccessor || takesOut(t.Fault)), isolation)
	case isAtSuccessor && !b.followers.forwardsWrites():
		proof = leaderOnly
	}
	// If only leaders take writes, the successor had the role. It had no role left from an earlier
	// term, so the role is from this takeover, unless a term is missing.
	if n := successor.node; isAtSuccessor && b.isDeclared[writeService] && b.tenures.hadResigned(n, write) {
		p := b.table.prover
		followed := &followerPositions{resignations: b.tenures.resignations[n.index]}
		return p.choose(proof, b.gaps.proveNoRoleFromMissingTerm(p, n, b.tenures.at(n, write.Invoked), followed, write))
	}
	return proof
}

// likelyStart computes termBounds.likelyStart. If neither the field earliest nor a fault bounds the
// takeover, it came at most maxNoticeDelay before its event, unless the node was seen with the role, or
// may have committed a write, before then.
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
