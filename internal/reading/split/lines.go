package split

import (
	"regexp"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/logprefix"
)

// This file reads the logs in which each line is a record: logfmt, and objects behind a prefix.

var (
	// threePairs matches a line with at least three pairs in a row.
	threePairs = regexp.MustCompile(`(^|\s)([\w.@-]+=("(\\.|[^"\\\n])*"|[^\s"]*)\s+){2}[\w.@-]+=`)
	// onlyPairs does not match a sentence with a pair in it, such as those in the logs of Kafka's servers. The head of a
	// text may end within the last value.
	onlyPairs = regexp.MustCompile(`^([\w.@-]+=("(\\.|[^"\\])*("|$)|[^\s"=]*)( +|$))+$`)
	// variablePart matches a message such as "PUT k1 5", which says more than what happened, and so needs a pattern.
	variablePart = regexp.MustCompile(`(^|\s)[^\s\d]*\pL[^\s\d]*\s.*\d`)
)

// maxObjectBytes limits a line with an object, which may hold all elements of a set.
const maxObjectBytes = 64 << 20

// A lineStyle says what the first lines of a text have.
type lineStyle struct {
	// hasPairs is not set by a few sentences that happen to have an equals sign.
	hasPairs bool
	// hasMessages is for lines such as "INFO became leader term=4", of which some may have no fields at all.
	hasMessages bool
	// isPrefixed is set if something precedes an object.
	isPrefixed, isEDN bool
}

func (p *lineParser) findStyle(head []string) (style lineStyle) {
	var count, withPairs, withManyFields, fromLogger int
	isCollected := false
	for _, text := range head {
		l := p.divide(text)
		if l.isBlank() {
			continue
		}
		count++
		isCollected = isCollected || l.prefix.CollectorEnd > 0
		if l.prefix.IsFromLogger() {
			fromLogger++
		}
		isEDN := strings.HasPrefix(l.fieldText(), "{:") && strings.Contains(l.text, ":type")
		switch {
		case l.hasObject && (isEDN || strings.Contains(l.fieldText(), `"`)):
			style.isEDN = style.isEDN || isEDN
			style.isPrefixed = style.isPrefixed || l.fieldsStart > 0
			if l.words() == "" || strings.Count(l.fieldText(), `":`) >= 3 {
				withManyFields++
			}
		case threePairs.MatchString(l.fieldText()):
			withPairs++
			withManyFields++
		case (len(l.prefix.Parts) > 0 || l.words() == "") && !variablePart.MatchString(l.words()) && onlyPairs.MatchString(l.fieldText()):
			withPairs++
		}
	}
	style.hasPairs = withPairs > 0 && (3*withPairs >= count || isCollected)
	style.hasMessages = 2*fromLogger > count && 2*withManyFields <= count
	return style
}

// A lineReader turns lines into records.
type lineReader struct {
	*lineParser
	lineStyle
	source Text
	take   func(Record) error
	// These are reused for each line.
	before, fields []histories.Field
}

// read passes on the record of a line. A line of plain text becomes a record too, which has the field vocab.Unmatched.
func (r *lineReader) read(number int, text string) error {
	l := r.divide(text)
	if l.isBlank() || l.isComment() || l.isTestProgress() {
		return nil
	}
	r.before = r.appendParts(r.before[:0], l.prefix.Parts)
	hasPairs := r.hasPairs && l.fieldText() != ""
	isMessage := r.hasMessages && l.prefix.IsFromLogger()
	if !l.hasObject && !hasPairs && !isMessage {
		return r.take(Record{Line: number, Fields: append(r.before, unmatched(l.body()))})
	}
	own, err := r.parseFields(&l)
	if err != nil && l.hasObject {
		return r.source.errorAt(number, "%v", err)
	}
	if err != nil {
		return r.source.errorAt(number, "expected logfmt: %v; --pattern reads lines of another form", err)
	}
	r.before = appendWords(r.before, l.words(), !l.hasObject || l.prefix.Has(logprefix.Level))
	if l.hasObject {
		r.fields = r.withPrefix(r.fields, own, r.before)
	} else {
		r.fields = appendFields(append(r.fields[:0], r.before...), own)
	}
	return r.take(Record{Line: number, Fields: r.fields})
}

func unmatched(text string) histories.Field {
	return histories.Field{Name: vocab.Unmatched, Value: histories.String(text)}
}

func (s Splitter) splitLines(t Text, parser *lineParser, style lineStyle) (Summary, error) {
	s.Begin(Syntax{IsLogfmt: style.hasPairs, IsEDN: style.isEDN, IsForeign: true})
	lines := &lineCounter{Reader: t.Plaintext}
	closings := &closingFilter{take: s.Take}
	reader := &lineReader{lineParser: parser, lineStyle: style, source: t, take: closings.add}
	summary := Summary{Format: "jsonl"}
	maxBytes := maxObjectBytes
	if style.hasPairs {
		summary.Format = "logfmt"
		maxBytes = maxRowBytes
		reader.take = lines.watchRecords(reader.take)
	}
	err := s.eachLine(t, lines, maxBytes, reader.read)
	if style.hasPairs || err != nil || s.CutLine > 0 { // an object shows by itself that it is complete
		lines.noteOpenLine(&summary, s.CutLine)
	}
	closings.addTo(&summary)
	return summary, err
}
