package narrate

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file explains to the user how two copies of the data contradict each other, where either may be
// the right one. A copy is one node as seen through one read path, and access.observer identifies it.
//
// A check has already found a witness, which is a few operations that show the violation. s.reads and
// s.writes are its reads and writes. Narrator.FindStory tries these patterns on them:
//
//	findOppositeValues        n1 reads 1 and then 2, but n2 reads 2 and then 1
//	findOppositeChanges       n1 has write A without B, but n2 has B without A
//	findForkedLists           n1 reads [1 2], but n2 reads [1 3]
//	findVersionConflict       version 7 is "a" at n1, but "b" at n2
//	findDifferentFinalValues  n1 reads 1 and n2 reads 2, after the system has settled
//
// Each returns nil if it does not match. Otherwise it returns a story, which consists of steps
// and a table of evidence. sb.cite puts an access (one read or write of one key) into that table,
// with a note for its cell.

// findOppositeValues looks for one copy of a register that returned x and then y, and another copy
// that returned y and then x.
func (s *storyFinder) findOppositeValues() *StoryBuilder {
	// a1 and a2 are two reads of one copy, in order. b1 and b2 are two reads of the other copy.
	for a1, a2 := range s.successiveReads {
		for b1, b2 := range s.successiveReads {
			if a1.observer() >= b1.observer() { // examine each pair of different copies only once
				continue
			}
			areOpposite := returnDifferentWrites(a1, a2) && returnSameWrite(a1, b2) && returnSameWrite(a2, b1)
			if !areOpposite {
				continue
			}
			k := a1.key
			sb := s.newStoryBuilder(divergence.OppositeOrders, a1, a2, b1, b2)
			sb.Story.Summary = fmt.Sprintf("%s saw the changes of %s to %s and to %s in opposite orders", sb.bothCopyNames(a1, b1), k.name(), sb.valueText(a1), sb.valueText(a2))
			for _, reads := range [][2]*access{{a1, a2}, {b1, b2}} {
				sb.cite(divergence.OtherWrite, k.newestWriteIn(reads[0]), "")
				sb.cite(divergence.EarlierRead, reads[0], "")
				sb.cite(divergence.Conflicting, reads[1], "opposite order")
				sb.addReadStep(words.Essential, reads[0], "")
				sb.addReadStep(words.Essential, reads[1], "had got "+sb.valueText(reads[1])+" after "+sb.valueText(reads[0]))
			}
			sb.describeAgreement(a2, b2)
			return sb
		}
	}
	return nil
}

// conflictSide is one of two copies that applied two writes in opposite orders. This copy applied
// includedWrite first: firstRead included that write, and secondRead still lacked missedWrite. The
// two reads may be the same read. For the other copy, the two writes swap roles.
type conflictSide struct{ firstRead, secondRead, includedWrite, missedWrite *access }

// findOppositeChanges looks for two copies that each had a write which the other still lacked:
//
//	n1 reads x 1, and then y 0
//	n2 reads y 1, and then x 0
func (s *storyFinder) findOppositeChanges() *StoryBuilder {
	includedWrites := map[*access][]*access{}
	for _, read := range s.reads {
		includedWrites[read] = s.writesIncludedIn(read)
	}
	// onlyIn returns a write that read includes and other lacks, or nil.
	onlyIn := func(read, other *access) *access {
		if n := slices.IndexFunc(includedWrites[read], other.lacks); n >= 0 {
			return includedWrites[read][n]
		}
		// writesIncludedIn returns only a few writes of each read, so the search above may overlook
		// one. Two reads of the same set or list can also be compared element by element.
		if c, isCollection := read.key.semantics.(*collection); isCollection && read.key == other.key {
			if e, found := c.firstMissingElement(other, read); found && read.has(c.additionOf(e, read)) {
				return c.additionOf(e, read)
			}
		}
		return nil
	}
	// a1 and a2 are reads of one copy, where a2 should include every write that a1 includes. b1 and
	// b2 are such reads of the other copy.
	for a1, a2 := range s.orderedReads {
		for b1, b2 := range s.orderedReads {
			if a1.observer() > b1.observer() || a1.Operation == b1.Operation {
				continue // skip the mirror image of a pair, and an operation paired with itself
			}
			onlyAtA := onlyIn(a1, b2)
			onlyAtB := onlyIn(b1, a2)
			// Each copy must lack the other's write. The method lacks returns false if onlyIn found no
			// write. The writes must also be of different transactions, or they have no order to
			// disagree about.
			if b2.lacks(onlyAtA) && a2.lacks(onlyAtB) && onlyAtA.Operation != onlyAtB.Operation {
				return s.buildOppositeChanges(conflictSide{a1, a2, onlyAtA, onlyAtB}, conflictSide{b1, b2, onlyAtB, onlyAtA})
			}
		}
	}
	return nil
}

// buildOppositeChanges builds the story of two copies that applied two writes in opposite orders.
func (s *storyFinder) buildOppositeChanges(a, b conflictSide) *StoryBuilder {
	sb := s.newStoryBuilder(divergence.OppositeOrders, a.firstRead, a.secondRead, b.firstRead, b.secondRead)
	sb.highlightElement(a.includedWrite.key, a.includedWrite.value())
	sb.highlightElement(b.includedWrite.key, b.includedWrite.value())
	sb.Story.Summary = fmt.Sprintf("%s saw %s and %s in opposite orders", sb.bothCopyNames(a.firstRead, b.firstRead), sb.changeName(a.includedWrite), sb.changeName(b.includedWrite))
	var healed []*access
	var stillWrong *access
	for _, side := range []conflictSide{a, b} {
		sb.cite(divergence.OtherWrite, side.includedWrite, "")
		sb.cite(divergence.Conflicting, side.secondRead, "opposite order")
		sb.cite(divergence.EarlierRead, side.firstRead, "")
		sb.addWriteStep(words.Detail, side.includedWrite, "")
		if side.firstRead == side.secondRead {
			sb.addReadStep(words.Essential, side.firstRead, "had got "+sb.valueText(side.includedWrite)+" before "+sb.valueText(side.missedWrite))
		} else {
			sb.addReadStep(words.Essential, side.firstRead, "")
			sb.addReadStep(words.Essential, side.secondRead, "still lacked "+sb.changeName(side.missedWrite))
		}
		// Find out whether this copy got the missed write later, or still lacked it in a final read.
		if r := findRecoveryOfWrite(side.secondRead, side.missedWrite); r.isHealed {
			healed = append(healed, r.read)
		} else if r.read != nil && r.read.isFinal() {
			stillWrong = r.read
		}
	}
	sb.blameWrongOrder(a, b)
	switch {
	case len(healed) == 2:
		slices.SortFunc(healed, byCompletion)
		sb.cite(divergence.HealedRead, healed[0], "healed")
		sb.describeHealing(healed[1], "had got the other change too, like "+sb.copyName(healed[0]), a.secondRead, b.secondRead)
	case stillWrong == a.secondRead || stillWrong == b.secondRead:
		sb.Story.Outcome = divergence.Lasted
	case stillWrong != nil:
		sb.describeStillWrong(stillWrong, "still lacked the other change", "still lacks it")
	}
	return sb
}

// blameWrongOrder says which of two copies is wrong, if that is known. If a split brain explains the
// conflict, blameEitherSide blames the node that was split off. Otherwise, if the true order of the
// two writes is known, the copy that applied the later write first is wrong. The writes of a side
// may be nil.
func (sb *StoryBuilder) blameWrongOrder(a, b conflictSide) {
	if sb.blameEitherSide(a, b) {
		return
	}
	for _, side := range []conflictSide{a, b} {
		if side.includedWrite != nil && side.missedWrite != nil && side.missedWrite.comesBefore(side.includedWrite) {
			sb.blamedAccess = side.secondRead
			sb.Story.Blamed = side.secondRead.node()
			sb.addStepOfCopy(words.Ending, side.secondRead, "was wrong, since "+sb.changeName(side.missedWrite)+" came first")
			return
		}
	}
}

// findForkedLists looks for two reads of a list that have different elements at the same index.
func (s *storyFinder) findForkedLists() *StoryBuilder {
	for a, b := range s.readPairs {
		if s.Data != Lists || a.key != b.key {
			continue
		}
		if a.value().Kind() != histories.ListKind || b.value().Kind() != histories.ListKind {
			continue
		}
		ofA, _ := a.value().Elements()
		ofB, _ := b.value().Elements()
		for i := range min(len(ofA), len(ofB)) {
			if ofA[i] != ofB[i] {
				return s.buildForkedLists(a, b, ofA[i], ofB[i], i+1)
			}
		}
	}
	return nil
}

// buildForkedLists builds the story of the reads a and b, which have the elements x and y at the
// same place, counted from 1.
func (s *storyFinder) buildForkedLists(a, b *access, x, y histories.Value, place int) *StoryBuilder {
	k := a.key
	lists := k.semantics.(*collection)
	sb := s.newStoryBuilder(divergence.TwoValues, a, b)
	sb.highlightElement(k, x)
	sb.highlightElement(k, y)
	note := "differs"
	if lists.elementsOf(a)[y] && lists.elementsOf(b)[x] {
		sb.Story.Kind = divergence.OppositeOrders
		sb.Story.WhyNotLag = whyNotLag[divergence.OppositeOrders]
		note = "opposite order"
		sb.Story.Summary = fmt.Sprintf("%s had the elements %s and %s of %s in opposite orders", sb.bothCopyNames(a, b), sb.History.Label(x), sb.History.Label(y), k.name())
	} else {
		sb.Story.Summary = fmt.Sprintf("%s disagreed on whether element number %d of %s is %s or %s", sb.bothCopyNames(a, b), place, k.name(), sb.History.Label(x), sb.History.Label(y))
	}
	first := conflictSide{a, a, lists.additionOf(x, a), lists.additionOf(y, b)}
	second := conflictSide{b, b, first.missedWrite, first.includedWrite}
	for _, side := range []conflictSide{first, second} {
		sb.cite(divergence.Conflicting, side.firstRead, note)
		sb.addReadStep(words.Essential, side.firstRead, "")
		if side.includedWrite != nil {
			sb.cite(divergence.OtherWrite, side.includedWrite, "")
			sb.addWriteStep(words.Detail, side.includedWrite, "")
		}
	}
	sb.blameWrongOrder(first, second)
	sb.describeAgreement(a, b)
	return sb
}

// findVersionConflict looks for two accesses that have different values for one version, epoch or offset.
func (s *storyFinder) findVersionConflict() *StoryBuilder {
	all := slices.Concat(s.reads, s.writes)
	all = slices.DeleteFunc(all, func(a *access) bool { return !a.hasVersion() || a.Outcome == histories.Failed })
	for i, a := range all {
		for _, b := range all[:i] {
			if a.key == b.key && a.version == b.version && a.datum != b.datum {
				return s.buildVersionConflict(s.firstReadOfVersion(a), s.firstReadOfVersion(b))
			}
		}
	}
	return nil
}

// findVersionConflictInHistory is like findVersionConflict, but searches the whole history for the
// second access. A verdict lists only a few witnesses, so the witness of a later conflict may be just
// one read.
func (s *storyFinder) findVersionConflictInHistory() *StoryBuilder {
	for _, read := range slices.Backward(s.reads) {
		if !read.hasVersion() {
			continue
		}
		k := read.key
		conflicts := func(e written.Entry) bool { return e.Version == read.version && e.Datum != read.datum }
		if n := slices.IndexFunc(k.writes, conflicts); n >= 0 {
			return s.buildVersionConflict(s.firstReadOfVersion(k.writeAccess(k.writes[n])), read)
		}
		if n := slices.IndexFunc(k.reads, conflicts); n >= 0 {
			return s.buildVersionConflict(k.readAccess(k.reads[n]), read)
		}
	}
	return nil
}

// firstReadOfVersion replaces a write by the first read that returned its value and version, since a
// read shows which copy held them. If there is no such read, or the access is a read, it returns the
// access itself.
func (s *storyFinder) firstReadOfVersion(a *access) *access {
	if !a.isWrite {
		return a
	}
	for _, e := range written.InvokedBetween(a.key.reads, a.Invoked, histories.Open) {
		if e.Datum != a.datum {
			continue
		}
		if read := a.key.readAccess(e); read.version == a.version && s.isOnPath(read) {
			return read
		}
	}
	return a
}

// buildVersionConflict builds the story of two accesses that have different values for one version.
// In a log, the version is called an offset. If the values name Kafka's leaders, it is an epoch.
func (s *storyFinder) buildVersionConflict(a, b *access) *StoryBuilder {
	if b.Completed < a.Completed {
		a, b = b, a
	}
	sb := s.newStoryBuilder(divergence.TwoValues, a, b)
	number := strconv.FormatInt(a.version, 10)
	unit := "version"
	pluralNoun := "values"
	textOfA := sb.History.Label(a.value())
	textOfB := sb.History.Label(b.value())
	leaderOfA, _, _ := a.leaderAndEpoch()
	leaderOfB, _, _ := b.leaderAndEpoch()
	if a.isMessage() {
		unit = "offset"
		pluralNoun = "messages"
	} else if leaderOfA != leaderOfB && leaderOfA != "" && leaderOfB != "" {
		unit = "epoch"
		pluralNoun = "leaders"
		textOfA = leaderOfA
		textOfB = leaderOfB
	}
	sb.Story.Summary = fmt.Sprintf("%s %s of %s had two %s, %s and %s", unit, number, a.key.name(), pluralNoun, textOfA, textOfB)
	remark := "" // leaders and messages are told with their epoch or offset anyway
	if s.Data == Registers && !a.isMessage() {
		remark = ", as version " + number
	}
	for _, side := range []*access{a, b} {
		sb.cite(divergence.Conflicting, side, "as "+unit+" "+number)
		if side.isWrite {
			sb.addWriteStep(words.Essential, side, remark)
		} else {
			sb.addStepOfCopy(words.Essential, side, sb.readPhrase(side)+remark)
		}
	}
	sb.blameEitherSide(sideOf(a), sideOf(b))
	switch areBothReads := !a.isWrite && !b.isWrite; {
	case s.Data == Logs && areBothReads: // a delivery cannot be taken back
		sb.Story.Outcome = divergence.Lasted
	case areBothReads && a.observer() != b.observer():
		sb.describeAgreement(a, b)
	case s.Data != Logs:
		sb.describeNewerVersion(a, b)
	}
	return sb
}

// describeNewerVersion ends the story of a version conflict that involves the reads of at most one
// copy. The conflict has healed once that copy returns a newer version, whichever value was right.
// The access b is the one that ended later.
func (sb *StoryBuilder) describeNewerVersion(a, b *access) {
	lastRead := b
	if b.isWrite {
		lastRead = a
	}
	isNewer := func(read *access) bool { return b.Precedes(read.Operation) && read.version > lastRead.version }
	r := findRecovery(lastRead, isNewer, func(read *access) bool { return !isNewer(read) })
	if r.isHealed && !lastRead.isWrite {
		sb.describeHealing(r.read, "had moved on", lastRead)
	}
}

// findDifferentFinalValues looks for two reads of a register that returned different writes after
// the system had settled. It skips a pair in which one value is known to be older, since that is a
// stale copy and not a conflict.
func (s *storyFinder) findDifferentFinalValues() *StoryBuilder {
	for a, b := range s.readPairs {
		k := a.key
		if !a.isFinal() || !b.isFinal() || !returnDifferentWrites(a, b) {
			continue
		}
		if k.isOlder(a, b) || k.isOlder(b, a) {
			continue
		}
		if max(k.newestWriteIn(a).knownAt(), k.newestWriteIn(b).knownAt()) > min(a.Invoked, b.Invoked) {
			continue // a write may still have been under way during the reads
		}
		sb := s.newStoryBuilder(divergence.TwoValues, a, b)
		sb.Story.Summary = fmt.Sprintf("%s ended with different values of %s, %s and %s", sb.bothCopyNames(a, b), k.name(), sb.valueText(a), sb.valueText(b))
		for _, read := range []*access{a, b} {
			sb.cite(divergence.OtherWrite, k.newestWriteIn(read), "")
			sb.cite(divergence.Conflicting, read, "differs at the end")
			sb.addWriteStep(words.Detail, k.newestWriteIn(read), "")
			sb.addReadStep(words.Essential, read, "")
		}
		sb.blameEitherSide(sideOf(a), sideOf(b))
		sb.RestsOnFinalReads = true
		sb.Story.Outcome = divergence.Lasted
		return sb
	}
	return nil
}
