package kafkalogs

import (
	"bufio"
	"bytes"
	"strings"
)

// Detect reports whether a text begins like one that this package reads: it mentions
// leadership, or is a log of one of Kafka's classes.
func Detect(head []byte) bool {
	found := false
	reader := newReader("", func(f *Fact) { found = found || f.Kind != Disconnected || f.Node != Unknown }) // any client of ZooKeeper may lose contact
	in := bufio.NewReader(bytes.NewReader(head))
	if bytes.Contains(head, []byte(`"invoke"`)) || bytes.Contains(head, []byte(":invoke")) {
		return false // a history, which may quote Kafka
	}
	if bytes.Contains(head, []byte(kcatMark)) {
		return true
	}
	for {
		text, err := readLine(in)
		reader.nextLine(text)
		if err != nil {
			reader.unwrapper.flush()
		}
		if _, own := splitLine(cleanLine(text)); len(text) > len(head)/2 && len(head) >= 1<<16 && (own || indexOfSpeaker(text) >= 0) {
			return true // the logger is at the end of the line, which the head does not reach
		}
		if l, _, ok := parseAnyLayout(cleanLine(text)); ok && ofKafka(l.logger) || reader.others[logBatches] != nil || reader.others[logRecords] != nil {
			found = true
		}
		found = found || (len(head) < 1<<16 && (reader.advice != "" || reader.transcript.hasFailure || (reader.unread > 0 && endsWithLogger(text))))
		if found || err != nil {
			break
		}
	}
	// A longer text with a mere mode in it may be the log of a test, whose history follows.
	return found || (len(head) < 1<<16 && reader.statuses.finish(reader.lines) != nil)
}

func ofKafka(logger string) bool {
	return logger == "state.change.logger" || strings.HasPrefix(logger, "kafka.") || strings.HasPrefix(logger, "org.apache.kafka.")
}

// endsWithLogger reports whether a text is the end of one of Kafka's lines, as when a pasted line was broken in two.
func endsWithLogger(text string) bool {
	return strings.HasSuffix(text, ")") && ofKafka(text[strings.LastIndexByte(text, '(')+1:len(text)-1])
}
