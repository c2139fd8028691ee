package translate

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// This file translates messages without offsets to the operations of a queue. Such messages have no order, so one that
// was never delivered is lost only if the queue was found empty after it.

// areOperationsOfModel reports whether each line is a whole operation of a model that the user has named. It then counts
// as it stands, even if it repeats a value or finds the queue empty.
func (l *messageLog) areOperationsOfModel() bool {
	return l.HasModel && l.HasSpans() && !l.Has(vocab.Version)
}

// translateQueues adds enqueues, dequeues and drains. Messages are in the order of time.
func (l *messageLog) translateQueues(messages []message, drains []plan.Request) error {
	end := messages[len(messages)-1]
	if !l.areOperationsOfModel() {
		messages = l.without(messages, "deliveries that report a failure", func(m message) bool { return m.isDelivery() && !m.Succeeded() })
		messages = l.joinRepeatedSends(messages)
	}
	l.backdateToDeliveries(messages)
	clientOf := cell.Memoized((*party).client)
	groupsOf := make([][]string, len(l.logs.Values))
	for _, m := range messages {
		op := operation{client: clientOf(m.party), at: m.at, key: histories.String(l.logOf(m).name), outcome: vocab.EventTypes[m.Outcome], group: m.party.group}
		if m.isDelivery() {
			op.f = "dequeue"
			op.result = l.valueOf(m)
			groupsOf[m.log] = xslices.AppendNew(groupsOf[m.log], m.party.group)
		} else {
			op.f = "enqueue"
			op.argument = l.valueOf(m)
			op.result = op.argument
		}
		if !m.Succeeded() && !l.areOperationsOfModel() { // a send may be stored although its producer gave up
			op.outcome = histories.Info
		}
		if err := l.addOperation(*m.Request, op); err != nil {
			return err
		}
	}
	var queues []subscription
	for log, groups := range groupsOf {
		if groups == nil {
			groups = []string{""}
		}
		for _, group := range groups {
			queues = append(queues, subscription{group, int32(log)})
		}
	}
	if err := l.addDrains(drains, queues); err != nil {
		return err
	}
	wasEmpty := l.MeaningOf(histories.String(vocab.Undelivered)) == vocab.Refused
	if !wasEmpty && l.areOperationsOfModel() {
		return nil
	}
	if !wasEmpty && len(drains) == 0 && l.lacksDelivery(messages, groupsOf) {
		l.Note("a message that was never delivered may still be queued; if the queue was empty at the end, it is lost, so set %s",
			mapping.WithWord(vocab.Undelivered, "fail").FormatFlags())
	}
	return l.addFinalDrains(*end.Request, queues, wasEmpty)
}

// lacksDelivery reports whether some group lacks an acknowledged message.
func (l *messageLog) lacksDelivery(messages []message, groupsOf [][]string) bool {
	deliveries := newMessageMap[int](l)
	for _, m := range messages {
		if m.isDelivery() {
			*deliveries.at(m.id())++
		}
	}
	return slices.ContainsFunc(messages, func(m message) bool { return m.Succeeded() && *deliveries.at(m.id()) < max(1, len(groupsOf[m.log])) })
}

func (l *messageLog) drainOf(queue subscription, client string, at plan.Span) operation {
	return operation{
		client: client, at: at, f: vocab.Drain, key: histories.String(l.logs.Values[queue.log].name), group: queue.group,
		result: histories.List(), outcome: histories.OK,
	}
}

// addDrains adds the lines that found a queue empty. A line without a queue or a group is about all.
func (l *messageLog) addDrains(drains []plan.Request, queues []subscription) error {
	for _, r := range drains {
		at, err := l.span(r)
		if err != nil {
			return err
		}
		for _, queue := range queues {
			name := l.logs.Values[queue.log].name
			if cmp.Or(l.Name(r, vocab.Scope, vocab.Key), name) != name || cmp.Or(l.Name(r, vocab.Group), queue.group) != queue.group {
				continue
			}
			op := l.drainOf(queue, "a consumer", at)
			op.outcome = vocab.EventTypes[r.Outcome]
			if r.Answer().Kind() == histories.ListKind { // what was left
				op.result = r.Answer()
			}
			if err := l.addOperation(r, op); err != nil {
				return err
			}
		}
	}
	return nil
}

// addFinalDrains adds a drain after the end of the log. It fails unless the queue was empty then, and serves only to
// show that the model is a queue of messages.
func (l *messageLog) addFinalDrains(last plan.Request, queues []subscription, wasEmpty bool) error {
	after := l.endOfLog() + 1 + int64(l.Clock.Unit+l.Clock.Rounding+l.ClockError)
	last.Function = &plan.Function{Name: vocab.Drain}
	for _, queue := range queues {
		op := l.drainOf(queue, "the end of the log", plan.Span{Call: after, Return: after, Ended: true})
		if !wasEmpty {
			op.outcome = histories.Fail
			op.result = histories.Nil
		}
		if err := l.addOperation(last, op); err != nil {
			return err
		}
	}
	return nil
}

// joinRepeatedSends keeps one send of each message. If different messages seem to share their ids, it keeps all that
// were acknowledged, and doubts the log.
func (l *messageLog) joinRepeatedSends(messages []message) []message {
	messages, repeated := l.withOneSendEach(messages)
	isFromOther := func(send repeatedSend) bool { return send.first.party != send.second.party }
	if 2*len(repeated) > len(l.values.Values) || slices.ContainsFunc(repeated, isFromOther) {
		first, second := repeated[0].first, repeated[0].second
		l.Doubt("lines %d and %d both send %s, so a duplicate could hide a loss; give each message its own id, or name a further part of it with --field scope=NAME",
			l.Table.Line(first.Last()), l.Table.Line(second.Last()), cell.Word(l.valueOf(first)))
		return messages
	}
	isRepeated := map[*plan.Request]bool{}
	for _, send := range repeated {
		isRepeated[send.second.Request] = true
	}
	return l.without(messages, furtherSends, func(m message) bool { return isRepeated[m.Request] })
}
