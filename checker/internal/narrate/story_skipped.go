package narrate

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/english"
)

// views yields two reads of one copy, of which the second shows a state that is not older. They may be the same read,
// since one read of a set can have an element and lack another.
func (s *scene) views(yield func(first, second *access) bool) {
	for _, a := range s.reads {
		if !s.holdsOneValue() && !yield(a, a) {
			return
		}
	}
	for a, b := range s.pairs {
		isLater := (a.Operation == b.Operation && !b.isReadAgain()) || (a.observer() == b.observer() && a.Precedes(b.Operation))
		maySkew := a.F == histories.Read && s.isPerKey[a.Path]
		if isLater && a.key != b.key && !maySkew && !yield(a, b) {
			return
		}
	}
}

// isReadAgain reports whether a later step of the same transaction read the key, and so may have found more.
func (a *access) isReadAgain() bool {
	for step, other := range a.key.stepsOf(a.Operation) {
		if step > a.step && !other.Changes() {
			return true
		}
	}
	return false
}

func (s *scene) skipped() *StoryBuilder {
	for ahead, wrong := range s.views {
		// A transaction need not be one snapshot. If it read the old value first, both changes may have come in between.
		mayComeBetween := func(missed *access) bool {
			return ahead.Operation == wrong.Operation && wrong.step < ahead.step && missed.knownAt() > wrong.Invoked
		}
		lacked := slices.DeleteFunc(s.lackedBy(wrong), mayComeBetween)
		for _, later := range s.heldBy(ahead) {
			if n := slices.IndexFunc(lacked, func(missed *access) bool { return missed.comesBefore(later) }); n >= 0 {
				return s.tellSkipped(lacked[n], later, ahead, wrong)
			}
		}
	}
	return nil
}

func (s *scene) tellSkipped(missed, later, ahead, wrong *access) *StoryBuilder {
	if split := splitBehind(missed, wrong); split != nil {
		return s.tellSplitBrain(split, missed, wrong, later, ahead)
	}
	r := recoveryOfChange(wrong, missed)
	t := s.begin(divergence.Skipped, missed, later, ahead, wrong, r.read)
	t.cite(divergence.MissedWrite, missed, "earlier change")
	t.cite(divergence.OtherWrite, later, "later change")
	t.blame(wrong, "skipped the earlier change")
	t.cite(divergence.EarlierRead, ahead, "has the later change")
	if ahead.Operation == wrong.Operation && ahead != wrong {
		// Under read committed the node may be right, and have applied both changes between the two reads.
		t.Story.Blamed = ""
		t.summarize("a transaction of %s skipped %s", t.who(wrong), t.change(missed))
		t.say("A transaction of %s skipped a change.", t.who(wrong))
	} else if s.noBrokerHadBefore(missed, later) {
		t.Story.Blamed = ""
		t.summarize("no broker had got %s by %s", t.change(missed), t.when(later))
		t.say("%s.", english.Capitalized(t.Story.Summary))
		t.say("%s went on without it.", t.subject(wrong))
	} else {
		t.summarize("%s skipped %s", t.who(wrong), t.change(missed))
		t.say("%s skipped a change.", t.subject(wrong))
	}
	t.say("At %s it %s.", t.when(ahead), t.hadWith(ahead, later))
	if ahead == wrong {
		t.say("But it lacked the %s %s.", t.bare(missed), t.made(missed))
	} else {
		t.say("At %s it %s.", t.when(wrong), t.hadWithout(wrong, missed))
	}
	t.sayHowKnown(missed, later)
	t.sayRecovery(r)
	if ahead.Operation != wrong.Operation {
		t.sayIfOnlyClient(wrong)
	}
	t.sayPeerWithBoth(wrong, missed, later)
	t.Story.WhyNotLag = "A copy that only lags gets changes in order."
	return t
}

func (t *StoryBuilder) sayPeerWithBoth(wrong, missed, later *access) {
	// A peer with a newer value may have skipped the change too.
	first := peerOf(wrong, func(read *access) bool { return read.key.returns(read, missed) })
	if first == nil {
		return
	}
	second := first
	if later.key != missed.key {
		second = later.key.readAround(first.observer(), first.Invoked, func(read *access) bool { return read.has(later) })
	}
	if second == nil || !second.has(later) {
		t.sayPeer(first)
		return
	}
	t.cite(divergence.PeerRead, first, "")
	t.sayOfPeer(second, "%s had both changes by %s.", t.subject(first), t.when(slices.MaxFunc([]*access{first, second}, byCompletion)))
}
