package narrate

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/divergence"
)

const neverBack = "A copy that only lags never goes back."

func (s *scene) wentBack() *StoryBuilder {
	for newer, older := range s.successions {
		if newer.key == older.key && older.key.isOlder(older, newer) {
			return s.tellWentBack(newer, older)
		}
	}
	return nil
}

// wentBackEarlier looks beyond the proof. That of a node which is stuck has only its final read, although the node may
// have had the newer value long before.
func (s *scene) wentBackEarlier() *StoryBuilder {
	for _, wrong := range slices.Backward(s.reads) {
		k := wrong.key
		newer := wrong.earlierRead(func(read *access) bool { return k.isOlder(wrong, read) })
		if newer == nil {
			continue
		}
		if next := k.read(k.readsAfter(wrong.observer(), newer.Completed)[0]); k.isOlder(next, newer) && k.covers(wrong, next) {
			wrong = next
		}
		return s.tellWentBack(newer, wrong)
	}
	return nil
}

// earlierRead returns a recent read of the same copy that fits, or nil.
func (a *access) earlierRead(fits func(*access) bool) *access {
	k := a.key
	earlier := invokedBetween(k.readsOf(a.observer()), 0, a.Invoked)
	back := gallop(len(earlier), func(i int) bool {
		read := k.read(earlier[len(earlier)-1-i])
		return read.Precedes(a.Operation) && fits(read)
	})
	if back < 0 {
		return nil
	}
	return k.read(earlier[len(earlier)-1-back])
}

func (s *scene) tellWentBack(newer, older *access) *StoryBuilder {
	k := older.key
	isRight := func(read *access) bool { return k.covers(read, newer) }
	r := recoveryAfter(older, isRight, func(read *access) bool { return k.isOlder(read, newer) })
	t := s.begin(divergence.WentBack, newer, older, r.read)
	t.cite(divergence.EarlierRead, newer, "")
	t.blame(older, "went back")
	t.say("%s went back.", t.subject(older))
	var missed *access
	switch object := k.object.(type) {
	case *collection:
		gone, _ := object.firstMissing(older, newer)
		missed = object.additionOf(gone, newer)
		t.watch(k, gone)
		t.summarize("%s went back, and dropped %s from %s", t.who(older), t.History.Label(gone), k.name())
		t.say("At %s it %s.", t.when(newer), t.had(newer))
		t.say("At %s%s the %s was gone: it %s.", t.when(older), t.restartBetween(newer, older), t.History.Label(gone), t.had(older))
	case *counter:
		t.summarize("%s went back from %s to %s", t.who(older), t.state(newer), t.bare(older))
		t.say("At %s it %s.", t.when(newer), t.had(newer))
		t.say("At %s%s it %s, although nothing was subtracted.", t.when(older), t.restartBetween(newer, older), t.had(older))
	default:
		missed = k.newestHeld(newer)
		t.summarizeSetback(newer, older)
		t.say("At %s it %s.", t.when(newer), t.had(newer))
		t.say("At %s%s it %s, which is older.", t.when(older), t.restartBetween(newer, older), t.had(older))
		if source := k.newestHeld(older); source != nil {
			t.cite(divergence.OtherWrite, source, "")
		}
	}
	if missed != nil {
		t.cite(divergence.MissedWrite, missed, "")
	}
	t.sayRecovery(r)
	t.sayIfOnlyClient(older)
	t.Story.WhyNotLag = neverBack
	return t
}

func (t *StoryBuilder) summarizeSetback(from, to *access) {
	if _, _, ok := from.leadership(); ok {
		t.summarize("%s went back, and %s", t.who(to), t.had(to))
		return
	}
	t.summarize("%s went back from %s to %s", t.who(to), t.state(from), t.bare(to))
}

// restartBetween returns a clause if the node of two reads was killed between them.
func (t *StoryBuilder) restartBetween(first, second *access) string {
	for _, f := range t.faults {
		isBetween := first.Invoked < f.Start && f.Stop < second.Completed
		if isBetween && f.Hits(second.node()) && stateUnder(&f) == divergence.Dead {
			return ", after its restart,"
		}
	}
	return ""
}

// cameBack finds a copy that returned x, then y, and then x again, where nothing else orders the two writes.
func (s *scene) cameBack() *StoryBuilder {
	for first, middle := range s.successions {
		for other, last := range s.successions {
			if other == middle && returnsToWrite(first, middle, last) {
				return s.tellCameBack(first, middle, last)
			}
		}
	}
	return nil
}

// cameBackEarlier is like cameBack, but looks beyond the proof. It finds a deleted key that is back, although the read
// of nil may have been of the delete or of the initial state.
func (s *scene) cameBackEarlier() *StoryBuilder {
	for _, last := range slices.Backward(s.reads) {
		if !s.holdsOneValue() || last.key.newestHeld(last) == nil {
			continue
		}
		middle := last.earlierRead(func(read *access) bool { return read.datum != last.datum })
		if middle == nil {
			continue
		}
		if first := middle.earlierRead(func(read *access) bool { return returnsToWrite(read, middle, last) }); first != nil {
			return s.tellCameBack(first, middle, last)
		}
	}
	return nil
}

// returnsToWrite reports whether the first and the last of three reads returned one write, and the middle one another
// state that the key has had.
func returnsToWrite(first, middle, last *access) bool {
	if !areSameWrite(first, last) || middle.key != first.key || middle.datum == first.datum {
		return false
	}
	_, isInvented := middle.key.unwritten(middle)
	return !isInvented
}

func (s *scene) tellCameBack(first, middle, last *access) *StoryBuilder {
	k := last.key
	t := s.begin(divergence.WentBack, first, middle, last)
	t.cite(divergence.EarlierRead, first, "")
	t.cite(divergence.EarlierRead, middle, "")
	t.blame(last, "went back")
	t.cite(divergence.OtherWrite, k.newestHeld(last), "")
	if write := k.newestHeld(middle); write != nil {
		t.cite(divergence.OtherWrite, write, "")
	}
	t.summarizeSetback(middle, last)
	t.say("%s went back.", t.subject(last))
	t.say("It %s at %s, and then %s at %s.", t.had(first), t.when(first), t.bare(middle), t.when(middle))
	t.say("At %s it %s again, although that had been written only once.", t.when(last), t.had(last))
	isRight := func(read *access) bool { return k.covers(read, middle) }
	t.sayRecovery(recoveryAfter(last, isRight, func(read *access) bool { return areSameWrite(read, last) }))
	t.sayIfOnlyClient(last)
	t.Story.WhyNotLag = neverBack
	return t
}

// areSameWrite reports whether two reads of a register certainly returned one write, and areOtherWrites whether they
// returned two.
func areSameWrite(a, b *access) bool {
	return haveKnownWrites(a, b) && a.key.newestHeld(a) == a.key.newestHeld(b)
}

func areOtherWrites(a, b *access) bool { return haveKnownWrites(a, b) && a.datum != b.datum }

func haveKnownWrites(a, b *access) bool {
	k := a.key
	return k == b.key && k.holdsOneValue() && k.newestHeld(a) != nil && k.newestHeld(b) != nil
}
