package flatlog

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file translates a log with one line for each produced or consumed message to the sends and polls of the model log.

// A message is one line of such a log.
type message struct {
	Line
	isSend bool
	// isAcknowledged is set for a send whose offset or word shows that it succeeded.
	isAcknowledged bool
	// lacksPartition is set if the line names only a part of its log.
	lacksPartition            bool
	client, group, topic, log string
	offset, value             histories.Value // offset is Nil if it is not known
}

// A messageID is a value within a log or a topic.
type messageID struct {
	log   string
	value histories.Value
}

func (m message) id() messageID { return messageID{m.log, m.value} }

func (m message) producer() string { return m.File + " " + m.client }

// leaveOut removes some messages, and counts their lines.
func (g *flatLog) leaveOut(messages []message, reason string, isLeftOut func(message) bool) []message {
	before := len(messages)
	messages = slices.DeleteFunc(messages, isLeftOut)
	g.LeftOut[reason] += before - len(messages)
	return messages
}

func (g *flatLog) translateMessages() error {
	messages, err := g.parseMessages()
	if err != nil {
		return err
	}
	id := g.fieldOf("value")
	g.Records = slices.Grow(g.Records, len(messages))
	for _, line := range g.lines {
		if isMessageWord(line.function) && line.Get(id).IsNil() {
			g.LeftOut["lines without a message"]++
		}
	}
	g.describe("a log of messages: %s tells sends from polls, and %s identifies a message; for another field, set --field value=NAME", g.fieldOf("f"), g.fieldOf("value"))
	if logs := g.keyFields(); len(logs) > 0 {
		g.describe("each %s is one log", strings.Join(logs, " and "))
	}
	send := slices.IndexFunc(messages, func(m message) bool { return m.isSend })
	if send < 0 {
		return g.errWithoutWords("produced messages too, found only consumed ones; if the producer has its own log, give both files with --merge; otherwise")
	}
	g.addExample(messages[send].Line, "%s sends %s to %s", cmp.Or(messages[send].client, "a producer"), messages[send].value.EDN(), messages[send].log)
	if poll := slices.IndexFunc(messages, func(m message) bool { return !m.isSend }); poll >= 0 {
		g.addExample(messages[poll].Line, "%s gets %s from %s", cmp.Or(messages[poll].client, "a consumer"), messages[poll].value.EDN(), messages[poll].log)
	}
	if g.fieldOf("version") == "" {
		g.translateQueue(messages)
		return nil
	}
	messages = g.dropOlderMessages(messages)
	g.tellRunsApart(messages)
	messages = g.dropRetriedSends(messages)
	if err := g.errIfSentTwice(messages); err != nil {
		return err
	}
	if g.fieldOf("value") != g.fieldOf("version") {
		g.declareTopics(messages)
	}
	outcomes := vocab.FilterNames(g.names, func(name string) bool { return g.Roles[name] == "outcome" })
	g.RecordMapping = g.RecordMapping.With(mapping.Mapping{Words: g.Words, Ignore: vocab.FilterNames(outcomes, func(name string) bool {
		return mapping.HasRelation(g.Ignore, name, mapping.Same)
	})})
	for _, role := range []string{"outcome", "error", "failed", "unknown"} {
		if name, isGiven := g.Fields[role]; isGiven {
			g.RecordMapping.Fields[role] = name
		}
	}
	messages = g.separateGroupsWithGaps(g.dropSendsBeforeReset(messages))
	nameConsumersAfterFiles(messages)
	g.noteSharedMessages(messages)
	g.assignSessions(messages)
	unacknowledged := g.chooseWordForUnacknowledged(messages, outcomes)
	if len(g.times) == 1 {
		g.backdateSends(messages)
	}
	for _, m := range messages {
		g.addMessageOperation(m, outcomes, unacknowledged)
	}
	return nil
}

// parseMessages returns the lines that have a message.
func (g *flatLog) parseMessages() (messages []message, err error) {
	offset := g.fieldOf("version")
	value := g.fieldOf("value")
	group := g.fieldOf("group")
	logs := g.keyFields()
	clients := g.fieldsOf("process")
	topics := vocab.FilterNames(logs, func(name string) bool { return !vocab.IsCalled(name, "partition", "partitionid", "part", "shard") })
	unnamed := "log"
	if offset == "" {
		unnamed = "queue"
	}
	messages = make([]message, 0, len(g.lines))
	for _, line := range g.lines {
		m := message{
			Line: line, isSend: slices.Contains(sendWords, line.function), client: joinKey(line, clients), group: cell.Word(line.Get(group)),
			log: cmp.Or(joinKey(line, logs), unnamed), topic: joinKey(line, topics), value: line.Get(value),
		}
		if n, ok := parseCount(line.Get(offset)); ok {
			m.offset = histories.Int(n)
		}
		if text, isText := m.value.AsString(); isText && text != "" && offset == "" { // one side may log an id as a number
			m.value = cell.Parse(text)
		}
		m.lacksPartition = slices.ContainsFunc(logs, func(name string) bool { return cell.Word(line.Get(name)) == "" })
		m.isAcknowledged = m.isSend && (!m.offset.IsNil() || line.function == "ack" || line.function == "acked")
		switch {
		case !isMessageWord(line.function):
		case !m.isSend && m.offset.IsNil() && cell.Word(m.value) == "": // an empty or failed poll
		case m.value.IsNil() && (value == offset || (offset == "" && lexicon.MayBeFailure(line.Word))): // a send that got no id
		case m.value.IsNil():
			return nil, line.errorf("expected a message in the field %s, found none; if another field identifies it, set --field value=NAME", value)
		default:
			messages = append(messages, m)
		}
	}
	return messages, nil
}

// dropRetriedSends keeps one send of a message that was sent again after an attempt without an offset, because the
// model allows only one. If both attempts took effect, the polls still show the message twice. A send may also
// lack its partition. It then gets one in which its message turned up, preferably one to which no other send has brought it.
func (g *flatLog) dropRetriedSends(messages []message) (kept []message) {
	if !slices.ContainsFunc(messages, func(m message) bool { return m.isSend && (m.offset.IsNil() || m.lacksPartition) }) {
		return messages
	}
	placed := map[messageID]bool{}
	isSent := map[messageID]bool{}
	logsOf := map[histories.Value][]string{}
	for _, m := range messages {
		if !m.offset.IsNil() && !(m.isSend && m.lacksPartition) {
			placed[m.id()] = true
			isSent[m.id()] = isSent[m.id()] || m.isSend
			logsOf[m.value] = append(logsOf[m.value], m.log)
		}
	}
	lastSend := map[messageID]int{}
	for i := range messages {
		m := &messages[i]
		if m.isSend && (m.offset.IsNil() || m.lacksPartition) && !placed[m.id()] {
			topic := strings.TrimSuffix(m.log, "--1") + "-"
			partitions := vocab.FilterNames(logsOf[m.value], func(log string) bool { return strings.HasPrefix(log, topic) })
			unexplained := vocab.FilterNames(partitions, func(log string) bool { return !isSent[messageID{log, m.value}] })
			m.log = cmp.Or(cmp.Or(unexplained...), cmp.Or(partitions...), m.log)
			isSent[m.id()] = true
		}
		if earlier, ok := lastSend[m.id()]; m.isSend && (!ok || messages[earlier].offset.IsNil()) {
			lastSend[m.id()] = i
		}
	}
	for i, m := range messages {
		if !m.isSend || !m.offset.IsNil() || lastSend[m.id()] == i {
			kept = append(kept, m)
		}
	}
	g.LeftOut["sends without an offset whose message has another send"] += len(messages) - len(kept)
	return kept
}

// backdateSends is for lines with one time. A producer logs a message when it is acknowledged, and a consumer may
// have it sooner. The send then gets the time of that poll.
func (g *flatLog) backdateSends(messages []message) {
	polled := map[messageID]split.Record{}
	for i, m := range messages {
		poll, wasPolled := polled[m.id()]
		switch {
		case m.isSend && wasPolled:
			// record.get finds the first field with a name.
			messages[i].Fields = slices.Concat(g.timesOf(Line{Record: poll}), m.Fields)
		case !m.isSend && !wasPolled:
			polled[m.id()] = m.Record
		}
	}
}

// addMessageOperation adds the send or the poll of a message. unacknowledged is the outcome of a send
// about which its line says nothing, or "" to leave that to the fields in outcomes.
func (g *flatLog) addMessageOperation(m message, outcomes []string, unacknowledged string) {
	function := "poll"
	request := histories.List(histories.String(function))
	response := histories.List(histories.String(function), histories.Map(histories.Pair{Key: histories.String(m.log), Value: histories.List(histories.List(m.offset, m.value))}))
	if m.isSend {
		function = "send"
		request = histories.List(histories.String(function), histories.String(m.log), m.value)
		response = histories.List(histories.String(function), histories.String(m.log), histories.List(m.offset, m.value))
	}
	fields := []histories.Field{
		textField("process", m.client), textField("f", function),
		{Name: "value", Value: histories.List(request)}, {Name: "output", Value: histories.List(response)},
	}
	if !m.isSend && m.group != "" {
		fields = append(fields, textField(vocab.GroupField, m.group))
	}
	isOpen := m.isSend && !m.isAcknowledged && unacknowledged != "" &&
		!slices.ContainsFunc(outcomes, func(name string) bool { return cell.Word(m.Get(name)) != "" })
	switch {
	case len(outcomes) > 0:
	case isOpen:
		fields = append(fields, textField("outcome", unacknowledged))
	default:
		fields = append(fields, textField("outcome", "ok"))
	}
	for _, name := range outcomes {
		outcome := histories.Field{Name: name, Value: m.Get(name)}
		if isOpen && lexicon.HintOf(name) == lexicon.Failure { // an empty error would count as a success
			outcome.Value = histories.String(unacknowledged)
		}
		if vocab.IsCalled(name, vocab.Roles["output"]...) {
			outcome.Name += "_status" // the response has taken its role
		}
		fields = append(fields, outcome)
	}
	g.addRecord(m.Line, fields...)
}

// chooseWordForUnacknowledged returns the outcome of sends that have no offset, and no result in another field. If
// other sends have offsets, these got no answer. If none has, the producer may log only what was acknowledged, or
// all that it tried. It returns "" if the fields in outcomes decide that.
func (g *flatLog) chooseWordForUnacknowledged(messages []message, outcomes []string) string {
	const word = "no-offset"
	switch {
	case slices.ContainsFunc(messages, func(m message) bool { return m.isAcknowledged }):
		return "unknown"
	case len(outcomes) > 0:
		return ""
	case g.Words[word] != "":
		return word
	}
	g.Questions.Add(&mapping.Question{
		ID: "word " + word, Example: messages[0].example(),
		Text: "no produced message has an offset or an outcome, so it is not clear whether they were acknowledged",
		Choices: []mapping.Choice{
			{Text: "they may have failed", Mapping: mapping.Mapping{Words: map[string]string{word: "unknown"}}},
			{Text: "they were all acknowledged", Mapping: mapping.Mapping{Words: map[string]string{word: "ok"}}},
		},
	})
	return "unknown"
}
