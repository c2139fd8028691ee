package narrate

import (
	"slices"
	"strconv"

	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// This file has the stories of two copies that contradict each other, while either may be right.

const (
	blamesNeither = "The history does not show which of them is wrong."
	sameOrder     = "Copies that only lag get changes in the same order."
)

// oppositeValues finds a copy of a register that returned x and then y, and another that returned y and then x.
func (s *scene) oppositeValues() *StoryBuilder {
	for a1, a2 := range s.successions {
		for b1, b2 := range s.successions {
			if a1.observer() >= b1.observer() || !areOtherWrites(a1, a2) || !areSameWrite(a1, b2) || !areSameWrite(a2, b1) {
				continue
			}
			k := a1.key
			t := s.begin(divergence.OppositeOrders, a1, a2, b1, b2)
			t.summarize("%s saw the changes of %s to %s and to %s in opposite orders", t.both(a1, b1), k.name(), t.bare(a1), t.bare(a2))
			t.say("%s and %s applied two changes in opposite orders.", t.subject(a1), t.who(b1))
			for _, reads := range [][2]*access{{a1, a2}, {b1, b2}} {
				t.cite(divergence.OtherWrite, k.newestHeld(reads[0]), "")
				t.cite(divergence.EarlierRead, reads[0], "")
				t.cite(divergence.Conflicting, reads[1], "opposite order")
				t.say("%s %s at %s, and then %s at %s.", t.subject(reads[0]), t.had(reads[0]), t.when(reads[0]), t.bare(reads[1]), t.when(reads[1]))
			}
			t.say(blamesNeither)
			t.sayAgreement(a2, b2)
			t.Story.WhyNotLag = sameOrder
			return t
		}
	}
	return nil
}

// side is a copy that had one write in the read ahead, and then lacked another in the read behind.
type side struct{ ahead, behind, had, lacked *access }

// oppositeChanges finds two copies that each had a change that the other still lacked.
func (s *scene) oppositeChanges() *StoryBuilder {
	held := map[*access][]*access{}
	for _, read := range s.reads {
		held[read] = s.heldBy(read)
	}
	onlyIn := func(read, other *access) *access {
		if n := slices.IndexFunc(held[read], other.lacks); n >= 0 {
			return held[read][n]
		}
		if c, isCollection := read.key.object.(*collection); isCollection && read.key == other.key {
			if e, found := c.firstMissing(other, read); found && read.has(c.additionOf(e, read)) {
				return c.additionOf(e, read)
			}
		}
		return nil
	}
	for a1, a2 := range s.views {
		for b1, b2 := range s.views {
			if a1.observer() > b1.observer() || a1.Operation == b1.Operation {
				continue
			}
			x := onlyIn(a1, b2)
			y := onlyIn(b1, a2)
			if b2.lacks(x) && a2.lacks(y) && x.Operation != y.Operation {
				return s.tellOppositeChanges(side{a1, a2, x, y}, side{b1, b2, y, x})
			}
		}
	}
	return nil
}

func (s *scene) tellOppositeChanges(a, b side) *StoryBuilder {
	t := s.begin(divergence.OppositeOrders, a.ahead, a.behind, b.ahead, b.behind)
	t.watch(a.had.key, a.had.value())
	t.watch(b.had.key, b.had.value())
	t.summarize("%s saw %s and %s in opposite orders", t.both(a.ahead, b.ahead), t.change(a.had), t.change(b.had))
	t.say("Two changes were applied in opposite orders: %s, and %s.", t.change(a.had), t.change(b.had))
	var healed []*access
	for _, of := range []side{a, b} {
		t.cite(divergence.OtherWrite, of.had, "")
		t.cite(divergence.Conflicting, of.behind, "opposite order")
		t.cite(divergence.EarlierRead, of.ahead, "")
		if of.ahead == of.behind {
			t.say("At %s %s %s, so it got %s before %s.", t.when(of.ahead), t.who(of.ahead), t.had(of.ahead), t.bare(of.had), t.bare(of.lacked))
		} else {
			t.say("At %s %s %s, and at %s it still %s.", t.when(of.ahead), t.who(of.ahead), t.had(of.ahead), t.when(of.behind), t.had(of.behind))
		}
		switch r := recoveryOfChange(of.behind, of.lacked); {
		case r.isHealed:
			healed = append(healed, r.read)
		case r.read != nil && r.read.isFinal():
			t.Story.Outcome = divergence.Lasted
			t.cite(divergence.LastRead, r.read, "still lacks it")
		}
	}
	t.sayWhoseOrderIsWrong(a, b)
	switch {
	case len(healed) == 2:
		t.sayBothHealed([]*access{a.behind, b.behind}, healed, "By %s each had got the other change too.")
	case t.Story.Outcome == divergence.Lasted:
		t.say("This never healed: a change was still missing after the system had settled.")
	default:
		t.say(unknownOutcome)
	}
	t.Story.WhyNotLag = sameOrder
	return t
}

// sayWhoseOrderIsWrong blames the copy that had the later of two writes first, if their order is known and no split
// brain explains it. A write may be nil.
func (t *StoryBuilder) sayWhoseOrderIsWrong(a, b side) {
	if t.blameEitherSide(a, b) {
		return
	}
	for _, of := range []side{a, b} {
		if of.had != nil && of.lacked != nil && of.lacked.comesBefore(of.had) {
			t.culprit = of.behind
			t.Story.Blamed = of.behind.node()
			t.say("%s is wrong, since %s came first.", t.subject(of.behind), t.change(of.lacked))
			return
		}
	}
	t.say(blamesNeither)
}

// forkedLists finds two lists that have different elements in one place.
func (s *scene) forkedLists() *StoryBuilder {
	for a, b := range s.pairs {
		if s.Data != Lists || a.key != b.key || a.value().Kind() != histories.ListKind || b.value().Kind() != histories.ListKind {
			continue
		}
		ofA, _ := a.value().Elements()
		ofB, _ := b.value().Elements()
		for i := range min(len(ofA), len(ofB)) {
			if ofA[i] != ofB[i] {
				return s.tellForkedLists(a, b, ofA[i], ofB[i], i+1)
			}
		}
	}
	return nil
}

func (s *scene) tellForkedLists(a, b *access, x, y histories.Value, place int) *StoryBuilder {
	k := a.key
	lists := k.object.(*collection)
	t := s.begin(divergence.TwoValues, a, b)
	t.watch(k, x)
	t.watch(k, y)
	note := "differs"
	if lists.elementsOf(a)[y] && lists.elementsOf(b)[x] {
		t.Story.Kind = divergence.OppositeOrders
		note = "opposite order"
		t.summarize("%s had the elements %s and %s of %s in opposite orders", t.both(a, b), t.History.Label(x), t.History.Label(y), k.name())
		t.say("Two appends were applied in opposite orders.")
	} else {
		t.summarize("%s disagreed on whether element number %s of %s is %s or %s", t.both(a, b), strconv.Itoa(place), k.name(), t.History.Label(x), t.History.Label(y))
		t.say("One list went on in two ways.")
	}
	first := side{a, a, lists.additionOf(x, a), lists.additionOf(y, b)}
	second := side{b, b, first.lacked, first.had}
	for _, of := range []side{first, second} {
		t.cite(divergence.Conflicting, of.ahead, note)
		t.say("At %s %s %s.", t.when(of.ahead), t.who(of.ahead), t.had(of.ahead))
		if of.had != nil {
			t.cite(divergence.OtherWrite, of.had, "")
		}
	}
	t.sayWhoseOrderIsWrong(first, second)
	t.sayAgreement(a, b)
	t.Story.WhyNotLag = "A list that only lags is the beginning of the newer one."
	return t
}

// twoValuesOfVersion finds a version, an epoch or an offset with two values.
func (s *scene) twoValuesOfVersion() *StoryBuilder {
	all := slices.Concat(s.reads, s.writes)
	all = slices.DeleteFunc(all, func(a *access) bool { return !a.hasVersion() || a.Outcome == histories.Failed })
	for i, a := range all {
		for _, b := range all[:i] {
			if a.key == b.key && a.version == b.version && a.datum != b.datum {
				return s.tellTwoValuesOfVersion(s.asRead(a), s.asRead(b))
			}
		}
	}
	return nil
}

// rivalOfVersion is like twoValuesOfVersion, but looks beyond the proof. A verdict lists only a few proofs, so a later
// episode may have nothing but its read.
func (s *scene) rivalOfVersion() *StoryBuilder {
	for _, read := range slices.Backward(s.reads) {
		if !read.hasVersion() {
			continue
		}
		k := read.key
		isRival := func(e written.Entry) bool { return e.Version == read.version && e.Datum != read.datum }
		if n := slices.IndexFunc(k.writes, isRival); n >= 0 {
			return s.tellTwoValuesOfVersion(s.asRead(k.write(k.writes[n])), read)
		}
		if n := slices.IndexFunc(k.reads, isRival); n >= 0 {
			return s.tellTwoValuesOfVersion(k.read(k.reads[n]), read)
		}
	}
	return nil
}

// asRead returns the first read of the version that a write made, since that shows which copy held it. If there is none,
// or the access is a read, it returns the access itself.
func (s *scene) asRead(a *access) *access {
	if !a.isWrite {
		return a
	}
	for _, e := range invokedBetween(a.key.reads, a.Invoked, histories.Open) {
		if e.Datum != a.datum {
			continue
		}
		if read := a.key.read(e); read.version == a.version && s.isOnPath(read) {
			return read
		}
	}
	return a
}

func (s *scene) tellTwoValuesOfVersion(a, b *access) *StoryBuilder {
	if b.Completed < a.Completed {
		a, b = b, a
	}
	t := s.begin(divergence.TwoValues, a, b)
	number := strconv.FormatInt(a.version, 10)
	unit := "version"
	things := "values"
	x := t.History.Label(a.value())
	y := t.History.Label(b.value())
	leaderOfA, _, _ := a.leadership()
	leaderOfB, _, _ := b.leadership()
	if s.Data == Logs {
		unit = "offset"
		things = "messages"
	} else if leaderOfA != leaderOfB && leaderOfA != "" && leaderOfB != "" {
		unit = "epoch"
		things = "leaders"
		x = leaderOfA
		y = leaderOfB
	}
	t.summarize("%s %s of %s had two %s, %s and %s", unit, number, a.key.name(), things, x, y)
	t.say("There were two %s for %s %s of %s.", things, unit, number, a.key.name())
	for _, of := range []*access{a, b} {
		t.cite(divergence.Conflicting, of, "as "+unit+" "+number)
		if of.isWrite {
			t.say("%s.", t.acknowledged(of))
		} else {
			t.say("At %s %s %s.", t.when(of), t.who(of), t.had(of))
		}
	}
	if !t.blameEitherSide(sideOf(a), sideOf(b)) {
		t.say("Only one of them can be right.")
	}
	if s.Data == Logs && !a.isWrite && !b.isWrite {
		t.sayDelivered()
	} else if a.isWrite != b.isWrite || (!a.isWrite && a.observer() == b.observer()) {
		t.sayNewerVersion(a, b)
	} else {
		t.sayAgreement(a, b)
	}
	t.Story.WhyNotLag = "Copies that only lag agree on each " + unit + " that they have."
	return t
}

// sayNewerVersion ends the story of a version with two values, of which only one copy returned any. That has healed
// once the copy has a newer version, whichever value was right.
func (t *StoryBuilder) sayNewerVersion(a, b *access) {
	last := b
	if b.isWrite {
		last = a
	}
	isNewer := func(read *access) bool { return b.Precedes(read.Operation) && read.version > last.version }
	r := recoveryAfter(last, isNewer, func(read *access) bool { return !isNewer(read) })
	if t.Data == Logs || !r.isHealed {
		t.sayFinalAgreement(last)
		return
	}
	t.cite(divergence.HealedRead, r.read, "healed")
	t.say("By %s %s had moved on: it %s.", t.when(r.read), t.who(r.read), t.had(r.read))
	t.sayOtherKeys(t.recoveryOfOtherKeys(r.read, last))
}

// differentEnds finds two final reads of a register that returned different writes, both of which had long been known.
func (s *scene) differentEnds() *StoryBuilder {
	for a, b := range s.pairs {
		k := a.key
		if !a.isFinal() || !b.isFinal() || !areOtherWrites(a, b) || k.isOlder(a, b) || k.isOlder(b, a) {
			continue
		}
		if max(k.newestHeld(a).knownAt(), k.newestHeld(b).knownAt()) > min(a.Invoked, b.Invoked) {
			continue
		}
		t := s.begin(divergence.TwoValues, a, b)
		t.summarize("%s ended with different values of %s, %s and %s", t.both(a, b), k.name(), t.bare(a), t.bare(b))
		t.say("The copies still differed after the system had settled.")
		for _, read := range []*access{a, b} {
			t.cite(divergence.OtherWrite, k.newestHeld(read), "")
			t.cite(divergence.Conflicting, read, "differs at the end")
			t.say("At %s %s %s.", t.when(read), t.who(read), t.hadWith(read, k.newestHeld(read)))
		}
		if !t.blameEitherSide(sideOf(a), sideOf(b)) {
			t.say(blamesNeither)
		}
		t.Story.Outcome = divergence.Lasted
		t.Story.WhyNotLag = lagEnds
		return t
	}
	return nil
}
