package split

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/go-logfmt/logfmt"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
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
	// unnamedPrefix matches the time, the level, the thread and the message at the beginning of such a line.
	unnamedPrefix = regexp.MustCompile(`^(?:\[?(\d{4}[/-]\d\d[/-]\d\d[ T]\d\d:\d\d:\d\d[^\s\]]*)\]? +)?` +
		`(?:\[?(DEBUG|INFO|WARN|WARNING|ERROR)\]? +)?(?:\[([^\s\]=]+)\] +)?((?:[^\s=]+(?: +|$))*)`)
)

// cutUnnamed returns the fields that a line begins with, and the rest of it. There are none without a time or a level.
func cutUnnamed(line []byte, fields []histories.Field) ([]histories.Field, []byte) {
	if first, _, _ := bytes.Cut(line, []byte{' '}); bytes.ContainsAny(first, `={"`) {
		return fields, line
	}
	found := unnamedPrefix.FindSubmatch(line)
	if len(found[1])+len(found[2]) == 0 {
		return fields, line
	}
	for i, name := range []string{"time", "level", "thread", "msg"} {
		if text := bytes.TrimSpace(found[i+1]); len(text) > 0 {
			fields = appendField(fields, name, histories.String(string(text)))
		}
	}
	return fields, line[len(found[0]):]
}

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
	const maxLines = 100
	var lines, withPairs, messages, messagesWithPair int
	for line := range bytes.Lines(head) {
		text := bytes.TrimSpace(line)
		if len(text) == 0 || lines == maxLines {
			continue
		}
		lines++
		unnamed, rest := cutUnnamed(text, nil)
		endsInPairs := len(unnamed) > 0 && onlyPairs.Match(rest)
		if (endsInPairs || !bytes.ContainsAny(text[:1], `{[("`)) && threePairs.Match(text) {
			withPairs++
		}
		if len(unnamed) > 0 {
			messages++
		}
		if endsInPairs {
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

func (s Splitter) splitLogfmt(t Text, text io.Reader, style logfmtStyle) (Summary, error) {
	s.Begin(Syntax{IsLogfmt: true, IsForeign: true})
	summary := Summary{Format: "logfmt"}
	lines := bufio.NewScanner(text)
	lines.Buffer(nil, maxRowBytes)
	var rec Record
	for lines.Scan() {
		rec.Line++
		line := bytes.TrimSpace(lines.Bytes())
		hasPairs := bytes.ContainsRune(line, '=')
		if !hasPairs && style == mostlyMessages {
			unnamed, _ := cutUnnamed(line, nil)
			hasPairs = len(unnamed) > 0
		}
		var err error
		switch {
		case len(line) == 0 || line[0] == '#' || rec.Line == s.CutLine:
			continue
		case !hasPairs && isRemarkLine(line):
			summary.Remarks = append(summary.Remarks, rec.Line)
			continue
		case !hasPairs:
			return summary, t.errorAt(rec.Line, "expected pairs such as key=value; remove the line if it is no request")
		}
		if rec.Fields, err = parseLogfmt(line, rec.Fields[:0]); err != nil {
			return summary, t.errorAt(rec.Line, "expected logfmt: %v", err)
		}
		if err := s.Take(rec); err != nil {
			return summary, err
		}
	}
	switch err := lines.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return summary, t.errorAt(rec.Line+1, "expected a line of at most %d MB, found a longer one", maxRowBytes>>20)
	case err == nil && t.IsCut():
		return summary, t.errorAt(rec.Line, "expected the rest of the compressed file, which is cut off")
	default:
		return summary, err
	}
}

// parseLogfmt appends the pairs of a line. As in a table, an empty value is like a missing field. A name without a
// value is a flag that is set.
func parseLogfmt(line []byte, fields []histories.Field) ([]histories.Field, error) {
	fields, line = cutUnnamed(line, fields)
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
