package narrate

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file has the story of a read that returned a value, or an element, that no write explains.
// The value was never written, or its write failed, or its write began only after the read.
// An access is one read or write of one key. sb.cite records an access as evidence, with a note for
// its cell in the story's table.

// findNeverWritten is a pattern that Narrator.FindStory tries on the reads of a proof. It returns the
// story of the last read that no write explains, or nil.
func (s *storyFinder) findNeverWritten() *StoryBuilder {
	for _, read := range slices.Backward(s.reads) {
		if value, found := read.key.findUnwrittenValue(read); found {
			return s.buildNeverWritten(read, value)
		}
	}
	return nil
}

// buildNeverWritten builds the story of a wrong read, which returned the unexplained value. The story
// ends with whether the node recovered.
func (s *storyFinder) buildNeverWritten(wrong *access, value histories.Value) *StoryBuilder {
	k := wrong.key
	// If a client did try to write the value, that attempt failed or came too late.
	var attempt *access
	if datum, ok := s.History.Data.Find(value); ok && s.Data != Counters {
		if op := s.Index.FirstAttempt(k.id, datum); op != nil {
			attempt = k.writeAccess(written.Entry{Operation: op, Datum: datum})
		}
	}
	sb := s.newStoryBuilder(divergence.NeverWritten, wrong, attempt)
	sb.highlightElement(k, value)
	sb.blameRead(wrong, "never written")
	reason := "which nobody wrote"
	switch {
	case s.Data == Counters:
		reason = "which no choice of the additions so far adds up to"
	case attempt == nil: // nobody even tried to write the value
	case attempt.Outcome == histories.Failed && attempt.Invoked < wrong.Completed:
		reason = "whose write failed"
	default:
		reason = "which nobody had written yet"
	}
	phrase := sb.readPhrase(wrong)
	if _, isCollection := k.semantics.(*collection); isCollection {
		phrase = "had the element " + sb.History.Label(value) + " in " + k.name()
	}
	sb.Story.Summary = sb.copyName(wrong) + " " + phrase + ", " + reason
	sb.addStepOfCopy(words.Essential, wrong, phrase+", "+reason)
	if attempt != nil {
		sb.cite(divergence.OtherWrite, attempt, "")
		sb.addWriteStep(words.Essential, attempt, "")
	}
	if last := k.lastWriteBefore(wrong); last != nil {
		sb.cite(divergence.OtherWrite, last, "")
		sb.addWriteStep(words.Detail, last, "")
	}
	if s.Data == Logs { // a delivery cannot be taken back
		sb.Story.Outcome = divergence.Lasted
		return sb
	}
	// A later read is still wrong if it has the same unexplained value. An error in a counter moves
	// with each addition, so there any unexplained sum counts.
	isWrong := func(read *access) bool {
		other, found := k.findUnwrittenValue(read)
		return found && (other == value || s.Data == Counters)
	}
	isRight := func(read *access) bool {
		if c, isCounter := k.semantics.(*counter); isCounter && !c.countsByOne {
			// If there are many additions, findUnwrittenValue checks only that a sum lies between the least
			// and the greatest possible one. That is not enough unless every addition is 1: additions of 2
			// never give the sum 3. So require additions that really add up to the sum.
			return c.explainSum(read).isPossible
		}
		_, found := k.findUnwrittenValue(read)
		return !found
	}
	sb.describeRecovery(findRecovery(wrong, isRight, isWrong))
	return sb
}

// lastWriteBefore returns the last write that was acknowledged before a read began, or nil.
func (k *keyView) lastWriteBefore(read *access) *access {
	for _, entry := range slices.Backward(written.InvokedBetween(k.writes, 0, read.Invoked)) {
		if entry.Outcome == histories.Happened && entry.Precedes(read.Operation) {
			return k.writeAccess(entry)
		}
	}
	return nil
}
