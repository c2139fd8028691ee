package split

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"regexp"
	"strings"
	"unicode"

	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// A program may print plain text between its records, as Kafka's tools do with the warnings of their logger.

// isRemarkLine reports whether a line is a sentence, and neither a request nor a piece of a record.
func isRemarkLine(line []byte) bool {
	text := string(bytes.TrimSpace(line))
	isPieceOfJSON := strings.Contains(text, `":`) || strings.HasPrefix(text, `"`) || strings.HasPrefix(text, "{") || strings.HasPrefix(text, "```")
	isSentence := strings.ContainsFunc(text, unicode.IsLetter) && strings.Contains(text, " ")
	return isSentence && !isPieceOfJSON && (vocab.IsRemark(text) || javaLogLine.MatchString(text))
}

// javaLogLine matches the beginning of what log4j prints in Kafka's tools.
var javaLogLine = regexp.MustCompile(`^\[\d{4}-\d\d-\d\d [\d:,]+\] (INFO|WARN|ERROR) `)

// isForeignJSONL reports whether a text begins with an object on one line, perhaps after some remarks, and that
// object is no event of our own format.
func isForeignJSONL(head []byte) bool {
	for line := range bytes.Lines(head) {
		if len(bytes.TrimSpace(line)) == 0 || isRemarkLine(line) {
			continue
		}
		var object map[string]json.RawMessage
		return json.Unmarshal(line, &object) == nil && len(object) > 0 && (object["process"] == nil || object["type"] == nil)
	}
	return false
}

// A remarkFilter replaces the remarks in a text by empty lines.
type remarkFilter struct {
	lines    *bufio.Reader
	rest     []byte // of the current line
	isInLine bool   // the current line is longer than the buffer
	count    int
	blanked  []int // the numbers of the remarks
}

func (f *remarkFilter) Read(into []byte) (n int, err error) {
	for n < len(into) {
		if len(f.rest) == 0 {
			if err := f.nextLine(); len(f.rest) == 0 {
				return n, err
			}
		}
		copied := copy(into[n:], f.rest)
		f.rest = f.rest[copied:]
		n += copied
	}
	return n, nil
}

func (f *remarkFilter) nextLine() (err error) {
	wasInLine := f.isInLine
	f.rest, err = f.lines.ReadSlice('\n')
	f.isInLine = errors.Is(err, bufio.ErrBufferFull)
	if wasInLine || len(f.rest) == 0 {
		return err
	}
	f.count++
	if f.rest[0] != '{' && !f.isInLine && isRemarkLine(f.rest) {
		f.blanked = append(f.blanked, f.count)
		f.rest = []byte{'\n'}
	}
	return err
}
