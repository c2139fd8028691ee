package logs

import (
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Message is a message as seen by one operation: the step that sent or polled it.
type Message struct {
	Op   int32  // an index into History.Operations
	Step uint32 // a number for Data.Step
}

// Anomaly is one violation, with the messages that prove it. For lost and unseen messages
// the first is the send, and the second the poll that read past it; for polls that
// skipped a message the third is the one that was skipped, and for duplicates the send,
// if one is known. If the first poll after a seek skipped one, it is listed twice.
type Anomaly struct {
	Kind     verdicts.Kind
	Messages []Message
	// Support has further messages that the proof rests on. For a cycle, these are the sends of the polled messages.
	Support []Message
}

// Result is the result of checking a history of messages.
type Result struct {
	// Anomalies shows a few of each kind, Counts has their total numbers.
	Anomalies []Anomaly
	Counts    map[verdicts.Kind]int
	// Sent is how many messages were acknowledged, Polled how many different ones were polled.
	Sent, Polled int
	// Half is how many messages of transactions with unknown outcome were never polled,
	// although another message of the transaction was.
	Half int
	// Unplaced is how many polled messages have no known offset.
	Unplaced int
}

// shown is how many anomalies of each kind are reported.
const shown = 3

// add counts an anomaly and keeps it if it is one of the first.
func (r *Result) add(kind verdicts.Kind, messages ...Message) {
	if r.Counts[kind]++; r.Counts[kind] <= shown {
		r.Anomalies = append(r.Anomalies, Anomaly{Kind: kind, Messages: messages})
	}
}

// Check checks the messages of a history whose operations send and poll. The error names
// an operation that does neither, or a message that was sent twice.
func Check(of *histories.History) (*Result, error) {
	h, err := join(of)
	if err != nil {
		return nil, err
	}
	for key := range h.logs {
		h.judgeLog(&h.logs[key])
	}
	h.judgeTopics()
	h.followClients()
	h.findCycle()
	h.completeProofs()
	return &h.Result, nil
}
