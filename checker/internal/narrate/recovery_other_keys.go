package narrate

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// This file keeps the explanation of a divergence (its story) from saying too early that a node has
// recovered. A story follows one key, but the node may still be wrong about others:
//
//	n2 restarts, and has lost the last changes of x and y
//	n2 reads x 1      the story's wrong read
//	write x 3
//	n2 reads x 3      right again, but only because of a new write
//	n2 reads y 1      still wrong about y
//
// So we look at the node's stale reads of other keys, from the story's wrong read on. Each read path of
// a node is examined separately, and is called a copy.
//
// A position is the index of an event in the history, and histories.Open stands for "never".

// staleRead is a read of one key that missed a change. The change was known from the position
// newerStateKnownAt on.
type staleRead struct {
	written.Entry
	key               written.Key
	newerStateKnownAt int32
}

// staleReadsOf returns the stale reads of one copy, in order of invocation.
func (n *Narrator) staleReadsOf(o order.Observer) []staleRead {
	all, isCached := n.staleReads[o]
	if isCached {
		return all
	}
	isOfCopy := func(op *histories.Operation) bool { return order.ObserverOf(n.History, op) == o }
	for op, read := range n.Index.PossiblyStaleReads(isOfCopy) {
		if knownAt := n.newerStateKnownAt(op, read); knownAt < op.Invoked {
			all = append(all, staleRead{written.Entry{Operation: op, Datum: read.Value}, read.Key, knownAt})
		}
	}
	n.staleReads[o] = all
	return all
}

// newerStateKnownAt returns the position from which a newer state of the key was known than the state
// that a read returned, or histories.Open. The read is stale if it began after that position.
func (n *Narrator) newerStateKnownAt(op *histories.Operation, read written.Access) int32 {
	if missed := n.Index.Missed(op, read); missed != nil {
		return missed.Completed
	}
	return histories.Open
}

// firstLackedAt returns the position from which the first write that this read lacks was known, or
// histories.Open.
func (a *access) firstLackedAt() int32 {
	if write := a.key.firstLackedWrite(a, anyWrite); write != nil {
		return write.knownAt()
	}
	return histories.Open
}

// recoveryOfOtherKeys finds out what became of the other keys, at the copies that served wrongReads.
// healed is the read in which the story's own key was right again. There are three results:
//
//   - If some other key is not known to have healed, the recovery of that key.
//   - If all other keys healed, but some later than the story's own key, the recovery of the last one.
//   - Otherwise nil.
func (s *storyFinder) recoveryOfOtherKeys(healed *access, wrongReads ...*access) (worst *recovery) {
	if len(s.History.Keys)+len(s.History.Data.StepKeys()) < 2 {
		return nil // there are no other keys, inside or outside of transactions
	}
	lastHealed := healed
	for _, wrong := range wrongReads {
		// Walk backwards, to examine only the last stale read of each key.
		isDone := map[written.Key]bool{wrong.key.id: true}
		for _, stale := range slices.Backward(s.staleReadsOf(wrong.observer())) {
			if stale.Invoked < wrong.Invoked {
				break
			}
			mayBeOrdinaryLag := stale.newerStateKnownAt >= s.deadlineForChanges(stale.Operation, wrong)
			if isDone[stale.key] || mayBeOrdinaryLag {
				continue
			}
			isDone[stale.key] = true
			read := s.keyOf(stale.key).readAccess(stale.Entry)
			if read == nil || !s.lacksWriteItShouldHave(read) {
				continue
			}
			r := s.recoveryOfOtherKey(read, wrong)
			if !r.isHealed {
				return &r
			}
			if r.read.Completed > lastHealed.Completed {
				lastHealed = r.read
				worst = &r
			}
		}
	}
	return worst
}

// deadlineForChanges separates the damage that the story is about from ordinary lag. It returns a
// position. A read of another key counts as wrong only if it lacks a change that was known before
// that position.
//
// Suppose that the story's wrong read ended at 5 s, and the copy is asked for y at 8 s. The copy must
// have a change of y from 4 s. A change from 7 s may still be on its way, so it is not required. After the
// system has settled, lag is no excuse, and a read must have every change that was known when it began.
func (s *storyFinder) deadlineForChanges(read *histories.Operation, wrong *access) int32 {
	if s.isAfterSettling(read) {
		return read.Invoked
	}
	return min(read.Invoked, wrong.Completed)
}

// recoveryOfOtherKey finds out whether a copy caught up after a stale read of another key. wrong is
// the wrong read of the story's own key.
func (s *storyFinder) recoveryOfOtherKey(stale, wrong *access) recovery {
	missed := s.writeMissedBy(stale)
	isWrong := func(read *access) bool {
		// There are two ways to find a change that the read missed: package written, and this package's
		// own rules for the kind of key. Each finds some that the other does not, so take the earlier.
		outdatedAt := min(s.newerStateKnownAt(read.Operation, read.rawStep), read.firstLackedAt())
		return outdatedAt < s.deadlineForChanges(read.Operation, wrong)
	}
	// A read is right if it has the missed write. A counter's sum may not show which additions it
	// includes, so there it is enough that the read is not wrong.
	isRight := func(read *access) bool { return !isWrong(read) && (s.Data == Counters || read.has(missed)) }
	return findRecovery(stale, isRight, isWrong)
}

// lacksWriteItShouldHave reports whether a copy is to blame for a stale read. It is not if the
// system lost the missed write, or if a split brain kept the write from the copy.
func (s *storyFinder) lacksWriteItShouldHave(read *access) bool {
	missed := s.writeMissedBy(read)
	if missed == nil {
		return s.Data == Counters // a sum may be too low without showing which addition it lacks
	}
	return !missed.isMissingFromLog() && findSplit(missed, read) == nil
}

// describeOtherKeys sets the outcome of a story whose own key is right again, and adds what became
// of the other keys. r is the result of recoveryOfOtherKeys.
func (sb *StoryBuilder) describeOtherKeys(r *recovery) {
	switch {
	case r == nil:
		sb.Story.Outcome = divergence.Healed
	case r.read == nil: // the later reads of the other key are inconclusive
		sb.addSentence(unknownOutcomeText)
	case r.isHealed:
		sb.Story.Outcome = divergence.Healed
		sb.cite(divergence.HealedRead, r.read, "healed")
		sb.addSentence("This had healed by %s, when %s had caught up on %s too.", sb.timeText(r.read), sb.copyName(r.read), r.read.key.name())
	case r.read.isFinal():
		sb.Story.Outcome = divergence.Lasted
		sb.cite(divergence.LastRead, r.read, "still wrong")
		sb.addSentence("But %s stayed wrong about %s: at %s, after the system had settled, it %s.", sb.copyName(r.read), r.read.key.name(), sb.timeText(r.read), sb.readPhrase(r.read))
	default:
		sb.cite(divergence.LastRead, r.read, "still wrong")
		sb.addSentence("But %s was still wrong in its last answer about %s: at %s it %s.", sb.copyName(r.read), r.read.key.name(), sb.timeText(r.read), sb.readPhrase(r.read))
	}
}

// isAfterSettling reports whether an operation came at the end of the run, after the system had settled.
func (n *Narrator) isAfterSettling(op *histories.Operation) bool {
	return n.IsSettled && op.Invoked > n.finalReadsFrom
}
