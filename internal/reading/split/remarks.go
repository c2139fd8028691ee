package split

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"regexp"
	"slices"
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
		if EndsInLongObject(line) {
			return true
		}
		var object map[string]json.RawMessage
		return json.Unmarshal(line, &object) == nil && len(object) > 0 && (object["process"] == nil || object["type"] == nil)
	}
	return false
}

// EndsInLongObject reports whether the head of a text ends within a long line of JSON.
func EndsInLongObject(head []byte) bool {
	line := head[bytes.LastIndexByte(head, '\n')+1:]
	return len(line) > longLineBytes && bytes.HasPrefix(bytes.TrimLeft(line, "[{ "), []byte{'"'})
}

// A remarkFilter replaces the remarks in a text by spaces.
type remarkFilter struct {
	source   io.Reader
	rest     []byte // a line that did not fit into the last read
	isInLine bool   // the last read ended within a line
	count    int
	blanked  []int // the numbers of the remarks
}

func (f *remarkFilter) Read(into []byte) (int, error) {
	n := copy(into, f.rest)
	f.rest = f.rest[n:]
	more, err := io.ReadFull(f.source, into[n:])
	n += more
	if errors.Is(err, io.ErrUnexpectedEOF) {
		err = io.EOF
	}
	for at := 0; at < n; {
		length := bytes.IndexByte(into[at:n], '\n')
		isWhole := length >= 0 || err != nil
		if length < 0 {
			length = n - at
		}
		line := into[at : at+length]
		mayBeRemark := !f.isInLine && length > 0 && line[0] != '{'
		if mayBeRemark && !isWhole && at > 0 { // the next read gets all of it
			f.rest = slices.Concat(line, f.rest)
			return at, nil
		}
		if mayBeRemark && isWhole && isRemarkLine(line) {
			f.blanked = append(f.blanked, f.count+1)
			copy(line, bytes.Repeat([]byte{' '}, length))
		}
		if isWhole {
			f.count++
		}
		f.isInLine = !isWhole
		at += length + 1
	}
	return n, err
}
