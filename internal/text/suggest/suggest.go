// Package suggest finds the name that a user probably meant, and words the end of an error about
// an unknown name. It only suggests: no caller accepts a name because it resembles another.
package suggest

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/hbollon/go-edlib"
)

const (
	// longName is the length from which a name is still recognized after two slips.
	longName = 6
	// minPrefixLength is the fewest letters that are taken for the beginning of a name.
	minPrefixLength = 3
)

// Closest returns the known name that was probably meant by a word, or "" if none is near.
//
// A slip is a letter that is missing, added or wrong, or two neighbours that are swapped. The nearest
// name is one slip away. After it come a name with the same words in another order, a name that begins
// with the word, and a long name that is two slips away. Case does not matter, and _ counts as -.
// Of names that are equally near, the first is returned.
func Closest[S ~string](word string, known []S) S {
	word = normalizeWord(word)
	var best S
	bestNearness := far
	for _, name := range known {
		if n := nearnessOf(word, normalizeWord(string(name))); n < bestNearness {
			best = name
			bestNearness = n
		}
	}
	if bestNearness == begun {
		return completeName(word, known)
	}
	return best
}

// nearness says how a word differs from a name. The lower it is, the likelier the name was meant.
type nearness int

const (
	alike nearness = iota
	swapped
	lengthened // or shortened, by one letter
	replaced
	reordered
	begun
	twoSlips
	far
)

func nearnessOf(word, name string) nearness {
	typed := utf8.RuneCountInString(word)
	length := utf8.RuneCountInString(name)
	switch {
	case typed == 0 || length == 0 || typed > length+2:
		return far
	case word == name:
		return alike
	}
	slips := edlib.OSADamerauLevenshteinDistance(word, name)
	switch {
	case slips == 1 && typed != length:
		return lengthened
	case slips == 1 && sameParts(word, name, ""):
		return swapped
	case slips == 1 && length > 1:
		return replaced
	case sameParts(word, name, "-"):
		return reordered
	case typed >= minPrefixLength && strings.HasPrefix(name, word):
		return begun
	case slips == 2 && length >= longName:
		return twoSlips
	}
	return far
}

// completeName returns the name that begins with a word. If several do, it returns the one with which
// all others begin, or "".
func completeName[S ~string](word string, known []S) S {
	names := slices.DeleteFunc(slices.Clone(known), func(name S) bool { return !strings.HasPrefix(normalizeWord(string(name)), word) })
	first := slices.Min(names)
	if slices.ContainsFunc(names, func(name S) bool { return !strings.HasPrefix(string(name), string(first)) }) {
		return ""
	}
	return first
}

// sameParts reports whether two texts have the same parts between separators, in any order.
func sameParts(a, b, separator string) bool {
	parts := func(text string) []string { return slices.Sorted(strings.SplitSeq(text, separator)) }
	return slices.Equal(parts(a), parts(b))
}

var dashes = strings.NewReplacer("_", "-", " ", "-")

func normalizeWord(word string) string {
	return dashes.Replace(strings.ToLower(strings.TrimSpace(word)))
}
