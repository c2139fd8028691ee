// Package lexicon knows how programs name the fields of their histories, and how they write flags
// and outcomes. It knows only text, so that both package histories and the readers of logs can ask it.
package lexicon

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Fold keeps only the letters and digits of a name, in lower case.
func Fold(name string) string {
	var buffer [32]byte
	if folded := AppendFolded(buffer[:0], name); string(folded) != name {
		return string(folded)
	}
	return name
}

// AppendFolded is like Fold for a caller that only compares the result, and so need not allocate it.
func AppendFolded(text []byte, name string) []byte {
	for _, c := range name {
		switch {
		case 'a' <= c && c <= 'z', '0' <= c && c <= '9':
			text = append(text, byte(c))
		case unicode.IsLetter(c) || unicode.IsDigit(c):
			text = utf8.AppendRune(text, unicode.ToLower(c))
		}
	}
	return text
}

// Words splits a name into its words, in lower case. For example, both ErrNoKey and "err: no key"
// give err, no and key, and HTTPStatus gives http and status.
func Words(name string) []string {
	const usualWords = 4 // since this function is inlined, most callers keep them on their stack
	return appendWords(make([]string, 0, usualWords), name)
}

func appendWords(words []string, name string) []string {
	for part := range strings.FieldsFuncSeq(name, func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) }) {
		from := 0
		for i := 1; i < len(part); i++ {
			endsLowerCase := isUpper(part[i]) && !isUpper(part[i-1])
			endsAcronym := isUpper(part[i]) && i+1 < len(part) && isLower(part[i+1])
			if endsLowerCase || endsAcronym {
				words = append(words, strings.ToLower(part[from:i]))
				from = i
			}
		}
		words = append(words, strings.ToLower(part[from:]))
	}
	return words
}

func isUpper(c byte) bool { return 'A' <= c && c <= 'Z' }
func isLower(c byte) bool { return 'a' <= c && c <= 'z' }

// vocabulary is a set of words in lower case.
type vocabulary map[string]bool

func newVocabulary(words string) vocabulary {
	v := vocabulary{}
	for w := range strings.FieldsSeq(words) {
		v[w] = true
	}
	return v
}

// matchesAny reports whether a word of the vocabulary is among the given words. Two neighbours also
// count as one word, so "timed out" has timedout.
func (v vocabulary) matchesAny(words []string) bool {
	for i, w := range words {
		if v[w] {
			return true
		}
		if i > 0 && v[words[i-1]+w] {
			return true
		}
	}
	return false
}

var (
	trueWords  = []string{"true", "t", "yes", "y", "1"}
	falseWords = []string{"false", "f", "no", "n", "0"}
)

// Flag reads a text as a flag. ok is false if the text is no way to write true or false.
func Flag(text string) (set, ok bool) {
	if len(text) > len("false") {
		return false, false
	}
	lower := strings.ToLower(text)
	set = slices.Contains(trueWords, lower)
	return set, set || slices.Contains(falseWords, lower)
}

var (
	lateWords = newVocabulary(`timeout timedout etimedout deadline deadlineexceeded unknown indeterminate ambiguous maybe pending
		reset econnreset eof broken closed lost loss interrupted cancelled canceled`)
	refusalWords = newVocabulary(`mismatch conflict precondition badversion abort aborted reject rejected denied rollback
		rolledback nack nomatch`)
	// These speak of a condition. That suggests a refusal only in a text that is known to be an error.
	comparisonWords = newVocabulary(`compare comparison cas version serialization serialize expected`)
	troubleWords    = newVocabulary(`err error exception fail failed failure`)
	outageWords     = newVocabulary(`refused econnrefused unavailable unreachable busy overloaded notleader noleader wrongleader`)
	absenceWords    = newVocabulary(`notfound nokey nonode nosuch notexist notexists nonexistent missing enoent noent norows nil null
		404 absent novalue nodata nodocument nodocuments norecord norecords noentry noitem noresult noresults miss empty unset unknownkey keyerror`)
	serverWords = newVocabulary(`leader host server route session peer quorum member replica connection response reply`)
)

// MayHaveHappened reports whether an error says that its outcome is unknown, as a timeout does.
func MayHaveHappened(text string) bool { return lateWords.matchesAny(Words(text)) }

// MayBeRefusal reports whether an error may say that a change certainly did not happen, as in
// "version mismatch".
func MayBeRefusal(text string) bool {
	words := Words(text)
	return (refusalWords.matchesAny(words) || comparisonWords.matchesAny(words)) && !lateWords.matchesAny(words)
}

// MayBeAbsence reports whether an error may say that a key has no value, as in "no such key". It is
// false for "no such host".
func MayBeAbsence(text string) bool {
	words := Words(text)
	return absenceWords.matchesAny(words) && !serverWords.matchesAny(words)
}

// MayBeFailure reports whether a text may say that an operation failed, or that its outcome is unknown.
func MayBeFailure(text string) bool {
	const maxMessageLength = 300
	if len(text) > maxMessageLength {
		return false
	}
	words := Words(text)
	return lateWords.matchesAny(words) || refusalWords.matchesAny(words) || troubleWords.matchesAny(words) || outageWords.matchesAny(words)
}

// BlamesServer reports whether an error is about the server or the way to it, and not about a key.
func BlamesServer(text string) bool {
	words := Words(text)
	return lateWords.matchesAny(words) || outageWords.matchesAny(words) || serverWords.matchesAny(words)
}
