package vocab

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// The fields that package split adds to a record.
const (
	// CollectorTime has the time that a collector has put before a line.
	CollectorTime = "collector_time"
	// FixedWords has the words that a pattern matched outside its groups.
	FixedWords = "words"
	// Unmatched has the text of a line that no pattern matched.
	Unmatched = "unmatched text"
)

// None unsets a part of a mapping.
const None = "none"

// Fold keeps only the letters and digits of a name, in lower case.
func Fold(name string) string { return lexicon.Fold(name) }

// LastPart returns the name of a field without the names of the enclosing objects: "key" for
// "input.key".
func LastPart(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }

// IsCalled reports whether a field has one of some folded names.
func IsCalled(name string, usual ...string) bool {
	return slices.Contains(usual, Fold(LastPart(name)))
}

// ListFirstNames joins names for a message, and cuts the list off after 300 characters.
func ListFirstNames(names []string) string {
	return cmp.Or(fmt.Sprintf("%.300s", strings.Join(names, ", ")), "no field")
}

// IsDigits reports whether a text has digits, and nothing else.
func IsDigits(text string) bool {
	for i := range len(text) {
		if text[i]-'0' > 9 {
			return false
		}
	}
	return text != ""
}
