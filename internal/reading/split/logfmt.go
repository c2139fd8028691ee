package split

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/go-logfmt/logfmt"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/text/logprefix"
)

// This file reads logfmt, which the TextHandler of Go's log/slog writes:
//
//	time=2026-01-01T10:00:00.012Z level=INFO msg="request done" op=get key=a
//
// Without a handler, slog writes the time, the level and the message without names:
//
//	2026/01/01 10:00:00.012345 INFO request done op=get key=a

var (
	// threePairs matches a line with at least three pairs in a row.
	threePairs = regexp.MustCompile(`(^|\s)([\w.@-]+=("(\\.|[^"\\\n])*"|[^\s"]*)\s+){2}[\w.@-]+=`)
	// onlyPairs does not match a sentence with a pair in it, such as those in the logs of Kafka's servers.
	onlyPairs = regexp.MustCompile(`^([\w.@-]+=("(\\.|[^"\\])*"|[^\s"=]*)( +|$))+$`)
)

// longLineBytes is the length of a line of which the head of a text may show too little to be parsed.
const longLineBytes = 16 << 10

// A logfmtStyle says how much of a log's lines is in pairs.
type logfmtStyle uint8

const (
	notLogfmt logfmtStyle = iota
	mostlyPairs
	// mostlyMessages is for lines such as "INFO became leader term=4", of which some may have no pair at all.
	mostlyMessages
)

// styleOfLogfmt looks at the beginning of a text. An event in Jepsen's log rules logfmt out.
func styleOfLogfmt(head []byte) logfmtStyle {
	if !bytes.ContainsRune(head, '=') {
		return notLogfmt
	}
	const maxLines = 100
	var lines, withPairs, messages, messagesWithPair int
	for line := range bytes.Lines(head) {
		text := bytes.TrimSpace(line)
		if len(text) == 0 || lines == maxLines {
			continue
		}
		lines++
		prefix := logprefix.Cut(string(text), false)
		pairs := text[startOfPairs(string(text), prefix.End):]
		endsInPairs := len(prefix.Parts) > 0 && onlyPairs.Match(pairs)
		mayBePairs := endsInPairs || !bytes.ContainsAny(text[:1], `{[("`)
		isCutByHead := len(line) > longLineBytes && !bytes.HasSuffix(line, []byte("\n"))
		if mayBePairs && (threePairs.Match(text) || (isCutByHead && firstPair.Match(pairs))) {
			withPairs++
		}
		if prefix.IsFromLogger() {
			messages++
		}
		if endsInPairs && prefix.IsFromLogger() {
			messagesWithPair++
		}
	}
	switch {
	case bytes.Contains(head, []byte(":invoke")):
	case 2*withPairs > lines:
		return mostlyPairs
	case 2*messages > lines && 3*messagesWithPair >= messages:
		return mostlyMessages
	}
	return notLogfmt
}

// startOfPairs returns the offset of the first word with an equals sign after from, or else the length of the line.
func startOfPairs(line string, from int) int {
	if message, err := strconv.QuotedPrefix(line[from:]); err == nil { // as klog writes it
		from += len(message)
	}
	if strings.HasPrefix(line[from:], "[") { // as in "[KafkaServer id=1] started"
		from += strings.IndexByte(line[from:], ']') + 1
	}
	equals := strings.IndexByte(line[from:], '=')
	if equals < 0 {
		return len(line)
	}
	return from + strings.LastIndexAny(line[from:from+equals], " \t") + 1
}

func (s Splitter) splitLogfmt(t Text, text io.Reader, style logfmtStyle) (Summary, error) {
	s.Begin(Syntax{IsLogfmt: true, IsForeign: true})
	summary := Summary{Format: "logfmt"}
	prefixes := prefixReader{clock: t.calendar.NewClock()}
	var fields []histories.Field
	err := s.eachLine(t, text, func(number int, line []byte) (err error) {
		fields = fields[:0]
		hasPairs := bytes.ContainsRune(line, '=')
		if at := bytes.IndexAny(line, " \t={\""); at < 0 || line[at] == ' ' || line[at] == '\t' { // the first word is no pair
			whole := string(line)
			prefix := prefixes.cut(whole)
			start := startOfPairs(whole, prefix.End)
			if hasPairs || (style == mostlyMessages && prefix.IsFromLogger()) {
				hasPairs = true
				fields = prefixes.appendParts(fields, prefix.Parts)
				fields = appendWords(fields, whole[prefix.End:start], true)
				line = line[start:]
			}
		}
		switch {
		case !hasPairs && isRemarkLine(line):
			summary.Remarks = append(summary.Remarks, number)
			return nil
		case !hasPairs:
			return t.errorAt(number, "expected pairs such as key=value; remove the line if it is no request")
		}
		if fields, err = parseLogfmt(line, fields); err != nil {
			return t.errorAt(number, "expected logfmt: %v; --pattern reads lines of another form", err)
		}
		return s.Take(Record{Line: number, Fields: fields})
	})
	return summary, err
}

// eachLine calls use for each line of a text that is neither empty nor a comment.
func (s Splitter) eachLine(t Text, text io.Reader, use func(number int, line []byte) error) error {
	lines := bufio.NewScanner(text)
	lines.Buffer(nil, maxRowBytes)
	number := 0
	for lines.Scan() {
		number++
		line := bytes.TrimSpace(lines.Bytes())
		isComment := len(line) > 0 && line[0] == '#' && len(s.Mapping.Patterns) == 0 // a pattern may begin with #
		if len(line) == 0 || isComment || number == s.CutLine {
			continue
		}
		if err := use(number, line); err != nil {
			return err
		}
	}
	switch err := lines.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return t.errorAt(number+1, "expected a line of at most %d MB, found a longer one", maxRowBytes>>20)
	case err == nil && t.IsCut():
		return t.errorAt(number, "expected the rest of the compressed file, which is cut off")
	default:
		return err
	}
}

// parseLogfmt appends the pairs of a line. As in a table, an empty value is like a missing field. A name without a
// value is a flag that is set.
func parseLogfmt(line []byte, fields []histories.Field) ([]histories.Field, error) {
	pairs := logfmt.NewDecoderSize(bytes.NewReader(line), len(line)+1)
	for pairs.ScanRecord() {
		for count := 1; pairs.ScanKeyval(); count++ {
			switch name := string(pairs.Key()); {
			case count > maxColumns:
				return nil, fmt.Errorf("more than %d pairs", maxColumns)
			case len(pairs.Value()) > 0:
				fields = appendField(fields, name, cell.Parse(string(pairs.Value())))
			case !bytes.Contains(line, []byte(name+"=")):
				fields = appendField(fields, name, cell.Yes)
			}
		}
	}
	if bad, ok := errors.AsType[*logfmt.SyntaxError](pairs.Err()); ok {
		return nil, errors.New(bad.Msg)
	}
	return fields, pairs.Err()
}

// appendField appends a field under a name that the others do not have. slog lets an attribute have the name of
// another, such as time, and a prefix may have one too.
func appendField(fields []histories.Field, name string, v histories.Value) []histories.Field {
	for slices.ContainsFunc(fields, func(f histories.Field) bool { return f.Name == name }) {
		name += "'"
	}
	return append(fields, histories.Field{Name: name, Value: v})
}

// FormatLogfmt writes some fields as a line of logfmt.
func FormatLogfmt(fields []histories.Field) string {
	var line strings.Builder
	encoder := logfmt.NewEncoder(&line)
	for _, f := range fields {
		_ = encoder.EncodeKeyval(f.Name, cell.Word(f.Value)) // it leaves out a field with an impossible name
	}
	return line.String()
}
