package translate

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/radix"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// A message is a line about a message that was sent or delivered.
type message struct {
	*plan.Request
	at     plan.Span
	party  *party
	offset int64 // or plan.NoOffset
	// value is the number of what identifies the message, and log is the number of its partition or queue.
	value, log int32
}

// A party is a producer or a consumer. All its lines share one pointer.
type party struct {
	name, group string
	file        int
	isProducer  bool
}

// A messageID is a value within a log, and a logPosition is an offset within one.
type (
	messageID   struct{ log, value int32 }
	logPosition struct{ log, offset int64 }
)

// A subscription is the reading of one log by one consumer group.
type subscription struct {
	group string
	log   int32
}

func (m message) isSend() bool               { return m.party.isProducer }
func (m message) isDelivery() bool           { return !m.party.isProducer }
func (m message) hasOffset() bool            { return m.offset != plan.NoOffset }
func (m message) id() messageID              { return messageID{m.log, m.value} }
func (m message) position() logPosition      { return logPosition{int64(m.log), m.offset} }
func (m message) subscription() subscription { return subscription{m.party.group, m.log} }
func (m message) time() int64                { return max(m.at.Call, m.at.Return) }

// client returns a name such as "consumer billing/c1".
func (p *party) client() string {
	if p.isProducer {
		return strings.TrimSpace("producer " + p.name)
	}
	return strings.TrimSpace("consumer " + strings.Trim(p.group+"/"+p.name, "/"))
}

// A partition is a log or a queue.
type partition struct {
	name  string
	topic int32 // its number
	// isIncomplete is set if its lines name only a part of a log, such as the topic, and lacksTopic if not even that.
	isIncomplete, lacksTopic bool
}

// A messageLog has what the numbers in messages stand for.
type messageLog struct {
	*output
	values  table.Dictionary[histories.Value]
	logs    table.Dictionary[partition]
	topics  table.Dictionary[string]
	parties map[party]*party
	// examined has the functions for which doubtEmptyDelivery was called.
	examined []*plan.Function
}

// A messageMap is like a map from messageID to T, but is much faster if most values are in only one log.
type messageMap[T any] struct {
	byValue []messageEntry[T]
	others  map[messageID]*T
}

type messageEntry[T any] struct {
	log    int32
	isUsed bool
	data   T
}

func newMessageMap[T any](l *messageLog) messageMap[T] {
	return messageMap[T]{byValue: make([]messageEntry[T], len(l.values.Values)), others: map[messageID]*T{}}
}

// at returns the entry of a message, which is zero at first.
func (m messageMap[T]) at(id messageID) *T {
	if entry := &m.byValue[id.value]; !entry.isUsed || entry.log == id.log {
		entry.log = id.log
		entry.isUsed = true
		return &entry.data
	}
	if m.others[id] == nil {
		m.others[id] = new(T)
	}
	return m.others[id]
}

// translateMessages translates messages with offsets to the model log, and others to the operations of a queue.
func translateMessages(o *output, requests []plan.Request) error {
	const linesOfMessage = 2 // its send and its delivery
	l := &messageLog{output: o, parties: map[party]*party{}, values: table.NewDictionary[histories.Value](len(requests) / linesOfMessage)}
	messages, err := l.parse(requests)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(messages, message.isSend) {
		return o.Table.Errorf(0, "expected produced messages too, found only consumed ones; if the producer has its own log, give both files with --merge; "+
			"otherwise name its word with --function WORD=send")
	}
	if err := cmp.Or(l.errIfConsumerIsMissing(messages), l.errIfTopicIsMissing(messages)); err != nil {
		return err
	}
	messages = radix.Sorted(messages, message.time)
	l.describe(messages)
	if o.Has(vocab.Version) {
		return l.translateLogs(messages)
	}
	return l.translateQueues(messages, xslices.Filter(requests, func(r plan.Request) bool { return r.Name == vocab.Drain }))
}

// parse returns the sends and the deliveries among some requests.
func (l *messageLog) parse(requests []plan.Request) ([]message, error) {
	messages := make([]message, 0, len(requests))
	var logNames table.Dictionary[string]
	for i := range requests {
		r := &requests[i]
		m := message{Request: r, offset: l.Offset(*r)}
		value := r.Message()
		if r.Outcome == vocab.Absent { // its line may have a dash in place of a message
			value = histories.Nil
		}
		isSend := r.Name == vocab.Send
		switch {
		case r.Name == vocab.Drain:
			continue
		case !m.hasOffset() && l.isIdentifiedByOffset(m): // a send or a poll that failed
			l.LeaveOut("lines without a message", 1)
			continue
		case cell.Word(value) != "" || (!isSend && l.areOperationsOfModel()):
		case !m.hasOffset() && !isSend && r.Outcome <= vocab.Happened:
			l.doubtEmptyDelivery(*r, requests)
			l.LeaveOut("lines without a message", 1)
			continue
		case !m.hasOffset() && (!isSend || !r.Succeeded()):
			l.LeaveOut("lines without a message", 1)
			continue
		case value.IsNil():
			return nil, l.Table.Errorf(r.Last(), "expected a message in the field %s, found none; if another field identifies it, set --field value=NAME", r.Argument)
		}
		var err error
		if m.at, err = l.span(*r); err != nil {
			return nil, err
		}
		name := l.Name(*r, vocab.Scope, vocab.Key)
		var isNew bool
		if m.log, isNew = logNames.Number(name); isNew {
			l.logs.Number(l.partitionOf(*r))
		}
		m.value, _ = l.values.Number(value)
		m.party = l.partyOf(*r)
		messages = append(messages, m)
	}
	return messages, nil
}

func (l *messageLog) partitionOf(r plan.Request) partition {
	unnamed := "queue"
	if l.Has(vocab.Version) {
		unnamed = "log"
	}
	found := partition{name: cmp.Or(l.Name(r, vocab.Scope, vocab.Key), unnamed)}
	topic := ""
	for _, c := range slices.Concat(l.Fields[vocab.Scope], l.Fields[vocab.Key]) {
		part := cell.Word(r.In(table.Field{c}))
		found.isIncomplete = found.isIncomplete || part == "" || part == "-1"
		if !vocab.IsPartitionName(c.Name) {
			topic += part + "-"
			found.lacksTopic = found.lacksTopic || part == ""
		}
	}
	found.topic, _ = l.topics.Number(topic)
	return found
}

func (l *messageLog) partyOf(r plan.Request) *party {
	p := party{name: l.Name(r, vocab.Process), file: l.Table.FileOf(r.Last()), isProducer: r.Name == vocab.Send}
	if !p.isProducer {
		p.group = l.Name(r, vocab.Group)
	}
	known := l.parties[p]
	if known == nil {
		known = new(p)
		l.parties[p] = known
	}
	return known
}

// errIfConsumerIsMissing refuses a delivery without a client beside others that have one. As a consumer of its own, it
// would hide that one of the others got a message twice.
func (l *messageLog) errIfConsumerIsMissing(messages []message) error {
	hasNames := make([]bool, len(l.Table.Files))
	for p := range l.parties {
		hasNames[p.file] = hasNames[p.file] || (!p.isProducer && p.name != "")
	}
	for _, m := range messages {
		if m.isDelivery() && m.party.name == "" && hasNames[m.party.file] {
			return l.Table.Errorf(m.Last(), "expected the consumer in the field %s, as in the other deliveries, found none", l.Fields[vocab.Process])
		}
	}
	return nil
}

// errIfTopicIsMissing refuses a message without its topic or queue beside others that have one. In a log with offsets, a
// message without one is found by its value.
func (l *messageLog) errIfTopicIsMissing(messages []message) error {
	hasTopics := slices.ContainsFunc(l.logs.Values, func(log partition) bool { return !log.lacksTopic })
	stray := xslices.Find(messages, func(m message) bool { return l.logOf(m).lacksTopic && (m.hasOffset() || !l.Has(vocab.Version)) })
	if !hasTopics || stray.Request == nil {
		return nil
	}
	return l.Table.MissingPartf(stray.Last(), "expected the log of this message in the field %s, as in other lines, found none", slices.Concat(l.Fields[vocab.Scope], l.Fields[vocab.Key]))
}

func (l *messageLog) describe(messages []message) {
	send := xslices.Find(messages, message.isSend)
	l.Describe("a log of messages: %s tells sends from polls, and %s identifies a message; for another field, set --field value=NAME", l.Fields[vocab.Function], send.Argument)
	if names := slices.Concat(l.Fields[vocab.Scope], l.Fields[vocab.Key]).Names(); len(names) > 0 {
		l.Describe("each %s is one log", strings.Join(names, " and "))
	}
	l.addExample(*send.Request, "%s sends %s to %s", cmp.Or(send.party.name, "a producer"), l.valueOf(send).EDN(), l.logOf(send).name)
	poll := xslices.Find(messages, message.isDelivery)
	if poll.Request == nil {
		return
	}
	l.addExample(*poll.Request, "%s gets %s from %s", cmp.Or(poll.party.name, "a consumer"), l.valueOf(poll).EDN(), l.logOf(poll).name)
	if poll.party.name == "" {
		l.Describe("consumers have no names, so those of a file count as one; if there are several, set --field process=NAME")
	}
}

func (l *messageLog) valueOf(m message) histories.Value { return l.values.Values[m.value] }
func (l *messageLog) logOf(m message) partition         { return l.logs.Values[m.log] }

// without removes some messages, and counts their lines.
func (l *messageLog) without(messages []message, reason string, isLeftOut func(message) bool) []message {
	before := len(messages)
	messages = slices.DeleteFunc(messages, isLeftOut)
	l.LeaveOut(reason, before-len(messages))
	return messages
}

// doubtEmptyDelivery doubts a delivery without a message, if other lines with its word have one. It may have
// found nothing, or its message may be missing from the log and hide a duplicate.
func (l *messageLog) doubtEmptyDelivery(r plan.Request, requests []plan.Request) {
	if slices.Contains(l.examined, r.Function) {
		return
	}
	l.examined = append(l.examined, r.Function)
	hasMessage := func(other plan.Request) bool { return other.Function == r.Function && !other.Message().IsNil() }
	if l.HasSpans() || !slices.ContainsFunc(requests, hasMessage) {
		return
	}
	word := mapping.ScopedWord(r.Name, r.Result[0].Name, "")
	if l.Words[word] == "" {
		l.Doubt("line %d is a delivery without a message; if it found nothing, set %s", l.Table.Line(r.Last()), mapping.WithWord(word, "absent").FormatFlags())
	}
}
