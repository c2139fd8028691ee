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

// This file has the stories of a copy that never caught up. A copy is one node as seen through one
// read path.
//
//	write 1; write 2
//	the faults end, and the system has time to settle
//	read 1 at n2    a final read, which still lacks the write of 2
//
// findNeverCaughtUp handles reads that show which write they lack, as here. findLowFinalSum handles
// counters, whose sums often do not show that. Narrator.FindStory tries both on the reads of a
// proof, and each returns nil if its pattern does not match.

// findNeverCaughtUp looks for a final read that lacks a known write. It skips a copy that had the
// write earlier, because that copy went back, which is a different story.
func (s *storyFinder) findNeverCaughtUp() *StoryBuilder {
	for _, wrong := range slices.Backward(s.reads) {
		if !wrong.isFinal() {
			continue
		}
		missed := s.writeMissedBy(wrong)
		hasMissedWrite := func(read *access) bool { return read.has(missed) }
		if missed == nil || wrong.earlierRead(hasMissedWrite) != nil {
			continue
		}
		// If a split brain kept the write from this copy, the node that accepted the write is to blame.
		if split := findSplit(missed, wrong); split != nil {
			return s.buildSplitBrain(split, missed, wrong, nil, nil)
		}
		sb := s.newStoryBuilder(divergence.NeverCaughtUp, missed, wrong)
		// cite lists a read or write as evidence. Its last argument is a note for the story's table.
		sb.cite(divergence.MissedWrite, missed, "")
		sb.addWriteStep(words.Essential, missed, "")
		sb.describeHowKnown(missed, wrong)
		lacks := func(read *access) bool { return read.lacks(missed) }
		sb.describeStuckCopy(findRecoveryOfWrite(wrong, missed), sb.changeName(missed), "lacked that change", lacks)
		return sb
	}
	return nil
}

// maxOtherStuckNodes is how many further nodes a story names.
const maxOtherStuckNodes = 4

// describeStuckCopy tells of a final read that lacked something, which is r.wrong. The rest of r says
// whether the copy recovered afterwards. missedText names what the copy lacked, and finding is for the
// step of that read. lacksSame reports whether a read of another node lacks the same thing.
func (sb *StoryBuilder) describeStuckCopy(r recovery, missedText, finding string, lacksSame func(*access) bool) {
	wrong := r.wrong
	mayHaveRecovered := r.isHealed || r.read == nil // r.read is nil if the later reads are inconclusive
	failure := "never caught up"
	if mayHaveRecovered {
		failure = "did not catch up in time"
	}
	sb.blameRead(wrong, failure)
	sb.Story.Summary = sb.copyName(wrong) + " " + failure + " with " + missedText
	if mayHaveRecovered {
		sb.describeRecovery(r)
	} else {
		sb.Story.Outcome = divergence.Lasted
		finding += words.Prefixed(", like ", sb.citeOtherStuckNodes(wrong, lacksSame))
	}
	sb.addReadStep(words.Essential, wrong, finding)
}

// citeOtherStuckNodes cites the final reads that lacked the same thing as a wrong read, at other nodes
// on its path. It returns a list of these nodes, or "".
func (sb *StoryBuilder) citeOtherStuckNodes(wrong *access, lacks func(*access) bool) string {
	var others []string
	for _, read := range wrong.key.finalReads() {
		isOtherNamedNode := read.Node != wrong.Node && read.Node != 0
		isStuckToo := isOtherNamedNode && read.Path == wrong.Path && lacks(read)
		if isStuckToo && len(others) < maxOtherStuckNodes {
			sb.cite(divergence.WrongRead, read, "lacks the change too")
			others = append(others, read.node())
		}
	}
	return words.Nodes(others)
}

// findLowFinalSum looks for a final read of a counter that is below the sum of the acknowledged
// additions. After "add 1; add 1; add 1", a final read of 2 lacks an addition, although nobody can
// say which.
//
// There are two stories. If the checks found lost writes, and every final read of the counter is
// too low, the additions were lost. Otherwise this one copy never caught up.
func (s *storyFinder) findLowFinalSum() *StoryBuilder {
	for _, wrong := range slices.Backward(s.reads) {
		c, isCounter := wrong.key.semantics.(*counter)
		// A low sum proves nothing if a subtraction may still have been under way.
		if !isCounter || !wrong.isFinal() || c.mayFallAfter(s.finalReadsFrom) {
			continue
		}
		sum, lastAddition := c.sumAcknowledgedBy(s.finalReadsFrom)
		isShort := func(read *access) bool { return c.toInt(read.datum) < sum }
		isRight := func(read *access) bool { return !isShort(read) }
		if lastAddition == nil || isRight(wrong) {
			continue
		}
		total := strconv.FormatInt(sum, 10)
		sb := s.newStoryBuilder(divergence.NeverCaughtUp, lastAddition, wrong)
		sb.cite(divergence.OtherWrite, lastAddition, "")
		sb.addWriteStep(words.Essential, lastAddition, ", which brought the acknowledged sum to "+total)
		if !s.Losses.Any || wrong.key.anyFinalRead(isRight) {
			sb.describeStuckCopy(findRecovery(wrong, isRight, isShort), "the sum "+total+" of "+wrong.key.name(), "lacked additions", isShort)
			return sb
		}
		sb.Story.Kind = divergence.Lost
		sb.Story.Outcome = divergence.Lasted
		sb.Story.WhyNotLag = whyNotLag[divergence.Lost]
		sb.Story.Summary = fmt.Sprintf("%s ended at %s instead of %s", wrong.key.name(), sb.valueText(wrong), total)
		sb.cite(divergence.WrongRead, wrong, "lacks additions")
		sb.addReadStep(words.Essential, wrong, "lacked additions, as every final read did")
		return sb
	}
	return nil
}

// anyFinalRead reports whether fits returns true for some final read of the key.
func (k *keyView) anyFinalRead(fits func(*access) bool) bool {
	return slices.ContainsFunc(written.InvokedBetween(k.reads, k.finalReadsFrom+1, histories.Open), func(entry written.Entry) bool { return fits(k.readAccess(entry)) })
}
