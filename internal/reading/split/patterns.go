package split

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/sentences"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/logprefix"
)

// This file reads lines of plain text with the user's patterns.

// A pattern is a regular expression, with what the names of its groups say.
type pattern struct {
	*regexp.Regexp
	// isTime says of each group whether it is named like a time.
	isTime []bool
	// leavesOut is set if no group has a name.
	leavesOut bool
}

func compilePatterns(m mapping.Mapping) (all []pattern, err error) {
	compiled, err := m.CompilePatterns()
	for _, expression := range compiled {
		names := expression.SubexpNames()
		p := pattern{Regexp: expression, leavesOut: strings.Join(names, "") == ""}
		times := slices.Concat(m.FindAll("time", names), m.FindAll("call", names), m.FindAll("return", names))
		for _, name := range names {
			p.isTime = append(p.isTime, name != "" && (slices.Contains(times, name) || vocab.NamesTimeOfLine(name)))
		}
		all = append(all, p)
	}
	return all, err
}

// A match is where a pattern matched a line.
type match struct {
	pattern
	// text is the line, or its sentence if isInField is set.
	text      string
	isInField bool
	// spans has the offsets of the match and its groups in the text, as package regexp returns them.
	spans []int
}

// find searches a line. So that ^ matches there, it begins after the collector's prefix, at the beginning of the line,
// after the whole prefix, and after a name such as worker-1.
func (p pattern) find(line sentenceLine) (m match, ok bool) {
	if line.isInField {
		if spans := p.FindStringSubmatchIndex(line.sentence); spans != nil {
			return match{p, line.sentence, true, spans}, true
		}
	}
	starts := []int{line.prefix.CollectorEnd, 0, line.prefix.End}
	if name, _, ok := strings.Cut(line.text[line.prefix.End:], " "); ok && logprefix.HasDigit(name) {
		starts = append(starts, line.prefix.End+len(name)+len(" "))
	}
	// If the line has no time but the collector's, a group for the time means that one.
	stamp := slices.IndexFunc(line.prefix.Parts, logprefix.Part.IsTime)
	if stamp >= 0 && slices.Contains(p.isTime, true) && !line.prefix.Has(logprefix.LoggerTime) {
		starts = slices.Insert(starts, 0, line.prefix.Parts[stamp].Start)
	}
	for i, start := range starts {
		if slices.Contains(starts[:i], start) {
			continue
		}
		spans := p.FindStringSubmatchIndex(line.text[start:])
		for i := range spans {
			if spans[i] >= 0 {
				spans[i] += start
			}
		}
		if spans != nil {
			return match{p, line.text, false, spans}, true
		}
	}
	return m, false
}

// groups returns the named groups that are not empty, and the offset of the first.
func (m match) groups(clock *logprefix.Clock) (fields []histories.Field, first int) {
	first = m.spans[1]
	for i, name := range m.SubexpNames() {
		if name == "" || m.spans[2*i] < 0 {
			continue
		}
		first = min(first, m.spans[2*i])
		text := strings.TrimSpace(m.text[m.spans[2*i]:m.spans[2*i+1]])
		if m.isTime[i] {
			if t, ok := logprefix.ParseTime(text); ok {
				text = clock.Complete(t)
			}
		}
		if text != "" {
			fields = appendField(fields, name, cell.Parse(text))
		}
	}
	return fields, first
}

// overlapsGroup reports whether a named group has a part of the text between two offsets.
func (m match) overlapsGroup(from, to int) bool {
	for i, name := range m.SubexpNames() {
		if name != "" && m.spans[2*i] < to && from < m.spans[2*i+1] {
			return true
		}
	}
	return false
}

var pairInSentence = regexp.MustCompile(`([\pL_@][\w.@-]*)=("(?:\\.|[^"\\])*"|\{[^{}]*\}|[^\s,;)\]"]*)`)

// appendPairs appends the pairs that the groups leave, and returns the text with spaces in their place.
func (m match) appendPairs(fields []histories.Field) ([]histories.Field, string) {
	if !strings.Contains(m.text, "=") {
		return fields, m.text
	}
	remaining := []byte(m.text)
	for _, at := range pairInSentence.FindAllStringSubmatchIndex(m.text, maxColumns) {
		if m.overlapsGroup(at[0], at[1]) {
			continue
		}
		value := m.text[at[4]:at[5]]
		if unquoted, err := strconv.Unquote(value); err == nil {
			value = unquoted
		}
		if value != "" {
			fields = appendField(fields, m.text[at[2]:at[3]], cell.Parse(value))
		}
		copy(remaining[at[0]:at[1]], strings.Repeat(" ", at[1]-at[0]))
	}
	return fields, string(remaining)
}

// fieldsOfMatch returns the groups of a match, and all else that its line says. Words after the match become the field
// rest, since "PUT k 1 timed out" must not pass for "PUT k 1".
func (r prefixReader) fieldsOfMatch(line sentenceLine, m match) []histories.Field {
	fields, firstGroup := m.groups(r.clock)
	fields, remaining := m.appendPairs(fields)
	prefix := line.prefix
	wordsStart := 0
	if m.isInField {
		for _, f := range line.others {
			fields = appendField(fields, f.Name, f.Value)
		}
	} else {
		if firstGroup < prefix.End {
			prefix = r.cut(line.text[:firstGroup])
		}
		wordsStart = min(prefix.End, m.spans[0])
	}
	if rest := strings.Trim(remaining[m.spans[1]:], " \t,;:.()[]\"'"); rest != "" {
		fields = appendField(fields, "rest", histories.String(rest))
	}
	words := strings.Trim(remaining[wordsStart:m.spans[0]], `"`)
	return withPrefix(nil, fields, appendWords(r.appendParts(nil, prefix.Parts), words, false))
}

func (s Splitter) splitByPatterns(t Text) (Summary, error) {
	summary := Summary{Format: "sentences"}
	patterns, err := compilePatterns(s.Mapping)
	if err != nil {
		return summary, err
	}
	prefixes := s.newPrefixReader(t)
	isCollected := slices.ContainsFunc(headLines(t.Head()), func(line string) bool { return prefixes.cut(line).CollectorEnd > 0 })
	s.Begin(Syntax{IsLogfmt: true, IsForeign: true, IsCollected: isCollected})
	lines := &lineCounter{Reader: t.Plaintext}
	var coverage sentences.Coverage
	err = s.eachLine(t, lines, func(number int, text []byte) error {
		line := prefixes.findSentence(text)
		for i, p := range patterns {
			m, ok := p.find(line)
			if ok && p.leavesOut {
				summary.Remarks = append(summary.Remarks, number)
				return nil
			}
			if ok {
				fields := prefixes.fieldsOfMatch(line, m)
				coverage.AddMatched(i, line.sentence, fields)
				return s.Take(Record{Line: number, Fields: fields})
			}
		}
		summary.Remarks = append(summary.Remarks, number)
		if !testProgress.MatchString(line.text) {
			coverage.AddUnmatched(number, line.sentence)
		}
		return nil
	})
	lines.noteOpenLine(&summary, s.CutLine)
	if number, message := coverage.FindGap(); err == nil && message != "" {
		return summary, t.errorAt(number, "%s", message)
	}
	return summary, err
}
