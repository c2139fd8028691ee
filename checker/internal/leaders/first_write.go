package leaders

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// firstWriteFinder finds where the overlap of a replaced leader begins, which is at the first write
// under any later leader. That is the first write which another node acknowledges after the takeover,
// unless that node acts on an even older term:
//
//	a leads
//	b leads
//	c leads
//	write 1 at a    under no later leader
//	write 2 at c    the overlaps of both a and b begin
//
// If a read returns a write before any acknowledgement, the write counts from that read: see
// FirstReadIndex.
//
// The history often does not show exactly which write came first, so there are three answers. From the
// earliest to the latest, they are possibleWrite, likelyWrite and provenWrites. To show that an overlap
// exceeds a limit, measure from a proven write. To show that it keeps a limit, measure from the others.
type firstWriteFinder struct {
	*indexedHistory
	blamer     *Blamer
	takeovers  *takeoverTable
	prover     prover
	firstReads *FirstReadIndex
}

func newFirstWriteFinder(b *Blamer, firstReads *FirstReadIndex) *firstWriteFinder {
	return &firstWriteFinder{b.indexedHistory, b, b.takeovers, b.prover, firstReads}
}

// provenWrite is an operation that shows a write, that is, the acknowledged write or its first read,
// together with the proof of what a function says about that write.
type provenWrite struct {
	*histories.Operation
	proof Assumptions
}

// provenWrites returns the first write that is proven to be under a later leader than t, followed by
// each later write that needs fewer assumptions. The first gives the longest overlap. But if the
// overlap from a later one breaks the limit too, the answer need not name the assumptions of the
// first.
func (f *firstWriteFinder) provenWrites(t *Term) (found []provenWrite) {
	if t.ReplacedBy == nil {
		return nil
	}
	from := t.ReplacedBy.Began.Position
	if likely := f.takeovers.boundsOf(t).likelyFirstWrite; likely != nil {
		from = min(from, likely.Completed-1)
	}
	until := t.nextOfNode.recordedAt()
	best := unproven
	for _, write := range t.node.leadership.acksBetween(from, until) {
		if proof := f.proveUnderLaterLeader(t, write, f.takeovers.proveReplaced(t, f.returned(write))); f.prover.isBetter(proof, best) {
			best = proof
			found = append(found, provenWrite{write, proof})
		}
		// No proof is better than a fact. And once there is any proof, the search ends with the
		// successor's term.
		if f.prover.withoutGuaranteed(best) == fact || (f.prover.accepts(best) && write.Completed > t.ReplacedBy.next.recordedAt()) {
			break
		}
	}
	if len(found) > 0 {
		until = found[0].Completed
	}
	if read := f.provenFirstRead(t, until); read.Operation != nil {
		found = slices.Insert(found, 0, read)
	}
	return found
}

// firstOf returns the first operation in a result of provenWrites, or nil.
func firstOf(writes []provenWrite) *histories.Operation {
	if len(writes) == 0 {
		return nil
	}
	return writes[0].Operation
}

// proveUnderLaterLeader proves that a later leader than t committed an acknowledged write. replaced is
// the caller's proof that t was over by then.
func (f *firstWriteFinder) proveUnderLaterLeader(t *Term, write *histories.Operation, replaced Assumptions) Assumptions {
	n := f.nodeIn(t.node.leadership, write)
	switch {
	case n == t.node || !f.prover.accepts(replaced):
		return unproven
	case f.isSystemWrite(write):
		return replaced
	case write.Node == 0:
		// The write names no node, so the old leader may have accepted it. Each example follows
		// "a leads; b leads; write 2":
		//
		//	read 2 at a                 unproven: only a is seen to have the write
		//	read 2 at a; read 2 at b    rightful-writes
		//	read 1 at a                 rightful-writes
		seemsAtOldLeader := f.returnsAtNextRead(t, write) && !f.returnsAtNextRead(t.ReplacedBy, write)
		return provenIf(!seemsAtOldLeader, replaced|rightfulWrites)
	case lastOf(recordedBy(n.terms, write.Invoked)).isAfter(t):
		return replaced // the node is a later leader, even if it has been deposed in turn
	}
	// The node had no later term when the write was sent. The write counts unless the node acted on an
	// older term.
	blame := f.blamer.blameOperation(n, write)
	if blame.IsCleared() {
		return replaced | blame.Assumes
	}
	own := f.blamer.tenures.at(n, write.Invoked)
	seemsDeposed := blame.Deposed != nil || (own.isReplaced() && f.blamer.seemsToLead(own, write))
	return provenIf(!seemsDeposed, replaced|rightfulWrites)
}

// returnsAtNextRead reports whether the node of a term returned a write at its next read of the write's
// key, without having resigned.
func (f *firstWriteFinder) returnsAtNextRead(t *Term, write *histories.Operation) bool {
	for _, op := range t.operationsAfter(write.Completed) {
		for read := range written.Accesses(f.h, op) {
			for change := range written.Accesses(f.h, write) {
				if op.Outcome == histories.Happened && !read.Changes() && read.Key == change.Key {
					source := f.values.Source(op, read)
					return source != nil && source.Invoked == write.Invoked && !f.blamer.tenures.hadResigned(t.node, op)
				}
			}
		}
	}
	return false
}

// provenFirstRead returns the earliest first read before a position that is proven to show a write
// under a later leader than t. It returns the zero value if there is none.
func (f *firstWriteFinder) provenFirstRead(t *Term, until int32) provenWrite {
	for _, first := range f.firstReads.between(t.node.leadership, f.takeovers.boundsOf(t.ReplacedBy).likelyStart, until) {
		if first.IsAmbiguous {
			continue
		}
		proof := fact
		for _, attempt := range first.Writes {
			write := asAcknowledgedAt(first.Read, attempt.Operation)
			proof |= f.proveUnderLaterLeader(t, write, f.proveTookEffectAfter(t, write))
		}
		if f.prover.accepts(proof) {
			return provenWrite{first.Read, proof}
		}
	}
	return provenWrite{}
}

// proveTookEffectAfter proves that a term was over when a write at another node took effect, which may
// have been at any time after the write was sent.
func (f *firstWriteFinder) proveTookEffectAfter(t *Term, write *histories.Operation) Assumptions {
	proof := f.takeovers.proveReplaced(t, f.sent(write))
	if t.wasTakenOut() && write.Node != 0 && f.succeededWithoutTargets(t.Fault, write) {
		// The write could not reach the old leader, so it must have waited for the election.
		proof = f.prover.choose(proof, isolation)
	}
	if successor := t.ReplacedBy; f.nodeName(write) == successor.Node && !f.sent(write).before(f.takeovers.boundsOf(successor).likelyStart) {
		// The successor got the write while it was being elected.
		proof = f.prover.choose(proof, f.takeovers.proveReplaced(t, f.returned(write))|rightfulWrites)
	}
	return proof
}

// possibleWrite returns the first write that the facts allow to be under a later leader than t, or nil.
func (f *firstWriteFinder) possibleWrite(t *Term) *histories.Operation {
	return f.firstWriteElsewhere(t.node, t, f.takeovers.boundsOf(t).rightfulUntil)
}

// likelyWrite returns the first write that may be under a later leader than t if no node took over
// unnoticed. Without that assumption, any write through a follower might be the first write of a leader
// that nobody recorded. The proof is all-takeovers if the assumption makes a difference. The operation
// is nil if there is no such write.
func (f *firstWriteFinder) likelyWrite(t *Term) provenWrite {
	possible := f.possibleWrite(t)
	isBoundedByFacts := f.blamer.gaps.coverageOf(t).isComplete && t.ReplacedBy != nil && t.ReplacedBy.isDated
	if isBoundedByFacts || !f.prover.accepts(allTakeovers) {
		return provenWrite{possible, fact}
	}
	bounds := f.takeovers.boundsOf(t)
	from := bounds.replaced.lastNotYet()
	likely := cmp.Or(bounds.likelyFirstWrite, f.firstWriteElsewhere(t.node, t, from))
	likely = cmp.Or(f.firstReadElsewhere(t.node, t, from, likely), likely)
	if likely != possible {
		return provenWrite{likely, allTakeovers}
	}
	return provenWrite{possible, fact}
}

// firstWriteElsewhere returns the first acknowledgement or first read after an instant that may show a
// write under a later leader than the node n, or nil. t is the term of n, or nil for the time before
// its first term.
func (f *firstWriteFinder) firstWriteElsewhere(n *node, t *Term, after instant) (first *histories.Operation) {
	acks := n.leadership.acks
	for _, write := range acks[sort.Search(len(acks), func(i int) bool { return after.before(f.returned(acks[i])) }):] {
		if f.mayBeUnderLaterLeader(n, t, write) {
			first = write
			break
		}
	}
	return cmp.Or(f.firstReadElsewhere(n, t, after, first), first)
}

// firstReadElsewhere is like firstWriteElsewhere, but considers only first reads. If before is not nil,
// they must have completed earlier than it.
func (f *firstWriteFinder) firstReadElsewhere(n *node, t *Term, after instant, before *histories.Operation) *histories.Operation {
	until := histories.Open
	if before != nil {
		until = before.Completed
	}
	for _, first := range f.firstReads.between(n.leadership, after, until) {
		for _, write := range first.Writes {
			if f.mayBeUnderLaterLeader(n, t, asAcknowledgedAt(first.Read, write.Operation)) {
				return first.Read
			}
		}
	}
	return nil
}

// mayBeUnderLaterLeader is false for a write at the node n itself, and for a write at a node that
// surely acted as the deposed leader of a term no later than t.
func (f *firstWriteFinder) mayBeUnderLaterLeader(n *node, t *Term, write *histories.Operation) bool {
	if write.Node != 0 && f.nodeName(write) == n.name {
		return false
	}
	blame := f.blamer.blameOperation(f.nodeIn(n.leadership, write), write)
	return blame.Deposed == nil || blame.Deposed.isAfter(t) || blame.Assumes != fact
}
