package convert

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file translates a log with one line for each produced or consumed message to the sends and polls of the model log.

var (
	sendWords    = strings.Fields("send sent produce produced producer publish published pub write append ack acked")
	receiveWords = strings.Fields("poll polled consume consumed consumer fetch fetched receive received recv read")
	messageNames = strings.Fields("value val v message payload msg data body messageid msgid id seq sequence key")
	logNames     = strings.Fields("topic topicname stream topicpartition tp partition partitionid part shard")
)

func isMessageWord(word string) bool {
	return slices.Contains(sendWords, word) || slices.Contains(receiveWords, word)
}

func (g *flatLog) isMessageLog() bool {
	word := g.findWordField(isMessageWord)
	// A register that is read and written at an offset has neither topics nor producers.
	isAboutMessages := len(g.findFields(logNames[:len(logNames)-1]...)) > 0 || g.findWordField(func(w string) bool {
		return isMessageWord(w) && !slices.Contains([]string{"read", "write", "append", "fetch", "ack"}, w)
	}) != ""
	hasSteps := slices.ContainsFunc(g.lines, func(line flatLine) bool { return line.Get("value").Kind() == histories.ListKind })
	return word != "" && isAboutMessages && !hasSteps && g.findField("version", "offset") != ""
}

// A loggedMessage is one line of such a log.
type loggedMessage struct {
	flatLine
	isSend bool
	// isAcknowledged is set for a send whose offset or word shows that it succeeded.
	isAcknowledged     bool
	client, group, log string
	offset, value      histories.Value // offset is Nil if it is not known
}

func (g *flatLog) translateMessages() error {
	messages, err := g.parseMessages()
	if err != nil {
		return err
	}
	messages = g.dropOlderMessages(g.dropRetriedSends(messages))
	if !slices.ContainsFunc(messages, func(m loggedMessage) bool { return m.isSend }) {
		return g.lines[0].errorf("expected produced messages too, found only consumed ones; " +
			"if the producer has its own log, give both files with --merge; if it uses another word, set --function WORD=send")
	}
	outcomes := g.takeOutcomeFields()
	g.noteAssumptionsAboutConsumers(messages)
	g.assignSessions(messages)
	unacknowledged := g.chooseWordForUnacknowledged(messages, outcomes)
	if len(g.times) == 1 {
		g.backdateSends(messages)
	}
	for len(messages) > 0 {
		n := 1
		for n < len(messages) && g.areInOnePoll(messages[0], messages[n], outcomes) {
			n++
		}
		g.addMessageOperation(messages[:n], outcomes, unacknowledged)
		messages = messages[n:]
	}
	return nil
}

func (g *flatLog) parseMessages() (messages []loggedMessage, err error) {
	word := g.findWordField(isMessageWord)
	g.used[word] = true
	if err := g.sortLines(word); err != nil {
		return nil, err
	}
	offset := g.takeField("version", "offset")
	value := g.takeField("value", messageNames...)
	if value == "" {
		return nil, g.lines[0].errorf("expected a field that identifies each message, such as value, found %s; name it with --field value=NAME", vocab.ListFirstNames(g.names))
	}
	logs := g.takeKeyFields(logNames...)
	group := g.takeField("", "group", "groupid", "consumergroup")
	clients := g.FindAll("process", g.names)
	if _, given := g.Fields["process"]; !given {
		clients = append(clients, g.findFields("producer", "producerid", "consumer", "consumerid", "member", "memberid", "instance")...)
	}
	var unknown []string
	for _, line := range g.lines {
		function := g.foldedFunction(line.Get(word))
		m := loggedMessage{
			flatLine: line, isSend: slices.Contains(sendWords, function), client: joinKey(line.Record, clients), group: cell.Word(line.Get(group)),
			log: cmp.Or(joinKey(line.Record, logs), "log"), value: line.Get(value),
		}
		if n, ok := parseCount(line.Get(offset)); ok {
			m.offset = histories.Int(n)
		}
		m.isAcknowledged = m.isSend && (!m.offset.IsNil() || function == "ack" || function == "acked")
		switch {
		case !isMessageWord(function):
			unknown = append(unknown, cell.Word(line.Get(word)))
		case !m.isSend && m.offset.IsNil() && cell.Word(m.value) == "": // an empty or failed poll
		case m.value.IsNil():
			return nil, line.errorf("expected a message in the field %s, found none; if another field identifies it, set --field value=NAME", value)
		default:
			messages = append(messages, m)
		}
	}
	for _, name := range clients {
		g.used[name] = true
	}
	g.addNote("a log of messages: %s tells sends from polls, and %s identifies a message; for another field, set --field value=NAME", word, value)
	if len(logs) > 0 {
		g.addNote("each %s is one log", strings.Join(logs, " and "))
	}
	g.askAboutWords(word, unknown, func(w string) []string {
		if slices.ContainsFunc(g.lines, func(line flatLine) bool { return cell.Word(line.Get(word)) == w && !line.Get(value).IsNil() }) {
			return []string{"send", "poll"}
		}
		return nil
	})
	return messages, nil
}

// parseCount returns an offset or an epoch. ok is false for Kafka's -1, and for anything but a number.
func parseCount(v histories.Value) (n int64, ok bool) {
	if text, isText := v.Name(); isText && text != "" {
		v = cell.Parse(text)
	}
	n, ok = v.AsInt()
	return n, ok && n >= 0
}

// askAboutWords lists the words of the lines that are left out, and asks about each one for which possible returns functions.
func (g *flatLog) askAboutWords(field string, words []string, possible func(word string) []string) {
	slices.Sort(words)
	words = slices.Compact(words)
	if len(words) > 0 {
		g.addNote("lines are left out if %s is %s; --function gives such a word a meaning", field, vocab.ListFirstNames(words))
	}
	for _, word := range words[:min(len(words), mapping.MaxQuestions)] {
		q := &mapping.Question{ID: "word " + word, Text: fmt.Sprintf("it is not clear what %.60q means in the field %s", word, field), Example: mapping.Example{File: g.lines[0].file.name}}
		q.Choices = []mapping.Choice{{Text: "it does not matter", Mapping: mapping.Mapping{Functions: map[string]string{word: vocab.None}}}}
		for _, function := range possible(word) {
			q.Choices = append(q.Choices, mapping.Choice{Text: "it means " + function, MayNotFit: true, Mapping: mapping.Mapping{Functions: map[string]string{word: function}}})
		}
		if len(q.Choices) > 1 {
			g.questions = append(g.questions, q)
		}
	}
}

// dropRetriedSends keeps one send of a message that was sent again after an attempt without an offset, because the
// model allows only one. If both attempts took effect, the polls still show the message twice. A send without an
// offset may also lack its partition, so it gets the one in which its message turned up.
func (g *flatLog) dropRetriedSends(messages []loggedMessage) (kept []loggedMessage) {
	type sent struct {
		log   string
		value histories.Value
	}
	placed := map[sent]bool{}
	logOf := map[histories.Value]string{}
	for _, m := range messages {
		if !m.offset.IsNil() {
			placed[sent{m.log, m.value}] = true
			logOf[m.value] = m.log
		}
	}
	lastSend := map[sent]int{}
	for i := range messages {
		m := &messages[i]
		if m.isSend && m.offset.IsNil() && !placed[sent{m.log, m.value}] && strings.HasPrefix(logOf[m.value], strings.TrimSuffix(m.log, "--1")+"-") {
			m.log = logOf[m.value]
		}
		if earlier, ok := lastSend[sent{m.log, m.value}]; m.isSend && (!ok || messages[earlier].offset.IsNil()) {
			lastSend[sent{m.log, m.value}] = i
		}
	}
	for i, m := range messages {
		if !m.isSend || !m.offset.IsNil() || lastSend[sent{m.log, m.value}] == i {
			kept = append(kept, m)
		}
	}
	if len(kept) < len(messages) {
		g.addNote("sends without an offset that are left out, because their message has another send: %d", len(messages)-len(kept))
	}
	return kept
}

// dropOlderMessages leaves out the consumed messages that were in a log before the first send.
func (g *flatLog) dropOlderMessages(messages []loggedMessage) []loggedMessage {
	firstOffset := map[string]int64{}
	wasSent := map[histories.Value]bool{}
	for _, m := range messages {
		if !m.isSend {
			continue
		}
		wasSent[m.value] = true
		offset, ok := m.offset.AsInt()
		if first, seen := firstOffset[m.log]; ok && (!seen || offset < first) {
			firstOffset[m.log] = offset
		}
	}
	before := len(messages)
	messages = slices.DeleteFunc(messages, func(m loggedMessage) bool {
		offset, ok := m.offset.AsInt()
		return ok && offset < firstOffset[m.log] && !wasSent[m.value]
	})
	if len(messages) < before {
		g.addNote("consumed messages that are left out, because they precede the first produced offset: %d", before-len(messages))
	}
	return messages
}

// takeOutcomeFields returns the fields that may say how a send ended. They stay in the translated records, where the
// usual rules interpret them.
func (g *flatLog) takeOutcomeFields() (found []string) {
	for _, name := range g.names {
		if g.used[name] || slices.Contains(g.times, name) {
			continue
		}
		hint := lexicon.HintOf(name)
		hasOutcomes := slices.ContainsFunc(g.lines, func(line flatLine) bool {
			return !cell.IsNumber(line.Get(name)) && cell.LooksLikeOutcome(line.Get(name))
		})
		if hint == lexicon.Success || hint == lexicon.Failure || hint == lexicon.Code || g.AssignsRoleTo(name) || (hasOutcomes && !vocab.IsCalled(name, vocab.Roles["key"]...)) {
			found = append(found, name)
			g.used[name] = true
		}
	}
	return found
}

// assignSessions sets the client of each message. A flat log does not record rebalances, so a consumer that gets a
// partition back would seem to skip what others consumed in between:
//
//	c1 consumes offset 0; c2 consumes offset 1; c1 consumes offset 2
//
// Such a consumer continues as a new client. A message that nobody consumed is still found as lost.
func (g *flatLog) assignSessions(messages []loggedMessage) {
	type position struct{ reader, log string }
	offsets := map[position]int64{}
	lastReader := map[position]string{} // by group and log
	generations := map[string]int{}
	rebalances := 0
	redeliveries := 0
	for i := range messages {
		m := &messages[i]
		isUnnamed := m.client == ""
		name := "consumer " + m.group + m.client
		if m.isSend {
			name = "producer " + m.client
		}
		offset, hasOffset := m.offset.AsInt()
		previous, hasPrevious := offsets[position{name, m.log}]
		switch {
		case !hasOffset || !hasPrevious:
		case m.isSend && isUnnamed && offset <= previous: // there may be several producers
			generations[name]++
		case m.isSend:
		case offset <= previous:
			redeliveries++
		case offset > previous+1 && lastReader[position{m.group, m.log}] != name:
			generations[name]++
			rebalances++
		}
		if hasOffset {
			offsets[position{name, m.log}] = offset
		}
		if !m.isSend {
			lastReader[position{m.group, m.log}] = name
		}
		if isUnnamed && !m.isSend && !hasPrevious && len(generations) == 0 {
			g.addNote("consumers have no names, so they count as one; if there are several, set --field process=NAME")
		}
		m.client = strings.TrimSpace(name)
		if generations[name] > 0 {
			m.client += fmt.Sprintf(" (%d)", generations[name]+1)
		}
	}
	if rebalances > 0 {
		g.addNote("%s in which a consumer went on after another one had read its partition; these count as rebalances, not as skips", english.Count(rebalances, "case"))
	}
	if redeliveries > 0 {
		g.addNote("a consumer went back to an earlier offset; if redelivery is allowed, set --require at-least-once")
	}
}

// backdateSends is for lines with one time. A producer logs a message when it is acknowledged, and a consumer may
// have it sooner. The send then gets the time of that poll.
func (g *flatLog) backdateSends(messages []loggedMessage) {
	polled := map[[2]histories.Value]split.Record{}
	for i, m := range messages {
		id := [2]histories.Value{histories.String(m.log), m.value}
		poll, wasPolled := polled[id]
		switch {
		case m.isSend && wasPolled:
			// record.get finds the first field with a name.
			messages[i].Fields = slices.Concat(g.timesOf(flatLine{Record: poll}), m.Fields)
		case !m.isSend && !wasPolled:
			polled[id] = m.Record
		}
	}
}

// areInOnePoll reports whether two lines are messages that one poll returned.
func (g *flatLog) areInOnePoll(a, b loggedMessage, outcomes []string) bool {
	differs := func(name string) bool { return a.Get(name) != b.Get(name) }
	return !a.isSend && a.client == b.client && a.file == b.file && !slices.ContainsFunc(g.times, differs) && !slices.ContainsFunc(outcomes, differs)
}

// addMessageOperation adds the send of one message, or the poll of several. unacknowledged is the outcome of a send
// about which its line says nothing, or "" to leave that to the fields in outcomes.
func (g *flatLog) addMessageOperation(messages []loggedMessage, outcomes []string, unacknowledged string) {
	first := messages[0]
	function := "poll"
	request := histories.List(histories.String(function))
	response := histories.List(histories.String(function), messagesByLog(messages))
	if first.isSend {
		function = "send"
		request = histories.List(histories.String(function), histories.String(first.log), first.value)
		response = histories.List(histories.String(function), histories.String(first.log), histories.List(first.offset, first.value))
	}
	fields := []histories.Field{
		textField("process", first.client), textField("f", function),
		{Name: "value", Value: histories.List(request)}, {Name: "output", Value: histories.List(response)},
	}
	isOpen := first.isSend && !first.isAcknowledged && unacknowledged != "" &&
		!slices.ContainsFunc(outcomes, func(name string) bool { return cell.Word(first.Get(name)) != "" })
	switch {
	case len(outcomes) > 0:
	case isOpen:
		fields = append(fields, textField("outcome", unacknowledged))
	default:
		fields = append(fields, textField("outcome", "ok"))
	}
	for _, name := range outcomes {
		outcome := histories.Field{Name: name, Value: first.Get(name)}
		if isOpen && lexicon.HintOf(name) == lexicon.Failure { // an empty error would count as a success
			outcome.Value = histories.String(unacknowledged)
		}
		if vocab.IsCalled(name, vocab.Roles["output"]...) {
			outcome.Name += "_status" // the response has taken its role
		}
		fields = append(fields, outcome)
	}
	g.addRecord(first.flatLine, fields...)
}

// chooseWordForUnacknowledged returns the outcome of sends that have no offset, and no result in another field. If
// other sends have offsets, these got no answer. If none has, the producer may log only what was acknowledged, or
// all that it tried. It returns "" if the fields in outcomes decide that.
func (g *flatLog) chooseWordForUnacknowledged(messages []loggedMessage, outcomes []string) string {
	const word = "no-offset"
	switch {
	case slices.ContainsFunc(messages, func(m loggedMessage) bool { return m.isAcknowledged }):
		return "unknown"
	case len(outcomes) > 0:
		return ""
	case g.Words[word] != "":
		return word
	}
	g.questions = append(g.questions, &mapping.Question{
		ID: "word " + word, Example: mapping.Example{File: g.lines[0].file.name},
		Text: "no produced message has an offset or an outcome, so it is not clear whether they were acknowledged",
		Choices: []mapping.Choice{
			{Text: "they may have failed", Mapping: mapping.Mapping{Words: map[string]string{word: "unknown"}}},
			{Text: "they were all acknowledged", Mapping: mapping.Mapping{Words: map[string]string{word: "ok"}}},
		},
	})
	return "unknown"
}

// noteAssumptionsAboutConsumers says where the verdict depends on how consumers were set up. The model knows
// neither groups nor the offset at which a consumer was told to begin.
func (g *flatLog) noteAssumptionsAboutConsumers(messages []loggedMessage) {
	type subscription struct{ group, log string }
	readers := map[subscription]map[int64]string{} // by offset
	produced := map[string][]int64{}
	firstConsumed := map[string]int64{}
	repeated := 0
	for _, m := range messages {
		offset, ok := m.offset.AsInt()
		if !ok {
			continue
		}
		if m.isSend {
			produced[m.log] = append(produced[m.log], offset)
			continue
		}
		if first, seen := firstConsumed[m.log]; !seen || offset < first {
			firstConsumed[m.log] = offset
		}
		s := subscription{m.group, m.log}
		if readers[s] == nil {
			readers[s] = map[int64]string{}
		}
		if reader, seen := readers[s][offset]; seen && reader != m.client {
			repeated++
		}
		readers[s][offset] = m.client
	}
	if repeated > 0 {
		g.addNote("messages that went to several consumers, which the answer assumes to be allowed: %d; "+
			"to check a whole group as one consumer, set --field process=NAME to the field of the group", repeated)
	}
	groups := map[string]bool{}
	missed := 0
	for s, byOffset := range readers {
		groups[s.group] = true
		last := slices.Max(slices.Collect(maps.Keys(byOffset)))
		for _, offset := range produced[s.log] {
			if _, seen := byOffset[offset]; !seen && offset < last {
				missed++
			}
		}
	}
	if missed > 0 && len(groups) > 1 {
		g.addNote("messages that a group read past without getting them: %d; the answer assumes that it is enough if another group got them", missed)
	}
	for log, first := range firstConsumed {
		if len(produced[log]) > 0 && slices.Min(produced[log]) < first {
			g.addNote("nobody consumed the first produced messages; the answer assumes that consumers began at the earliest offset, not at the latest")
			break
		}
	}
}

// messagesByLog returns the result of a poll, such as {"orders-0": [[17, "m17"]]}.
func messagesByLog(messages []loggedMessage) histories.Value {
	var logs []string
	byLog := map[string][]histories.Value{}
	for _, m := range messages {
		if byLog[m.log] == nil {
			logs = append(logs, m.log)
		}
		byLog[m.log] = append(byLog[m.log], histories.List(m.offset, m.value))
	}
	var pairs []histories.Pair
	for _, log := range logs {
		pairs = append(pairs, histories.Pair{Key: histories.String(log), Value: histories.List(byLog[log]...)})
	}
	return histories.Map(pairs...)
}
