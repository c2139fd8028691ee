package narrate

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file has the stories of a copy that returned a newer state and then an older one. A copy, also
// called an observer, is one node as seen through one read path. There are two patterns:
//
//	write 1; write 2; read 2; read 1           findWentBack: 1 is certainly older than 2
//	read 1; read 2; read 1, with one write 1   findValueCameBack: whichever is older, the copy went back
//
// Narrator.FindStory tries these functions on a witness, the few operations that show an anomaly.
// s.reads has the witness's reads. A witness may lack the earlier reads, so each function has a variant
// that looks for them in the whole history. All four return nil if the pattern does not match. The
// build functions write the steps for a match, and cite the reads and writes that the story's table
// should show.

// findWentBack looks for two successive reads of one copy and key, of which the second is certainly older.
func (s *storyFinder) findWentBack() *StoryBuilder {
	for newer, older := range s.successiveReads {
		if newer.key == older.key && older.key.isOlder(older, newer) {
			return s.buildWentBack(newer, older)
		}
	}
	return nil
}

// findWentBackInHistory is like findWentBack, but searches the history for the newer read. The witness
// for a stuck node has only its last read, although the node may have had the newer value long before.
func (s *storyFinder) findWentBackInHistory() *StoryBuilder {
	for _, wrong := range slices.Backward(s.reads) {
		k := wrong.key
		newer := wrong.earlierRead(func(read *access) bool { return k.isOlder(wrong, read) })
		if newer == nil {
			continue
		}
		// Suppose that the copy returned 5, 2, 2, 2, and the witness has the last 2. The read directly
		// after the 5 is the better one to show, since it tells when the copy went back. But if the copy
		// returned 5, 4, 2, that read would tell a different story, about the 4. So it replaces the
		// witness's read only if the witness's read includes all its writes (covers).
		next := k.readAccess(k.readsAfter(wrong.observer(), newer.Completed)[0])
		if k.isOlder(next, newer) && k.covers(wrong, next) {
			wrong = next
		}
		return s.buildWentBack(newer, wrong)
	}
	return nil
}

// earlierRead returns a recent read of the same copy and key, before this read, for which fits
// returns true. It returns nil if it finds none. It does not examine every read (see gallopingSearch).
func (a *access) earlierRead(fits func(*access) bool) *access {
	k := a.key
	earlier := written.InvokedBetween(k.readsOf(a.observer()), 0, a.Invoked)
	stepsBack := gallopingSearch(len(earlier), func(i int) bool {
		read := k.readAccess(earlier[len(earlier)-1-i])
		return read.Precedes(a.Operation) && fits(read)
	})
	if stepsBack < 0 {
		return nil
	}
	return k.readAccess(earlier[len(earlier)-1-stepsBack])
}

// buildWentBack builds the story of a copy that served a newer read and then an older one. The
// wording depends on whether the key is a set or list, a counter, or a register.
func (s *storyFinder) buildWentBack(newer, older *access) *StoryBuilder {
	k := older.key
	isRight := func(read *access) bool { return k.covers(read, newer) }
	// Find out whether the copy later caught up with the newer read, or stayed behind it.
	r := findRecovery(older, isRight, func(read *access) bool { return k.isOlder(read, newer) })
	sb := s.newStoryBuilder(divergence.WentBack, newer, older, r.read)
	sb.cite(divergence.EarlierRead, newer, "")
	sb.blameRead(older, "went back")
	sb.setWentBackSummary(newer, older)
	finding := "had gone back"
	var missed *access
	switch dataType := k.semantics.(type) {
	case *collection:
		gone, _ := dataType.firstMissingElement(older, newer)
		missed = dataType.additionOf(gone, newer)
		sb.highlightElement(k, gone)
		sb.Story.Summary = fmt.Sprintf("%s went back, and dropped %s from %s", sb.copyName(older), sb.History.Label(gone), k.name())
		finding = "had dropped " + sb.History.Label(gone)
	case *counter:
		finding += ", although nothing was subtracted"
	default:
		missed = k.newestWriteIn(newer)
		if source := k.newestWriteIn(older); source != nil {
			sb.cite(divergence.OtherWrite, source, "")
			sb.addWriteStep(words.Detail, source, "")
		}
	}
	if missed != nil {
		sb.cite(divergence.MissedWrite, missed, "")
		sb.addWriteStep(words.Detail, missed, "")
	}
	crash := s.crashBetween(newer, older)
	if crash != nil {
		sb.Steps = append(sb.Steps, crash.Step(s.History.Nodes))
	}
	if crash != nil && !crash.Traits.Any(histories.Wipes) && missed.vanishedBefore(older) {
		sb.Story.ShowedUndurableWrite = true
		sb.Story.Summary = fmt.Sprintf("%s showed %s before it was durable, and lost it in a crash", sb.copyName(older), sb.changeName(missed))
		sb.addWriteStep(words.Essential, missed, "")
		sb.addReadStep(words.Essential, newer, "showed that write before it was durable")
	} else {
		sb.addReadStep(words.Essential, newer, "")
	}
	sb.addReadStep(words.Essential, older, finding)
	sb.describeRecovery(r)
	return sb
}

// setWentBackSummary summarizes that a copy went back from the value of one read to the value of another.
func (sb *StoryBuilder) setWentBackSummary(from, to *access) {
	change := sb.stateText(from) + " to " + sb.valueText(to)
	_, newer, namesLeader := from.leaderAndEpoch()
	_, older, _ := to.leaderAndEpoch()
	if newer != "" && older != "" && newer != older {
		change = fmt.Sprintf("epoch %s to epoch %s of %s", newer, older, to.key.name())
	} else if namesLeader {
		change = fmt.Sprintf("%s = %s to %s", to.key.name(), sb.valueText(from), sb.valueText(to))
	}
	sb.Story.Summary = sb.copyName(to) + " went back from " + change
}

// crashBetween returns a fault that killed the node of two reads after the first, and ended before the
// second, or nil. A fault takes time to inject, so the node may still answer after it has begun.
func (n *Narrator) crashBetween(first, second *access) *recorded.Fault {
	for i := range n.faults {
		f := &n.faults[i]
		killedAfterFirst := first.Invoked < f.Start || (f.Beginning > 0 && first.Call < f.From+f.Beginning)
		isBetweenReads := killedAfterFirst && f.Stop < second.Completed
		if isBetweenReads && f.Hits(second.node()) && stateCausedBy(f) == divergence.Dead {
			return f
		}
	}
	return nil
}

// vanishedBefore reports whether this write, which may be nil, was never acknowledged, and no copy
// showed it from the beginning of a read on.
func (a *access) vanishedBefore(read *access) bool {
	if a == nil || a.Outcome != histories.Unknown {
		return false
	}
	return !slices.ContainsFunc(a.key.observers(), func(o order.Observer) bool {
		later := a.key.readsAfter(o, read.Invoked)
		return len(later) > 0 && a.mayBeReturnedBy(later)
	})
}

// findValueCameBack looks for a copy that returned x, then y, and then x again, although x was written
// only once. The copy went back whichever write came first, so this works for concurrent writes too.
func (s *storyFinder) findValueCameBack() *StoryBuilder {
	for first, middle := range s.successiveReads {
		for beforeLast, last := range s.successiveReads {
			if beforeLast == middle && returnsToWrite(first, middle, last) {
				return s.buildValueCameBack(first, middle, last)
			}
		}
	}
	return nil
}

// findValueCameBackInHistory is like findValueCameBack, but searches the history for the first two
// reads. For example, it finds a deleted key that reappears. findWentBack misses that, because the
// read of nil may have returned either the deletion or the initial state.
func (s *storyFinder) findValueCameBackInHistory() *StoryBuilder {
	for _, last := range slices.Backward(s.reads) {
		if !s.holdsOneValue() || last.key.newestWriteIn(last) == nil {
			continue
		}
		middle := last.earlierRead(func(read *access) bool { return read.datum != last.datum })
		if middle == nil {
			continue
		}
		if first := middle.earlierRead(func(read *access) bool { return returnsToWrite(read, middle, last) }); first != nil {
			return s.buildValueCameBack(first, middle, last)
		}
	}
	return nil
}

// returnsToWrite reports whether the first and the last of three reads returned the same write, and
// the middle one returned another value that a write or the initial state explains.
func returnsToWrite(first, middle, last *access) bool {
	if !returnSameWrite(first, last) || middle.key != first.key || middle.datum == first.datum {
		return false
	}
	_, isInvented := middle.key.findUnwrittenValue(middle)
	return !isInvented
}

// buildValueCameBack builds the story of three successive reads for which returnsToWrite is true.
func (s *storyFinder) buildValueCameBack(first, middle, last *access) *StoryBuilder {
	k := last.key
	sb := s.newStoryBuilder(divergence.WentBack, first, middle, last)
	sb.cite(divergence.EarlierRead, first, "")
	sb.cite(divergence.EarlierRead, middle, "")
	sb.blameRead(last, "went back")
	sb.cite(divergence.OtherWrite, k.newestWriteIn(last), "")
	if write := k.newestWriteIn(middle); write != nil {
		sb.cite(divergence.OtherWrite, write, "")
	}
	sb.setWentBackSummary(middle, last)
	sb.addReadStep(words.Essential, first, "")
	sb.addReadStep(words.Essential, middle, "")
	sb.addReadStep(words.Essential, last, "had gone back to a value that was written only once")
	isRight := func(read *access) bool { return k.covers(read, middle) }
	sb.describeRecovery(findRecovery(last, isRight, func(read *access) bool { return returnSameWrite(read, last) }))
	return sb
}

// returnSameWrite reports whether two reads of a register certainly returned the same write.
func returnSameWrite(a, b *access) bool {
	return haveKnownWrites(a, b) && a.key.newestWriteIn(a) == a.key.newestWriteIn(b)
}

// returnDifferentWrites reports whether two reads of a register returned different values, each of
// which comes from one known write.
func returnDifferentWrites(a, b *access) bool { return haveKnownWrites(a, b) && a.datum != b.datum }

func haveKnownWrites(a, b *access) bool {
	k := a.key
	isSameRegister := k == b.key && k.holdsOneValue()
	return isSameRegister && k.newestWriteIn(a) != nil && k.newestWriteIn(b) != nil
}
