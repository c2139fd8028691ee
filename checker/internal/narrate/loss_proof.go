package narrate

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file finds the operations that show that a write is lost. The checks have already decided that it is. A read
// that lacks the write is not enough, because a node that only lags returns the same.

// lossProof has what rules out lag. At most one of replacement, finalRead, leaderRead and laterRead is set. If none is,
// the system's own log shows the loss.
type lossProof struct {
	// replacement has the version of the lost write, and another value.
	replacement *access
	// finalRead lacks the write after the system had settled.
	finalRead *access
	// leaderRead lacks the write at the next leader, which had acknowledged leaderWrite.
	leaderRead, leaderWrite *access
	// laterRead lacks the write at the copy that had returned it in earlierRead.
	laterRead *access
	// earlierRead returned the write. It may be nil, unless laterRead is set.
	earlierRead *access
}

// findLossProof returns the plainest proof that a lost write is gone, or nil if it finds none.
func (s *storyFinder) findLossProof(write *access) *lossProof {
	reads := s.readsAround(write)
	p := &lossProof{}
	for _, read := range slices.Backward(slices.Concat(reads, s.reads)) { // so the story prefers the node of the witness
		if read.key == write.key && s.isOnPath(read) && write.key.returnsWrite(read, write) {
			p.earlierRead = read
			break
		}
	}
	if p.replacement = s.findReplacement(write); p.replacement != nil {
		return p
	}
	if p.finalRead = s.findFinalReadWithout(write); p.finalRead != nil {
		return p
	}
	if p.leaderWrite, p.leaderRead = s.findNextLeaderWithout(write); p.leaderRead != nil {
		return p
	}
	if s.isLostByLog(write) {
		return p
	}
	if p.earlierRead, p.laterRead = s.findCopyThatDropped(write, reads); p.laterRead != nil {
		return p
	}
	return nil
}

// isLostByLog reports whether the system's own log lacks a write.
func (s *storyFinder) isLostByLog(write *access) bool {
	return s.Losses.ByLog && write.isListedAsLost()
}

// readsAround returns the reads of a write's key that came soon after it, and those of the witness, in order of invocation.
func (s *storyFinder) readsAround(write *access) []*access {
	k := write.key
	later := written.InvokedBetween(k.reads, write.Completed, histories.Open)
	// The limit only bounds the cost. It is lower for sets, whose reads are costly to examine, and
	// whose final reads show the loss anyway.
	maxReads := 10
	if s.holdsOneValue() {
		maxReads = 1000
	}
	reads := xslices.ConvertAll(later[:min(len(later), maxReads)], k.readAccess)
	for _, read := range s.reads {
		if read.key == k {
			reads = xslices.AppendNew(reads, read)
		}
	}
	slices.SortStableFunc(reads, func(a, b *access) int { return int(a.Invoked - b.Invoked) })
	return reads
}

// findReplacement returns an acknowledged write, or else a read, that has the version of a lost write and a value that
// was kept. It returns nil if there is none.
func (s *storyFinder) findReplacement(lost *access) *access {
	k := lost.key
	if !lost.hasVersion() || lost.isDeletion() {
		return nil
	}
	hasVersionAndOtherValue := func(e written.Entry) bool {
		return e.Outcome == histories.Happened && e.Version == lost.version && e.Datum != lost.datum
	}
	for _, e := range k.writes {
		if !hasVersionAndOtherValue(e) {
			continue
		}
		if write := k.writeAccess(e); !s.isLost(write) && !k.mayBeDeletedBetween(lost, write) {
			return write
		}
	}
	for _, e := range k.reads {
		if !hasVersionAndOtherValue(e) {
			continue
		}
		read := k.readAccess(e)
		if source := k.newestWriteIn(read); source != nil && !s.isLost(source) && !k.mayBeDeletedBetween(lost, read) {
			return read
		}
	}
	return nil
}

// mayBeDeletedBetween reports whether the key may have been deleted between two accesses. Its versions may then start again.
func (k *keyView) mayBeDeletedBetween(a, b *access) bool {
	if k.deleteFunction < 0 {
		return false
	}
	begun := written.InvokedBetween(k.writes, 0, max(a.Completed, b.Completed))
	return slices.ContainsFunc(begun, func(e written.Entry) bool { return k.isDelete(e.Operation) && e.Completed > min(a.Invoked, b.Invoked) })
}

// findFinalReadWithout returns a final read that lacks a write, or nil. It prefers a read of the witness, and then one on
// the witness's path.
func (s *storyFinder) findFinalReadWithout(write *access) *access {
	k := write.key
	showsLoss := func(read *access) bool { return read.key == k && read.isFinal() && s.wentOnWithout(read, write) }
	onPath := xslices.Filter(k.finalReads(), s.isOnPath)
	slices.Reverse(onPath) // the later the read, the longer the write had to arrive
	return xslices.Find(slices.Concat(s.reads, onPath, k.finalReads()), showsLoss)
}

// wentOnWithout reports whether a read began after a lost write, and lacks it. A read of another lost value does not
// count, since it does not show what the system went on with.
func (s *storyFinder) wentOnWithout(read, write *access) bool {
	return write.Precedes(read.Operation) && read.lacks(write) && !s.holdsLostValue(read)
}

// holdsLostValue reports whether a read of a register returned the value of a lost write.
func (s *storyFinder) holdsLostValue(read *access) bool {
	return s.holdsOneValue() && s.isLost(read.key.newestWriteIn(read))
}

// findNextLeaderWithout returns a write that the next leader acknowledged, and its later read that lacks the lost write.
// Both are nil if the checks have found no such pair.
func (s *storyFinder) findNextLeaderWithout(lost *access) (own, read *access) {
	for _, found := range s.Losses.AtNextLeader {
		if found.Write != lost.Invoked {
			continue
		}
		own = xslices.Find(s.accessesOf(Part{Index: int(found.OwnWrite)}), func(a *access) bool { return a.isWrite })
		read = xslices.Find(s.accessesOf(Part{Index: int(found.Read)}), func(a *access) bool { return !a.isWrite && a.lacks(lost) })
		if own != nil && read != nil {
			return own, read
		}
	}
	return nil, nil
}

// findCopyThatDropped returns two reads of one copy, of which the first returned a write and the second lacks it. Both are
// nil if reads, which are in order of invocation, has no such pair.
func (s *storyFinder) findCopyThatDropped(write *access, reads []*access) (with, without *access) {
	for _, read := range slices.Backward(reads) {
		if !write.key.returnsWrite(read, write) {
			continue
		}
		for _, e := range write.key.readsAfter(read.observer(), read.Completed) {
			next := write.key.readAccess(e)
			if s.wentOnWithout(next, write) {
				return read, next
			}
			if !s.isLost(write.key.newestWriteIn(next)) { // the copy has moved on, and only its next read is examined
				break
			}
		}
	}
	return nil, nil
}
