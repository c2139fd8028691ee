package vocab

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A Stage is what a line of a queue's log says about its message.
type Stage uint8

const (
	Sent Stage = iota + 1
	// Acknowledged may be logged by the producer or by the consumer.
	Acknowledged
	Delivered
	Handled
	// FoundEmpty is about the queue, and has no message.
	FoundEmpty
)

// stageWords is searched in order, since "publish confirmed" is about a send, and "enqueue done" too.
var stageWords = []struct {
	stage Stage
	words []string
}{
	{FoundEmpty, strings.Fields("empty drain drained")},
	{Sent, strings.Fields("send sent produce produced publish published pub enqueue enqueued enq queued submit submitted push pushed scheduled added")},
	{Delivered, strings.Fields(`poll polled consume consumed receive received recv deliver delivered delivery redelivered dequeue dequeued deq
		pop popped picked claimed fetched got`)},
	{Acknowledged, strings.Fields("ack acked acknowledged confirm confirmed")},
	{Handled, strings.Fields("processed handled complete completed done finish finished succeeded")},
	{Delivered, strings.Fields("start started process processing handle handling active running")},
}

// StageOf returns the stage that a text such as "job enqueued" names, or 0.
func StageOf(text string) Stage {
	words := lexicon.Words(text)
	for _, s := range stageWords {
		if slices.ContainsFunc(words, func(word string) bool { return slices.Contains(s.words, word) }) {
			return s.stage
		}
	}
	return 0
}

// SaysRedelivery reports whether a text is about a further delivery, and not about a later stage of the first.
func SaysRedelivery(text string) bool {
	return HasAnyWord(text, strings.Fields("redelivered redelivery again duplicate"))
}
