package narrate

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// lostWrite finds a lost write that a read of the proof returned or missed, or that the proof is made of.
func (s *scene) lostWrite() *StoryBuilder {
	if !s.Losses.Any {
		return nil
	}
	for _, read := range slices.Backward(s.reads) {
		if write := read.key.newestHeld(read); s.isLost(write) {
			return s.tellLost(write)
		}
		if write := s.missedBy(read); s.isLost(write) {
			return s.tellLost(write)
		}
	}
	if n := slices.IndexFunc(s.writes, s.isLost); n >= 0 {
		return s.tellLost(s.writes[n])
	}
	return nil
}

// isLost reports whether the system did not keep a write, which may be nil.
func (s *scene) isLost(write *access) bool {
	if write == nil || write.Outcome != histories.Happened {
		return false
	}
	// Brokers only cache who leads. If none of them has a change, the store may still have it.
	if _, _, namesLeader := write.leadership(); namesLeader {
		return s.Losses.ByLog && write.isListedAsLost()
	}
	// A transaction is listed if any of its writes is lost.
	return (write.isListedAsLost() && !write.F.HasSteps()) || write.isInNoFinalRead()
}

func (a *access) isInNoFinalRead() bool {
	k := a.key
	return a.Completed <= k.final && len(k.finalReads()) > 0 && !k.anyFinalRead(func(read *access) bool { return !read.lacks(a) })
}

// firstLostBefore returns the first of the writes to a register that one node lost in a row. If a read returned it,
// it shows the loss best, since the other nodes go on returning the value before it.
func firstLostBefore(write *access) *access {
	k := write.key
	if !k.holdsOneValue() || write.F.HasSteps() {
		return write
	}
	for _, p := range slices.Backward(invokedBetween(k.writes, 0, write.Invoked)) {
		if p.Node != write.Node || p.Outcome != histories.Happened {
			continue
		}
		if !k.write(p).isListedAsLost() {
			break
		}
		write = k.write(p)
	}
	return write
}

func (s *scene) tellLost(write *access) *StoryBuilder {
	if seen, _ := s.tracesOf(firstLostBefore(write)); seen != nil {
		write = firstLostBefore(write)
	}
	seen, wrong := s.tracesOf(write)
	t := s.begin(divergence.Lost, write, seen, wrong)
	t.beginLoss(write)
	if seen != nil {
		t.cite(divergence.EarlierRead, seen, "has the lost write")
		t.say("At %s %s %s.", t.when(seen), t.who(seen), t.had(seen))
	}
	if wrong != nil {
		role := divergence.PeerRead // by itself, it may only lag
		if wrong.isFinal() {
			role = divergence.WrongRead
		}
		t.cite(role, wrong, "lacks the lost write")
		older := ""
		if t.holdsOneValue() {
			older = ", which is older"
		}
		t.say("At %s %s %s%s.", t.when(wrong), t.who(wrong), t.had(wrong), older)
	} else if seen != nil && s.holdsOneValue() {
		t.sayPeer(peerOf(seen, func(read *access) bool { return read.datum != write.datum && !s.holdsLostValue(read) }))
	}
	switch {
	case write.isInNoFinalRead():
		t.say("No read had the write after the system had settled.")
	case s.Losses.ByLog:
		t.Story.WhyNotLag = "The system's own log lacks the write, so waiting will not bring it back."
	default:
		t.say("The system went on without the write.")
	}
	return t
}

// tracesOf returns a read that returned a lost write, and a late one that lacked it. Either may be nil. Those of the
// proof are preferred.
func (s *scene) tracesOf(write *access) (seen, wrong *access) {
	k := write.key
	later := invokedBetween(k.reads, write.Completed, histories.Open)
	nearby := 10 // reads of sets are costly, and the final ones show their losses
	if s.holdsOneValue() {
		nearby = 1000
	}
	var reads []*access
	for _, p := range later[:min(len(later), nearby)] {
		reads = append(reads, k.read(p))
	}
	for _, read := range slices.Concat(reads, k.finalReads(), s.reads) {
		switch {
		case read.key != k, !s.isOnPath(read):
		case k.returns(read, write):
			seen = read
		case !write.Precedes(read.Operation), !read.lacks(write), s.holdsLostValue(read):
		case wrong == nil, read.isFinal(), read.Invoked > wrong.Invoked:
			wrong = read
		}
	}
	return seen, wrong
}

// holdsLostValue reports whether a read of a register is from the side that lost its writes.
func (s *scene) holdsLostValue(read *access) bool {
	return s.holdsOneValue() && s.isLost(read.key.newestHeld(read))
}

func (t *StoryBuilder) beginLoss(write *access) {
	t.Story.Outcome = divergence.Lasted
	t.Story.WhyNotLag = lagArrives
	t.cite(divergence.MissedWrite, write, "acknowledged"+words.Prefixed(" by ", write.node())+", but lost")
	t.Story.LostChange = t.change(write)
	t.summarize("%s was acknowledged and then lost", t.Story.LostChange)
	t.say("A write was lost.")
	if split := splitBehind(write, nil); split != nil {
		t.blameSplit(split, write)
	} else {
		t.say("%s.", t.acknowledged(write))
	}
}

// acknowledged returns a sentence without its period: At 5.0 s n1 acknowledged the change of colour to blue.
func (t *StoryBuilder) acknowledged(write *access) string {
	preposition := "At "
	if t.isDatedBySending(write) {
		preposition = "After "
	}
	return preposition + t.when(write) + " " + words.Node(write.node()) + " acknowledged " + t.change(write)
}

// lostMessage tells of an acknowledged message that nobody got, although a consumer reached its offset.
func (s *scene) lostMessage() *StoryBuilder {
	for _, send := range s.writes {
		k := send.key
		if !s.ShowsLoss || !send.hasVersion() || wasEverPolled(send) {
			continue
		}
		for _, poll := range s.reads {
			if poll.key != k || poll.version < send.version {
				continue
			}
			t := s.begin(divergence.Lost, send, poll)
			t.beginLoss(send)
			note := "past the lost message"
			if poll.version == send.version {
				note = "in place of the lost message"
			}
			t.cite(divergence.WrongRead, poll, note)
			t.say("At %s %s %s.", t.when(poll), t.who(poll), t.had(poll))
			t.say("No consumer ever got message %s.", t.History.Label(send.value()))
			t.Story.WhyNotLag = "A consumer that only lags gets each message in its turn."
			return t
		}
	}
	return nil
}

// wasEverPolled reports whether any consumer got a message. Unlike the index, it counts the polls of aborted transactions.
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
