package split

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
	"github.com/stalemate-io/stalemate/internal/text/logprefix"
)

// Whatever precedes the fields of a line is its prefix, be they an object, pairs, a row or the groups of a pattern.
// This file turns a prefix into further fields.

// A prefixReader reads the prefixes of one text.
type prefixReader struct {
	// isStamped is set if the first time in each line is a collector's.
	isStamped bool
	clock     *logprefix.Clock
	// namesTime remembers of each field whether it has a standard name for a time.
	namesTime func(name string) bool
}

// newPrefixReader takes the first time in each line for a collector's if the mapping or the lines say so.
func (s Splitter) newPrefixReader(t Text) prefixReader {
	isNamed := s.Mapping.AssignsRoleTo(vocab.CollectorTime) || slices.Contains(s.Mapping.Ignore, vocab.CollectorTime)
	return prefixReader{isStamped: isNamed || (!documentStart.Match(t.Head()) && isStampedOnArrival(headLines(t.Head()))), clock: t.calendar.NewClock(), namesTime: cell.Memoized(namesTime)}
}

// headLines returns the first lines of a text, without colours.
func headLines(head []byte) (lines []string) {
	const maxLines = 300
	for line := range strings.Lines(string(head)) {
		if len(lines) == maxLines {
			break
		}
		lines = append(lines, logprefix.WithoutColours(line))
	}
	return lines
}

// isStampedOnArrival reports whether all lines show that their first time is a collector's. A program's own time may
// look like that in some lines, as in "2026-03-02T10:00:00Z write failed: timeout".
func isStampedOnArrival(lines []string) bool {
	count := 0
	for _, line := range lines {
		prefix := logprefix.Cut(line, true)
		first := slices.IndexFunc(prefix.Parts, logprefix.Part.IsTime)
		if first < 0 || !strings.HasSuffix(line, "\n") {
			continue
		}
		stamp := prefix.Parts[first]
		source := strings.TrimPrefix(line[stamp.Start:max(stamp.Start, prefix.CollectorEnd)], stamp.Text)
		namesUnit := prefix.Has(logprefix.Unit) && (strings.Contains(source, "]:") || isOnlyNames(source))
		hasSecondTime := prefix.Has(logprefix.LoggerTime) || hasOwnTime(line[prefix.End:])
		showsCollector := logprefix.MayBeStamp(stamp.Time) || namesUnit || hasSecondTime
		if stamp.Kind != logprefix.CollectorTime || !showsCollector {
			return false
		}
		count++
	}
	return count > 0
}

// isOnlyNames tells the "build-7 drill:" of journald from a program's own "write failed:".
func isOnlyNames(text string) bool {
	return !lexicon.MayBeFailure(text) && !slices.ContainsFunc(strings.Fields(text), vocab.IsFunctionWord)
}

// fieldName matches the name of a pair, or of an entry of an object.
var fieldName = regexp.MustCompile(`([\w@]+)(?:=|":)`)

// hasOwnTime reports whether an object or some pairs say when they were logged.
func hasOwnTime(text string) bool {
	return slices.ContainsFunc(fieldName.FindAllStringSubmatch(text, maxColumns), func(found []string) bool { return namesTime(found[1]) })
}

func (r prefixReader) cut(line string) logprefix.Prefix { return logprefix.Cut(line, r.isStamped) }

// appendParts appends a field for each part of a prefix.
func (r prefixReader) appendParts(fields []histories.Field, parts []logprefix.Part) []histories.Field {
	for _, part := range parts {
		if part.IsTime() {
			part.Text = r.clock.Complete(part.Time)
		}
		fields = appendField(fields, string(part.Kind), histories.String(part.Text))
	}
	return fields
}

// appendWords appends the plain words at the end of a prefix. Those like worker-1 name the source, and the others
// are the message. So is a single word such as "alice", but only if a message is expected.
func appendWords(fields []histories.Field, words string, expectsMessage bool) []histories.Field {
	words = strings.Trim(words, " \t:|>-([,")
	if message, err := strconv.Unquote(words); err == nil { // as klog writes it
		return appendField(fields, "msg", histories.String(message))
	}
	if logger, message, ok := strings.Cut(words, "\t"); ok && expectsMessage { // as zap writes it
		return appendWords(appendField(fields, string(logprefix.Source), histories.String(logger)), message, true)
	}
	for words != "" {
		first, rest, _ := strings.Cut(words, " ")
		isName := logprefix.HasDigit(first) || (rest == "" && !expectsMessage)
		if !isName {
			return appendField(fields, "msg", histories.String(words))
		}
		fields = appendField(fields, string(logprefix.Source), histories.String(strings.Trim(first, ":,()<>")))
		words = strings.TrimLeft(rest, " \t:|>-")
	}
	return fields
}

// withPrefix returns a record's fields, followed by its prefix's fields. It overwrites the buffer.
func (r prefixReader) withPrefix(buffer, own, prefix []histories.Field) []histories.Field {
	fields := append(buffer[:0], own...)
	for _, field := range prefix {
		// The record's own time is nearer to the event, and often more precise.
		if field.Name == string(logprefix.LoggerTime) && slices.ContainsFunc(own, func(f histories.Field) bool { return r.namesTime(f.Name) }) {
			field.Name = "logged"
		}
		fields = appendField(fields, field.Name, field.Value)
	}
	return fields
}

func namesTime(name string) bool { return vocab.HasStandardName(name, vocab.Time) }
