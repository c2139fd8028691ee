package narrate

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/divergence"
)

const lagNeverGoesBackText = "A copy that only lags never goes back."

func (s *storyFinder) findWentBack() *StoryBuilder {
	for newer, older := range s.successiveReads {
		if newer.key == older.key && older.key.isOlder(older, newer) {
			return s.buildWentBack(newer, older)
		}
	}
	return nil
}

// findWentBackInHistory looks beyond the proof. That of a node which is stuck has only its final read, although the node may
// have had the newer value long before.
func (s *storyFinder) findWentBackInHistory() *StoryBuilder {
	for _, wrong := range slices.Backward(s.reads) {
		k := wrong.key
		newer := wrong.earlierRead(func(read *access) bool { return k.isOlder(wrong, read) })
		if newer == nil {
			continue
		}
		if next := k.readAccess(k.readsAfter(wrong.observer(), newer.Completed)[0]); k.isOlder(next, newer) && k.covers(wrong, next) {
			wrong = next
		}
		return s.buildWentBack(newer, wrong)
	}
	return nil
}

// earlierRead returns a recent read of the same copy that fits, or nil.
func (a *access) earlierRead(fits func(*access) bool) *access {
	k := a.key
	earlier := invokedBetween(k.readsOf(a.observer()), 0, a.Invoked)
	back := gallopingSearch(len(earlier), func(i int) bool {
		read := k.readAccess(earlier[len(earlier)-1-i])
		return read.Precedes(a.Operation) && fits(read)
	})
	if back < 0 {
		return nil
	}
	return k.readAccess(earlier[len(earlier)-1-back])
}

func (s *storyFinder) buildWentBack(newer, older *access) *StoryBuilder {
	k := older.key
	isRight := func(read *access) bool { return k.covers(read, newer) }
	r := findRecovery(older, isRight, func(read *access) bool { return k.isOlder(read, newer) })
	sb := s.newStoryBuilder(divergence.WentBack, newer, older, r.read)
	sb.cite(divergence.EarlierRead, newer, "")
	sb.blameRead(older, "went back")
	sb.addSentence("%s went back.", sb.copyAsSubject(older))
	var missed *access
	switch object := k.semantics.(type) {
	case *collection:
		gone, _ := object.firstMissingElement(older, newer)
		missed = object.additionOf(gone, newer)
		sb.highlightElement(k, gone)
		sb.setSummary("%s went back, and dropped %s from %s", sb.copyName(older), sb.History.Label(gone), k.name())
		sb.addSentence("At %s it %s.", sb.timeText(newer), sb.readPhrase(newer))
		sb.addSentence("At %s%s the %s was gone: it %s.", sb.timeText(older), sb.restartClause(newer, older), sb.History.Label(gone), sb.readPhrase(older))
	case *counter:
		sb.setSummary("%s went back from %s to %s", sb.copyName(older), sb.stateText(newer), sb.valueText(older))
		sb.addSentence("At %s it %s.", sb.timeText(newer), sb.readPhrase(newer))
		sb.addSentence("At %s%s it %s, although nothing was subtracted.", sb.timeText(older), sb.restartClause(newer, older), sb.readPhrase(older))
	default:
		missed = k.newestWriteIn(newer)
		sb.setWentBackSummary(newer, older)
		sb.addSentence("At %s it %s.", sb.timeText(newer), sb.readPhrase(newer))
		sb.addSentence("At %s%s it %s, which is older.", sb.timeText(older), sb.restartClause(newer, older), sb.readPhrase(older))
		if source := k.newestWriteIn(older); source != nil {
			sb.cite(divergence.OtherWrite, source, "")
		}
	}
	if missed != nil {
		sb.cite(divergence.MissedWrite, missed, "")
	}
	sb.describeRecovery(r)
	sb.describeClientAssumption(older)
	sb.Story.WhyNotLag = lagNeverGoesBackText
	return sb
}

func (sb *StoryBuilder) setWentBackSummary(from, to *access) {
	if _, _, ok := from.leaderAndEpoch(); ok {
		sb.setSummary("%s went back, and %s", sb.copyName(to), sb.readPhrase(to))
		return
	}
	sb.setSummary("%s went back from %s to %s", sb.copyName(to), sb.stateText(from), sb.valueText(to))
}

// restartClause returns a clause if the node of two reads was killed between them.
func (sb *StoryBuilder) restartClause(first, second *access) string {
	for _, f := range sb.faults {
		isBetween := first.Invoked < f.Start && f.Stop < second.Completed
		if isBetween && f.Hits(second.node()) && stateUnder(&f) == divergence.Dead {
			return ", after its restart,"
		}
	}
	return ""
}

// findValueCameBack finds a copy that returned x, then y, and then x again, where nothing else orders the two writes.
func (s *storyFinder) findValueCameBack() *StoryBuilder {
	for first, middle := range s.successiveReads {
		for other, last := range s.successiveReads {
			if other == middle && returnsToWrite(first, middle, last) {
				return s.buildValueCameBack(first, middle, last)
			}
		}
	}
	return nil
}

// findValueCameBackInHistory is like cameBack, but looks beyond the proof. It finds a deleted key that is back, although the read
// of nil may have been of the delete or of the initial state.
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

// returnsToWrite reports whether the first and the last of three reads returned one write, and the middle one another
// state that the key has had.
func returnsToWrite(first, middle, last *access) bool {
	if !returnSameWrite(first, last) || middle.key != first.key || middle.datum == first.datum {
		return false
	}
	_, isInvented := middle.key.findUnwrittenValue(middle)
	return !isInvented
}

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
	sb.addSentence("%s went back.", sb.copyAsSubject(last))
	sb.addSentence("It %s at %s, and then %s at %s.", sb.readPhrase(first), sb.timeText(first), sb.valueText(middle), sb.timeText(middle))
	sb.addSentence("At %s it %s again, although that had been written only once.", sb.timeText(last), sb.readPhrase(last))
	isRight := func(read *access) bool { return k.covers(read, middle) }
	sb.describeRecovery(findRecovery(last, isRight, func(read *access) bool { return returnSameWrite(read, last) }))
	sb.describeClientAssumption(last)
	sb.Story.WhyNotLag = lagNeverGoesBackText
	return sb
}

// returnSameWrite reports whether two reads of a register certainly returned one write, and areOtherWrites whether they
// returned two.
func returnSameWrite(a, b *access) bool {
	return haveKnownWrites(a, b) && a.key.newestWriteIn(a) == a.key.newestWriteIn(b)
}

func returnDifferentWrites(a, b *access) bool { return haveKnownWrites(a, b) && a.datum != b.datum }

func haveKnownWrites(a, b *access) bool {
	k := a.key
	return k == b.key && k.holdsOneValue() && k.newestWriteIn(a) != nil && k.newestWriteIn(b) != nil
}
