package narrate

import (
	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// This file writes the sentences about a split brain, in which a node accepted a write although it
// was cut off or had been replaced as leader. The other stories switch to them when findSplit
// (split.go) says that such a write explains the anomaly. The node that accepted the write is then
// blamed, and not the healthy nodes that lack it.
//
// An access is one read or write of one key. sb.cite records an access as evidence, with a note for
// its cell in the story's table. A write's proofOfEffect is the first access to show that it took
// effect: a read of its value, or the write itself once it is acknowledged.

// buildSplitBrain builds the story of a read (victim) that lacks a write (missed) because of a split.
//
// A missing write alone could be lag. To rule that out, the story shows that the victim's node
// already had a later write (later), which it returned in readOfLater. Both are nil if the victim was
// read at the end of the run, after the system had settled, since that rules out lag too.
func (s *storyFinder) buildSplitBrain(split *Split, missed, victim, later, readOfLater *access) *StoryBuilder {
	sb := s.newStoryBuilder(divergence.SplitBrain, missed, missed.proofOfEffect(), victim, later, readOfLater)
	sb.cite(divergence.MissedWrite, missed, "only on the side of "+missed.node())
	sb.setSummary("%s %s %s %s, and the other nodes went on without it", words.Node(missed.node()), missed.acceptanceVerb(), sb.changeName(missed), split.shortReason())
	sb.addSentence("There was a split brain.")
	sb.blameSplit(split, missed)
	sb.addSentence("The other nodes went on without that change.")
	if readOfLater != nil {
		sb.cite(divergence.OtherWrite, later, "later change")
		sb.cite(divergence.EarlierRead, readOfLater, "has the later change")
		sb.addSentence("At %s %s %s.", sb.timeText(readOfLater), sb.copyName(readOfLater), sb.readPhraseWith(readOfLater, later))
	}
	if victim != readOfLater {
		sb.cite(divergence.EarlierRead, victim, "lacks the change")
		sb.addSentence("At %s %s still %s.", sb.timeText(victim), sb.copyName(victim), sb.readPhrase(victim))
	}
	switch r := findRecoveryOfWrite(victim, missed); {
	case missed.isInNoFinalRead():
		sb.Story.Outcome = divergence.Lasted
		sb.addSentence("No node had the change after the system had settled.")
	case r.isHealed, r.read != nil && r.read.isFinal(): // the victim got the write, or lacked it to the end
		sb.describeRecovery(r)
	default:
		sb.addSentence(unknownOutcomeText)
	}
	sb.Story.WhyNotLag = "With mere lag, every node gets all changes, in the same order."
	return sb
}

// blameSplit blames the node that accepted a write during a split, and adds a sentence about the write.
func (sb *StoryBuilder) blameSplit(split *Split, write *access) {
	sb.Split = split
	sb.Story.Blamed = write.node()
	if write.Outcome == histories.Happened {
		sb.addSentence("%s %s.", sb.acknowledgementText(write), split.fullReason())
		return
	}
	proof := write.proofOfEffect()
	sb.cite(divergence.EarlierRead, proof, "")
	sb.addSentence("%s held %s %s: at %s %s %s.", sb.copyAsSubject(write), sb.changeName(write), split.fullReason(), sb.timeText(proof), sb.copyName(proof), sb.readPhrase(proof))
}

// blameEitherSide is for two copies that conflict. Each side has a write that its copy included (or
// nil), and a read of that copy which conflicts with the other side's write. If a split kept just one
// of the two writes from the other nodes, it blames the node that accepted that write, and returns
// true. Otherwise it changes nothing.
func (sb *StoryBuilder) blameEitherSide(a, b conflictSide) bool {
	splitOfA := findSplit(a.includedWrite, b.secondRead)
	splitOfB := findSplit(b.includedWrite, a.secondRead)
	if splitOfA != nil && splitOfB != nil {
		if splitOfA.Fault != splitOfB.Fault || splitOfA.wasCutOff == splitOfB.wasCutOff {
			return false // there is no reason to blame one write more than the other
		}
		// One write was accepted during the partition and one after it. The node may only have
		// forwarded the second, so the first is blamed.
		if !splitOfA.wasCutOff {
			splitOfA = nil
		}
	}
	split := splitOfA
	blamed := a
	if split == nil {
		split = splitOfB
		blamed = b
	}
	if split == nil {
		return false
	}
	sb.blamedAccess = blamed.secondRead
	sb.cite(divergence.OtherWrite, blamed.includedWrite, "")
	sb.addSentence("The cause was a split brain.")
	sb.blameSplit(split, blamed.includedWrite)
	return true
}

// sideOf pairs an access to a register with the write whose value it has, for blameEitherSide. For a
// log it sets no write, since stories about logs do not blame splits.
func sideOf(a *access) conflictSide {
	if a.key.Data == Logs {
		return conflictSide{secondRead: a}
	}
	return conflictSide{secondRead: a, includedWrite: a.key.newestWriteIn(a)}
}

// shortReason returns a clause that says why the node should not have accepted the write.
func (s *Split) shortReason() string {
	if s.wasCutOff {
		return "while it was cut off"
	}
	return "after " + words.Node(s.successor) + " had taken over"
}

// fullReason is like shortReason, but gives both reasons if both apply.
func (s *Split) fullReason() string {
	if s.wasCutOff && s.successor != "" {
		return s.shortReason() + ", and after " + words.Node(s.successor) + " had taken over"
	}
	return s.shortReason()
}

// acceptanceVerb returns the verb for what a node did with a write that is known to have taken effect. Without
// an acknowledgement, the history shows only that the node held the write, not when it applied it.
func (a *access) acceptanceVerb() string {
	if a.Outcome == histories.Happened {
		return "acknowledged"
	}
	return "held"
}
