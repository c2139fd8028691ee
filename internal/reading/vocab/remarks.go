package vocab

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

var lifecycleWords = strings.Fields(`start started starting startup init initialized initializing boot launch launched listening ready
	connected connecting config configuration settings shutdown shutting stopping exiting finished summary`)

// IsAboutLifecycle reports whether a text says that a program starts or ends, as "starting drill" does.
func IsAboutLifecycle(text string) bool { return HasAnyWord(text, lifecycleWords) }

// IsRemark reports whether the text of a line is plainly no request. "reconnecting" is none, but "GET k failed"
// may be one, and so may "mismatch".
func IsRemark(text string) bool {
	namesRequest := slices.ContainsFunc(lexicon.Words(text), func(word string) bool {
		return RegisterFunction(word) != "" || SignOf(word) != 0 || functions.Named(word).Known() || LockEvents[word] == TakesLead || LockEvents[word] == GivesUpLead
	})
	return !MayBeEvidence(text) && (!namesRequest || IsAboutLifecycle(text))
}

// MayBeEvidence reports whether a text marks a fault, or says that a result was wrong.
func MayBeEvidence(text string) bool {
	marker, _ := MarkerOf(text)
	return marker != "" || HasAnyWord(text, strings.Fields("mismatch stale wrong inconsistent violation"))
}

// HasAnyWord reports whether a text has one of some words, which are in lower case.
func HasAnyWord(text string, words []string) bool {
	return slices.ContainsFunc(lexicon.Words(text), func(word string) bool { return slices.Contains(words, word) })
}
