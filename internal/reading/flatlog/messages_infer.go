package flatlog

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file infers the mapping of a log with one line for each produced or consumed message.

// Kafka's verifiable producer and consumer have the words producer_send_success, producer_send_error and record_data.
var (
	sendWords    = strings.Fields("send sent produce produced producer publish published pub write append ack acked producersendsuccess producersenderror")
	receiveWords = strings.Fields("poll polled consume consumed consumer fetch fetched receive received recv read recorddata")
	// progressWords are the words of those two programs for lines without a message.
	progressWords = strings.Fields("recordsconsumed offsetscommitted partitionsassigned partitionsrevoked tooldata")

	payloadNames = strings.Fields("value val v message payload msg data body")
	messageNames = append(payloadNames, "messageid", "msgid", "id", "seq", "sequence", "key")
	logNames     = strings.Fields("topic topicname stream topicpartition tp partition partitionid part shard")
	clientNames  = strings.Fields("producer producerid consumer consumerid member memberid instance pod container")
)

func isMessageWord(word string) bool {
	return slices.Contains(sendWords, word) || slices.Contains(receiveWords, word)
}

func isProgressWord(word string) bool { return slices.Contains(progressWords, word) }

func (g *flatLog) findMessageWordField() string {
	return g.findWordField(func(word string) bool { return isMessageWord(word) || isProgressWord(word) })
}

// isMessageLog reports whether the lines are about messages. mayLackOffsets is set if another file may have these.
func (g *flatLog) isMessageLog(mayLackOffsets bool) bool {
	hasTopics := len(g.findFields(logNames[:len(logNames)-1]...)) > 0
	// A register that is read and written at an offset has neither topics nor producers.
	hasWordsOfMessages := g.findWordField(func(w string) bool {
		return isMessageWord(w) && !slices.Contains([]string{"read", "write", "append", "fetch", "ack"}, w)
	}) != ""
	hasSteps := slices.ContainsFunc(g.lines, func(line *Line) bool { return line.Get("value").Kind() == histories.ListKind })
	switch {
	case g.findMessageWordField() == "" || hasSteps:
		return false
	case g.findField("version", "offset") != "":
		return hasTopics || hasWordsOfMessages
	}
	return (mayLackOffsets && hasTopics && hasWordsOfMessages) || g.findWordField(isProgressWord) != ""
}

func (g *flatLog) inferMessages() error {
	isVerifiable := g.findWordField(func(w string) bool {
		return slices.Contains([]string{"recordsconsumed", "recorddata", "producersendsuccess", "producersenderror"}, w)
	}) != ""
	isQueue := g.findField("version", "offset") == "" && !isVerifiable
	field := g.findMessageWordField()
	hasUsualWords := g.findWordField(func(w string) bool { return slices.Contains(sendWords, w) }) != "" && g.findWordField(func(w string) bool { return slices.Contains(receiveWords, w) }) != ""
	hasOwnWords := isQueue || (!hasUsualWords && !isVerifiable)
	if hasOwnWords {
		field = cmp.Or(g.findStageField(), field)
	}
	if isQueue {
		g.useOneTime(g.times[0])
	}
	g.assign("f", field)
	if err := g.sortLines(); err != nil {
		return err
	}
	if hasOwnWords {
		g.inferDeliveryReports()
		g.assign("value", g.findIDField())
		g.inferStages()
	}
	known := make([]*Line, 0, len(g.lines))
	var unknown []*Line
	for _, line := range g.lines {
		switch {
		case isMessageWord(line.function):
			known = append(known, line)
		case line.function == vocab.None || isProgressWord(line.function):
			g.LeftOut["lines about the progress of a client or a message"]++
		case line.function != "drain":
			unknown = append(unknown, line)
		}
	}
	if err := g.errIfOnlyProgressIsLogged(known); err != nil {
		return err
	}
	if len(known) == 0 && g.fieldOf("value") != "" {
		return g.errWithoutWords("lines that send and receive messages;")
	}
	if len(known) == 0 {
		return g.errWithoutID()
	}
	g.names = namesOf(known)
	g.assign("version", g.findField("version", "offset"))
	if !isQueue {
		namesStage := func(name string) bool { return vocab.StageOf(cell.Word(known[0].Get(name))) != 0 } // as a logger's message does
		payloads := slices.DeleteFunc(g.findFields(messageNames...), namesStage)
		if len(payloads) == 0 {
			payloads = []string{g.findIDField(), g.fieldOf("version")}
		}
		g.assign("value", cmp.Or(payloads...))
	}
	if g.fieldOf("value") == "" {
		return g.errWithoutID()
	}
	g.assign("scope")
	if isQueue { // a message is identified across partitions
		g.assign("key", vocab.FilterNames(g.findFields("queue", "queuename", "topic", "topicname", "stream", "channel"), func(name string) bool {
			return !slices.ContainsFunc(known, func(line *Line) bool { return line.Get(name).IsNil() && !line.Get(g.fieldOf("value")).IsNil() })
		})...)
	} else {
		g.assign("key", g.findFields(logNames...)...)
	}
	g.assign("group", g.findGroupField())
	g.assign("process", slices.Concat(g.FindAll("process", g.names), g.findFields(clientNames...))...)
	if isQueue {
		g.inferFailures(known)
	} else {
		g.takeOutcomeFields(known)
	}
	g.askAboutMessageWords(known, unknown)

	g.routes = map[route]*route{}
	g.values = make(map[histories.Value]*histories.Value, len(known)/2)
	var err error
	if g.messages, err = g.parseMessages(); err != nil {
		return err
	}
	hadGroup := g.IsRoleGiven("group")
	g.askAboutMessageColumns(g.messages)
	g.askAboutOffsetReset(g.messages)
	if g.IsRoleGiven("group") != hadGroup {
		g.messages, err = g.parseMessages()
	}
	return err
}

// findGroupField returns the field with the consumer group, or "".
func (g *flatLog) findGroupField() string {
	if field := g.findField("group", lexicon.ConsumerGroupNames...); field != "" || g.IsRoleGiven("group") {
		return field
	}
	return cmp.Or(vocab.FilterNames(g.names, func(name string) bool { return g.isFree(name) && lexicon.NamesConsumerGroup(name) })...)
}

// errWithoutWords lists the words of the lines that have a message.
func (g *flatLog) errWithoutWords(expected string) error {
	const maxWords = 20
	words := map[string]string{}
	for _, line := range g.lines {
		if line.Word != "" && !line.Get(g.fieldOf("value")).IsNil() && len(words) < maxWords {
			words[line.Word] = "FUNCTION"
		}
	}
	return g.lines[0].errorf("expected %s put send, poll or none for each FUNCTION in %s", expected, mapping.Mapping{Functions: words}.FormatFlags())
}

func (g *flatLog) errWithoutID() error {
	return g.lines[0].errorf("expected a field that identifies each message; name it with --field value=NAME, where NAME is one of %s", vocab.ListFirstNames(vocab.FilterNames(g.names, g.isFree)))
}

// errIfOnlyProgressIsLogged refuses the output of a verifiable consumer that has only counted its messages.
func (g *flatLog) errIfOnlyProgressIsLogged(known []*Line) error {
	hasMessages := map[string]bool{}
	for _, line := range known {
		if slices.Contains(receiveWords, line.function) {
			hasMessages[line.File] = true
		}
	}
	for _, line := range g.lines {
		if line.function == "recordsconsumed" && cell.IsFilled(line.Get("count")) && !hasMessages[line.File] {
			return line.errorf("expected a line for each consumed message, found only their number; run kafka-verifiable-consumer with --verbose")
		}
	}
	return nil
}

// takeOutcomeFields finds the fields that may say how a request ended. They stay in the translated records, where the
// rules for all operations interpret them.
func (g *flatLog) takeOutcomeFields(lines []*Line) {
	for _, name := range g.names {
		if g.Roles[name] != "" || slices.Contains(g.times, name) {
			continue
		}
		hint := lexicon.HintOf(name)
		hasOutcomes := slices.ContainsFunc(lines, func(line *Line) bool { return !cell.IsNumber(line.Get(name)) && cell.LooksLikeOutcome(line.Get(name)) })
		isNamed := hint == lexicon.Success || hint == lexicon.Failure || hint == lexicon.Code || g.AssignsRoleTo(name) || g.HasWordsFor(name)
		if isNamed || (hasOutcomes && !vocab.IsCalled(name, vocab.Roles["key"]...)) {
			g.Roles[name] = "outcome"
		}
	}
	if key := g.findField("", "key"); key != "" { // the key of a message only chooses its partition
		g.Roles[key] = "key of the message"
	}
}

func (g *flatLog) askAboutMessageWords(known, unknown []*Line) {
	if len(unknown) == 0 {
		return
	}
	value := g.fieldOf("value")
	firstLine := map[histories.Value]*Line{} // of each message
	for _, line := range slices.Backward(known) {
		firstLine[line.Get(value)] = line
	}
	hasMessage := map[string]bool{}
	for _, line := range unknown {
		first, isKnown := firstLine[line.Get(value)]
		endsAttempt := isKnown && slices.Contains(sendWords, first.function) && compareTimes(first, line) <= 0 && saysAttemptFailed(line.Word)
		hasMessage[line.Word] = hasMessage[line.Word] || (!line.Get(value).IsNil() && !endsAttempt)
	}
	g.askAboutWords(unknown, func(word string) []mapping.Choice {
		if !hasMessage[word] || (vocab.IsAboutLifecycle(word) && !vocab.IsCalled(value, "value", "val", "payload")) {
			return nil
		}
		return []mapping.Choice{withFunction("it means send", word, "send"), withFunction("it means poll", word, "poll")}
	})
}

// askAboutMessageColumns tries each free column as a part of the log's name, as a part of the client's, and as the message.
func (g *flatLog) askAboutMessageColumns(messages []message) {
	lines := make([]*Line, 0, len(messages))
	var consumed []*Line
	for _, m := range messages {
		lines = append(lines, m.Line)
		if !m.isSend {
			consumed = append(consumed, m.Line)
		}
	}
	misfits := sync.OnceValue(func() int { return countMessageMisfits(messages) })
	misfitsWith := func(m mapping.Mapping) int {
		other, err := g.withChoice(m).parseMessages()
		if err != nil {
			return len(messages) + misfits()
		}
		return countMessageMisfits(other)
	}
	columns := g.freeColumns(lines)
	for _, c := range g.freeColumns(consumed) {
		if !slices.ContainsFunc(columns, func(other column) bool { return other.name == c.name }) {
			columns = append(columns, c)
		}
	}
	for _, name := range g.fieldsOf("process") { // each subscriber of a topic without offsets may get every message
		if asGroup := withFields("group", name); g.fieldOf("version")+g.fieldOf("group") == "" && g.given.Fields["group"] == "" && g.withChoice(asGroup).isEachMessageForEachGroup() {
			g.Questions.Add(&mapping.Question{ID: "subscribers", Text: "most messages went to every consumer", Example: consumed[0].example(), Choices: []mapping.Choice{
				{Text: "each consumer is to get every message", Mapping: asGroup}, {Text: "the consumers share one queue", Mapping: withFields("group", vocab.None)},
			}})
			g.assign("group", name)
		}
	}
	for _, c := range columns {
		isOnAllLines := len(c.values) == len(lines)
		var choices []mapping.Choice
		offer := func(choice mapping.Choice, isPlausible bool) {
			if !isPlausible {
				choice.Support = mapping.UnlikelyExcuse
			}
			choices = append(choices, choice)
		}
		repeats := len(c.counts) < len(c.values)
		mayExplain := repeats && misfits() > 0
		if asLog := g.asKey(c, "each of its values has its own logs"); isOnAllLines && mayExplain && misfitsWith(asLog.Mapping) < misfits() {
			offer(asLog, !c.namesCircumstance())
		}
		asClient := mapping.Choice{Text: "it is a part of the client's name", Mapping: withFields("process", append(g.fieldsOf("process"), c.name)...)}
		if mayExplain && misfitsWith(asClient.Mapping) < misfits() {
			offer(asClient, vocab.IsCalled(c.name, slices.Concat(instanceNames, []string{"subscriber", "subscription", "reader"})...) && !vocab.IsCalled(c.name, "pid", "id", "server", "node"))
		}
		if asGroup := withFields("group", c.name); g.fieldOf("group") == "" && repeats && g.withChoice(asGroup).isEachMessageForEachGroup() {
			offer(mapping.Choice{Text: "it is the consumer group", Mapping: asGroup}, true)
		}
		// If most messages arrive with the payload that was sent, the others were damaged.
		if !g.given.IsRoleGiven("value") && isOnAllLines && vocab.IsCalled(c.name, payloadNames...) {
			asValue := mapping.Choice{Text: "it is the message", Mapping: withFields("value", c.name), MayNotFit: true}
			if other := misfitsWith(asValue.Mapping); other > misfits() && 2*other <= len(consumed) {
				offer(asValue, true)
			}
		}
		g.askAboutColumn(c, lines[0], choices)
	}
}

// isEachMessageForEachGroup reports whether each consumer stays in one group, and most consumed messages went to all groups.
func (g *flatLog) isEachMessageForEachGroup() bool {
	messages, _ := g.parseMessages()
	messages = slices.DeleteFunc(messages, func(m message) bool { return m.isSend })
	groupOf := map[string]string{}
	groups := map[string]bool{}
	for _, m := range messages {
		groupOf[m.client] = cmp.Or(groupOf[m.client], m.group)
		if m.client != "" && groupOf[m.client] != m.group {
			return false
		}
		groups[m.group] = true
	}
	if len(groups) < 2 {
		return false
	}
	type identity struct {
		position
		value *histories.Value // if the offset is not known
	}
	receivers := map[identity][]string{}
	for _, m := range messages {
		id := identity{position: m.position()}
		if !m.hasOffset() {
			id.value = m.value
		}
		receivers[id] = xslices.AppendNew(receivers[id], m.group)
	}
	forAll := 0
	for _, own := range receivers {
		if len(own) == len(groups) {
			forAll++
		}
	}
	return 2*forAll > len(receivers)
}

// countMessageMisfits counts the messages that are sent twice, that share their offset with another one, that nobody
// sent, or that their consumer already had.
func countMessageMisfits(messages []message) (misfits int) {
	isSent := map[*histories.Value]bool{}
	for _, m := range messages {
		isSent[m.value] = isSent[m.value] || m.isSend
	}
	hasOffsets := slices.ContainsFunc(messages, func(m message) bool { return m.hasOffset() })
	valueAt := map[position]*histories.Value{}
	isPlaced := map[messageID]bool{}
	received := map[route]int64{}
	for _, m := range messages {
		offset, hasOffset := m.offset.Get()
		if !hasOffset {
			if m.isSend && !hasOffsets && isPlaced[m.id()] {
				misfits++
			}
			isPlaced[m.id()] = isPlaced[m.id()] || (m.isSend && !hasOffsets)
			continue
		}
		at := m.position()
		valueAt[at] = cmp.Or(valueAt[at], m.value)
		reader := route{client: m.client, group: m.group, log: m.log}
		next := received[reader]
		if valueAt[at] != m.value || !isSent[m.value] || (m.isSend && isPlaced[m.id()]) || (!m.isSend && offset < next) {
			misfits++
		}
		if m.isSend {
			isPlaced[m.id()] = true
		} else {
			received[reader] = offset + 1
		}
	}
	return misfits
}

// askAboutOffsetReset asks where consumers began, if they lack the first messages of a log. A consumer that was
// already running when these were sent must have got them in any case.
func (g *flatLog) askAboutOffsetReset(messages []message) {
	skipped := findSendsBeforeFirstPoll(messages)
	if g.OffsetReset != "" || len(skipped) == 0 {
		return
	}
	latest := mapping.Choice{Text: "consumers began at the latest offset", Mapping: mapping.Mapping{OffsetReset: mapping.ResetToLatest}, Support: mapping.Excuse}
	if skipped[0].function == "producersendsuccess" { // the verifiable consumer begins at the earliest by default
		latest.Support = mapping.UnlikelyExcuse
	}
	g.Questions.Add(&mapping.Question{
		ID: "offset reset", Text: "nobody consumed the first messages, which were sent before any consumer logged a line", Example: skipped[0].example(),
		Choices: []mapping.Choice{{Text: "consumers began at the earliest offset", Mapping: mapping.Mapping{OffsetReset: mapping.ResetToEarliest}}, latest},
	})
}

// findSendsBeforeFirstPoll returns the sends that precede the first poll of all, and the first consumed offset of their log.
func findSendsBeforeFirstPoll(messages []message) (skipped []message) {
	firstConsumed := map[string]int64{}
	for _, m := range messages {
		offset, ok := m.offset.Get()
		if first, seen := firstConsumed[m.log]; ok && !m.isSend && (!seen || offset < first) {
			firstConsumed[m.log] = offset
		}
	}
	for _, m := range messages {
		if !m.isSend {
			break
		}
		if offset, ok := m.offset.Get(); ok && offset < firstConsumed[m.log] {
			skipped = append(skipped, m)
		}
	}
	return skipped
}
