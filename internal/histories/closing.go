package histories

import (
	"fmt"
	"strconv"
)

// A Closing is the last line of a history in JSONL, such as {"end":true,"events":15}.
type Closing struct {
	// Events is the number of events before it.
	Events int
	// Incomplete says why the history is known to lack something, or is "". For example, it was converted from a
	// file that was cut off.
	Incomplete string
}

// IncompleteField is the name of Closing.Incomplete in the line.
const IncompleteField = "incomplete"

// Doubts returns what keeps a history from passing that has this closing line, and some number of events.
func (c Closing) Doubts(events int) (doubts []Note) {
	if c.Incomplete != "" {
		doubts = append(doubts, Note{Code: CodeTruncated, Text: "the source of this history was incomplete: " + c.Incomplete})
	}
	if c.Events != events {
		text := fmt.Sprintf("the closing line says %d events, but there are %d; some are missing or extra", c.Events, events)
		doubts = append(doubts, Note{Code: CodeMiscounted, Text: text})
	}
	return doubts
}

// appendLine appends the line with its end.
func (c Closing) appendLine(dst []byte) []byte {
	dst = append(dst, `{"end":true,"events":`...)
	dst = strconv.AppendInt(dst, int64(c.Events), 10)
	if c.Incomplete != "" {
		dst = append(dst, `,"`+IncompleteField+`":`...)
		dst = appendQuoted(dst, c.Incomplete)
	}
	return append(dst, "}\n"...)
}

// parseClosing parses a closing line, with its fields in any order. It returns nil for any other line.
func parseClosing(line []byte) *Closing {
	v, err := parseJSON(string(line))
	if err != nil {
		return nil
	}
	pairs, _ := v.Pairs()
	var c Closing
	var isEnd, hasCount bool
	for _, field := range pairs {
		switch field.Key {
		case String("end"):
			isEnd = field.Value == Bool(true)
		case String("events"):
			n, isInteger := integer(field.Value)
			c.Events = int(n)
			hasCount = isInteger && n >= 0
		case String(IncompleteField):
			c.Incomplete = IncompleteReason(field.Value)
		default:
			return nil
		}
	}
	if !isEnd || !hasCount {
		return nil
	}
	return &c
}

// IncompleteReason returns Closing.Incomplete for the value of its field, which is nil if there is no such field.
func IncompleteReason(v Value) string {
	if v.IsNil() {
		return ""
	}
	if text, isText := v.Name(); isText {
		return text
	}
	return v.String()
}
