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

type logOffset struct {
	log    int32
	offset int64
}

// loggedMessage is a message that some client has sent, or tried to send.
type loggedMessage struct {
	firstSent int32 // the position at which that first began
	// isPolled is set if any operation polled the message, and isDelivered if one that succeeded did.
	isPolled, isDelivered bool
	// polledAt is an offset at which the message was polled, if isPolled is set.
	polledAt int64
}

// replayedLog is what was sent to a log and polled from it.
type replayedLog struct {
	numbers  map[histories.Datum]int32 // indexes into Logs.messages
	polledAt map[int64]histories.Datum
	// lastOffset is the highest offset, and lastSent the latest firstSent, among the delivered messages.
	lastOffset int64
	lastSent   int32
}

// Logs is a history of logs that has ordered lag.
type Logs struct {
	h        *histories.History
	logs     []replayedLog
	messages []loggedMessage
	sentBy   []int32 // the index into messages for each step that sends
}

// ReplayLogs confirms ordered lag: everyone who polls an offset gets the same message, and a client had begun to send
// it before the poll ended.
func ReplayLogs(h *histories.History) (*Logs, error) {
	l := newLogs(h)
	for send := range messageSteps(h, histories.StepSend) {
		numbers := l.logs[send.log].numbers
		number, isKnown := numbers[send.value]
		if !isKnown {
			number = int32(len(l.messages))
			numbers[send.value] = number
			l.messages = append(l.messages, loggedMessage{firstSent: send.op.Invoked})
		}
		l.sentBy[send.step] = number
	}
	for poll := range messageSteps(h, histories.StepPoll) {
		if err := l.addPoll(poll); err != nil {
			return nil, refuseAt(poll.op, err)
		}
	}
	return l, nil
}

// newLogs returns empty logs that have room for the messages of a history.
func newLogs(h *histories.History) *Logs {
	sends := make([]int, len(h.Data.StepKeys()))
	total := 0
	for send := range messageSteps(h, histories.StepSend) {
		sends[send.log]++
		total++
	}
	l := &Logs{h: h, messages: make([]loggedMessage, 0, total), sentBy: make([]int32, h.Data.StepCount())}
	for _, count := range sends {
		l.logs = append(l.logs, replayedLog{
			numbers: make(map[histories.Datum]int32, count), polledAt: make(map[int64]histories.Datum, count),
			lastOffset: histories.UnknownVersion, lastSent: none,
		})
	}
	return l
}

func (l *Logs) addPoll(poll messageStep) error {
	if !poll.hasOffset {
		return ErrMessageWithoutOffset
	}
	log := &l.logs[poll.log]
	number, isSent := log.numbers[poll.value]
	if !isSent || l.messages[number].firstSent > poll.op.Completed {
		return ErrMessageUnsent
	}
	if other, isTaken := log.polledAt[poll.offset]; !isTaken {
		log.polledAt[poll.offset] = poll.value
	} else if other != poll.value {
		return ErrOffsetHasTwoMessages
	}
	message := &l.messages[number]
	message.isPolled = true
	message.polledAt = poll.offset
	if poll.op.Outcome == histories.Happened {
		message.isDelivered = true
		log.lastOffset = max(log.lastOffset, poll.offset)
		log.lastSent = max(log.lastSent, message.firstSent)
	}
	return nil
}

// NoneLost confirms that no consumer has read past an acknowledged message that nobody polled, and that no other
// message has its offset. A message is past another if it has a higher offset, or was sent after the acknowledgement.
func (l *Logs) NoneLost() error {
	unpolledAt := map[logOffset]histories.Datum{}
	for send := range l.acknowledgedSends {
		log, message := &l.logs[send.log], &l.messages[l.sentBy[send.step]]
		isReadPast := send.op.Completed < log.lastSent || (send.hasOffset && send.offset < log.lastOffset)
		if isReadPast && !message.isPolled {
			return refuseAt(send.op, ErrMessageLost)
		}
		isPolledThere := message.isPolled && message.polledAt == send.offset
		if !send.hasOffset || isPolledThere {
			continue
		}
		other, isTaken := log.polledAt[send.offset]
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
		if !l.messages[l.sentBy[send.step]].isDelivered {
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
	step      uint32
	log       int32
	value     histories.Datum
	op        *histories.Operation
	offset    int64
	hasOffset bool
}

func (s messageStep) place() logOffset { return logOffset{s.log, s.offset} }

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
				if step.Kind != kind {
					continue
				}
				offset, hasOffset := h.Data.StepVersion(n).Get()
				if !yield(messageStep{n, step.Key, step.Value, op, offset, hasOffset}) {
					return
				}
			}
		}
	}
}
