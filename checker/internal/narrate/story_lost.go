package narrate

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file explains to the user how an acknowledged write, or message, was lost. It changes no verdict.
// A check has already found a witness, which is a few operations that show a violation. s.reads and
// s.writes are its reads and writes. Narrator.FindStory tries findLostWrite and findLostMessage on them,
// and each returns nil if it finds no loss to explain. loss_proof.go finds the operations that rule out lag.
//
// The explanation is called a story, and consists of steps and a table of evidence. sb.cite puts an
// access (one read or write of one key) into that table, with a note for its cell.

// findLostWrite looks for a lost write that a read of the witness returned or missed, or that is itself
// part of the witness. It looks only if the checks have found some loss, and takes only a write whose loss it can show.
func (s *storyFinder) findLostWrite() *StoryBuilder {
	if !s.Losses.Any {
		return nil
	}
	var candidates []*access
	for _, read := range slices.Backward(s.reads) {
		candidates = append(candidates, read.key.newestWriteIn(read), s.writeMissedBy(read))
	}
	for _, write := range append(candidates, s.writes...) {
		if !s.isLost(write) {
			continue
		}
		// Prefer the first write of a series of lost writes, provided that some read returned it.
		first := firstLostInSeries(write)
		proofOfFirst := s.findLossProof(first)
		if proofOfFirst != nil && proofOfFirst.earlierRead != nil {
			return s.buildLostWrite(first, proofOfFirst)
		}
		if proof := s.findLossProof(write); proof != nil {
			return s.buildLostWrite(write, proof)
		}
		if proofOfFirst != nil {
			return s.buildLostWrite(first, proofOfFirst)
		}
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

// buildLostWrite builds the story of a lost write: who acknowledged it, who returned it, and what shows that it is gone.
func (s *storyFinder) buildLostWrite(write *access, p *lossProof) *StoryBuilder {
	sb := s.newStoryBuilder(divergence.Lost, write, p.earlierRead, p.replacement, p.finalRead, p.leaderWrite, p.leaderRead, p.laterRead)
	sb.RestsOnLog = s.isLostByLog(write)
	sb.RestsOnNextLeader = p.leaderRead != nil
	sb.restsOnEarlierRead = p.laterRead != nil
	sb.describeLoss(write)
	if p.earlierRead != nil {
		rank := words.Detail
		if sb.restsOnEarlierRead {
			rank = words.Essential
		}
		sb.cite(divergence.EarlierRead, p.earlierRead, "has the lost write")
		sb.addReadStep(rank, p.earlierRead, "")
	}
	const lacksNote = "lacks the lost write"
	switch {
	case p.replacement != nil:
		sb.describeReplacement(write, p.replacement)
	case p.finalRead != nil:
		finding := "lacked that write"
		if write.isInNoFinalRead() {
			finding += ", which no final read had"
		}
		sb.cite(divergence.WrongRead, p.finalRead, lacksNote)
		sb.addReadStep(words.Essential, p.finalRead, finding)
	case p.leaderRead != nil:
		sb.cite(divergence.OtherWrite, p.leaderWrite, "")
		sb.addWriteStep(words.Essential, p.leaderWrite, ", as the new leader")
		sb.cite(divergence.WrongRead, p.leaderRead, lacksNote)
		sb.addReadStep(words.Essential, p.leaderRead, "had gone on without the lost write")
	case p.laterRead != nil:
		sb.cite(divergence.WrongRead, p.laterRead, lacksNote)
		sb.addReadStep(words.Essential, p.laterRead, "no longer had that write")
	}
	return sb
}

// describeReplacement tells that the version of a lost write, or the offset of a lost message, went to another value.
func (sb *StoryBuilder) describeReplacement(lost, replacement *access) {
	note := "in place of the lost message"
	remark := "" // a message is told with its offset anyway
	if lost.isMessage() {
		sb.Story.Summary = sb.replacedMessageText(lost, replacement)
	} else {
		note = "in place of the lost write"
		remark = fmt.Sprintf(", as version %d", lost.version)
		sb.Story.Summary = fmt.Sprintf("%s was acknowledged as version %d, which now has the value %s", sb.changeName(lost), lost.version, sb.valueText(replacement))
	}
	sb.cite(divergence.Conflicting, replacement, note)
	if replacement.isWrite {
		sb.addWriteStep(words.Essential, replacement, remark+", "+note)
		return
	}
	sb.addStepOfCopy(words.Essential, replacement, sb.readPhrase(replacement)+remark+", "+note)
}

// replacedMessageText says in one clause that the offset of an acknowledged message has another message.
func (sb *StoryBuilder) replacedMessageText(lost, replacement *access) string {
	return fmt.Sprintf("message %s was acknowledged at offset %d of %s, which now has message %s",
		sb.History.Label(lost.value()), lost.version, lost.key.name(), sb.History.Label(replacement.value()))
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
			if peer := s.pollOfOtherGroup(send); peer != nil {
				sb.describeSkipOfGroup(send, poll, peer)
			} else if poll.version == send.version {
				sb.describeReplacedMessage(send, poll)
			} else {
				sb.describeUndeliveredMessage(send, poll)
			}
			return sb
		}
	}
	return nil
}

// describeReplacedMessage tells that a consumer found another message at the offset of an acknowledged one.
func (sb *StoryBuilder) describeReplacedMessage(send, poll *access) {
	sb.describeLoss(send)
	sb.Story.Summary = sb.replacedMessageText(send, poll)
	sb.cite(divergence.WrongRead, poll, "in place of the lost message")
	sb.addPollWithout(send, poll)
}

// describeUndeliveredMessage tells that consumers read past a message. It does not call the message lost, since a consumer
// that skips an offset leaves the same history as a log that drops it.
func (sb *StoryBuilder) describeUndeliveredMessage(send, poll *access) {
	sb.Story.Outcome = divergence.Lasted
	sb.Story.LostChange = sb.changeName(send)
	sb.Story.Summary = sb.Story.LostChange + " was acknowledged, but consumers read past it"
	sb.cite(divergence.MissedWrite, send, "acknowledged, but never delivered")
	sb.cite(divergence.WrongRead, poll, "past that message")
	sb.addWriteStep(words.Essential, send, "")
	sb.addPollWithout(send, poll)
}

func (sb *StoryBuilder) addPollWithout(send, poll *access) {
	sb.addStepOfCopy(words.Essential, poll, sb.readPhrase(poll)+", and no consumer ever got message "+sb.History.Label(send.value()))
}

// pollOfOtherGroup returns the poll with which another consumer group got a message, if the send is in one group's copy of
// a log. Otherwise it returns nil.
func (s *storyFinder) pollOfOtherGroup(send *access) *access {
	log, group := histories.SplitLogOfGroup(send.key.name())
	if group == "" {
		return nil
	}
	for i := range s.History.Operations {
		op := &s.History.Operations[i]
		for n, end := recorded.StepsOf(s.History, op); n < end; n++ {
			step := s.History.Data.Step(n)
			if step.Kind != histories.StepPoll || step.Value != send.datum {
				continue
			}
			name := s.History.KeyLabel(s.History.Data.Unpack(s.History.Data.StepKeys()[step.Key]))
			if other, _ := histories.SplitLogOfGroup(name); other == log {
				return &access{Operation: op, key: send.key, step: int32(n), datum: send.datum, version: send.version}
			}
		}
	}
	return nil
}

// describeSkipOfGroup blames the consumer group that read past a message, since another group found it in the log.
func (sb *StoryBuilder) describeSkipOfGroup(send, poll, peer *access) {
	log, group := histories.SplitLogOfGroup(send.key.name())
	message := sb.History.Label(send.value())
	sb.Story.Outcome = divergence.Lasted
	sb.Story.Summary = fmt.Sprintf("consumer group %s skipped message %s at offset %d of %s, which another group got", group, message, send.version, log)
	sb.cite(divergence.MissedWrite, send, "acknowledged, but skipped")
	sb.cite(divergence.PeerRead, peer, "in another group")
	sb.cite(divergence.WrongRead, poll, "past the skipped message")
	sb.addWriteStep(words.Essential, send, "")
	sb.addStepOfCopy(words.Essential, poll, sb.readPhrase(poll)+", and only another group got message "+message)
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
