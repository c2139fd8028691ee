package narrate

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// This file has the stories of an acknowledged write, or message, that the system lost. The find
// functions are patterns that Narrator.FindStory tries on the reads and writes of a proof. Each returns
// nil if it does not match. Final reads are made at the end of the run, after the system has settled.

// findLostWrite looks for a lost write that a read of the proof returned or missed, or that is
// itself part of the proof.
func (s *storyFinder) findLostWrite() *StoryBuilder {
	if !s.Losses.Any {
		return nil
	}
	for _, read := range slices.Backward(s.reads) {
		if write := read.key.newestWriteIn(read); s.isLost(write) {
			return s.buildLostWrite(write)
		}
		if write := s.writeMissedBy(read); s.isLost(write) {
			return s.buildLostWrite(write)
		}
	}
	if n := slices.IndexFunc(s.writes, s.isLost); n >= 0 {
		return s.buildLostWrite(s.writes[n])
	}
	return nil
}

// isLost reports whether a write was acknowledged and then lost. The write may be nil.
func (s *storyFinder) isLost(write *access) bool {
	if write == nil || write.Outcome != histories.Happened {
		return false
	}
	// Kafka's brokers only cache who leads a partition. If none of them has a change of leader, the
	// controller's store may still have it, so only the system's own log can show that it is lost.
	if _, _, namesLeader := write.leaderAndEpoch(); namesLeader {
		return s.Losses.ByLog && write.isListedAsLost()
	}
	// A transaction is listed as lost if any of its writes is lost, which need not be this write.
	return (write.isListedAsLost() && !write.F.HasSteps()) || write.isInNoFinalRead()
}

// isInNoFinalRead reports whether the write a ended before the final reads, and all of them lack it.
func (a *access) isInNoFinalRead() bool {
	k := a.key
	return a.Completed <= k.finalReadsFrom && len(k.finalReads()) > 0 && !k.anyFinalRead(func(read *access) bool { return !read.lacks(a) })
}

// firstLostInSeries returns the first of the consecutive lost writes to a register, by one node,
// that end with the given write. If a read returned that first write, it shows the loss best, since
// the other nodes go on returning the value just before it.
func firstLostInSeries(write *access) *access {
	k := write.key
	if !k.holdsOneValue() || write.F.HasSteps() {
		return write
	}
	for _, entry := range slices.Backward(invokedBetween(k.writes, 0, write.Invoked)) {
		if entry.Node != write.Node || entry.Outcome != histories.Happened {
			continue
		}
		if !k.writeAccess(entry).isListedAsLost() {
			break
		}
		write = k.writeAccess(entry)
	}
	return write
}

// buildLostWrite builds the story of a lost write: who acknowledged it, who returned it, and who lacked it.
func (s *storyFinder) buildLostWrite(write *access) *StoryBuilder {
	if seen, _ := s.readsShowingLoss(firstLostInSeries(write)); seen != nil {
		write = firstLostInSeries(write)
	}
	seen, wrong := s.readsShowingLoss(write)
	sb := s.newStoryBuilder(divergence.Lost, write, seen, wrong)
	sb.describeLoss(write)
	if seen != nil {
		sb.cite(divergence.EarlierRead, seen, "has the lost write")
		sb.addSentence("At %s %s %s.", sb.timeText(seen), sb.copyName(seen), sb.readPhrase(seen))
	}
	if wrong != nil {
		role := divergence.PeerRead // before the final reads, the node may only be lagging
		if wrong.isFinal() {
			role = divergence.WrongRead
		}
		sb.cite(role, wrong, "lacks the lost write")
		older := ""
		if sb.holdsOneValue() {
			older = ", which is older"
		}
		sb.addSentence("At %s %s %s%s.", sb.timeText(wrong), sb.copyName(wrong), sb.readPhrase(wrong), older)
	} else if seen != nil && s.holdsOneValue() {
		sb.describePeer(findPeerRead(seen, func(read *access) bool { return read.datum != write.datum && !s.holdsLostValue(read) }))
	}
	switch {
	case write.isInNoFinalRead():
		sb.addSentence("No read had the write after the system had settled.")
	case s.Losses.ByLog:
		sb.Story.WhyNotLag = "The system's own log lacks the write, so waiting will not bring it back."
	default:
		sb.addSentence("The system went on without the write.")
	}
	return sb
}

// readsShowingLoss returns a read that returned a lost write, and a late read that lacked it. Either
// may be nil. It looks at the reads soon after the write, the final reads and the reads of the proof.
func (s *storyFinder) readsShowingLoss(write *access) (seen, wrong *access) {
	k := write.key
	later := invokedBetween(k.reads, write.Completed, histories.Open)
	nearby := 10 // reads of sets are costly, and their final reads show the loss anyway
	if s.holdsOneValue() {
		nearby = 1000
	}
	var reads []*access
	for _, entry := range later[:min(len(later), nearby)] {
		reads = append(reads, k.readAccess(entry))
	}
	for _, read := range slices.Concat(reads, k.finalReads(), s.reads) {
		switch {
		case read.key != k, !s.isOnPath(read):
		case k.returnsWrite(read, write):
			seen = read
		case !write.Precedes(read.Operation), !read.lacks(write), s.holdsLostValue(read):
		case wrong == nil, read.isFinal(), read.Invoked > wrong.Invoked:
			wrong = read
		}
	}
	return seen, wrong
}

// holdsLostValue reports whether a read of a register returned the value of a lost write.
func (s *storyFinder) holdsLostValue(read *access) bool {
	return s.holdsOneValue() && s.isLost(read.key.newestWriteIn(read))
}

// describeLoss sets the summary and the outcome of a loss, and adds its opening sentences.
func (sb *StoryBuilder) describeLoss(write *access) {
	sb.Story.Outcome = divergence.Lasted
	sb.Story.WhyNotLag = lagLosesNothingText
	sb.cite(divergence.MissedWrite, write, "acknowledged"+words.Prefixed(" by ", write.node())+", but lost")
	sb.Story.LostChange = sb.changeName(write)
	sb.setSummary("%s was acknowledged and then lost", sb.Story.LostChange)
	sb.addSentence("A write was lost.")
	if split := findSplit(write, nil); split != nil {
		sb.blameSplit(split, write)
	} else {
		sb.addSentence("%s.", sb.acknowledgementText(write))
	}
}

// acknowledgementText returns a sentence without its full stop: "At 5.0 s n1 acknowledged the
// change of colour to blue".
func (sb *StoryBuilder) acknowledgementText(write *access) string {
	preposition := "At "
	if sb.isDatedBySending(write) {
		preposition = "After "
	}
	return preposition + sb.timeText(write) + " " + words.Node(write.node()) + " acknowledged " + sb.changeName(write)
}

// findLostMessage looks for an acknowledged message of a log that no consumer received, although a
// consumer reached its offset.
func (s *storyFinder) findLostMessage() *StoryBuilder {
	for _, send := range s.writes {
		k := send.key
		if !s.ShowsLoss || !send.hasVersion() || wasEverPolled(send) {
			continue
		}
		for _, poll := range s.reads {
			if poll.key != k || poll.version < send.version {
				continue
			}
			sb := s.newStoryBuilder(divergence.Lost, send, poll)
			sb.describeLoss(send)
			note := "past the lost message"
			if poll.version == send.version {
				note = "in place of the lost message"
			}
			sb.cite(divergence.WrongRead, poll, note)
			sb.addSentence("At %s %s %s.", sb.timeText(poll), sb.copyName(poll), sb.readPhrase(poll))
			sb.addSentence("No consumer ever got message %s.", sb.History.Label(send.value()))
			sb.Story.WhyNotLag = "A consumer that only lags gets each message in its turn."
			return sb
		}
	}
	return nil
}

// wasEverPolled reports whether any consumer received a message. It scans the history, because the
// index of reads omits the polls of aborted transactions.
func wasEverPolled(send *access) bool {
	k := send.key
	for i := range k.History.Operations {
		for _, a := range k.stepsOf(&k.History.Operations[i]) {
			if !a.Changes() && a.Value == send.datum {
				return true
			}
		}
	}
	return false
}
