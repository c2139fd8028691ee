package sentences

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/logprefix"
)

// A Line is a sentence, and the names of the fields that its line has beside it.
type Line struct {
	Text   string
	Fields []string
}

// SaysCall reports whether the line is about a request that has only begun.
func (l Line) SaysCall() bool {
	words := splitWords(l.Text)
	v, ok := requests.findVerb(words)
	return ok && (isAmong(lowerAt(words, v.at-1), callWords) || isAmong(lowerAt(words, len(words)-1), callWords))
}

const callWords = "call sending send sent start started starting begin invoke invoking calling"

// A Suggestion is the flags for some sentences.
type Suggestion struct {
	mapping.Mapping
	// Groups lists the names of the groups, in order of appearance.
	Groups []string
	// LacksDurations is set if the sentences are requests with at most one time each.
	LacksDurations bool
}

const (
	maxPatterns = 12
	// maxSentenceBytes excludes lines that would give unreadable patterns.
	maxSentenceBytes = 400
)

// Suggest returns a pattern for each shape of sentence that matters. There is none if no sentence has a known verb.
func Suggest(lines []Line) Suggestion {
	var all [][]word
	var fields []string
	isKnownShape := map[string]bool{}
	for _, line := range lines {
		if shape := shapeOf(line.Text); !isKnownShape[shape] && len(line.Text) <= maxSentenceBytes {
			isKnownShape[shape] = true
			all = append(all, splitWords(withoutSecrets(line.Text)))
			fields = append(fields, line.Fields...)
		}
	}
	t := findTopic(all)
	s := t.suggest(all)
	names := slices.Concat(s.Groups, fields)
	for _, words := range all {
		for i, w := range words {
			if lowerAt(words, i+1) == "=" {
				names = append(names, w.text)
			}
		}
	}
	has := func(role string) bool { return s.BestNameForRole(role, names) != "" }
	lacksType := func(pattern string) bool { return !strings.Contains(pattern, "<type>") }
	hasTwoTimes := has("duration") || has("call") || has("return") || !slices.ContainsFunc(s.Patterns, lacksType)
	s.LacksDurations = t == requests && !hasTwoTimes
	const timeOfLine = string(logprefix.LoggerTime)
	areWholeRequests := t == requests && !s.LacksDurations && !slices.Contains(s.Groups, "type")
	switch {
	case !areWholeRequests || !slices.Contains(fields, timeOfLine):
	case !has("return") && has("call") != has("duration"): // such a line was logged after its request
		s.Fields = map[string]string{"return": timeOfLine}
	case !has("call") && !has("duration"):
		s.Fields = map[string]string{"call": timeOfLine}
	}
	return s
}

// shapeOf is the same for sentences that differ only in their numbers.
func shapeOf(sentence string) string {
	words := strings.Fields(sentence)
	for i, w := range words {
		if logprefix.HasDigit(w) {
			words[i] = numbers.ReplaceAllString(w, "0")
		}
	}
	return strings.Join(words, " ")
}

var (
	numbers = regexp.MustCompile(`[\da-f]*\d[\da-f]*`)
	// verbGroup matches the group of the verb in a pattern.
	verbGroup = regexp.MustCompile(`\(\?P<(?:op|event)>([^)]*)\)`)
)

func (t topic) suggest(all [][]word) (s Suggestion) {
	s.Functions = map[string]string{}
	s.Words = map[string]string{}
	for _, words := range all {
		v, ok := t.findVerb(words)
		if !ok || !t.matters(words, v) {
			continue
		}
		captured := t.captureGroups(words, v)
		pattern := formatPattern(captured)
		if t == requests { // further words may be an outcome
			pattern += "$"
		}
		if !s.addPattern(pattern) {
			continue
		}
		text := captured[v.at].text
		if v.meaning != "" {
			s.Functions[text] = v.meaning
		}
		for _, w := range captured {
			if w.group == "value" && isAmong(w.lower, "nothing undefined miss missing absent") {
				s.Words[w.text] = vocab.MeaningNames[vocab.Absent]
			}
			if w.group != "" && !slices.Contains(s.Groups, w.group) {
				s.Groups = append(s.Groups, w.group)
			}
		}
	}
	// A pattern with more groups or words may match fewer lines, so it must come first.
	slices.SortStableFunc(s.Patterns, func(a, b string) int { return cmp.Compare(specificity(b), specificity(a)) })
	return s
}

// specificity counts what a pattern asks of a line beyond having some words.
func specificity(pattern string) int {
	return 3*strings.Count(pattern, "<error>") + strings.Count(pattern, " ") + strings.Count(pattern, "(?P<") - strings.Count(pattern, `\S+`)/2
}

// addPattern adds a pattern, or adds its verb to one that is otherwise the same. It reports whether there was room.
func (s *Suggestion) addPattern(pattern string) bool {
	at := verbGroup.FindStringSubmatchIndex(pattern)
	before := pattern[:at[2]]
	verb := pattern[at[2]:at[3]]
	after := pattern[at[3]:]
	for i, known := range s.Patterns {
		verbs := verbGroup.FindStringSubmatch(known)[1]
		if known != before+verbs+after {
			continue
		}
		if !slices.Contains(strings.Split(verbs, "|"), verb) {
			s.Patterns[i] = before + verbs + "|" + verb + after
		}
		return true
	}
	if len(s.Patterns) == maxPatterns {
		return false
	}
	s.Patterns = append(s.Patterns, pattern)
	return true
}
