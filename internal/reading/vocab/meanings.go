package vocab

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Meaning is what a word for an event or an outcome says; 0 if it is not known.
type Meaning uint8

const (
	Called   Meaning = iota + 1
	Returned         // with an outcome that other fields tell
	Happened
	Absent // the key has no value
	Refused
	Uncertain
)

// Meanings has the meanings by the words with which a mapping may say them.
var Meanings = map[string]Meaning{
	"call": Called, "invoke": Called, "return": Returned, "ok": Happened, "absent": Absent, "fail": Refused, "unknown": Uncertain, "info": Uncertain,
}

// MeaningNames are the words with which a mapping says the meanings of outcomes.
var MeaningNames = map[Meaning]string{Called: "call", Returned: "return", Happened: "ok", Absent: "absent", Refused: "fail", Uncertain: "unknown"}

// EventTypes has the type of the event for each meaning.
var EventTypes = [...]histories.Type{
	Called: histories.Invoke, Returned: histories.OK, Happened: histories.OK, Absent: histories.OK, Refused: histories.Fail, Uncertain: histories.Info,
}

// UsualWords has the meanings of folded words. An error may have taken effect.
var UsualWords = indexByWord(map[Meaning]string{
	Called:    "invoke call invocation invoked start begin request req",
	Returned:  "return returned ret response resp end finish complete completion",
	Happened:  "ok success succeeded successful value found some ack acked applied committed written done swapped stored acquired granted released",
	Absent:    "empty none nil null missing absent " + strings.Join(absenceWords, " "),
	Refused:   "fail failed " + strings.Join(MismatchWords, " "),
	Uncertain: "info unknown timeout timedout error err errmaybe maybe indeterminate ambiguous",
})

// indexByWord inverts a table that lists the words for each meaning, with spaces between them.
func indexByWord[T comparable](wordsOf map[T]string) map[string]T {
	all := map[string]T{}
	for meaning, words := range wordsOf {
		for word := range strings.FieldsSeq(words) {
			all[word] = meaning
		}
	}
	return all
}

// MismatchWords are the folded words with which stores say that a compare-and-set found another value.
var MismatchWords = strings.Fields("errversion mismatch casmismatch casfailed preconditionfailed")

// absenceWords are the folded words with which stores say that a key has no value.
var absenceWords = strings.Fields("notfound keynotfound errnokey errnotfound errkeynotfound nosuchkey nokey nonode errnonode")

// IsAbsence reports whether a text is one with which stores say that a key has no value.
func IsAbsence(text string) bool {
	const longest = 20
	if text == "" {
		return true
	}
	if IsPlainValue(text) || len(text) >= longest {
		return false
	}
	folded := Fold(text)
	return folded == "empty" || folded == "none" || slices.Contains(absenceWords, folded)
}

// IsPlainValue is a quick test for texts such as c3-17 and v12, which most clients write, and for times and random ids.
func IsPlainValue(text string) bool {
	const minMessageLength = len("err 1")
	if isNumbersOrTime(text) || isHexID(text) {
		return true
	}
	if text == "" || text[len(text)-1]-'0' > 9 {
		return false
	}
	return len(text) < minMessageLength || (!startsWithLetters(text, len("err")) && !strings.Contains(text, " "))
}

// isNumbersOrTime is true of texts such as "17;18;" and "2026-03-02T10:00:00Z".
func isNumbersOrTime(text string) bool {
	const minLength = len("404;") + 1
	return len(text) >= minLength && IsDigits(text[:1]) && hasOnly(text, "0123456789-:.,;+ TZ")
}

func isHexID(text string) bool {
	const minLength = 16
	return len(text) >= minLength && hasOnly(text, "0123456789abcdefABCDEF-")
}

func hasOnly(text, characters string) bool { return strings.Trim(text, characters) == "" }

func startsWithLetters(text string, n int) bool {
	for i := range n {
		if (text[i]|0x20)-'a' > 'z'-'a' {
			return false
		}
	}
	return true
}

// StatusCodes has the codes of HTTP whose meaning is certain.
var StatusCodes = map[int64]Meaning{
	200: Happened, 201: Happened, 204: Happened, 404: Absent, 410: Absent, 409: Refused, 412: Refused,
	408: Uncertain, 500: Uncertain, 502: Uncertain, 503: Uncertain, 504: Uncertain,
}

// DescribeMeaning says what an outcome means for an operation.
func DescribeMeaning(m Meaning) string {
	return map[Meaning]string{Happened: "it succeeded", Absent: "it found no value", Refused: "it did not happen", Uncertain: "its outcome is unknown"}[m]
}
