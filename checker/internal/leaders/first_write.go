package leaders

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// A term runs from one recorded takeover to the next. A leader that goes on acting after its term is
// deposed, and the time for which it does so is its overlap. This file finds when that time begins.
//
// A function whose name begins with "prove" returns a proof: the set of Assumptions under which its
// statement is true. A proof is fact if it needs none, and unproven if nothing shows the statement. The
// prover accepts it unless the history contradicts an assumption. This file adds three assumptions:
//
//   - allTakeovers: no node took over without a trace.
//   - isolation: a node that is cut off, paused or dead commits nothing for others.
//   - rightfulWrites: a write at a node of unknown role went to the rightful leader.

// firstWriteFinder finds where the overlap of a replaced leader begins, which is at the first write
// under any later leader. That is the first write which another node acknowledges after the takeover,
// unless that node acts on an even older term:
//
//	n1 leads
//	n2 leads
//	n3 leads
//	write 1 at n1    under no later leader
//	write 2 at n3    the overlaps of both n1 and n2 begin
//
// If a read returns a write before any acknowledgement, the write counts from that read, which is
// called its first read.
//
// The history often does not show exactly which write came first, so there are three answers. From the
// earliest to the latest, they are possibleWrite, likelyWrite and provenWrites. To show that an overlap
// exceeds a limit, measure from a proven write. To show that it stays within one, measure from the others.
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
	// The successor may have committed writes before its takeover was recorded, so begin with these.
	from := t.ReplacedBy.Began.Position
	if likely := f.takeovers.boundsOf(t).likelyFirstWrite; likely != nil {
		from = min(from, likely.Completed-1)
	}
	until := t.nextOfNode.recordedAt()
	best := unproven
	for _, write := range t.node.leadership.acksBetween(from, until) {
		replaced := f.takeovers.proveReplaced(t, f.returned(write))
		if proof := f.proveUnderLaterLeader(t, write, replaced); f.prover.isBetter(proof, best) {
			best = proof
			found = append(found, provenWrite{write, proof})
		}
		// No proof is better than a fact. And once there is any proof, the search ends with the
		// successor's term.
		isAfterSuccessorsTerm := write.Completed > t.ReplacedBy.next.recordedAt()
		if f.prover.withoutGuaranteed(best) == fact || (f.prover.accepts(best) && isAfterSuccessorsTerm) {
			break
		}
	}
	// A read may have shown a write even before the first of these acknowledgements.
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
	case f.isSystemWrite(write): // the system itself committed it, so no old leader accepted it
		return replaced
	case write.Node == 0:
		// The write names no node, so the old leader may have accepted it. Each example follows
		// "n1 leads; n2 leads; write 2":
		//
		//	read 2 at n1                  unproven: only n1 is seen to have the write
		//	read 2 at n1; read 2 at n2    rightful-writes
		//	read 1 at n1                  rightful-writes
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
		if op.Outcome != histories.Happened {
			continue
		}
		for read := range written.Accesses(f.h, op) {
			for change := range written.Accesses(f.h, write) {
				if !read.Changes() && read.Key == change.Key {
					// write may be a copy, so compare positions and not pointers.
					source := f.values.Source(op, read)
					returnsWrite := source != nil && source.Invoked == write.Invoked
					return returnsWrite && !f.blamer.tenures.hadResigned(t.node, op)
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
		// The client may have sent the write several times, and any attempt may be the one that was read.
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
	electionBegan := f.takeovers.boundsOf(t.ReplacedBy).likelyStart
	if f.nodeName(write) == t.ReplacedBy.Node && !f.sent(write).before(electionBegan) {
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
	// The assumption adds nothing if no term can be missing, and the successor's event says when the
	// takeover happened at the earliest.
	isBoundedByFacts := f.blamer.gaps.coverageOf(t).isComplete && t.ReplacedBy != nil && t.ReplacedBy.isDated
	if isBoundedByFacts || !f.prover.accepts(allTakeovers) {
		return provenWrite{possible, fact}
	}
	bounds := f.takeovers.boundsOf(t)
	from := bounds.replaced.lastNotYet() // up to here, the assumption shows that t was not replaced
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
