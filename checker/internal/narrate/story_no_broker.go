package narrate

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file is for histories of Kafka's metadata, in which a write makes a broker the leader of a
// partition. A controller commits each change and then sends it to the brokers. If the controller
// dies in between, the change may reach no broker at all:
//
//	write "b1 leads", epoch 5    committed, and then the controller is killed
//	the system settles
//	read "b2 leads", epoch 4     at every broker; these are the final reads
//
// The story should then say that no broker got the change, and not blame one of them. Reads at a
// controller are ignored here, since the controller may well have the change.
//
// The version of a read or write is its leader epoch. An observer is one node as seen through one
// read path. The node number 0 means that the history does not name the node.

// findMissedByAllBrokers is a pattern that Narrator.FindStory tries on the reads that prove an
// anomaly. It looks for a change of leader that reached none of several brokers, and returns nil if
// there is none.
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
		// The broker of this read must be among them, and there must be at least one other broker.
		own := slices.IndexFunc(finals, func(final *access) bool { return final.observer() == read.observer() })
		isOtherBroker := func(final *access) bool { return final.Node != read.Node && final.Path == read.Path }
		if own >= 0 && slices.ContainsFunc(finals, isOtherBroker) {
			return s.buildMissedByAllBrokers(missed, finals[own])
		}
	}
	return nil
}

// finalReadsIfNoBrokerHad returns the final read of each broker on each read path, if all of these
// reads lack a change of leader and no broker had the change earlier. Otherwise it returns nil.
func (s *storyFinder) finalReadsIfNoBrokerHad(missed *access) (finals []*access) {
	if _, _, namesLeader := missed.leaderAndEpoch(); !namesLeader {
		return nil
	}
	k := missed.key
	for _, o := range k.observers() {
		last := k.lastReadOf(o)
		if s.isControllerRead(last) {
			continue
		}
		isFinalReadOfBroker := last.Node != 0 && last.isFinal()
		endedStale := isFinalReadOfBroker && last.lacks(missed) && missed.knownAt() <= last.Invoked
		if !endedStale || k.anyMayHave(k.readsOf(o), missed) {
			return nil
		}
		finals = append(finals, last)
	}
	return finals
}

// noBrokerHadBefore is for the story of a broker that got the change later, but skipped the earlier
// change missed. It reports whether there are several brokers, and none of them had missed either.
//
// For each broker, it looks at the reads up to and including the first read after later was
// acknowledged. What the broker returned after that does not matter, since a newer epoch may have
// repaired it. That is the difference from finalReadsIfNoBrokerHad.
func (s *storyFinder) noBrokerHadBefore(missed, later *access) bool {
	if _, _, namesLeader := missed.leaderAndEpoch(); !namesLeader || later.Outcome != histories.Happened {
		return false
	}
	k := missed.key
	brokers := map[int16]bool{}
	for _, o := range k.observers() {
		all := k.readsOf(o)
		first := k.readAccess(all[0])
		if s.isControllerRead(first) {
			continue
		}
		next := written.CountInvokedBefore(all, later.Completed)
		wasReadAfterwards := next < len(all)
		if first.Node == 0 || !wasReadAfterwards || k.anyMayHave(all[:next+1], missed) {
			return false
		}
		brokers[first.Node] = true
	}
	return len(brokers) > 1
}

// anyMayHave reports whether any of the reads may include a change of leader. It compares only
// epochs, which is much cheaper than calling lacks for each read. A read certainly lacks the change
// if it has a lower epoch, or the initial value. If the epoch of the change is unknown, the result is
// true.
func (k *keyView) anyMayHave(reads []written.Entry, change *access) bool {
	return !change.hasVersion() || slices.ContainsFunc(reads, func(entry written.Entry) bool {
		version := entry.Version
		return entry.Datum != k.initial && (version == histories.UnknownVersion || version >= change.version)
	})
}

// buildMissedByAllBrokers builds the story of a missed change. wrong is the final read of the broker
// that the proof names. If a split brain kept the change from the brokers, the story is about that
// instead.
func (s *storyFinder) buildMissedByAllBrokers(missed, wrong *access) *StoryBuilder {
	if split := findSplit(missed, wrong); split != nil {
		return s.buildSplitBrain(split, missed, wrong, nil, nil)
	}
	sb := s.newStoryBuilder(divergence.NeverCaughtUp, missed, wrong)
	sb.cite(divergence.MissedWrite, missed, "")
	sb.cite(divergence.WrongRead, wrong, "never caught up")
	sb.Story.Summary = "no broker got " + sb.changeName(missed)
	sb.addWriteStep(words.Essential, missed, "")
	sb.addReadStep(words.Essential, wrong, "still lacked that change, like every other broker")
	sb.citeOtherStuckNodes(wrong, func(read *access) bool { return read.lacks(missed) })
	sb.describeHowKnown(missed, wrong)
	sb.Story.Outcome = divergence.Lasted
	return sb
}
