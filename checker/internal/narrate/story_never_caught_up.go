package narrate

import (
	"slices"
	"strconv"

	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/english"
)

const (
	lagEndsText         = "A copy that only lags catches up once the faults are over."
	lagLosesNothingText = "With mere lag, every acknowledged write arrives in the end."
)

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

// describeStuckCopy tells of a copy that lacked something in a final read, and of the others on its path that did too.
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

// describeOtherStuckNodes names the other nodes on the path of a wrong read whose final reads lacked the same.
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

// findLowFinalSum is neverCaughtUp and lostWrite for a counter whose sum does not show which additions it lacks.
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
