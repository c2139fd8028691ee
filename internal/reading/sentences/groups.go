package sentences

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
	"github.com/stalemate-io/stalemate/internal/text/logprefix"
)

// This file decides which words of a sentence a pattern captures, and under which names.

const (
	messageNouns = "job task message msg event order item record id"
	fillers      = "a an the of to into under for from on at by via with in as is was has been now and but then after took successfully returned returns ok done success succeeded acked request got gave result completed finished ended tried attempted " + callWords
)

// labels has the words that say what the next one is, by the group for that.
var labels = [...]map[string]string{
	requests: {
		"client": "client worker thread session process", "node": "node server replica host via @", "key": "key",
		"value": "value val", "version": "version rev revision", "status": "status http", "term": "term",
	},
	locks: {
		"instance": "instance node worker client pod server process by", "lock": "lock lease mutex resource",
		"token": "token fence", "term": "term epoch", "ttl": "ttl",
	},
	messages: {
		"client": "worker consumer producer client by", "message_id": messageNouns, "offset": "offset", "partition": "partition",
		"topic": "topic queue", "group": "group", "attempt": "attempt",
	},
}

// A sentence is some words around a verb.
type sentence struct {
	topic
	words []word
	verb  int
}

func (s *sentence) has(group string) bool {
	return slices.ContainsFunc(s.words, func(w word) bool { return w.group == group })
}

// capture gives a word a group, unless another word has it.
func (s *sentence) capture(at int, group string) {
	if !s.has(group) {
		s.words[at].group = group
	}
}

// isFree reports whether a word may be a name or a value, and has no group yet. Pairs become fields without one.
func (s *sentence) isFree(at int) bool {
	if at < 0 || at >= len(s.words) || lowerAt(s.words, at-1) == "=" || lowerAt(s.words, at+1) == "=" {
		return false
	}
	w := s.words[at]
	isFiller := isAmong(w.lower, fillers) && w.lower != "a" // which is a common name of a key
	return w.group == "" && !w.isOfAll && !w.isPunctuation() && !isDuration(w.text) && !isFiller && s.groupAfter(w.lower) == ""
}

// groupAfter returns the group for the word that follows a label, or "" if a word is no label.
func (s *sentence) groupAfter(label string) string {
	for group, list := range labels[s.topic] {
		if isAmong(label, list) {
			return group
		}
	}
	return ""
}

// captureLabelled captures the 3 of "client 3", and words such as worker-3.
func (s *sentence) captureLabelled() {
	for i, w := range s.words {
		next := i + 1
		for isAmong(lowerAt(s.words, next), ": #") || (s.topic == locks && isAmong(lowerAt(s.words, next), "on for of")) {
			next++
		}
		group := s.groupAfter(w.lower)
		if stem := strings.TrimRight(w.lower, "0123456789-_"); group == "" && stem != w.lower && s.isFree(i) {
			group = s.groupAfter(stem)
			next = i
		}
		isNumeric := isAmong(group, "version status term token offset partition attempt message_id")
		switch {
		case group == "ttl" && isDuration(lowerAt(s.words, next)):
			s.capture(next, group)
		case group == "" || !s.isFree(next) || (isNumeric && !s.words[next].isData()):
		case group != "lock" || s.words[next].isData() || !isAmong(s.words[next].lower, "again due because since but"):
			s.capture(next, group)
		}
	}
}

// free returns the indexes of the free words in a range.
func (s *sentence) free(from, to int) (all []int) {
	for i := from; i < to; i++ {
		if s.isFree(i) {
			all = append(all, i)
		}
	}
	return all
}

// captureSubject captures the name that a sentence begins with.
func (s *sentence) captureSubject(group string) {
	before := s.free(0, s.verb)
	if len(before) > 1 && vocab.IsDigits(s.words[before[0]].text) { // a line may begin with its number or a plain time
		before = before[1:]
	}
	isOnlyWord := slices.Equal(before, []int{0}) && s.words[0].lower != "i"
	if isOnlyWord || (len(before) > 0 && s.words[before[0]].isData()) {
		s.capture(before[0], group)
	}
}

// captureGroups gives the words of a sentence their groups, and returns the words that the pattern needs.
func (t topic) captureGroups(words []word, v verb) []word {
	s := &sentence{topic: t, words: joinWords(slices.Clone(words), v.at, v.length), verb: v.at}
	switch t {
	case requests:
		s.captureRequest()
		return s.words
	case locks:
		s.captureLock()
	case messages:
		s.captureMessage()
	}
	// Pairs after the last group become fields by themselves, and so do other words.
	for s.words[len(s.words)-1].group == "" {
		s.words = s.words[:len(s.words)-1]
	}
	if last := len(s.words); last < len(words)-v.length+1 && words[last+v.length-1].spaces == "" {
		s.words = append(s.words, words[last+v.length-1])
	}
	return s.words
}

func (s *sentence) captureLock() {
	s.words[s.verb].group = "event"
	s.captureLabelled()
	s.captureSubject("instance")
	for i := s.verb + 1; i < len(s.words); i++ {
		switch previous := lowerAt(s.words, i-1); {
		case isDuration(s.words[i].text) && previous == "for" && vocab.LockEvents[vocab.FoldLockWord(s.words[s.verb].text)] != vocab.GivesUpLead:
			s.capture(i, "ttl")
		case s.isFree(i) && previous == "to":
			s.capture(i, "instance")
		case s.isFree(i) && (i == s.verb+1 || isAmong(previous, "of for")) && !isAmong(s.words[i].lower, "leader leadership election quorum connection session again"):
			s.capture(i, "lock")
		}
	}
}

func (s *sentence) captureMessage() {
	s.words[s.verb].group = "event"
	if denial := slices.IndexFunc(s.words[:s.verb], func(w word) bool { return isAmong(w.lower, "not cannot unable failed") }); denial >= 0 {
		s.capture(denial, "error")
	}
	s.captureLabelled()
	for _, i := range slices.Concat(s.free(s.verb, len(s.words)), s.free(0, s.verb)) {
		if isAmong(lowerAt(s.words, i-1), "to from on") {
			if i > s.verb && vocab.StageOf(s.words[s.verb].text) != vocab.Handled && !s.words[i].isData() {
				s.capture(i, "topic")
			}
		} else if s.words[i].isData() && vocab.StageOf(s.words[s.verb].text) != vocab.FoundEmpty {
			s.capture(i, "message_id")
		}
	}
	if s.has("message_id") {
		s.captureSubject("client")
	}
}

func (s *sentence) captureRequest() {
	s.words[s.verb].group = "op"
	for i := len(s.words) - 2; i >= 0; i-- {
		if isAmong(vocab.Fold(s.words[i].text+s.words[i+1].text), "notfound timedout rolledback") && !s.words[i].isPunctuation() && !s.words[i+1].isPunctuation() {
			s.words = joinWords(s.words, i, 2)
			s.verb = slices.IndexFunc(s.words, func(w word) bool { return w.group == "op" })
		}
	}
	if meaning := vocab.UsualWords[lowerAt(s.words, s.verb-1)]; meaning == vocab.Called || meaning == vocab.Returned {
		s.capture(s.verb-1, "type")
	}
	end := s.captureFailure()
	for i, w := range slices.Backward(s.words) {
		if isDuration(w.text) && (lowerAt(s.words, i-1) != "=" || !vocab.IsMeasurement(lowerAt(s.words, i-2))) {
			s.capture(i, "duration")
		}
	}
	s.captureTimes()
	s.captureLabelled()
	s.captureSubject("client")
	operands := s.findOperands(end)
	groups := slices.DeleteFunc(s.groupsOfOperands(operands), func(group string) bool { return s.has(group) || s.hasPair(group) })
	for _, i := range operands {
		code, isNumber := cell.Parse(s.words[i].text).AsInt()
		isHTTP := slices.ContainsFunc(s.words, func(w word) bool { return w.group == "key" && strings.Contains(w.text, "/") })
		switch {
		case isHTTP && isNumber && vocab.StatusCodes[code] != 0 && !s.has("status"):
			s.capture(i, "status")
		case isAmong(lowerAt(s.words, i-1), "on from at to") && s.has("key") && (len(groups) == 0 || lowerAt(s.words, i-1) != "to"):
			s.capture(i, "node")
		case len(groups) > 0:
			s.capture(i, groups[0])
			groups = groups[1:]
		}
	}
}

// groupsOfOperands returns the groups for the operands of a request, in their order.
func (s *sentence) groupsOfOperands(operands []int) []string {
	function := s.words[s.verb].lower
	isStep := vocab.SignOf(function) != 0
	hasAmount := len(operands) > 2 || (len(operands) == 2 && isAmong(lowerAt(s.words, operands[1]-1), "by +"))
	switch {
	case strings.HasPrefix(function, "transfer") && len(operands) > 0 && vocab.IsDigits(s.words[operands[0]].text):
		return []string{"amount", "from", "to"}
	case strings.HasPrefix(function, "transfer"):
		return []string{"from", "to", "amount"}
	case slices.Contains(vocab.BalanceWords, function):
		return nil // its pairs become fields
	case function == "cas":
		return []string{"key", "expected", "new"}
	case isStep && hasAmount:
		return []string{"key", "value", "result"}
	case isStep:
		return []string{"key", "result"}
	case len(operands) > 0 && s.isValueFirst(operands):
		return []string{"value", "key"}
	}
	return []string{"key", "value"}
}

// captureTimes captures the start and the end of a request. A single time is the end if it directly follows the time
// of the prefix, and otherwise the start.
func (s *sentence) captureTimes() {
	var times []int
	for i, w := range s.words {
		if strings.Count(w.text, ":") >= 2 && s.isFree(i) {
			if _, isTime := logprefix.ParseTime(w.text); isTime {
				times = append(times, i)
			}
		}
	}
	groups := []string{"start", "end"}
	if slices.Equal(times, []int{0}) {
		groups = groups[1:]
	}
	for i, at := range times[:min(len(times), len(groups))] {
		s.capture(at, groups[i])
	}
}

// captureFailure captures the first word that reports a failure. It returns the end of the words that may be operands.
func (s *sentence) captureFailure() (end int) {
	for i, w := range s.words {
		if s.isFree(i) && !w.isData() && lexicon.MayBeFailure(w.text) && !isAmong(w.lower, "version expected cas") {
			s.capture(i, "error")
			if i > s.verb+1 {
				return i
			}
			break
		}
	}
	// In "failed to write k: no route", the reason follows a colon.
	if colon := slices.IndexFunc(s.words[s.verb:], func(w word) bool { return w.text == ":" }); s.has("error") && colon > 2 {
		return s.verb + colon
	}
	return len(s.words)
}

// hasPair reports whether a pair such as key=k has a role.
func (s *sentence) hasPair(role string) bool {
	for i, w := range s.words {
		hasRole := w.lower == role || vocab.IsCalled(w.text, vocab.Roles[role]...)
		if lowerAt(s.words, i+1) == "=" && w.group == "" && hasRole && !s.isAssignment(i) {
			return true
		}
	}
	return false
}

// isAssignment reports whether a word is the key of "PUT x=5" or "wrote x = 5", and not the name of a field.
func (s *sentence) isAssignment(at int) bool {
	isFieldName := len(s.words[at].text) > 1 && slices.ContainsFunc(mapping.AllRoles(), func(role string) bool { return vocab.IsCalled(s.words[at].text, vocab.Roles[role]...) })
	followsVerb := len(s.free(s.verb, at)) == 0 && !slices.ContainsFunc(s.words[s.verb:at], func(w word) bool { return w.text == "=" })
	hasValuePair := at+4 < len(s.words) && s.words[at+4].text == "=" && vocab.IsCalled(s.words[at+3].text, vocab.Roles["value"]...)
	hasKeys := !strings.HasPrefix(s.words[s.verb].lower, "transfer") && s.words[at].lower != "balances"
	return hasKeys && at > s.verb && lowerAt(s.words, at+1) == "=" && followsVerb && !isFieldName && !hasValuePair
}

// findOperands returns the indexes of the words after the verb that may be the key, the value or the node.
func (s *sentence) findOperands(end int) (operands []int) {
	for i := s.verb + 1; i < end; i++ {
		isAssigned := lowerAt(s.words, i-1) == "=" && (s.words[i].spaces != "" || s.isAssignment(i-2) || s.words[i-2].isPunctuation())
		if w := s.words[i]; w.group == "" && !w.isPunctuation() && (s.isFree(i) || isAssigned || s.isAssignment(i)) {
			operands = append(operands, i)
		}
	}
	return operands
}

// isValueFirst tells "wrote 5 to x" and "read 5 from x" from "set x to 5" and "read x from db1: 5".
func (s *sentence) isValueFirst(operands []int) bool {
	first := s.words[operands[0]]
	preposition := lowerAt(s.words, operands[0]+1)
	isPlainValue := cell.IsNumber(cell.Parse(first.text)) || vocab.UsualWords[vocab.Fold(first.text)] == vocab.Absent
	if isAmong(preposition, "to into under") {
		return isPlainValue || !isAmong(s.words[s.verb].lower, "set setting update updated")
	}
	return isAmong(preposition, "from for") && (isPlainValue || (len(operands) == 2 && !s.has("error") && !s.has("value")))
}
