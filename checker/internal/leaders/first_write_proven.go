package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// An overlap of two leaders is measured from the first write under the new leader (see
// first_write.go):
//
//	n1 leads
//	n2 leads
//	write 2 at n2    the overlap begins
//	read 1 at n1
//
// This file finds the writes that are proven to have succeeded under a later leader than a given
// term, here the term of n1. Two things must be shown for a write: the old term was over when the
// write took effect, and no old leader accepted the write.
//
// Often that can be shown only under assumptions. So a "proof" here is a value of the type
// Assumptions: the set of assumptions under which a statement is true. The methods named prove...
// return one. It is NoAssumptions for a fact, and unproven if nothing shows the statement. p | q
// proves both of two statements, and prover.accepts(p) is true if p is a proof whose assumptions the
// history does not contradict.

// provenWrites returns writes that are proven to be under a later leader than t, the earliest first.
//
// Why more than one? Suppose that the first write gives an overlap of 5 s under an assumption, and a
// later write gives 3 s as a fact. If the limit is 1 s, the later write shows the violation without
// any assumption. So a later write is listed too if it needs fewer assumptions than the acknowledged
// writes before it.
//
// The first entry may be a read, which showed such a write before any of the others was
// acknowledged.
func (f *firstWriteFinder) provenWrites(t *Term) (found []provenWrite) {
	if t.ReplacedBy == nil {
		return nil
	}
	// Search the acknowledgements from the takeover until the node of t leads again. Begin earlier
	// if the successor may have committed a write before its takeover was recorded
	// (likelyFirstWrite).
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
		// Stop at a proof that has no assumption to name, since it cannot be improved. With a weaker
		// proof in hand, look for a better one only until the successor's term ends.
		isAfterSuccessorsTerm := write.Completed > t.ReplacedBy.next.recordedAt()
		if f.prover.withoutGuaranteed(best) == verdicts.NoAssumptions || (f.prover.accepts(best) && isAfterSuccessorsTerm) {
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

// proveUnderLaterLeader proves that a later leader than t committed an acknowledged write. The
// caller supplies one half, replaced: the proof that t was over by then. This function adds the
// other half, that no old leader accepted the write. That depends on the node n to which the write
// was sent.
func (f *firstWriteFinder) proveUnderLaterLeader(t *Term, write *histories.Operation, replaced verdicts.Assumptions) verdicts.Assumptions {
	n := f.nodeIn(t.node.leadership, write)
	switch {
	case n == t.node || f.isAnsweredUpTo(t, write) || !f.prover.accepts(replaced):
		return unproven
	case f.isSystemWrite(write): // the system itself committed it, so no old leader accepted it
		return replaced
	case f.termOfAnswer(t.node.leadership, write).isAfter(t): // it has a later leader's epoch
		return replaced
	case write.Node == 0:
		// The write names no node, so the old leader may have accepted it. Assume that it went to the
		// rightful leader (rightful-writes), unless the next reads suggest otherwise. Each example
		// follows "n1 leads; n2 leads; write 2":
		//
		//	read 2 at n1                  unproven: only n1 is seen to have the write
		//	read 2 at n1; read 2 at n2    assumed: n2 has the write too
		//	read 1 at n1                  assumed: n1 lacks the write
		seemsAtOldLeader := f.returnsAtNextRead(t, write) && !f.returnsAtNextRead(t.ReplacedBy, write)
		return provenIf(!seemsAtOldLeader, replaced|verdicts.AssumeRightfulWrites)
	case lastOf(recordedBy(n.terms, write.Invoked)).isAfter(t):
		return replaced // the node is a later leader, even if it has been deposed in turn
	}
	// The node had no term later than t when the write was sent. It may have been a follower that
	// forwarded the write to the new leader, which counts. Or it may have been the deposed leader of
	// an even older term, which does not count. Ask Blamer: "cleared" means that no deposed leader
	// served the write.
	blame := f.blamer.blameOperation(n, write)
	if blame.IsCleared() {
		return replaced | blame.Assumes
	}
	// Blamer did not clear the write. Assume that it went to the rightful leader, unless there is a
	// sign that the node acted as a deposed leader.
	own := f.blamer.tenures.at(n, write.Invoked)
	seemsDeposed := blame.Deposed != nil || (own.isReplaced() && f.blamer.seemsToLead(own, write))
	return provenIf(!seemsDeposed, replaced|verdicts.AssumeRightfulWrites)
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

// provenFirstRead looks for a read that returned a write before that write was acknowledged. Such a
// read is called a first read, and shows that the write had already succeeded:
//
//	write 2 at n2  |--------------|
//	read 2            |--|
//
// The result is the earliest first read, before the position until, whose write is proven to be
// under a later leader than t. It is the zero value if there is none.
func (f *firstWriteFinder) provenFirstRead(t *Term, until int32) provenWrite {
	for _, first := range f.firstReads.between(t.node.leadership, f.takeovers.boundsOf(t.ReplacedBy).likelyStart, until) {
		if first.IsAmbiguous {
			continue
		}
		// The client may have sent the write several times, and any attempt may be the one that was
		// read. So the proof must cover every attempt. Each is treated as if the read were its
		// acknowledgement.
		proof := verdicts.NoAssumptions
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

// proveTookEffectAfter proves that the term t was over when a write at another node took effect.
// That may have been at any time after the write was sent. There are three ways to prove it, and
// prover.choose keeps the best.
func (f *firstWriteFinder) proveTookEffectAfter(t *Term, write *histories.Operation) verdicts.Assumptions {
	if f.isSystemWrite(write) && f.h.HasRoleAnswers() { // in polls of leaders, the write is the takeover itself
		return f.takeovers.proveReplaced(t, f.returned(write))
	}
	// First: the term was already over when the write was sent.
	proof := f.takeovers.proveReplaced(t, f.sent(write))
	if t.wasTakenOut() && write.Node != 0 && f.succeededWithoutTargets(t.Fault, write) {
		// Second: the old leader was dead, paused or cut off during the whole write, so the write
		// must have waited for the election. This assumes that such a node commits nothing for
		// others (isolation).
		proof = f.prover.choose(proof, verdicts.AssumeIsolation)
	}
	electionBegan := f.takeovers.boundsOf(t.ReplacedBy).likelyStart
	if f.nodeName(write) == t.ReplacedBy.Node && !f.sent(write).before(electionBegan) {
		// Third: the successor got the write after its election had begun, and the term was over
		// when the write returned. Assume that the successor committed the write as leader.
		proof = f.prover.choose(proof, f.takeovers.proveReplaced(t, f.returned(write))|verdicts.AssumeRightfulWrites)
	}
	return proof
}
