package formats

import (
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file tells what a value looks like, whatever its field.

// parseFlag reads a value as a flag. ok is false if it is no way to write true or false.
func parseFlag(v histories.Value) (set, ok bool) {
	if set, ok := v.AsBool(); ok {
		return set, true
	}
	if n, ok := v.AsInt(); ok {
		return n == 1, n == 0 || n == 1
	}
	if x, ok := v.AsFloat(); ok {
		return x == 1, x == 0 || x == 1
	}
	text, _ := v.Name()
	return lexicon.Flag(text)
}

func isFlag(v histories.Value) bool {
	_, ok := parseFlag(v)
	return ok
}

// isFlagOrEmpty is for the values of a flag that is written as Y or as nothing.
func isFlagOrEmpty(v histories.Value) bool { return isFlag(v) || !isFilled(v) }

func isTrue(v histories.Value) bool {
	set, _ := parseFlag(v)
	return set
}

func isFalse(v histories.Value) bool {
	set, ok := parseFlag(v)
	return ok && !set
}

// isSet reports whether a value is more than an empty field or a flag that is not set.
func isSet(v histories.Value) bool { return isFilled(v) && !isFalse(v) }

// looksLikeOutcome reports whether a value is a flag, or a word for an outcome or for no value.
func looksLikeOutcome(v histories.Value) bool {
	if isFlag(v) {
		return true
	}
	text, isText := v.Name()
	if !isText || isPlainValue(text) {
		return false
	}
	return text == "" || usualWords[foldName(text)] != 0 || lexicon.MayBeFailure(text)
}

// isPlainValue is a quick test for texts such as c3-17 and v12, which most clients write.
func isPlainValue(text string) bool {
	const minMessageLength = len("err 1")
	if text == "" || text[len(text)-1]-'0' > 9 {
		return false
	}
	return len(text) < minMessageLength || (!startsWithLetters(text, len("err")) && !strings.Contains(text, " "))
}

func startsWithLetters(text string, n int) bool {
	for i := range n {
		if (text[i]|0x20)-'a' > 'z'-'a' {
			return false
		}
	}
	return true
}
