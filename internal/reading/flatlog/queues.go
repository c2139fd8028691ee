package flatlog

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file translates a log of messages without offsets to the model message-queue. Such messages have no order, so
// one that was never delivered is lost only if the queue was found empty after it.

// undeliveredWord is the word with which the user says that the queue was empty when the log ended.
const undeliveredWord = "undelivered"

func (g *flatLog) translateQueue(messages []message) {
	hasAcks := slices.ContainsFunc(messages, func(m message) bool { return m.function == "ack" })
	reportsFailure := g.failureTest()
	var isFailure, isRetry cell.Memo[string, bool]
	hasFailed := func(m message) bool {
		return reportsFailure(m.Line) || isFailure.Get(m.Word, lexicon.MayBeFailure) || (m.isSend && isRetry.Get(m.Word, saysRetry))
	}
	for i, m := range messages {
		messages[i].isAcknowledged = m.isSend && !hasFailed(m) && (m.function == "ack" || !hasAcks)
	}
	messages = g.leaveOut(messages, "deliveries that report a failure", func(m message) bool { return !m.isSend && hasFailed(m) })
	messages = g.joinRepeatedSends(g.dropRetriedAttempts(messages))
	g.backdateSends(messages)

	groupsOf := map[string][]string{} // by queue
	type delivery struct {
		subscription
		value *histories.Value
	}
	isDelivered := make(map[delivery]bool, len(g.values))
	for _, m := range messages {
		if !m.isSend {
			groupsOf[m.log] = xslices.AppendNew(groupsOf[m.log], m.group)
			isDelivered[delivery{subscription{m.group, m.log}, m.value}] = true
		}
	}
	queues := map[string]string{} // the log of each queue of the model
	queueOf := cell.Memoized(func(s subscription) string {
		queue := s.log
		if len(groupsOf[s.log]) > 1 { // each group gets every message
			queue = fmt.Sprintf("%s for group %s", s.log, s.group)
		}
		queues[queue] = s.log
		return queue
	})
	add := func(m message, client, function, group, outcome string) {
		g.addRecord(m.Line, textField("process", client), textField("f", function), textField("key", queueOf(subscription{group, m.log})),
			histories.Field{Name: "value", Value: *m.value}, textField("outcome", outcome))
	}
	var undelivered *Line // the last one
	for _, m := range messages {
		if !m.isSend {
			add(m, strings.TrimSpace("consumer "+m.client), "dequeue", m.group, "ok")
			continue
		}
		groups := groupsOf[m.log]
		if groups == nil {
			groups = []string{""}
		}
		outcome := "unknown"
		if m.isAcknowledged {
			outcome = "ok"
		}
		for _, group := range groups {
			add(m, strings.TrimSpace("producer "+m.client), "enqueue", group, outcome)
			if m.isAcknowledged && !isDelivered[delivery{subscription{group, m.log}, m.value}] {
				undelivered = m.Line
			}
		}
	}
	g.addDrains(queues, undelivered)
}

// addDrains adds an operation for each line that says that a queue was empty, and one for the end of the log. That
// last one fails unless the user says otherwise. It is needed even then, since the model is detected by it.
func (g *flatLog) addDrains(queues map[string]string, undelivered *Line) {
	emptyLines := xslices.Filter(g.lines, func(line *Line) bool { return line.function == "drain" })
	nothing := histories.Field{Name: "value", Value: histories.List()}
	atEnd := "fail"
	resultAtEnd := histories.Field{Name: "value"}
	if g.MeaningOf(histories.String(undeliveredWord)) == vocab.Refused {
		atEnd = "ok"
		resultAtEnd = nothing
	} else if undelivered != nil && (len(emptyLines) == 0 || compareTimes(emptyLines[len(emptyLines)-1], undelivered) <= 0) {
		g.addNote("a message that was never delivered may still be queued; if the queue was empty at the end, it is lost, so set %s",
			mapping.Mapping{Words: map[string]string{undeliveredWord: "fail"}}.FormatFlags())
	}
	last := g.lines[len(g.lines)-1]
	end := last.withFields(last.table, []histories.Field{{Name: g.times[0], Value: timeAfter(last.at)}})
	end.word = noWord
	for _, queue := range slices.Sorted(maps.Keys(queues)) {
		for _, line := range emptyLines {
			if cmp.Or(joinKey(line, g.keyFields()), queues[queue]) == queues[queue] {
				g.addRecord(line, textField("process", "a consumer"), textField("f", "drain"), textField("key", queue), nothing, textField("outcome", "ok"))
			}
		}
		g.addRecord(end, textField("process", "the end of the log"), textField("f", "drain"), textField("key", queue), textField("outcome", atEnd), resultAtEnd)
	}
}

// dropRetriedAttempts leaves out each delivery that a line such as job_failed follows, if the message was delivered
// again. The consumer has then asked for that. A message that was handled twice still shows in its later stage.
func (g *flatLog) dropRetriedAttempts(messages []message) []message {
	id := g.fieldOf("value")
	failures := map[histories.Value][]*Line{}
	hasLaterStage := false
	var endsAttempt cell.Memo[string, bool]
	for _, line := range g.lines {
		stage := g.stageOf(line.Word)
		if endsAttempt.Get(line.Word, saysAttemptFailed) {
			failures[line.Get(id)] = append(failures[line.Get(id)], line)
		}
		hasLaterStage = hasLaterStage || (line.function == vocab.None && (stage == vocab.Handled || stage == vocab.Acknowledged))
	}
	if !hasLaterStage || len(failures) == 0 {
		return messages
	}
	next := map[messageID]*Line{} // the next delivery
	isRetried := map[place]bool{}
	for _, m := range slices.Backward(messages) {
		if m.isSend {
			continue
		}
		again, isRepeated := next[m.id()]
		isBetween := func(failure *Line) bool {
			return compareTimes(m.Line, failure) <= 0 && compareTimes(failure, again) <= 0
		}
		if isRepeated && slices.ContainsFunc(failures[*m.value], isBetween) {
			isRetried[m.place()] = true
		}
		next[m.id()] = m.Line
	}
	return g.leaveOut(messages, "attempts that failed and were retried", func(m message) bool { return isRetried[m.place()] })
}

// saysAttemptFailed is true of job_failed, but not of "publish failed" or "ack failed".
func saysAttemptFailed(word string) bool {
	stage := vocab.StageOf(word)
	return saysRetry(word) || (lexicon.MayBeFailure(word) && stage != vocab.Sent && stage != vocab.Acknowledged)
}

func saysRetry(word string) bool {
	return slices.ContainsFunc(lexicon.Words(word), func(w string) bool { return w == "retry" || w == "retrying" || w == "requeued" })
}

// timeAfter returns a slightly later time in the same form, since operations with equal times count as concurrent.
func timeAfter(at cell.Stamp) histories.Value {
	switch {
	case at.Date:
		return histories.String(time.Unix(at.Whole+1, 0).UTC().Format(time.RFC3339))
	case at.Unit != 0:
		return histories.String(fmt.Sprintf("%ds", at.Whole+1))
	}
	return histories.Int(at.Whole + 1)
}

// joinRepeatedSends keeps one send of each message: the first that was acknowledged, or else the first. If different
// messages seem to share their ids, it keeps their sends and doubts the log.
func (g *flatLog) joinRepeatedSends(messages []message) []message {
	kept := make(map[messageID]*message, len(g.values))
	var repeated []message
	sends := 0
	for _, m := range messages {
		if !m.isSend {
			continue
		}
		sends++
		switch first, isKnown := kept[m.id()]; {
		case !isKnown || (m.isAcknowledged && !first.isAcknowledged):
			kept[m.id()] = new(m)
		case m.isAcknowledged:
			repeated = append(repeated, m)
		}
	}
	if sends == len(kept) {
		return messages
	}
	isFromOther := func(m message) bool { return m.producer() != kept[m.id()].producer() }
	areIDsShared := 2*len(repeated) > len(kept) || slices.ContainsFunc(repeated, isFromOther)
	if areIDsShared {
		g.addDoubt("lines %d and %d both send %s, so a duplicate could hide a loss; give each message its own id, or name a further part of it with --field scope=NAME",
			kept[repeated[0].id()].Line.Line, repeated[0].Line.Line, cell.Word(*repeated[0].value))
	}
	return g.leaveOut(messages, "further lines about the send of a message", func(m message) bool {
		return m.isSend && m.place() != kept[m.id()].place() && !(areIDsShared && m.isAcknowledged)
	})
}
