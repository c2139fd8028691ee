package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// This file finds the writes that are proven to have succeeded under a later leader than a given term.
// An old leader's answers after such a write show an overlap (see first_write.go).
//
// A proof has two parts: the old term was over when the write took effect, and no old leader accepted
// the write. The methods named prove... return the set of Assumptions under which their statement is
// true. The result is noAssumptions if no assumption is needed, and unproven if nothing shows the statement.

// provenWrites returns writes that are proven to be under a later leader than t, the earliest
// first. Each needs fewer assumptions than the acknowledged write before it.
//
// The caller needs more than one. Suppose that the first write gives an overlap of 5 s under an
// assumption, and the second gives 3 s as a fact. If the limit is 1 s, the second write shows the
// violation without any assumption.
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
		// Stop at a fact, which cannot be improved. Otherwise, once there is some proof, look for a
		// better one only until the end of the successor's term.
		isAfterSuccessorsTerm := write.Completed > t.ReplacedBy.next.recordedAt()
		if f.prover.withoutGuaranteed(best) == noAssumptions || (f.prover.accepts(best) && isAfterSuccessorsTerm) {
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
		// The write names no node, so the old leader may have accepted it. Assume that it went to the
		// rightful leader (rightfulWrites), unless the next reads suggest otherwise. Each example
		// follows "n1 leads; n2 leads; write 2":
		//
		//	read 2 at n1                  unproven: only n1 is seen to have the write
		//	read 2 at n1; read 2 at n2    assumed: n2 has the write too
		//	read 1 at n1                  assumed: n1 lacks the write
		seemsAtOldLeader := f.returnsAtNextRead(t, write) && !f.returnsAtNextRead(t.ReplacedBy, write)
		return provenIf(!seemsAtOldLeader, replaced|rightfulWrites)
	case lastOf(recordedBy(n.terms, write.Invoked)).isAfter(t):
		return replaced // the node is a later leader, even if it has been deposed in turn
	}
	// The write's node had no term later than t when the write was sent. It may have been a follower
	// that forwarded the write, which counts. Or it may have been the deposed leader of an even
	// older term, which does not count. If the history does not clear the node of that, assume that
	// the write went to the rightful leader, unless the node seems to have acted as a deposed
	// leader.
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
		proof := noAssumptions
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
		// The write could not reach the old leader, so it must have waited for the election. This
		// assumes that a node which is cut off, paused or dead commits nothing for others
		// (isolation).
		proof = f.prover.choose(proof, isolation)
	}
	electionBegan := f.takeovers.boundsOf(t.ReplacedBy).likelyStart
	if f.nodeName(write) == t.ReplacedBy.Node && !f.sent(write).before(electionBegan) {
		// The successor got the write while it was being elected.
		proof = f.prover.choose(proof, f.takeovers.proveReplaced(t, f.returned(write))|rightfulWrites)
	}
	return proof
}
