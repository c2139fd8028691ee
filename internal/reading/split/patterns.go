package split

import (
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/logprefix"
)

// A patternReader turns lines into records with the user's patterns.
type patternReader struct {
	*lineParser
	// These are reused for each line.
	own, before, fields []histories.Field
	// latestTime is the latest text of a group for a time, and completedTime is that as ISO 8601.
	latestTime, completedTime string
}

func (s Splitter) splitByPatterns(t Text, patterns *matcher) (Summary, error) {
	summary := Summary{Format: "sentences"}
	r := &patternReader{lineParser: s.newLineParser(t)}
	s.Begin(Syntax{IsLogfmt: true, IsForeign: true})
	lines := &lineCounter{Reader: t.Plaintext}
	err := s.eachLine(t, lines, maxRowBytes, func(number int, text string) error {
		l := r.divide(text)
		if l.isBlank() || l.isTestProgress() {
			return nil
		}
		said := r.sentenceOf(&l)
		switch m := patterns.match(&l, said.text); {
		case m.pattern == nil && l.isComment():
		case m.pattern == nil:
			return s.Take(Record{Line: number, Fields: r.fieldsWithoutMatch(&l, said)})
		case !m.skips:
			return s.Take(Record{Line: number, Fields: r.fieldsOfMatch(&l, said, m)})
		}
		summary.Remarks = append(summary.Remarks, number)
		return nil
	})
	lines.noteOpenLine(&summary, s.CutLine)
	return summary, err
}

// fieldsWithoutMatch returns the fields of a line that no pattern matches. One without a sentence needs no pattern.
func (r *patternReader) fieldsWithoutMatch(l *line, said sentence) []histories.Field {
	r.own = appendPairs(append(r.own[:0], said.others...), said.text, findPairs(said.text))
	if said.text != "" {
		r.own = append(r.own, unmatched(said.text))
	}
	r.before = r.appendParts(r.before[:0], l.prefix.Parts)
	r.fields = r.withPrefix(r.fields, r.own, r.before)
	return r.fields
}

// fieldsOfMatch returns the groups of a match, and all else that its line says. Words after the match become the field
// rest, since "PUT k 1 timed out" must not pass for "PUT k 1".
func (r *patternReader) fieldsOfMatch(l *line, said sentence, m *match) []histories.Field {
	text, prefix, wordsStart := said.text, l.prefix, 0
	if m.in == wholeLine {
		text, wordsStart = l.text, min(prefix.End, m.spans[0])
	}
	own, firstGroup := r.appendGroups(r.own[:0], text, m)
	if m.in == wholeLine && firstGroup < prefix.End {
		prefix = r.cut(text[:firstGroup])
	}
	own = appendPairs(own, text, m.pairs)
	rest := ""
	if m.hasRest {
		rest = m.rest(text)
	}
	precedesObject := m.in == wholeLine && l.hasObject && m.spans[1] <= l.fieldsStart && said.others != nil
	if precedesObject {
		rest, _, _ = strings.Cut(rest, "{")
	}
	if m.in != wholeLine || precedesObject {
		own = appendFields(own, said.others)
	}
	own = appendText(own, "rest", strings.TrimSpace(rest))
	r.own = appendText(own, vocab.FixedWords, m.fixedWords)
	r.before = r.appendParts(r.before[:0], prefix.Parts)
	if wordsStart < m.spans[0] {
		r.before = appendWords(r.before, strings.Trim(blank(text, m.pairs)[wordsStart:m.spans[0]], `"`), false)
	}
	r.fields = r.withPrefix(r.fields, r.own, r.before)
	return r.fields
}

// appendGroups appends the named groups that are not empty, and returns the offset of the first.
func (r *patternReader) appendGroups(fields []histories.Field, text string, m *match) (_ []histories.Field, first int) {
	first = m.spans[1]
	for i, name := range m.SubexpNames() {
		if name == "" || m.spans[2*i] < 0 {
			continue
		}
		first = min(first, m.spans[2*i])
		value := strings.TrimSpace(text[m.spans[2*i]:m.spans[2*i+1]])
		if m.in == bareSentence && strings.Contains(value, "=") {
			value = WithoutPairs(value)
		}
		if m.isTime[i] {
			value = r.completeTime(value)
		}
		if value != "" {
			fields = appendField(fields, name, cell.Parse(value))
		}
	}
	return fields, first
}

// completeTime rewrites a time of a logger as ISO 8601, and returns other texts as they are.
func (r *patternReader) completeTime(text string) string {
	if !strings.Contains(text, ":") {
		return text
	}
	if text != r.latestTime {
		r.latestTime, r.completedTime = text, text
		if t, ok := logprefix.ParseTime(text); ok {
			r.completedTime = r.clock.Complete(t)
		}
	}
	return r.completedTime
}

// appendPairs appends some pairs of a text, given their offsets.
func appendPairs(fields []histories.Field, text string, pairs [][]int) []histories.Field {
	for _, at := range pairs {
		value := text[at[4]:at[5]]
		if unquoted, err := strconv.Unquote(value); err == nil {
			value = unquoted
		}
		if value != "" {
			fields = appendField(fields, text[at[2]:at[3]], cell.Parse(value))
		}
	}
	return fields
}

// appendText appends a field, unless its text is empty.
func appendText(fields []histories.Field, name, text string) []histories.Field {
	if text == "" {
		return fields
	}
	return appendField(fields, name, histories.String(text))
}
