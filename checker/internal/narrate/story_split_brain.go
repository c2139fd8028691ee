package narrate

import (
	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// tellSplitBrain tells of a read that lacks a write because of a split. ahead is a read of the same copy that has the
// later write. Both are nil if the read is final, and so needs no later write to be more than lag.
func (s *scene) tellSplitBrain(split *Split, missed, victim, later, ahead *access) *StoryBuilder {
	t := s.begin(divergence.SplitBrain, missed, missed.shownBy(), victim, later, ahead)
	t.cite(divergence.MissedWrite, missed, "only on the side of "+missed.node())
	t.summarize("%s %s %s %s, and the other nodes went on without it", words.Node(missed.node()), missed.tookVerb(), t.change(missed), split.briefly())
	t.say("There was a split brain.")
	t.blameSplit(split, missed)
	t.say("The other nodes went on without that change.")
	if ahead != nil {
		t.cite(divergence.OtherWrite, later, "later change")
		t.cite(divergence.EarlierRead, ahead, "has the later change")
		t.say("At %s %s %s.", t.when(ahead), t.who(ahead), t.hadWith(ahead, later))
	}
	if victim != ahead {
		t.cite(divergence.EarlierRead, victim, "lacks the change")
		t.say("At %s %s still %s.", t.when(victim), t.who(victim), t.had(victim))
	}
	switch r := recoveryOfChange(victim, missed); {
	case missed.isInNoFinalRead():
		t.Story.Outcome = divergence.Lasted
		t.say("No node had the change after the system had settled.")
	case r.isHealed, r.read != nil && r.read.isFinal():
		t.sayRecovery(r)
	default:
		t.say(unknownOutcome)
	}
	t.Story.WhyNotLag = "With mere lag, every node gets all changes, in the same order."
	return t
}

// blameSplit blames the node that took a write during a split.
func (t *StoryBuilder) blameSplit(split *Split, write *access) {
	t.Split = split
	t.Story.Blamed = write.node()
	if write.Outcome == histories.Happened {
		t.say("%s %s.", t.acknowledged(write), split.inFull())
		return
	}
	shown := write.shownBy()
	t.cite(divergence.EarlierRead, shown, "")
	t.say("%s held %s %s: at %s %s %s.", t.subject(write), t.change(write), split.inFull(), t.when(shown), t.who(shown), t.had(shown))
}

// blameEitherSide blames the node of one of two conflicting writes, if a split kept only that one from the other nodes.
// The write of each side may be nil. It reports whether it has blamed a node.
func (t *StoryBuilder) blameEitherSide(a, b side) bool {
	splitOfA := splitBehind(a.had, b.behind)
	splitOfB := splitBehind(b.had, a.behind)
	if splitOfA != nil && splitOfB != nil {
		if splitOfA.Fault != splitOfB.Fault || splitOfA.wasCutOff == splitOfB.wasCutOff {
			return false
		}
		// The node may have forwarded the write that it took after the partition.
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
	t.culprit = a.behind
	t.cite(divergence.OtherWrite, a.had, "")
	t.say("The cause was a split brain.")
	t.blameSplit(split, a.had)
	return true
}

// sideOf returns the side of an access to a register, for blameEitherSide.
func sideOf(a *access) side {
	if a.key.Data == Logs {
		return side{behind: a}
	}
	return side{behind: a, had: a.key.newestHeld(a)}
}

// briefly says in a clause why the node should not have taken the write.
func (s *Split) briefly() string {
	if s.wasCutOff {
		return "while it was cut off"
	}
	return "after " + words.Node(s.successor) + " had taken over"
}

// inFull is like briefly, but gives both reasons if both apply.
func (s *Split) inFull() string {
	if s.wasCutOff && s.successor != "" {
		return s.briefly() + ", and after " + words.Node(s.successor) + " had taken over"
	}
	return s.briefly()
}

// tookVerb says what a node did with a write that is known to have taken effect. Without an acknowledgement, the history
// shows when the node had the write, but not when it applied it.
func (a *access) tookVerb() string {
	if a.Outcome == histories.Happened {
		return "acknowledged"
	}
	return "held"
}
