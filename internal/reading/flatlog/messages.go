package flatlog

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file translates a log with one line for each produced or consumed message to the sends and polls of the model log.

// A message is one line of such a log.
type message struct {
	*Line
	*route
	// value is the same pointer for equal values, so it is quick to compare and to hash.
	value  *histories.Value
	offset histories.Version
	isSend bool
	// isAcknowledged is set for a send whose offset or word shows that it succeeded.
	isAcknowledged bool
	// lacksPartition is set if the line names only a part of its log.
	lacksPartition bool
}

// A route says who sent or got a message, and where. Many messages share one, so it is never changed.
type route struct{ client, group, topic, log string }

// A messageID is a value within a log or a topic.
type messageID struct {
	log   string
	value *histories.Value
}

// A position is an offset within a log.
type position struct {
	log    string
	offset histories.Version
}

func (m message) id() messageID      { return messageID{m.log, m.value} }
func (m message) position() position { return position{m.log, m.offset} }

func (m message) hasOffset() bool {
	_, isKnown := m.offset.Get()
	return isKnown
}

// shared returns one pointer for all equal values. known has the pointers so far.
func shared[T comparable](known map[T]*T, value T) *T {
	pointer := known[value]
	if pointer == nil {
		pointer = new(value)
		known[value] = pointer
	}
	return pointer
}

// withLog returns a message's route with another log, and withClient with another client.
func (g *flatLog) withLog(r *route, log string) *route {
	return shared(g.routes, route{r.client, r.group, r.topic, log})
}

func (g *flatLog) withClient(r *route, client string) *route {
	return shared(g.routes, route{client, r.group, r.topic, r.log})
}

type producer struct{ file, client string }

func (m message) producer() producer { return producer{m.File, m.client} }

// leaveOut removes some messages, and counts their lines.
func (g *flatLog) leaveOut(messages []message, reason string, isLeftOut func(message) bool) []message {
	before := len(messages)
	messages = slices.DeleteFunc(messages, isLeftOut)
	g.LeftOut[reason] += before - len(messages)
	return messages
}

func (g *flatLog) translateMessages() error {
	messages := g.messages
	id := g.fieldOf("value")
	g.translated = slices.Grow(g.translated, len(messages))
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
	g.nameConsumersAfterFiles(messages)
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
		if !isMessageWord(line.function) {
			continue
		}
		m := message{Line: line, isSend: slices.Contains(sendWords, line.function)}
		if n, ok := parseCount(line.Get(offset)); ok {
			m.offset = histories.At(n)
		}
		id := line.Get(value)
		if text, isText := id.AsString(); isText && text != "" && offset == "" { // one side may log an id as a number
			id = cell.Parse(text)
		}
		switch {
		case !m.isSend && !m.hasOffset() && cell.Word(id) == "": // an empty or failed poll
			continue
		case id.IsNil() && (value == offset || (offset == "" && lexicon.MayBeFailure(line.Word))): // a send that got no id
			continue
		case id.IsNil():
			return nil, line.errorf("expected a message in the field %s, found none; if another field identifies it, set --field value=NAME", value)
		}
		m.value = shared(g.values, id)
		m.route = shared(g.routes, route{
			client: joinKey(line, clients), group: cell.Word(line.Get(group)), log: cmp.Or(joinKey(line, logs), unnamed), topic: joinKey(line, topics),
		})
		m.lacksPartition = slices.ContainsFunc(logs, func(name string) bool { return cell.Word(line.Get(name)) == "" })
		m.isAcknowledged = m.isSend && (m.hasOffset() || line.function == "ack" || line.function == "acked")
		messages = append(messages, m)
	}
	return messages, nil
}

// dropRetriedSends keeps one send of a message that was sent again after an attempt without an offset, because the
// model allows only one. If both attempts took effect, the polls still show the message twice. A send may also
// lack its partition. It then gets one in which its message turned up, preferably one to which no other send has brought it.
func (g *flatLog) dropRetriedSends(messages []message) (kept []message) {
	if !slices.ContainsFunc(messages, func(m message) bool { return m.isSend && (!m.hasOffset() || m.lacksPartition) }) {
		return messages
	}
	placed := map[messageID]bool{}
	isSent := map[messageID]bool{}
	logsOf := map[*histories.Value][]string{}
	for _, m := range messages {
		if m.hasOffset() && !(m.isSend && m.lacksPartition) {
			placed[m.id()] = true
			isSent[m.id()] = isSent[m.id()] || m.isSend
			logsOf[m.value] = append(logsOf[m.value], m.log)
		}
	}
	lastSend := map[messageID]int{}
	for i := range messages {
		m := &messages[i]
		if m.isSend && (!m.hasOffset() || m.lacksPartition) && !placed[m.id()] {
			topic := strings.TrimSuffix(m.log, "--1") + "-"
			partitions := vocab.FilterNames(logsOf[m.value], func(log string) bool { return strings.HasPrefix(log, topic) })
			unexplained := vocab.FilterNames(partitions, func(log string) bool { return !isSent[messageID{log, m.value}] })
			m.route = g.withLog(m.route, cmp.Or(cmp.Or(unexplained...), cmp.Or(partitions...), m.log))
			isSent[m.id()] = true
		}
		if earlier, ok := lastSend[m.id()]; m.isSend && (!ok || !messages[earlier].hasOffset()) {
			lastSend[m.id()] = i
		}
	}
	for i, m := range messages {
		if !m.isSend || m.hasOffset() || lastSend[m.id()] == i {
			kept = append(kept, m)
		}
	}
	g.LeftOut["sends without an offset whose message has another send"] += len(messages) - len(kept)
	return kept
}

// backdateSends is for lines with one time. A producer logs a message when it is acknowledged, and a consumer may
// have it sooner. The send then gets the time of that poll.
func (g *flatLog) backdateSends(messages []message) {
	polled := make(map[messageID]*Line, len(g.values))
	for i, m := range messages {
		poll := polled[m.id()]
		switch {
		case m.isSend && poll != nil:
			messages[i].Line = m.withFirstFields(g.appendTimes(nil, poll)...)
		case !m.isSend && poll == nil:
			polled[m.id()] = m.Line
		}
	}
}

// addMessageOperation adds the send or the poll of a message. unacknowledged is the outcome of a send
// about which its line says nothing, or "" to leave that to the fields in outcomes.
func (g *flatLog) addMessageOperation(m message, outcomes []string, unacknowledged string) {
	function, request, response := m.steps()
	var buffer [8]histories.Field
	fields := append(buffer[:0], textField("process", m.client), textField("f", function),
		histories.Field{Name: "value", Value: histories.List(request)}, histories.Field{Name: "output", Value: histories.List(response)})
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

var pollStep = histories.List(histories.String("poll"))

// steps returns the function of a message's operation, and its one step as it was requested and as it ended.
func (m message) steps() (function string, request, response histories.Value) {
	log := histories.String(m.log)
	offset := histories.Nil
	if n, isKnown := m.offset.Get(); isKnown {
		offset = histories.Int(n)
	}
	placed := histories.List(offset, *m.value)
	if m.isSend {
		send := histories.String("send")
		return "send", histories.List(send, log, *m.value), histories.List(send, log, placed)
	}
	return "poll", pollStep, histories.List(histories.String("poll"), histories.Map(histories.Pair{Key: log, Value: histories.List(placed)}))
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
