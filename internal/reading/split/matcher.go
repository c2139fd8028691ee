package split

import (
	"fmt"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
	"github.com/stalemate-io/stalemate/internal/text/logprefix"
	"github.com/stalemate-io/stalemate/internal/text/shell"
)

// Placeholder is the name of the groups in a suggested pattern, which the user must replace.
const Placeholder = "NAME"

// A pattern is a regular expression, with what the names of its groups say.
type pattern struct {
	*regexp.Regexp
	// isTime says of each group whether it is named like a time.
	isTime []bool
	// skips is set if no group has a name.
	skips       bool
	hasFunction bool
}

// A target is the text of a line that a pattern is tried on.
type target uint8

const (
	wholeLine target = iota
	wholeSentence
	// bareSentence is the sentence without its pairs. The offsets of a match are still those in the whole sentence.
	bareSentence
)

// A match says which pattern matched a line, and where.
type match struct {
	// pattern is nil if none matched.
	*pattern
	in target
	// spans has the offsets of the match and its groups, as package regexp returns them.
	spans []int
	// pairs has the offsets of the pairs that no group touches.
	pairs      [][]int
	fixedWords string
	// hasRest is set if words follow the match.
	hasRest bool
}

// A matcher finds the first pattern that matches a line. Regular expressions are slow, but most lines differ from an
// earlier one only in their digits. So it remembers the match for each shape, which is a line with all digits replaced.
type matcher struct {
	patterns []*pattern
	// shapeOf maps each digit to the lowest one that no pattern tells from it, and other bytes to themselves.
	shapeOf [256]byte
	byShape map[string]*match
	shape   []byte
}

func newMatcher(m mapping.Mapping) (*matcher, error) {
	compiled, err := m.CompilePatterns()
	all := &matcher{byShape: map[string]*match{}}
	for _, expression := range compiled {
		names := expression.SubexpNames()
		if slices.Contains(names, Placeholder) {
			return nil, fmt.Errorf("--pattern %s: replace each %s by what the part is, such as key, value, client, holder or duration", shell.Word(expression.String()), Placeholder)
		}
		p := &pattern{Regexp: expression, skips: strings.Join(names, "") == ""}
		for _, name := range names {
			p.isTime = append(p.isTime, m.MayHaveRole(vocab.Time, name) || m.MayHaveRole(vocab.Call, name) || m.MayHaveRole(vocab.Return, name))
			p.hasFunction = p.hasFunction || (m.MayHaveRole(vocab.Function, name) && !lexicon.IsMessageField(name))
		}
		all.patterns = append(all.patterns, p)
	}
	for c := range all.shapeOf {
		all.shapeOf[c] = byte(c)
	}
	var uses []string
	for digit := '0'; digit <= '9'; digit++ {
		uses = append(uses, usesOfDigit(m.Patterns, digit))
		all.shapeOf[digit] = '0' + byte(slices.Index(uses, uses[len(uses)-1]))
	}
	return all, err
}

// usesOfDigit returns a text that is the same for two digits if each part of the patterns matches both or neither.
func usesOfDigit(patterns []string, digit rune) string {
	var uses []bool
	for _, text := range patterns {
		parsed, err := syntax.Parse(text, syntax.Perl)
		if err != nil {
			continue // newMatcher reports it
		}
		program, _ := syntax.Compile(parsed.Simplify()) // it never fails
		for _, instruction := range program.Inst {
			uses = append(uses, instruction.MatchRune(digit))
		}
	}
	return fmt.Sprint(uses)
}

func (m *matcher) skipsOnly() bool {
	return !slices.ContainsFunc(m.patterns, func(p *pattern) bool { return !p.skips })
}

func (m *matcher) match(l *line, said string) *match {
	const maxShapes, maxShapeBytes = 1 << 14, 1 << 10
	m.shape = append(m.shape[:0], l.text...)
	if said != l.body() {
		m.shape = append(m.shape, said...)
	}
	for i, c := range m.shape {
		m.shape[i] = m.shapeOf[c]
	}
	m.shape = append(m.shape, byte(l.prefix.CollectorEnd), byte(l.prefix.End)) // whether a number is a time depends on its digits
	if known := m.byShape[string(m.shape)]; known != nil {
		return known
	}
	found := m.search(l, said)
	if len(m.byShape) < maxShapes && len(m.shape) < maxShapeBytes {
		m.byShape[string(m.shape)] = found
	}
	return found
}

func (m *matcher) search(l *line, said string) *match {
	bare, offsets := withoutPairs(said)
	isSentenceApart := said != l.body() && said != ""
	for _, p := range m.patterns {
		if isSentenceApart && p.MatchString(said) {
			return p.newMatch(said, wholeSentence, p.FindStringSubmatchIndex(said))
		}
		for _, start := range p.startsIn(l) {
			if spans := p.FindStringSubmatchIndex(l.text[start:]); spans != nil {
				return p.newMatch(l.text, wholeLine, move(spans, func(at int) int { return at + start }))
			}
		}
		if bare != said && p.MatchString(bare) {
			return p.newMatch(said, bareSentence, move(p.FindStringSubmatchIndex(bare), func(at int) int { return offsets[at] }))
		}
	}
	return &match{}
}

// move changes the offsets of the groups that took part in a match.
func move(spans []int, to func(int) int) []int {
	for i, at := range spans {
		if at >= 0 {
			spans[i] = to(at)
		}
	}
	return spans
}

// startsIn returns the offsets in a line at which ^ may match: after the collector's prefix, at the beginning of the
// line, after the whole prefix, and after a name such as worker-1.
func (p *pattern) startsIn(l *line) []int {
	starts := []int{l.prefix.CollectorEnd, 0, l.prefix.End}
	if name, _, ok := strings.Cut(l.body(), " "); ok && logprefix.HasDigit(name) && !p.skips {
		starts = append(starts, l.prefix.End+len(name)+len(" "))
	}
	// If the line has no time but the collector's, a group for the time means that one.
	stamp := slices.IndexFunc(l.prefix.Parts, logprefix.Part.IsTime)
	if stamp >= 0 && slices.Contains(p.isTime, true) && !l.prefix.Has(logprefix.LoggerTime) {
		starts = slices.Insert(starts, 0, l.prefix.Parts[stamp].Start)
	}
	return slices.Compact(starts)
}

func (p *pattern) newMatch(text string, in target, spans []int) *match {
	m := &match{pattern: p, in: in, spans: spans}
	var groups [][]int
	for i, name := range p.SubexpNames() {
		if name != "" && spans[2*i] >= 0 {
			groups = append(groups, spans[2*i:2*i+2])
		}
	}
	m.pairs = slices.DeleteFunc(findPairs(text), func(pair []int) bool {
		return in != bareSentence && slices.ContainsFunc(groups, func(group []int) bool { return group[0] < pair[1] && pair[0] < group[1] })
	})
	m.hasRest = m.rest(text) != ""
	if !p.hasFunction {
		m.fixedWords = FixedWords(blank(text, append(groups, m.pairs...))[spans[0]:spans[1]])
	}
	return m
}

// rest returns the words that follow the match.
func (m *match) rest(text string) string {
	return strings.Trim(blank(text, m.pairs)[m.spans[1]:], " \t,;:.()[]\"'")
}
