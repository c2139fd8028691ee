package narrate

import (
	"slices"
	"strconv"

	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/english"
)

// This file has the stories of a copy that still lacks a write in a final read. A copy is one node
// as seen through one read path. Final reads are made at the end of the run, after the faults have
// ended and the system has had time to settle. The find functions are patterns that
// Narrator.FindStory tries on the reads of a proof. Each returns nil if it does not match.

// These sentences tell the reader why a story is more than lag.
const (
	lagEndsText         = "A copy that only lags catches up once the faults are over."
	lagLosesNothingText = "With mere lag, every acknowledged write arrives in the end."
)

// findNeverCaughtUp looks for a final read that lacks a known write. It skips a copy that had the
// write earlier, because that copy went back, which is a different story.
func (s *storyFinder) findNeverCaughtUp() *StoryBuilder {
	for _, wrong := range slices.Backward(s.reads) {
		if !wrong.isFinal() {
			continue
		}
		missed := s.writeMissedBy(wrong)
		if missed == nil || wrong.earlierRead(func(read *access) bool { return read.has(missed) }) != nil {
			continue
		}
		if split := findSplit(missed, wrong); split != nil {
			return s.buildSplitBrain(split, missed, wrong, nil, nil)
		}
		sb := s.newStoryBuilder(divergence.NeverCaughtUp, missed, wrong)
		sb.cite(divergence.MissedWrite, missed, "")
		lacks := func(read *access) bool { return read.lacks(missed) }
		r := findRecoveryOfWrite(wrong, missed)
		sb.describeStuckCopy(r, sb.changeName(missed), sb.readPhraseWithout(wrong, missed), lacks)
		sb.describeHowKnown(missed, wrong)
		sb.describePeer(findPeerRead(wrong, func(read *access) bool { return read.has(missed) }))
		return sb
	}
	return nil
}

// maxOtherStuckNodes is how many further nodes a story names.
const maxOtherStuckNodes = 4

// describeStuckCopy blames the copy whose final read r.wrong lacked something. missed names what it
// lacked, and had is the phrase for what it returned. lacks reports whether a read of another node
// lacks the same thing.
func (sb *StoryBuilder) describeStuckCopy(r recovery, missed, had string, lacks func(*access) bool) {
	wrong := r.wrong
	did := "never caught up"
	if r.isHealed || r.read == nil {
		did = "did not catch up in time"
	}
	sb.blameRead(wrong, did)
	sb.setSummary("%s %s with %s", sb.copyName(wrong), did, missed)
	sb.addSentence("%s %s.", sb.copyAsSubject(wrong), did)
	sb.addSentence("At %s, after the system had settled, it %s.", sb.timeText(wrong), had)
	sb.Story.WhyNotLag = lagEndsText
	if r.isHealed || r.read == nil {
		sb.describeRecovery(r)
		return
	}
	sb.Story.Outcome = divergence.Lasted
	sb.describeOtherStuckNodes(wrong, lacks)
}

// describeOtherStuckNodes names the other nodes on the wrong read's path whose final reads lacked
// the same thing.
func (sb *StoryBuilder) describeOtherStuckNodes(wrong *access, lacks func(*access) bool) {
	var others []string
	for _, read := range wrong.key.finalReads() {
		if read.Path == wrong.Path && read.Node != wrong.Node && read.Node != 0 && lacks(read) && len(others) < maxOtherStuckNodes {
			sb.cite(divergence.WrongRead, read, "lacks the change too")
			others = append(others, sb.copyName(read))
		}
	}
	if len(others) > 0 {
		slices.Sort(others)
		sb.addSentence("%s lacked it too.", english.List(others))
	}
}

// findLowFinalSum looks for a final read of a counter that is below the sum of the acknowledged
// additions. It is needed because a sum often does not show which additions it lacks. The story is a
// loss if the checks found one and every final read is too low. Otherwise the copy never caught up.
func (s *storyFinder) findLowFinalSum() *StoryBuilder {
	for _, wrong := range slices.Backward(s.reads) {
		c, isCounter := wrong.key.semantics.(*counter)
		if !isCounter || !wrong.isFinal() || c.mayFallAfter(s.finalReadsFrom) {
			continue
		}
		sum, last := c.sumAcknowledgedBy(s.finalReadsFrom)
		isShort := func(read *access) bool { return c.toInt(read.datum) < sum }
		isRight := func(read *access) bool { return !isShort(read) }
		if last == nil || isRight(wrong) {
			continue
		}
		total := strconv.FormatInt(sum, 10)
		sb := s.newStoryBuilder(divergence.NeverCaughtUp, last, wrong)
		sb.cite(divergence.OtherWrite, last, "")
		had := sb.readPhrase(wrong) + ", although the additions acknowledged by " + sb.timeText(last) + " make " + total
		if !s.Losses.Any || wrong.key.anyFinalRead(isRight) {
			sb.describeStuckCopy(findRecovery(wrong, isRight, isShort), "the sum "+total+" of "+wrong.key.name(), had, isShort)
			sb.describePeer(findPeerRead(wrong, isRight))
			return sb
		}
		sb.Story.Kind = divergence.Lost
		sb.Story.Outcome = divergence.Lasted
		sb.Story.WhyNotLag = lagLosesNothingText
		sb.cite(divergence.WrongRead, wrong, "lacks additions")
		sb.setSummary("%s ended at %s instead of %s", wrong.key.name(), sb.valueText(wrong), total)
		sb.addSentence("Acknowledged additions were lost.")
		sb.addSentence("At %s, after the system had settled, %s %s.", sb.timeText(wrong), sb.copyName(wrong), had)
		sb.addSentence("No final read had them all.")
		return sb
	}
	return nil
}

func (k *keyView) anyFinalRead(fits func(*access) bool) bool {
	return slices.ContainsFunc(invokedBetween(k.reads, k.finalReadsFrom+1, histories.Open), func(entry written.Entry) bool { return fits(k.readAccess(entry)) })
}
