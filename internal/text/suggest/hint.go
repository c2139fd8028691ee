package suggest

import (
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
)

// maxListBytes is the length in bytes above which a list gives way to the command that prints it.
const maxListBytes = 120

// Or returns "did you mean NAME?" if a known name is near the word, and otherwise the given text.
func Or[S ~string](word string, known []S, otherwise string) string {
	if meant := Closest(word, known); meant != "" {
		return Question(string(meant))
	}
	return otherwise
}

// Among is like Or, and lists the names if none is near. It is for sets that are always short.
func Among[S ~string](word string, known []S) string {
	return Or(word, known, "expected "+Either(known))
}

// Listed is like Among for sets that may be long. In place of a long list it names the command that
// prints the names.
func Listed[S ~string](word string, known []S, command string) string {
	if len(Either(known)) > maxListBytes {
		return Or(word, known, See(command))
	}
	return Among(word, known)
}

// Question asks whether a name was meant.
func Question(name string) string { return "did you mean " + name + "?" }

// See refers to the command that prints the names.
func See(command string) string { return "see " + strconv.Quote(command) }

// Either returns "a, b or c".
func Either[S ~string](words []S) string {
	texts := xslices.ConvertAll(words, func(word S) string { return string(word) })
	last := len(texts) - 1
	if last < 1 {
		return strings.Join(texts, "")
	}
	return strings.Join(texts[:last], ", ") + " or " + texts[last]
}
