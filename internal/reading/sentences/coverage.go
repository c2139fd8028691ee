package sentences

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// Coverage finds the lines that the patterns have missed although they may matter. Those are often the very lines that
// decide the answer: "-> (?P<value>\d+)" misses the read of nil that shows a lost write, and without the line of a
// write that timed out, its value seems to come from nowhere.
type Coverage struct {
	// matched has one sentence of each shape, among the first that each pattern matched.
	matched []string
	counts  map[int]int // by pattern
	// subjects has the functions, keys and ids of those sentences, in lower case.
	subjects  map[string]bool
	unmatched []unmatchedLine
	shapes    map[string]bool
}

// An unmatchedLine is the first of its shape.
type unmatchedLine struct {
	number   int
	sentence string
}

func (c *Coverage) isNewShape(shape string) bool {
	if c.shapes == nil {
		c.shapes = map[string]bool{}
	}
	isNew := !c.shapes[shape]
	c.shapes[shape] = true
	return isNew
}

// AddMatched notes that the pattern with some index made a record of a sentence.
func (c *Coverage) AddMatched(pattern int, sentence string, fields []histories.Field) {
	const maxSentencesOfPattern = 200
	if c.counts == nil {
		c.counts = map[int]int{}
		c.subjects = map[string]bool{}
	}
	c.counts[pattern]++
	if c.counts[pattern] > maxSentencesOfPattern {
		return
	}
	if c.isNewShape("matched " + shapeOf(sentence)) {
		c.matched = append(c.matched, fmt.Sprintf("%.*s", maxSentenceBytes, sentence))
	}
	for _, f := range fields {
		isSubject := vocab.IsCalled(f.Name, slices.Concat(vocab.Roles["f"], vocab.Roles["key"], []string{"event", "lock", "messageid", "jobid"})...)
		if text := strings.ToLower(cell.Word(f.Value)); isSubject && !vocab.IsDigits(text) {
			c.subjects[text] = true
		}
	}
}

// AddUnmatched notes that no pattern matches a line.
func (c *Coverage) AddUnmatched(number int, sentence string) {
	sentence = fmt.Sprintf("%.*s", maxSentenceBytes, sentence)
	if c.isNewShape("unmatched " + shapeOf(sentence)) {
		c.unmatched = append(c.unmatched, unmatchedLine{number, sentence})
	}
}

// FindGap returns the first missed line and a message about it. The message is empty if no line was missed.
func (c *Coverage) FindGap() (number int, message string) {
	var matched, unmatched [][]word
	usualWords := c.usualWords()
	for _, sentence := range c.matched {
		matched = append(matched, splitWords(sentence))
	}
	for _, line := range c.unmatched {
		unmatched = append(unmatched, splitWords(line.sentence))
	}
	t := findTopic(matched)
	if len(matched) == 0 {
		t = findTopic(unmatched)
	}
	var missed [][]word
	var first unmatchedLine
	for i, line := range c.unmatched {
		if len(missed) == 10*maxPatterns || !c.mayMatter(t, line.sentence, unmatched[i], usualWords) {
			continue
		}
		line.sentence = withoutSecrets(line.sentence)
		if len(missed) == 0 {
			first = line
		}
		missed = append(missed, splitWords(line.sentence))
	}
	if len(missed) == 0 {
		return 0, ""
	}
	return first.number, t.describeGap(first.sentence, missed)
}

// usualWords returns the words of the matched sentences, in lower case.
func (c *Coverage) usualWords() map[string]bool {
	usual := map[string]bool{}
	for _, w := range splitWords(strings.Join(c.matched, " ")) {
		usual[w.lower] = true
	}
	return usual
}

// mayMatter reports whether an unmatched sentence looks like a request, or like the matched ones.
func (c *Coverage) mayMatter(t topic, sentence string, words []word, usualWords map[string]bool) bool {
	hasSubject := slices.ContainsFunc(words, func(w word) bool { return c.subjects[strings.Trim(w.lower, `"'`)] && w.lower != "a" })
	if vocab.MayBeEvidence(sentence) && (hasSubject || (t == requests && !vocab.IsAboutLifecycle(sentence))) {
		return true
	}
	if v, hasVerb := t.findVerb(words); hasVerb {
		return t.matters(words, v)
	}
	var plain, usual int
	for _, w := range words {
		if !w.isData() && !w.isPunctuation() {
			plain++
			if usualWords[w.lower] {
				usual++
			}
		}
	}
	reportsFailure := lexicon.MayBeFailure(sentence)
	if t == locks && !reportsFailure && vocab.SaysNotHolding(sentence) {
		return false
	}
	isFailedRequest := t == requests && reportsFailure && !isSummary(words) && slices.ContainsFunc(words, word.isData)
	isAlike := usual > 0 && 2*usual > plain && !vocab.IsAboutLifecycle(sentence)
	return hasSubject || isFailedRequest || isAlike
}

// describeGap says how to read or to leave out the missed sentences, of which it quotes the first.
func (t topic) describeGap(first string, missed [][]word) string {
	message := "no --pattern matches this line, and the answer may depend on it:\n  " + first
	if _, hasVerb := t.findVerb(missed[0]); hasVerb && len(t.suggest(missed[:1]).Patterns) > 0 {
		message += "\nTo read it and the lines like it, check the names of the groups, and add:\n  " + t.suggest(missed).FormatFlags()
	} else {
		message += "\nTo read it, put named groups such as (?P<key>\\S+) into the following pattern."
	}
	leaveOut := mapping.Mapping{Patterns: []string{patternToLeaveOut(missed[0])}}
	return message + "\nIf it does not matter, leave it out with a last pattern that has no named group:\n  " + leaveOut.FormatFlags()
}
