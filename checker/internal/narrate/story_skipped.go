package narrate

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file has the story of a copy that has a later write but lacks an earlier one. A copy is one node
// as seen through one read path. A copy that only lags applies writes in order, so it cannot do this:
//
//	write x 1         missed
//	write y 2         later
//	n2 reads y 2      readOfLater
//	n2 reads x 0      wrong
//
// The words on the right are the names that the code uses for these four accesses. An access is one
// read or write of one key, so a transaction has one for each step. sb.cite records an access as
// evidence, with a note for its cell in the story's table.

// orderedReads yields pairs of reads of one copy in which the second should include every write
// that the first includes. There are three kinds of pairs:
//
//   - A read of a set, list or counter with itself, since one such read can have one write and lack
//     another.
//   - Reads of two different keys, one after the other.
//   - Reads of two different keys in one transaction.
//
// Reads of different keys are not paired on a read path that orders writes only within each key.
func (s *storyFinder) orderedReads(yield func(first, second *access) bool) {
	for _, a := range s.reads {
		if !s.holdsOneValue() && !yield(a, a) {
			return
		}
	}
	for a, b := range s.readPairs {
		areInOneTransaction := a.Operation == b.Operation && !b.isReadAgain()
		areSuccessive := a.observer() == b.observer() && a.Precedes(b.Operation)
		pathOrdersOnlyPerKey := a.F == histories.Read && s.isPerKey[a.Path]
		isOrdered := (areInOneTransaction || areSuccessive) && !pathOrdersOnlyPerKey
		if isOrdered && a.key != b.key && !yield(a, b) {
			return
		}
	}
}

// isReadAgain reports whether a later step of the same transaction read the key again, and so may
// have seen more writes.
func (a *access) isReadAgain() bool {
	for step, other := range a.key.stepsOf(a.Operation) {
		if step > a.step && !other.Changes() {
			return true
		}
	}
	return false
}

// findSkippedChange looks for a skipped write among the reads that show an anomaly, and returns its
// story, or nil. It is one of several patterns that Narrator.FindStory tries.
func (s *storyFinder) findSkippedChange() *StoryBuilder {
	for readOfLater, wrong := range s.orderedReads {
		// A transaction need not read from one snapshot. If it read the old value first, both
		// writes may have happened between its two reads.
		mayComeBetween := func(missed *access) bool {
			return readOfLater.Operation == wrong.Operation && wrong.step < readOfLater.step && missed.knownAt() > wrong.Invoked
		}
		lacked := slices.DeleteFunc(s.writesLackedBy(wrong), mayComeBetween)
		for _, later := range s.writesIncludedIn(readOfLater) {
			if n := slices.IndexFunc(lacked, func(missed *access) bool { return missed.comesBefore(later) }); n >= 0 {
				return s.buildSkippedChange(lacked[n], later, readOfLater, wrong)
			}
		}
	}
	return nil
}

// buildSkippedChange builds the story. Its parameters are explained at the top of this file.
func (s *storyFinder) buildSkippedChange(missed, later, readOfLater, wrong *access) *StoryBuilder {
	// If a split brain kept the write from this copy, the node that accepted the write is to blame.
	if split := findSplit(missed, wrong); split != nil {
		return s.buildSplitBrain(split, missed, wrong, later, readOfLater)
	}
	r := findRecoveryOfWrite(wrong, missed)
	sb := s.newStoryBuilder(divergence.Skipped, missed, later, readOfLater, wrong, r.read)
	sb.cite(divergence.MissedWrite, missed, "earlier change")
	sb.cite(divergence.OtherWrite, later, "later change")
	sb.blameRead(wrong, "skipped the earlier change")
	sb.cite(divergence.EarlierRead, readOfLater, "has the later change")
	sb.Story.Summary = sb.copyName(wrong) + " skipped " + sb.changeName(missed)
	finding := "had skipped the earlier change"
	if readOfLater.Operation == wrong.Operation && readOfLater != wrong {
		// Under read committed, the node may be right: it may have applied both writes between the two reads.
		sb.Story.Blamed = ""
		sb.Story.Summary = "a transaction of " + sb.Story.Summary
		finding = "lacked the earlier change in the same transaction"
	} else if s.noBrokerHadBefore(missed, later) {
		// No Kafka broker got the change, so this one is no more wrong than the others.
		sb.Story.Blamed = ""
		sb.Story.Summary = "no broker had got " + sb.changeName(missed) + " by " + sb.timeText(later)
		finding = "lacked the earlier change, which no broker had got"
	}
	sb.addWriteStep(words.Essential, missed, "")
	sb.describeHowKnown(missed, later)
	if readOfLater == wrong { // one read of a set, list or counter shows both facts
		sb.addWriteStep(words.Essential, later, "")
	} else {
		sb.addWriteStep(words.Detail, later, "")
		sb.addReadStep(words.Essential, readOfLater, "had a later change")
	}
	sb.addReadStep(words.Essential, wrong, finding)
	sb.describeRecovery(r)
	return sb
}
