package translate

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file decides which lines with the same value are about the same message. A send may be retried, each run of a
// producer may count from 0, and a script may count within each partition.

// inTopic returns the id of a message with its topic in place of its log.
func (l *messageLog) inTopic(m message) messageID { return messageID{l.logOf(m).topic, m.value} }

func (l *messageLog) isIdentifiedByOffset(m message) bool {
	return l.Has(vocab.Version) && slices.Equal(m.Argument, l.Fields[vocab.Version])
}

// withoutEarlierRuns leaves out the consumed messages that were in a log before the first send. One with a value that
// this run sent may instead be the first copy of a send that was retried, unless an older message follows it.
func (l *messageLog) withoutEarlierRuns(messages []message) []message {
	firstSent := l.lowestOffsets(messages, message.isSend)
	wasSent := make([]bool, len(l.values.Values))
	for _, m := range messages {
		wasSent[m.value] = wasSent[m.value] || m.isSend()
	}
	areAllOlder := l.Functions[vocab.EarlierRun] == vocab.None || l.isIdentifiedByOffset(messages[0])
	endOfOlder := make([]int64, len(l.logs.Values))
	for _, m := range messages {
		if m.offset < firstSent[m.log] && m.isDelivery() && (areAllOlder || !wasSent[m.value]) {
			endOfOlder[m.log] = max(endOfOlder[m.log], m.offset+1)
		}
	}
	return l.without(messages, "messages that precede the first produced offset", func(m message) bool {
		return m.hasOffset() && m.offset < endOfOlder[m.log]
	})
}

// tellRunsApart renames the values that several runs have sent, as in "0 (run 2)". Producers are such runs if they begin
// with the same value. A delivery belongs to the nearest send.
func (l *messageLog) tellRunsApart(messages []message) {
	type run struct {
		producer *party
		topic    int32
	}
	firstValue := map[run]int32{}
	firstSender := make([]*party, len(l.values.Values))
	isRepeated := map[messageID]bool{}
	for _, m := range messages {
		if m.isDelivery() {
			continue
		}
		own, first := run{m.party, l.logOf(m).topic}, run{firstSender[m.value], l.logOf(m).topic}
		if _, hasBegun := firstValue[own]; !hasBegun {
			firstValue[own] = m.value
		}
		beginning, isInTopic := firstValue[first]
		isOtherRun := vocab.IsVerifiableSend(m.Word) || (first != own && beginning == firstValue[own])
		if isInTopic && isOtherRun {
			isRepeated[l.inTopic(m)] = true
		}
		firstSender[m.value] = cmp.Or(firstSender[m.value], m.party)
	}
	if len(isRepeated) > 0 && !l.isIdentifiedByOffset(messages[0]) {
		l.renameRepeatedValues(messages, isRepeated)
	}
}

// renameRepeatedValues numbers the sends of each repeated value. A delivery belongs to the send with its offset, or else
// to one without an offset that has not turned up yet. Otherwise it is a copy of the first.
func (l *messageLog) renameRepeatedValues(messages []message, isRepeated map[messageID]bool) {
	sendsOf := map[messageID][]message{}
	rename := func(m *message, run int) {
		if run > 0 {
			m.value, _ = l.values.Number(histories.String(fmt.Sprintf("%s (run %d)", cell.Word(l.valueOf(*m)), run+1)))
		}
	}
	var deliveries []*message
	for i, m := range messages {
		id := l.inTopic(m)
		switch {
		case !isRepeated[id]:
		case m.isDelivery():
			deliveries = append(deliveries, &messages[i])
		default:
			sendsOf[id] = append(sendsOf[id], m)
			isOfRun := func(send message) bool {
				return send.Request == m.Request || (send.party == m.party && !vocab.IsVerifiableSend(m.Word))
			}
			rename(&messages[i], slices.IndexFunc(sendsOf[id], isOfRun))
		}
	}
	for _, m := range deliveries {
		sends := sendsOf[l.inTopic(*m)]
		run := slices.IndexFunc(sends, func(send message) bool { return send.position() == m.position() })
		if run < 0 {
			run = max(0, slices.IndexFunc(sends, func(send message) bool { return !send.hasOffset() }))
		}
		if !sends[run].hasOffset() {
			sends[run] = *m
		}
		rename(m, run)
	}
}

// findPartitions moves each send that lacks its offset, partition or topic to a partition in which its message turned up.
// It prefers one to which no other send has brought the message.
func (l *messageLog) findPartitions(messages []message) {
	isUnplaced := func(m message) bool { return !m.hasOffset() || l.logOf(m).isIncomplete }
	mayBeInAnyTopic := map[int32]bool{}
	for _, m := range messages {
		if m.isSend() && l.logOf(m).lacksTopic {
			mayBeInAnyTopic[m.value] = true
		}
	}
	idOf := func(m message) messageID {
		if mayBeInAnyTopic[m.value] {
			return messageID{log: -1, value: m.value}
		}
		return l.inTopic(m)
	}
	logsOf := map[messageID][]int32{}
	for _, m := range messages {
		if m.isSend() && isUnplaced(m) {
			logsOf[idOf(m)] = nil
		}
	}
	isSent := map[messageID]bool{}
	for _, m := range messages {
		if logs, isWanted := logsOf[idOf(m)]; isWanted && !isUnplaced(m) {
			logsOf[idOf(m)] = xslices.AppendNew(logs, m.log)
			isSent[m.id()] = isSent[m.id()] || m.isSend()
		}
	}
	for i, m := range messages {
		logs := logsOf[idOf(m)]
		if m.isDelivery() || len(logs) == 0 || !isUnplaced(m) || slices.Contains(logs, m.log) {
			continue
		}
		unexplained := slices.IndexFunc(logs, func(log int32) bool { return !isSent[messageID{log, m.value}] })
		messages[i].log = logs[max(unexplained, 0)]
		isSent[messages[i].id()] = true
	}
}

// A repeatedSend is a second acknowledged send of a message, to another offset if there are any.
type repeatedSend struct{ first, second message }

// withOneSendEach leaves out the attempts and acknowledgements that belong to another send of their message. That is the
// first acknowledged one, or else the first. If two attempts took effect, the deliveries still show the message twice.
func (l *messageLog) withOneSendEach(messages []message) (_ []message, repeated []repeatedSend) {
	kept := newMessageMap[*message](l)
	isFurther := map[*plan.Request]bool{}
	isProven := func(m message) bool { return m.Succeeded() && m.hasOffset() == l.Has(vocab.Version) }
	for i, m := range messages {
		switch first := *kept.at(m.id()); {
		case m.isDelivery():
		case first == nil:
			*kept.at(m.id()) = &messages[i]
		case !isProven(*first) && (m.Succeeded() || first.Outcome == vocab.Refused):
			isFurther[first.Request] = true
			*kept.at(m.id()) = &messages[i]
		case !isProven(m) || (m.hasOffset() && m.offset == first.offset):
			isFurther[m.Request] = true
		default:
			repeated = append(repeated, repeatedSend{*first, m})
		}
	}
	return l.without(messages, furtherSends, func(m message) bool { return isFurther[m.Request] }), repeated
}

const furtherSends = "further lines about the send of a message"

// declareTopics tells the model which logs are the partitions of one topic, if a value was delivered in two of them.
// Values identify messages across partitions, unless two partitions begin with the same one.
func (l *messageLog) declareTopics(messages []message) error {
	if len(l.logs.Values) < 2 || l.isIdentifiedByOffset(messages[0]) {
		return nil
	}
	hasBegun := make([]bool, len(l.logs.Values))
	isBeginning := map[messageID]bool{}
	countsInEach := map[int32]bool{} // by topic
	deliveries := newMessageMap[*message](l)
	logsOf := map[int32][]string{} // by topic
	for i, m := range messages {
		id := l.inTopic(m)
		topic := l.logOf(m).topic
		if m.isDelivery() {
			if other := *deliveries.at(id); other != nil && other.log != m.log {
				logsOf[topic] = xslices.AppendNew(xslices.AppendNew(logsOf[topic], l.logOf(*other).name), l.logOf(m).name)
			}
			*deliveries.at(id) = &messages[i]
		} else if m.hasOffset() && !hasBegun[m.log] {
			hasBegun[m.log] = true
			countsInEach[topic] = countsInEach[topic] || isBeginning[id]
			isBeginning[id] = true
		}
	}
	first := messages[0]
	for _, topic := range slices.Sorted(maps.Keys(logsOf)) {
		if countsInEach[topic] {
			l.Note("partitions begin with the same value, so the answer assumes that %s identifies a message only within its partition", first.Argument)
			continue
		}
		logs := histories.List(xslices.ConvertAll(logsOf[topic], histories.String)...)
		if err := l.addEvent(*first.Request, histories.Event{Time: first.time(), Process: histories.Cluster, F: lexicon.OneTopic, Value: logs}); err != nil {
			return err
		}
	}
	return nil
}
