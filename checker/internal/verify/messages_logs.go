package verify

import (
	"errors"
	"fmt"
	"iter"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file confirms passes of the model log. The offsets in the history are the certificate.

// The reasons to refuse a history of messages.
var (
	ErrMessageWithoutOffset = errors.New("a message was polled without an offset")
	ErrOffsetHasTwoMessages = errors.New("one offset has two messages")
	ErrMessageUnsent        = errors.New("a message was delivered that no client had sent")
	ErrMessageUndelivered   = errors.New("an acknowledged message was not delivered")
	ErrMessageLost          = errors.New("an acknowledged message is lost")
)

// refuseAt returns a reason to refuse, with the event of the operation that shows it.
func refuseAt(op *histories.Operation, reason error) error {
	return fmt.Errorf("at event %d, %w", op.Invoked, reason)
}

// messageID is a value in a log or a queue.
type messageID struct {
	key   int32
	value histories.Datum
}

type logOffset struct {
	log    int32
	offset int64
}

// loggedMessage is a message that some client has sent, or tried to send.
type loggedMessage struct {
	firstSent int32 // the position at which that first began
	// isPolled is set if any operation polled the message, and isDelivered if one that succeeded did.
	isPolled, isDelivered bool
}

// logProgress has the highest offset and the latest firstSent among the delivered messages of a log.
type logProgress struct {
	offset    int64
	firstSent int32
}

// Logs is a history of logs that has ordered lag.
type Logs struct {
	h        *histories.History
	numbers  map[messageID]int32 // indexes into messages
	messages []loggedMessage
	polledAt map[logOffset]histories.Datum
	progress []logProgress // by log
}

// ReplayLogs confirms ordered lag: everyone who polls an offset gets the same message, and a client had begun to send
// it before the poll ended.
func ReplayLogs(h *histories.History) (*Logs, error) {
	l := &Logs{h: h, numbers: map[messageID]int32{}}
	for range h.Data.StepKeys() {
		l.progress = append(l.progress, logProgress{offset: histories.UnknownVersion, firstSent: none})
	}
	for send := range messageSteps(h, histories.StepSend) {
		if _, isKnown := l.numbers[send.messageID]; !isKnown {
			l.numbers[send.messageID] = int32(len(l.messages))
			l.messages = append(l.messages, loggedMessage{firstSent: send.op.Invoked})
		}
	}
	l.polledAt = make(map[logOffset]histories.Datum, len(l.messages))
	for poll := range messageSteps(h, histories.StepPoll) {
		if err := l.addPoll(poll); err != nil {
			return nil, refuseAt(poll.op, err)
		}
	}
	return l, nil
}

func (l *Logs) addPoll(poll messageStep) error {
	if !poll.hasOffset {
		return ErrMessageWithoutOffset
	}
	number, isSent := l.numbers[poll.messageID]
	if !isSent || l.messages[number].firstSent > poll.op.Completed {
		return ErrMessageUnsent
	}
	if other, isTaken := l.polledAt[poll.place()]; !isTaken {
		l.polledAt[poll.place()] = poll.value
	} else if other != poll.value {
		return ErrOffsetHasTwoMessages
	}
	message := &l.messages[number]
	message.isPolled = true
	if poll.op.Outcome == histories.Happened {
		message.isDelivered = true
		progress := &l.progress[poll.key]
		progress.offset = max(progress.offset, poll.offset)
		progress.firstSent = max(progress.firstSent, message.firstSent)
	}
	return nil
}

// NoneLost confirms that no consumer has read past an acknowledged message that nobody polled, and that no other
// message has its offset. A message is past another if it has a higher offset, or was sent after the acknowledgement.
func (l *Logs) NoneLost() error {
	unpolledAt := map[logOffset]histories.Datum{}
	for send := range l.acknowledgedSends {
		progress := l.progress[send.key]
		isReadPast := send.op.Completed < progress.firstSent || (send.hasOffset && send.offset < progress.offset)
		if isReadPast && !l.messages[l.numbers[send.messageID]].isPolled {
			return refuseAt(send.op, ErrMessageLost)
		}
		if !send.hasOffset {
			continue
		}
		other, isTaken := l.polledAt[send.place()]
		if !isTaken {
			other, isTaken = unpolledAt[send.place()]
			unpolledAt[send.place()] = send.value
		}
		if isTaken && other != send.value {
			return refuseAt(send.op, ErrOffsetHasTwoMessages)
		}
	}
	return nil
}

// AllDelivered confirms that an operation that succeeded has polled each acknowledged message.
func (l *Logs) AllDelivered() error {
	for send := range l.acknowledgedSends {
		if !l.messages[l.numbers[send.messageID]].isDelivered {
			return refuseAt(send.op, ErrMessageUndelivered)
		}
	}
	return nil
}

// acknowledgedSends yields the sends of the operations that succeeded. A batch is no transaction, so a message of a
// batch of unknown outcome is acknowledged too if it got an offset.
func (l *Logs) acknowledgedSends(yield func(messageStep) bool) {
	for send := range messageSteps(l.h, histories.StepSend) {
		isOfOpenBatch := send.op.F == histories.Batch && send.op.Outcome == histories.Unknown
		isAcknowledged := send.op.Outcome == histories.Happened || (isOfOpenBatch && send.hasOffset)
		if isAcknowledged && !yield(send) {
			return
		}
	}
}

// messageStep is the send or the poll of one message.
type messageStep struct {
	messageID
	op        *histories.Operation
	offset    int64
	hasOffset bool
}

func (s messageStep) place() logOffset { return logOffset{s.key, s.offset} }

// messageSteps yields the steps of one kind in order of invocation, whatever became of their operations.
func messageSteps(h *histories.History, kind histories.StepKind) iter.Seq[messageStep] {
	return func(yield func(messageStep) bool) {
		for i := range h.Operations {
			op := &h.Operations[i]
			from, to, isAnswered := h.Data.Steps(op.Result)
			if !isAnswered {
				from, to, _ = h.Data.Steps(op.Argument)
			}
			for n := from; n < to; n++ {
				step := h.Data.Step(n)
				offset, hasOffset := h.Data.StepVersion(n).Get()
				if step.Kind == kind && !yield(messageStep{messageID{step.Key, step.Value}, op, offset, hasOffset}) {
					return
				}
			}
		}
	}
}
