package narrate

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// A story follows one key, but a copy (a node, as seen through one read path) has healed only if it
// is right about all keys:
//
//	n2 restarts, and has lost the last changes of x and y
//	write x 3
//	n2 reads x 3      right again, but only because of a new write
//	n2 reads y 1      and still wrong about y
//
// This file checks the other keys before a story says that a divergence has healed. A position is
// the index of an event in the history, and histories.Open stands for "never".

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

// recoveryOfOtherKeys checks the other keys of the copies that served wrongReads. healed is the read in which
// the story's own key was right again. The result is nil if all other keys were right by then. Otherwise it
// is the recovery of a key that is not known to have healed, or else of the key that healed last.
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

// deadlineForChanges returns a position for a read of another key: the read counts as wrong only if it
// lacks a change that was known before that position. A final read must have all changes. Any other read
// needs only the changes from before the story's wrong read, since newer ones may still be on their way.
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
		// The index and the key's semantics may each find a missed change that the other does not.
		outdatedAt := min(s.newerStateKnownAt(read.Operation, read.rawStep), read.firstLackedAt())
		return outdatedAt < s.deadlineForChanges(read.Operation, wrong)
	}
	// A sum may not show which additions it has, so for a counter it is enough not to be wrong.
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
