package narrate

import (
	"fmt"

	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file explains anomalies that a split brain caused:
//
//	n1 is cut off, and n2 takes over
//	write x 1 at n1
//	write y 2 at n2
//	n2 reads y 2, and then x 0
//
// n2 seems to have skipped a change. But n1 should never have accepted the write of x, so the
// explanation (the story) blames n1. findSplit in split.go recognizes such a write, and returns a
// Split with the fault that isolated its node. This file writes the steps.
//
// An access is one read or write of one key. sb.cite records an access as evidence, with a note for its
// cell in the story's table.

// buildSplitBrain builds the story of a write that the other nodes never got. In the example above,
// missed is the write of x, and lackingRead is the read of x.
//
// A missing write alone could be lag. To rule that out, the story shows that the same node already had a
// later write. In the example, later is the write of y, and readOfLater is the read of y. Both are nil
// if lackingRead came after the system had settled, since that rules out lag too.
func (s *storyFinder) buildSplitBrain(split *Split, missed, lackingRead, later, readOfLater *access) *StoryBuilder {
	sb := s.newStoryBuilder(divergence.SplitBrain, missed, missed.proofOfEffect(), lackingRead, later, readOfLater)
	sb.cite(divergence.MissedWrite, missed, "only on the side of "+missed.node())
	sb.RestsOnFinalReads = later == nil
	sb.Story.Summary = fmt.Sprintf("%s %s %s %s, and the other nodes went on without it", words.Node(missed.node()), missed.acceptanceVerb(), sb.changeName(missed), split.shortReason())
	sb.blameSplit(split, missed)
	if readOfLater != nil {
		sb.cite(divergence.OtherWrite, later, "later change")
		sb.cite(divergence.EarlierRead, readOfLater, "has the later change")
		sb.addWriteStep(words.Detail, later, "")
	}
	if readOfLater != nil && readOfLater != lackingRead {
		sb.addReadStep(words.Essential, readOfLater, "had a later change")
	}
	sb.cite(divergence.EarlierRead, lackingRead, "lacks the change")
	finding := "had gone on without " + sb.changeName(missed)
	switch r := findRecoveryOfWrite(lackingRead, missed); {
	case missed.isInNoFinalRead():
		sb.Story.Outcome = divergence.Lasted
		finding += ", which no final read had"
	case r.isHealed, r.read != nil && r.read.isFinal(): // the node got the write, or lacked it to the end
		sb.describeRecovery(r)
	}
	sb.addReadStep(words.Essential, lackingRead, finding)
	return sb
}

// blameSplit blames the node that accepted a write during a split, and adds the steps of the fault and the write.
func (sb *StoryBuilder) blameSplit(split *Split, write *access) {
	sb.Split = split
	sb.Story.Blamed = write.node()
	sb.Steps = append(sb.Steps, split.Fault.Step(sb.History.Nodes))
	if write.Outcome == histories.Happened {
		sb.addWriteStep(words.Essential, write, " "+split.fullReason())
		return
	}
	// The write was never acknowledged, so cite the first read that shows that it took effect.
	proof := write.proofOfEffect()
	sb.cite(divergence.EarlierRead, proof, "")
	predicate := fmt.Sprintf("held %s %s: %s %s", sb.changeName(write), split.fullReason(), sb.copyName(proof), sb.readPhrase(proof))
	sb.Steps = append(sb.Steps, words.NewStep(words.Essential, sb.instantOf(proof), words.Node(write.node()), predicate))
}

// blameEitherSide checks whether a split brain explains why two nodes disagree. For example, n1 returns
// 1 and n2 returns 2 for the same version of a key, and n1 accepted the write of 1 while it was cut off.
//
// a and b describe the two nodes. For n1, the field includedWrite is the write of 1, and may be nil
// if that write is not known. The field secondRead is n1's read of 1, which conflicts with the write
// that n2 had.
//
// If a split kept one of the two writes from the other node, blameEitherSide blames the node that
// accepted that write, and returns true. Otherwise it changes nothing.
func (sb *StoryBuilder) blameEitherSide(a, b conflictSide) bool {
	splitOfA := findSplit(a.includedWrite, b.secondRead)
	splitOfB := findSplit(b.includedWrite, a.secondRead)
	if splitOfA != nil && splitOfB != nil {
		if splitOfA.Fault != splitOfB.Fault || splitOfA.wasCutOff == splitOfB.wasCutOff {
			return false // there is no reason to blame one write more than the other
		}
		// The same partition would explain either write, but only one of them was accepted while its
		// node was cut off. Blame that write, since the other may only have been forwarded to the new
		// leader.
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
	sb.blameSplit(split, blamed.includedWrite)
	return true
}

// sideOf turns an access to a register into an argument for blameEitherSide, by looking up the write
// whose value the access has. Stories about logs of messages never blame a split, so for a log the
// write is left nil.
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
