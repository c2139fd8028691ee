package flatlog

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file decides which lines with the same value are about the same message. Each run of Kafka's verifiable
// producer counts from 0, and a script may count within each partition.

// EarlierRun is the word with which the user says what the messages before the first produced offset are.
const EarlierRun = "earlier-run"

func (m message) isVerifiable() bool {
	return m.function == "producersendsuccess" || m.function == "producersenderror"
}

// dropOlderMessages leaves out the consumed messages that were in a log before the first send. A message with a value
// that this run sent may instead be the first copy of a send that was retried.
func (g *flatLog) dropOlderMessages(messages []message) []message {
	firstOffset := map[string]int64{}
	wasSent := make(map[*histories.Value]bool, len(g.values))
	producers := map[string]bool{} // their files
	isVerifiable := false
	hasOwnIDs := g.fieldOf("value") != g.fieldOf("version") // an offset identifies a message only in its log
	for _, m := range messages {
		offset, hasOffset := m.offset.Get()
		if first, isKnown := firstOffset[m.log]; m.isSend && hasOffset && (!isKnown || offset < first) {
			firstOffset[m.log] = offset
		}
		if m.isSend {
			wasSent[m.value] = hasOwnIDs
			producers[m.File] = true
		}
		isVerifiable = isVerifiable || m.isVerifiable()
	}
	start := g.lines[slices.IndexFunc(g.lines, func(line *Line) bool { return producers[line.File] })]
	precedesSends := func(m message) bool {
		offset, hasOffset := m.offset.Get()
		return hasOffset && offset < firstOffset[m.log]
	}
	olderUpTo := map[string]int64{} // by log: the offset after the last message that is certainly from an earlier run
	for _, m := range messages {
		wasConsumedBefore := start.function == "startupcomplete" && compareTimes(m.Line, start) < 0
		if offset, hasOffset := m.offset.Get(); isVerifiable && hasOffset && (wasConsumedBefore || (precedesSends(m) && !wasSent[m.value])) {
			olderUpTo[m.log] = max(olderUpTo[m.log], offset+1)
		}
	}
	return g.leaveOut(messages, "messages that precede the first produced offset", func(m message) bool {
		offset, hasOffset := m.offset.Get()
		_, hasSends := firstOffset[m.log]
		switch {
		case hasOffset && offset < olderUpTo[m.log] && (precedesSends(m) || !hasSends):
			return true
		case !precedesSends(m) || !wasSent[m.value] || !isVerifiable:
			return precedesSends(m) && !wasSent[m.value]
		case g.Functions[EarlierRun] == "":
			g.Questions.Add(&mapping.Question{
				ID: "word " + EarlierRun, Text: "a message precedes the first produced offset, and has a value that the producer sent too", Example: m.example(),
				Choices: []mapping.Choice{withFunction("a retry has stored it twice", EarlierRun, "poll"), withFunction("an earlier run sent it", EarlierRun, vocab.None)},
			})
		}
		return g.Functions[EarlierRun] == vocab.None
	})
}

// numberRuns returns the number of each send's run, among the runs that count from the same value. It is 0 for the first.
func (g *flatLog) numberRuns(messages []message) []int {
	type run struct {
		producer producer
		starts   int
	}
	startups := map[string][]*Line{} // by file
	for _, line := range g.lines {
		if line.function == "startupcomplete" {
			startups[line.File] = append(startups[line.File], line)
		}
	}
	numbers := make([]int, len(messages))
	numberOf := map[run]int{}
	runsFrom := map[[2]string]int{} // by topic and first value
	for i, m := range messages {
		if !m.isSend {
			continue
		}
		starts, _ := slices.BinarySearchFunc(startups[m.File], m.Line.Line, func(line *Line, number int) int { return cmp.Compare(line.Line, number) })
		r := run{m.producer(), starts}
		if _, isKnown := numberOf[r]; !isKnown {
			from := [2]string{m.topic, cell.Word(*m.value)}
			if m.isVerifiable() { // its first acknowledgement may be that of any message
				from[1] = ""
			}
			numberOf[r] = runsFrom[from]
			runsFrom[from]++
		}
		numbers[i] = numberOf[r]
	}
	return numbers
}

// tellRunsApart renames the values that several runs have sent, as in "0 (run 2)". A consumed message belongs to the
// send with its offset. If there is none, it belongs to a send without an offset, or else is a copy of the nearest.
func (g *flatLog) tellRunsApart(messages []message) {
	runs := g.numberRuns(messages)
	if slices.Max(runs) == 0 {
		return
	}
	sendsOf := map[messageID][]*message{} // by topic and logged value
	for i := range messages {
		if m := &messages[i]; m.isSend {
			id := messageID{m.topic, m.value}
			if runs[i] > 0 && len(sendsOf[id]) > 0 {
				m.value = shared(g.values, histories.String(fmt.Sprintf("%s (run %d)", cell.Word(*m.value), runs[i]+1)))
			}
			sendsOf[id] = append(sendsOf[id], m)
		}
	}
	placeOf := map[*message]position{} // where a send without an offset has turned up
	for i, m := range messages {
		sends := sendsOf[messageID{m.topic, m.value}]
		if m.isSend || len(sends) < 2 {
			continue
		}
		place := m.position()
		offset, _ := m.offset.Get()
		distance := func(send *message) int64 {
			const far = 1 << 62
			sentAt, hasOffset := send.offset.Get()
			switch {
			case !hasOffset && cmp.Or(placeOf[send], place) == place:
				return 1
			case !hasOffset || send.log != m.log:
				return far
			}
			return 2 * max(sentAt-offset, offset-sentAt)
		}
		send := slices.MinFunc(sends, func(a, b *message) int { return cmp.Compare(distance(a), distance(b)) })
		placeOf[send] = cmp.Or(placeOf[send], place)
		messages[i].value = send.value
	}
}

// errIfSentTwice refuses two acknowledged sends of one value to one log, since the model could not tell them apart.
func (g *flatLog) errIfSentTwice(messages []message) error {
	first := make(map[messageID]*Line, len(g.values))
	for _, m := range messages {
		if !m.isSend || !m.hasOffset() {
			continue
		}
		if earlier, isKnown := first[m.id()]; isKnown && !g.failureTest()(earlier) {
			return m.errorf("expected each message to be sent once, but line %d of %s has sent %.60s too; name a field that identifies a message, as in %s",
				earlier.Line, earlier.File, m.value.EDN(), mapping.FieldFlag("value", g.fieldOf("version")))
		}
		first[m.id()] = m.Line
	}
	return nil
}

// declareTopics tells the model which logs are the partitions of one topic, if a value was delivered in two of them.
// Values identify messages across partitions, unless two partitions begin with the same one.
func (g *flatLog) declareTopics(messages []message) {
	firstSent := map[string]*histories.Value{} // by log
	logsOf := map[string]map[string]bool{}     // by topic
	deliveredIn := make(map[messageID]string, len(g.values))
	countsInEach := map[string]bool{}
	beginsWith := map[messageID]bool{}
	for _, m := range messages {
		id := messageID{m.topic, m.value}
		if _, isKnown := firstSent[m.log]; m.isSend && m.hasOffset() && !isKnown {
			firstSent[m.log] = m.value
			countsInEach[m.topic] = countsInEach[m.topic] || beginsWith[id]
			beginsWith[id] = true
		}
		if m.isSend {
			continue
		}
		if first, isKnown := deliveredIn[id]; !isKnown {
			deliveredIn[id] = m.log
		} else if first != m.log {
			if logsOf[m.topic] == nil {
				logsOf[m.topic] = map[string]bool{}
			}
			logsOf[m.topic][m.log] = true
			logsOf[m.topic][deliveredIn[id]] = true
		}
	}
	for _, topic := range slices.Sorted(maps.Keys(logsOf)) {
		if countsInEach[topic] {
			g.addNote("partitions begin with the same value, so the answer assumes that %s identifies a message only within its partition", g.fieldOf("value"))
			continue
		}
		logs := xslices.ConvertAll(slices.Sorted(maps.Keys(logsOf[topic])), histories.String)
		g.addRecord(g.lines[0], eventRecord(histories.Cluster, lexicon.OneTopic, histories.List(logs...))...)
	}
}
