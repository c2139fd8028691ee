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

// buildSplitBrain builds the story of the read victim, which lacks the write missed because of a split.
//
// A missing write alone could be lag. So later is a later write, and ahead is a read at the victim's
// node that has it. Both are nil if victim was read after the system had settled, which rules out lag.
func (s *storyFinder) buildSplitBrain(split *Split, missed, victim, later, ahead *access) *StoryBuilder {
	sb := s.newStoryBuilder(divergence.SplitBrain, missed, missed.proofOfEffect(), victim, later, ahead)
	sb.cite(divergence.MissedWrite, missed, "only on the side of "+missed.node())
	sb.setSummary("%s %s %s %s, and the other nodes went on without it", words.Node(missed.node()), missed.acceptanceVerb(), sb.changeName(missed), split.shortReason())
	sb.addSentence("There was a split brain.")
	sb.blameSplit(split, missed)
	sb.addSentence("The other nodes went on without that change.")
	if ahead != nil {
		sb.cite(divergence.OtherWrite, later, "later change")
		sb.cite(divergence.EarlierRead, ahead, "has the later change")
		sb.addSentence("At %s %s %s.", sb.timeText(ahead), sb.copyName(ahead), sb.readPhraseWith(ahead, later))
	}
	if victim != ahead {
		sb.cite(divergence.EarlierRead, victim, "lacks the change")
		sb.addSentence("At %s %s still %s.", sb.timeText(victim), sb.copyName(victim), sb.readPhrase(victim))
	}
	switch r := findRecoveryOfWrite(victim, missed); {
	case missed.isInNoFinalRead():
		sb.Story.Outcome = divergence.Lasted
		sb.addSentence("No node had the change after the system had settled.")
	case r.isHealed, r.read != nil && r.read.isFinal():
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
	shown := write.proofOfEffect()
	sb.cite(divergence.EarlierRead, shown, "")
	sb.addSentence("%s held %s %s: at %s %s %s.", sb.copyAsSubject(write), sb.changeName(write), split.fullReason(), sb.timeText(shown), sb.copyName(shown), sb.readPhrase(shown))
}

// blameEitherSide is for two conflicting accesses. If a split kept the write of just one side from
// the other nodes, it blames the node that accepted that write, and returns true. Otherwise it
// changes nothing. The write of a side, its field had, may be nil.
func (sb *StoryBuilder) blameEitherSide(a, b conflictSide) bool {
	splitOfA := findSplit(a.includedWrite, b.secondRead)
	splitOfB := findSplit(b.includedWrite, a.secondRead)
	if splitOfA != nil && splitOfB != nil {
		if splitOfA.Fault != splitOfB.Fault || splitOfA.wasCutOff == splitOfB.wasCutOff {
			return false
		}
		// One write was accepted during the partition and one after it. The node may only have
		// forwarded the second, so the first is blamed.
		if !splitOfA.wasCutOff {
			splitOfA = nil
		}
	}
	split := splitOfA
	if split == nil {
		split = splitOfB
		a = b
	}
	if split == nil {
		return false
	}
	sb.blamedAccess = a.secondRead
	sb.cite(divergence.OtherWrite, a.includedWrite, "")
	sb.addSentence("The cause was a split brain.")
	sb.blameSplit(split, a.includedWrite)
	return true
}

// sideOf pairs an access to a register with the write whose value it has, for blameEitherSide.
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
