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
	reader := reader{each: func(*Fact) { found = true }, others: map[string]*Other{}}
	in := bufio.NewReader(bytes.NewReader(head))
	if bytes.Contains(head, []byte(`"invoke"`)) || bytes.Contains(head, []byte(":invoke")) {
		return false // a history, which may quote Kafka
	}
	for {
		text, err := readLine(in)
		reader.lines++
		reader.line(text)
		if l, _, ok := anyLayout(plain(text)); ok && ofKafka(l.logger) || reader.others[logBatches] != nil || reader.others[logRecords] != nil {
			found = true
		}
		if found || err != nil {
			break
		}
	}
	return found
}

func ofKafka(logger string) bool {
	return logger == "state.change.logger" || strings.HasPrefix(logger, "kafka.") || strings.HasPrefix(logger, "org.apache.kafka.")
}
