package narrate

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file explains to the user how an acknowledged write, or message, was lost. It changes no verdict.
// A check has already found a witness, which is a few operations that show a violation. s.reads and
// s.writes are its reads and writes. Narrator.FindStory tries findLostWrite and findLostMessage on them,
// and each returns nil if it finds no loss to explain.
//
// The explanation is called a story, and consists of steps and a table of evidence. sb.cite puts an
// access (one read or write of one key) into that table, with a note for its cell.

// findLostWrite looks for a lost write that a read of the witness returned or missed, or that is itself
// part of the witness. It looks only if the checks have found some loss.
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

// isLost reports whether a write was acknowledged and then lost. The write may be nil. There are two
// kinds of evidence:
//
//   - The checks have listed the write in s.Losses (isListedAsLost).
//   - The write is missing from all final reads, which are the reads at the end of the run, after the
//     system has settled (isInNoFinalRead).
func (s *storyFinder) isLost(write *access) bool {
	if write == nil || write.Outcome != histories.Happened {
		return false
	}
	// If the write changes the leader of a Kafka partition, reads are no evidence. They come from the
	// brokers' caches, and the controller's store may have the change although no broker has it. So the
	// loss must have been found in the system's own log or store (ByLog).
	if _, _, namesLeader := write.leaderAndEpoch(); namesLeader {
		return s.Losses.ByLog && write.isListedAsLost()
	}
	// The list names whole operations. A transaction (HasSteps) is listed if any of its writes is lost,
	// which need not be this write. So for a transaction, only the final reads count.
	return (write.isListedAsLost() && !write.F.HasSteps()) || write.isInNoFinalRead()
}

// isInNoFinalRead reports whether this write ended before the final reads, and all of them lack it.
func (a *access) isInNoFinalRead() bool {
	k := a.key
	mayHaveWrite := func(read *access) bool { return !read.lacks(a) }
	return a.Completed <= k.finalReadsFrom && len(k.finalReads()) > 0 && !k.anyFinalRead(mayHaveWrite)
}

// firstLostInSeries returns the first of the consecutive lost writes to a register, by one node,
// that end with the given write. For example, n1 acknowledges 4, 5 and 6, all three are lost, and
// the other nodes go on returning 3. The write of 4 then shows best where the nodes parted.
func firstLostInSeries(write *access) *access {
	k := write.key
	if !k.holdsOneValue() || write.F.HasSteps() {
		return write
	}
	for _, entry := range slices.Backward(written.InvokedBetween(k.writes, 0, write.Invoked)) {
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
	// Prefer the first write of a series of lost writes, provided that some read returned it.
	firstLost := firstLostInSeries(write)
	if readWith, _ := s.readsShowingLoss(firstLost); readWith != nil {
		write = firstLost
	}
	readWith, readWithout := s.readsShowingLoss(write)
	sb := s.newStoryBuilder(divergence.Lost, write, readWith, readWithout)
	sb.RestsOnLog = s.Losses.ByLog && write.isListedAsLost()
	sb.describeLoss(write)
	if readWith != nil {
		sb.cite(divergence.EarlierRead, readWith, "has the lost write")
		sb.addReadStep(words.Detail, readWith, "")
	}
	if readWithout == nil {
		// No read certainly lacks the write. Unless the log shows the loss, show at least what survived.
		survivors := slices.DeleteFunc(slices.Concat(s.reads, write.key.finalReads()), func(read *access) bool {
			return read.key != write.key || !write.Precedes(read.Operation) || sb.isCited(read)
		})
		if !sb.RestsOnLog && len(survivors) > 0 {
			sb.cite(divergence.PeerRead, survivors[0], "")
			sb.addReadStep(words.Ending, survivors[0], "")
		}
		return sb
	}
	role := divergence.PeerRead // before the final reads, the node may only be lagging
	if readWithout.isFinal() {
		role = divergence.WrongRead
	}
	sb.cite(role, readWithout, "lacks the lost write")
	finding := "lacked that write"
	if write.isInNoFinalRead() {
		finding += ", which no final read had"
	}
	sb.addReadStep(words.Essential, readWithout, finding)
	return sb
}

// readsShowingLoss returns a read that returned a lost write, and a late read that lacked it. Either may
// be nil. It looks at the reads soon after the write, the final reads and the reads of the witness.
func (s *storyFinder) readsShowingLoss(write *access) (readWith, readWithout *access) {
	k := write.key
	later := written.InvokedBetween(k.reads, write.Completed, histories.Open)
	// The limit only bounds the cost. It is lower for sets, whose reads are costly to examine, and
	// whose final reads show the loss anyway.
	maxReads := 10
	if s.holdsOneValue() {
		maxReads = 1000
	}
	reads := xslices.ConvertAll(later[:min(len(later), maxReads)], k.readAccess)
	for _, read := range slices.Concat(reads, k.finalReads(), s.reads) {
		if read.key != k || !s.isOnPath(read) {
			continue
		}
		if k.returnsWrite(read, write) {
			readWith = read
			continue
		}
		// A read of another lost value does not show what the system went on with.
		showsLoss := write.Precedes(read.Operation) && read.lacks(write) && !s.holdsLostValue(read)
		// The later the read, the less lag can explain it.
		isBetter := readWithout == nil || read.isFinal() || read.Invoked > readWithout.Invoked
		if showsLoss && isBetter {
			readWithout = read
		}
	}
	return readWith, readWithout
}

// holdsLostValue reports whether a read of a register returned the value of a lost write.
func (s *storyFinder) holdsLostValue(read *access) bool {
	return s.holdsOneValue() && s.isLost(read.key.newestWriteIn(read))
}

// describeLoss sets the summary and the outcome of a loss, and adds the step of the lost write.
func (sb *StoryBuilder) describeLoss(write *access) {
	sb.Story.Outcome = divergence.Lasted
	sb.cite(divergence.MissedWrite, write, "acknowledged"+words.Prefixed(" by ", write.node())+", but lost")
	sb.Story.LostChange = sb.changeName(write)
	sb.Story.Summary = sb.Story.LostChange + " was acknowledged and then lost"
	remark := ", but that write was lost"
	if sb.RestsOnLog && !write.isInNoFinalRead() {
		remark += ": the system's own log lacks it"
	}
	if split := findSplit(write, nil); split != nil {
		sb.blameSplit(split, write)
		remark = " " + split.fullReason() + remark
	}
	sb.addWriteStep(words.Essential, write, remark)
}

// findLostMessage looks for an acknowledged message of a log that no consumer received, although a
// consumer reached its offset. The version of a send or a poll is the offset of its message.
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
			sb.addStepOfCopy(words.Essential, poll, sb.readPhrase(poll)+", and no consumer ever got message "+sb.History.Label(send.value()))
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
