package sentences

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
	"github.com/stalemate-io/stalemate/internal/text/logprefix"
)

// A Line is a sentence, and the names of the fields that its line has beside it.
type Line struct {
	Text   string
	Fields []string
	// IsException is set if the line begins a stack trace, and so only explains an earlier line.
	IsException bool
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
	// NeedsTimes is set if they are about a lock or an election, and no field has their time.
	NeedsTimes bool
}

const (
	maxPatterns = 12
	// maxSentenceBytes excludes lines that would give unreadable patterns.
	maxSentenceBytes = 400
)

// Suggest returns a pattern for each shape of sentence that matters. There is none if no sentence has a known verb.
func Suggest(lines []Line) Suggestion {
	var all [][]word
	var fields, exceptions []string
	isKnownShape := map[string]bool{}
	for _, line := range lines {
		shape := shapeOf(line.Text)
		if isKnownShape[shape] || len(line.Text) > maxSentenceBytes {
			continue
		}
		isKnownShape[shape] = true
		words := splitWords(withoutSecrets(line.Text))
		if line.IsException {
			exceptions = xslices.AppendNew(exceptions, patternToLeaveOut(words))
			continue
		}
		all = append(all, words)
		fields = append(fields, line.Fields...)
	}
	markCommonBeginning(all)
	t := findTopic(all)
	s := t.suggest(all)
	if t == requests {
		s.dropClientUnlessInAll()
	}
	s.leaveOutHarmless(t, all)
	s.Patterns = append(s.Patterns, exceptions[:min(len(exceptions), maxPatterns)]...)
	names := slices.Concat(s.Groups, fields)
	for _, words := range all {
		for i, w := range words {
			if lowerAt(words, i+1) == "=" {
				names = append(names, w.text)
			}
		}
	}
	has := func(role string) bool { return s.BestNameForRole(role, names) != "" }
	lacksType := func(pattern string) bool {
		return strings.Contains(pattern, "<op>") && !strings.Contains(pattern, "<type>")
	}
	hasTwoTimes := has("duration") || has("call") || has("return") || !slices.ContainsFunc(s.Patterns, lacksType)
	s.LacksDurations = t == requests && !hasTwoTimes
	s.NeedsTimes = t == locks && !has("time")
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

func markCommonBeginning(all [][]word) {
	isOther := func(words []word) bool { return lowerAt(words, 0) != lowerAt(all[0], 0) || lowerAt(words, 1) != ":" }
	if len(all) < 2 || slices.ContainsFunc(all, isOther) {
		return
	}
	for _, words := range all {
		words[0].isOfAll = true
	}
}

// dropClientUnlessInAll takes the name from the group client if some patterns lack it, since all requests need one, or none.
func (s *Suggestion) dropClientUnlessInAll() {
	const client = "(?P<client>"
	if !slices.ContainsFunc(s.Patterns, func(pattern string) bool { return !strings.Contains(pattern, client) }) {
		return
	}
	for i := range s.Patterns {
		s.Patterns[i] = strings.Replace(s.Patterns[i], client, "(?:", 1)
	}
	s.Groups = slices.DeleteFunc(s.Groups, func(group string) bool { return group == "client" })
}

// leaveOutHarmless adds a pattern without groups for each sentence that only resembles those that matter. The command
// would otherwise be refused for it.
func (s *Suggestion) leaveOutHarmless(t topic, all [][]word) {
	var coverage Coverage
	var others [][]word
	for _, words := range all {
		v, ok := t.findVerb(words)
		if !ok || !t.matters(words, v) || t.isAnnouncement(words, v, all) {
			others = append(others, words)
			continue
		}
		for _, w := range t.captureGroups(words, v) {
			coverage.AddMatched(len(coverage.matched), textOf(words), []histories.Field{{Name: w.group, Value: histories.String(w.text)}})
		}
	}
	usualWords := coverage.usualWords()
	for _, words := range others {
		v, hasVerb := t.findVerb(words)
		sentence := textOf(words)
		pattern := patternToLeaveOut(words)
		switch {
		case hasVerb && t.isAnnouncement(words, v, all):
			pattern = formatPattern(words[:v.at+1]) + " "
		case !coverage.mayMatter(t, sentence, words, usualWords) || (t == requests && coverage.mayMatter(t, sentence, words, nil)):
			continue
		}
		if len(s.Groups) > 0 && len(s.Patterns) < 2*maxPatterns {
			s.Patterns = xslices.AppendNew(s.Patterns, pattern)
		}
	}
}

// isAnnouncement reports whether a sentence such as "Setting x to 1" only precedes one that has the duration.
func (t topic) isAnnouncement(words []word, v verb, all [][]word) bool {
	hasDuration := func(words []word) bool { return slices.ContainsFunc(words, word.hasDuration) }
	isProgressive := t == requests && strings.HasSuffix(words[v.at].lower, "ing") && !lexicon.MayBeFailure(textOf(words))
	return isProgressive && !hasDuration(words) && slices.ContainsFunc(all, hasDuration)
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
		if !ok || !t.matters(words, v) || t.isAnnouncement(words, v, all) {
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
		text := xslices.Find(captured, func(w word) bool { return w.group == "op" || w.group == "event" }).text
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
