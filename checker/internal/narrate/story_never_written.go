package narrate

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

func (s *scene) neverWritten() *StoryBuilder {
	for _, read := range slices.Backward(s.reads) {
		if value, found := read.key.unwritten(read); found {
			return s.tellNeverWritten(read, value)
		}
	}
	return nil
}

func (s *scene) tellNeverWritten(wrong *access, value histories.Value) *StoryBuilder {
	k := wrong.key
	// An attempt to write the value has failed, or comes too late.
	var attempt *access
	if datum, ok := s.History.Data.Find(value); ok && s.Data != Counters {
		if op := s.Index.FirstAttempt(k.id, datum); op != nil {
			attempt = k.write(written.Entry{Operation: op, Datum: datum})
		}
	}
	t := s.begin(divergence.NeverWritten, wrong, attempt)
	t.watch(k, value)
	t.blame(wrong, "never written")
	which := "which nobody wrote"
	switch {
	case s.Data == Counters:
		which = "which no choice of the additions so far adds up to"
	case attempt == nil:
	case attempt.Outcome == histories.Failed && attempt.Invoked < wrong.Completed:
		which = "whose write failed"
	default:
		which = "which nobody had written yet"
	}
	if _, isCollection := k.object.(*collection); isCollection {
		t.summarize("%s had the element %s in %s, %s", t.who(wrong), t.History.Label(value), k.name(), which)
	} else {
		t.summarize("%s %s, %s", t.who(wrong), t.had(wrong), which)
	}
	t.say("At %s %s.", t.when(wrong), t.Story.Summary)
	if attempt != nil {
		t.cite(divergence.OtherWrite, attempt, "")
		t.say("That write was %s.", t.made(attempt))
	}
	if last := k.lastWriteBefore(wrong); last != nil {
		t.cite(divergence.OtherWrite, last, "")
	}
	t.Story.WhyNotLag = "A copy that only lags has a value that was once written."
	if s.Data == Logs {
		t.sayDelivered()
		return t
	}
	isWrong := func(read *access) bool {
		other, found := k.unwritten(read)
		return found && (other == value || s.Data == Counters)
	}
	isRight := func(read *access) bool {
		if c, isCounter := k.object.(*counter); isCounter && !c.countsByOne {
			return c.choiceOf(read).isPossible // a sum within the bounds may be made up too
		}
		_, found := k.unwritten(read)
		return !found
	}
	t.sayRecovery(recoveryAfter(wrong, isRight, isWrong))
	t.sayPeer(peerOf(wrong, isRight))
	return t
}

// lastWriteBefore returns the last write that was acknowledged before a read began, or nil.
func (k *key) lastWriteBefore(read *access) *access {
	for _, p := range slices.Backward(invokedBetween(k.writes, 0, read.Invoked)) {
		if p.Outcome == histories.Happened && p.Precedes(read.Operation) {
			return k.write(p)
		}
	}
	return nil
}

// sayDelivered ends the story of a message that a consumer should not have got.
func (t *StoryBuilder) sayDelivered() {
	t.Story.Outcome = divergence.Lasted
	t.say("This cannot heal, since a delivery cannot be taken back.")
}
