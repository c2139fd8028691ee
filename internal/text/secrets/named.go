package secrets

import (
	"math"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// This file hides the values that follow a name such as password, in a text of which nothing else is known.
//
// All output passes here, also stalemate's own. That has such names too, as in "token 17", "--field token=epoch" and
// "needs a password: set it". So an ordinary word or number is hidden only if it is clearly assigned to a secret.

var (
	// ambiguousName matches the names that often have harmless values, such as a fencing token or a method of login.
	ambiguousName = regexp.MustCompile(`(?i)(?:token|signature|\bpass|\bo?auth|authorization|bearer)$`)
	// separator matches what stands between a name and its value.
	separator = regexp.MustCompile(`^(?:(?:\\?["'])?(=>?| = |:[ \t]*)| )(?:(?:Bearer|Basic) )?`)
	// quotedValue matches a value in quotes. These may be escaped, and the text may have been cut before the second one.
	quotedValue = regexp.MustCompile(`^(?:"((?:[^"\\\n]|\\.)*)|'([^'\n]*)|\\"((?:[^"\\\n]|\\[^"\n])*))`)
	// valueEnd matches what follows a value without quotes: a space or the end of a string, with the punctuation
	// before it, or the next pair.
	valueEnd = regexp.MustCompile(`[.,:;)\]}'"\\]*(?:\s|$)|\\?"[,:;)\]}]|[&;,][\w.-]+=`)
	// noValue matches what stands for a value: a mask, a variable, a pattern, or a word such as <nil> or [hidden].
	noValue = regexp.MustCompile(`^(?:[*….]*$|\*\*\*=|\$[{(]|\$[A-Z_]+$|\(\?|\\[dsSw][*+]|\[[\\^]|\.[*+]|[<\[{][a-z]+>?$|&#\d)`)
	// fencingToken matches a number that may have 64 bits.
	fencingToken = regexp.MustCompile(`^(?:\d{1,20}|(?:0x)?[[:xdigit:]]{1,16})$`)
	// keyLike matches what could be a key in the middle of a sentence.
	keyLike = regexp.MustCompile(`^\w[\w+/=.~!@#%*-]{6,}$`)
	// nextPair matches the beginning of a pair such as ttl=renewed.
	nextPair = regexp.MustCompile(`^[a-z]+=[A-Za-z]+(?:$|,)`)
	// nextWord matches a word that continues a sentence, and is not the next key.
	nextWord      = regexp.MustCompile(`^\s+\S*[^\s:](?:\s|$)`)
	camelCaseHump = regexp.MustCompile(`([a-z]{2})([A-Z])`)
)

// keywords are the values of switches, and the meanings that a mapping may give to a word such as bad_password.
var keywords = strings.Fields("true false yes no null nil none call return ok fail unknown absent read write cas delete function")

// loginNames precede a secret in a message, but are no keys of secret settings.
var loginNames = strings.Fields("auth authorization bearer pwd")

// namesByLastLetter has all names of secrets. A regular expression for them would be too slow for a large log.
var namesByLastLetter = func() (byLetter [math.MaxUint8 + 1][]string) {
	for _, name := range slices.Concat(secretNames, loginNames) {
		last := rune(name[len(name)-1])
		byLetter[last] = append(byLetter[last], name)
		byLetter[unicode.ToUpper(last)] = byLetter[last]
	}
	return byLetter
}()

// hideAfterNames returns a text without the values that their names mark as secrets.
func hideAfterNames(text string) string {
	var hidden strings.Builder
	copied := 0
	for at := 1; at < len(text); at++ {
		if !mayBeginSeparator(text[at]) {
			continue
		}
		name := secretNameAtEnd(text[:at])
		if name == "" {
			continue
		}
		if start, end := secretAfter(name, text[at:]); start < end {
			hidden.WriteString(text[copied:at+start] + Hidden)
			at += end
			copied = at
		}
	}
	return hidden.String() + text[copied:]
}

func mayBeginSeparator(c byte) bool {
	switch c {
	case '=', ':', ' ', '"', '\'', '\\':
		return true
	}
	return false
}

// secretNameAtEnd returns the name of a secret with which a text ends, and a few characters before it, or "".
func secretNameAtEnd(text string) string {
	for _, name := range namesByLastLetter[text[len(text)-1]] {
		start := len(text) - len(name)
		if start < 0 || !strings.EqualFold(text[start:], name) {
			continue
		}
		if found := text[max(0, start-maxContext):]; !notSecret.MatchString(found) {
			return found
		}
	}
	return ""
}

// secretAfter returns where the secret is in the text that follows a name. The range is empty if there is none.
func secretAfter(name, text string) (start, end int) {
	found := separator.FindStringSubmatch(text)
	if found == nil {
		return 0, 0
	}
	sign := found[1]
	start, end, isQuoted := valueAt(text, len(found[0]))
	value := text[start:end]
	isAmbiguous := ambiguousName.MatchString(name)
	var isSecret bool
	switch {
	case isPlaceholder(name, value) || (isAmbiguous && fencingToken.MatchString(value)):
	case sign == "" && !isQuoted:
		isSecret = keyLike.MatchString(value) && !isOrdinary(value) && !(isAmbiguous && nextPair.MatchString(value))
	case isAmbiguous && sign == ": " && strings.HasSuffix(name, "PASS"): // the headline of a result
	case !isOrdinary(value):
		isSecret = true
	case isAmbiguous:
	case isQuoted || strings.Contains(sign, "="):
		isSecret = true
	default: // after a colon, it may be a part of a key such as secret:7, or begin a clause
		isSecret = sign != ":" && !nextWord.MatchString(text[end:])
	}
	if !isSecret {
		return 0, 0
	}
	return start, end
}

// valueAt returns the range of the value that begins at an offset of a text, without its quotes.
func valueAt(text string, at int) (start, end int, isQuoted bool) {
	if found := quotedValue.FindStringSubmatch(text[at:]); found != nil {
		end = at + len(found[0])
		return end - len(strings.Join(found[1:], "")), end, true
	}
	return at, at + valueEnd.FindStringIndex(text[at:])[0], false
}

// isPlaceholder also accepts a value that repeats its name in capitals, as in password=PASSWORD_IF_ANY.
func isPlaceholder(name, value string) bool {
	firstWord, _, _ := strings.Cut(value, "_")
	repeatsName := len(firstWord) >= minSecretLength && strings.HasSuffix(strings.ToUpper(name), firstWord)
	firstOfList, _, _ := strings.Cut(strings.ToLower(value), ",")
	return repeatsName || noValue.MatchString(value) || slices.Contains(keywords, firstOfList)
}

// isOrdinary reports whether a value consists of words and small numbers, as the name of a field does.
func isOrdinary(value string) bool {
	return ordinaryValue.MatchString(camelCaseHump.ReplaceAllString(value, "$1 $2"))
}
