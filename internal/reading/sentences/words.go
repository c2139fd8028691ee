// Package sentences makes patterns for lines of plain text, and finds the lines that a user's patterns have missed.
// A suggested pattern is only advice. Nothing is read with it unless the user gives it as a flag.
package sentences

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/stalemate-io/stalemate/internal/text/logprefix"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// A word is a word, a quoted text, a duration, a pair or a punctuation mark, and what becomes of it in a pattern.
type word struct {
	text, lower string
	// spaces precede it.
	spaces string
	// group names the group that captures it, if any.
	group string
	// isOfAll is set for a word with which all sentences begin, such as the name of their logger.
	isOfAll bool
}

const duration = `\d+(?:\.\d+)? ?(?:ns|[µu]s|ms|seconds?|secs?|s)\b`

var (
	nextWord   = regexp.MustCompile(`(\s*)("[^"]*"|\B'[^']*'|<nil>|\*\*\*|[-=]>|\d{4}-\d\d-\d\d[ T]\d\d:[\d:]+(?:[.,]\d+)?(?:Z|[+-][\d:]{4,5})?|` + duration + `|-?[\pL\d_/](?:[\pL\d_/-]|[.:][\pL\d_/])*|\S)`)
	isDuration = regexp.MustCompile(`^` + duration + `$`).MatchString
	// namedValue matches a name and the word after it, as in "password: x" or "Bearer x".
	namedValue = regexp.MustCompile(`^([\w.-]+)("? ?[=:] ?| )((?:Bearer |Basic )?(?:"[^"]*"|'[^']*'|[^\s,;)]+))`)
	anyName    = regexp.MustCompile(`[\w.-]+`)
)

// withoutSecrets hides what all output hides, and whatever else follows a word such as password.
func withoutSecrets(sentence string) string {
	sentence = secrets.Hide(sentence) // or the output would mask a part of the pattern
	for _, at := range slices.Backward(anyName.FindAllStringIndex(sentence, -1)) {
		name := sentence[at[0]:at[1]]
		if !secrets.IsSecretKey(name) && !isAmong(strings.ToLower(name), "bearer auth authorization pwd") {
			continue
		}
		if found := namedValue.FindStringSubmatchIndex(sentence[at[0]:]); found != nil {
			sentence = sentence[:at[0]+found[6]] + secrets.Hidden + sentence[at[0]+found[7]:]
		}
	}
	return sentence
}

func splitWords(sentence string) (words []word) {
	for _, found := range nextWord.FindAllStringSubmatch(sentence, -1) {
		words = append(words, word{text: found[2], lower: strings.ToLower(found[2]), spaces: found[1]})
	}
	return words
}

// joinWords replaces some words, beginning with words[at], by one.
func joinWords(words []word, at, count int) []word {
	for _, next := range words[at+1 : at+count] {
		words[at].text += next.spaces + next.text
	}
	words[at].lower = strings.ToLower(words[at].text)
	return slices.Delete(words, at+1, at+count)
}

// isAmong reports whether a list with spaces between its words has a word.
func isAmong(word, list string) bool {
	for listed := range strings.FieldsSeq(list) {
		if listed == word {
			return true
		}
	}
	return false
}

// lowerAt returns a word in lower case, or "" if there is none at that index.
func lowerAt(words []word, at int) string {
	if at < 0 || at >= len(words) {
		return ""
	}
	return words[at].lower
}

func (w word) hasDuration() bool { return isDuration(w.text) }

func (w word) isQuoted() bool { return len(w.text) > 1 && strings.ContainsAny(w.text[:1], `"'`) }

func (w word) isPunctuation() bool {
	isLetterOrDigit := func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }
	return !w.isQuoted() && w.text != secrets.Hidden && !strings.ContainsFunc(w.text, isLetterOrDigit)
}

// isData reports whether a word is plainly a name or a value, which differs from line to line.
func (w word) isData() bool {
	isPath := len(w.text) > 1 && strings.Contains(w.text, "/")
	isLettered := len(w.text) > 2 && w.text[len(w.text)-2] == '-' // as node-a is
	return w.isQuoted() || w.text == secrets.Hidden || logprefix.HasDigit(w.text) || isPath || isLettered
}

// formatPattern returns the regular expression for some words.
func formatPattern(words []word) string {
	pattern := "^"
	for i, w := range words {
		if w.spaces == " " {
			pattern += " "
		} else if w.spaces != "" {
			pattern += `\s+`
		}
		// A word ends at a space, or else at the mark that follows it.
		anyWord := `\S+`
		if i+1 < len(words) && words[i+1].spaces == "" && words[i+1].isPunctuation() && !isAmong(words[i+1].text, ": .") {
			anyWord = `[^\s` + regexp.QuoteMeta(words[i+1].text[:1]) + `]+`
		}
		isValueOfPair := lowerAt(words, i-1) == "=" && w.spaces == "" && !w.isPunctuation()
		quote := ""
		expression := anyWord
		switch {
		case w.isQuoted():
			quote = w.text[:1]
			expression = "[^" + quote + "]*"
		case isDuration(w.text) && w.group != "":
			expression = `[\d.]+ ?[nuµm]?s\w*`
		case w.isData() && strings.Contains(w.text, " "): // a duration or a date
			expression = `\S+ \S+`
		case isAmong(w.group, "op type event error status") && !w.isData(), strings.Contains(w.text, " "):
			expression = regexp.QuoteMeta(w.text)
		case w.group == "" && !w.isData() && !isValueOfPair:
			expression = regexp.QuoteMeta(w.text)
		}
		if w.group != "" {
			expression = "(?P<" + w.group + ">" + expression + ")"
		}
		pattern += quote + expression + quote
	}
	return pattern
}

// patternToLeaveOut returns a pattern without groups for the beginning of a sentence.
func patternToLeaveOut(words []word) string {
	const maxWords = 8
	return formatPattern(words[:min(len(words), maxWords)])
}

func textOf(words []word) (text string) {
	for _, w := range words {
		text += w.spaces + w.text
	}
	return text
}
