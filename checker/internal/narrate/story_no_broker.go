package narrate

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/english"
)

// findMissedByAllBrokers finds a change of leader that reached no broker, as when a controller commits it and dies. The
// proof names one broker, but that one is no more wrong than the others.
func (s *storyFinder) findMissedByAllBrokers() *StoryBuilder {
	if s.Data != Leaderships {
		return nil
	}
	for _, read := range slices.Backward(s.reads) {
		missed := s.writeMissedBy(read)
		if missed == nil {
			continue
		}
		finals := s.finalReadsIfNoBrokerHad(missed)
		own := slices.IndexFunc(finals, func(final *access) bool { return final.observer() == read.observer() })
		isOfOtherNode := func(final *access) bool { return final.Node != read.Node && final.Path == read.Path }
		if own >= 0 && slices.ContainsFunc(finals, isOfOtherNode) {
			return s.buildMissedByAllBrokers(missed, finals[own])
		}
	}
	return nil
}

// finalReadsIfNoBrokerHad returns the final read of each broker on each path, if all of them lack a change of leader
// and none had it earlier. Otherwise it returns nil.
func (s *storyFinder) finalReadsIfNoBrokerHad(missed *access) (finals []*access) {
	if _, _, namesLeader := missed.leaderAndEpoch(); !namesLeader {
		return nil
	}
	k := missed.key
	for _, o := range k.observers() {
		all := k.readsOf(o)
		last := k.readAccess(all[len(all)-1])
		if s.isOfController(last) {
			continue
		}
		if last.Node == 0 || !last.isFinal() || !last.lacks(missed) || missed.knownAt() > last.Invoked {
			return nil
		}
		if k.anyMayHave(all, missed) {
			return nil
		}
		finals = append(finals, last)
	}
	return finals
}

// noBrokerHadBefore reports whether every one of several brokers still lacked a change of leader after a later change had
// been acknowledged. A newer epoch may have healed that afterwards.
func (s *storyFinder) noBrokerHadBefore(missed, later *access) bool {
	if _, _, namesLeader := missed.leaderAndEpoch(); !namesLeader || later.Outcome != histories.Happened {
		return false
	}
	k := missed.key
	brokers := map[int16]bool{}
	for _, o := range k.observers() {
		all := k.readsOf(o)
		first := k.readAccess(all[0])
		if s.isOfController(first) {
			continue
		}
		next := countInvokedBefore(all, later.Completed)
		if first.Node == 0 || next == len(all) || k.anyMayHave(all[:next+1], missed) {
			return false
		}
		brokers[first.Node] = true
	}
	return len(brokers) > 1
}

// anyMayHave reports whether the epochs leave it open that one of some reads has a change of leader. Comparing them is
// much cheaper than asking each read whether it lacks the change.
func (k *keyView) anyMayHave(reads []written.Entry, change *access) bool {
	return !change.hasVersion() || slices.ContainsFunc(reads, func(entry written.Entry) bool {
		version := entry.Version
		return entry.Datum != k.initial && (version == histories.UnknownVersion || version >= change.version)
	})
}

func (s *storyFinder) buildMissedByAllBrokers(missed, wrong *access) *StoryBuilder {
	if split := findSplit(missed, wrong); split != nil {
		return s.buildSplitBrain(split, missed, wrong, nil, nil)
	}
	sb := s.newStoryBuilder(divergence.NeverCaughtUp, missed, wrong)
	sb.cite(divergence.MissedWrite, missed, "")
	sb.cite(divergence.WrongRead, wrong, "never caught up")
	sb.setSummary("no broker got %s", sb.changeName(missed))
	sb.addSentence("%s.", english.Capitalized(sb.Story.Summary))
	sb.addSentence("At %s, after the system had settled, %s %s.", sb.timeText(wrong), sb.copyName(wrong), sb.readPhraseWithout(wrong, missed))
	sb.describeOtherStuckNodes(wrong, func(read *access) bool { return read.lacks(missed) })
	sb.describeHowKnown(missed, wrong)
	sb.Story.Outcome = divergence.Lasted
	sb.Story.WhyNotLag = lagEndsText
	return sb
}
